// The statements and the delay of a keystroke with its cursor. `fleet-editors` measures its CPU time.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Figure, median } from "../replication/figure.ts";
import type { Postgres } from "./database.ts";
import { type Typist, clientEditor, socketEditor } from "./editor.ts";
import { figure } from "./goal.ts";
import { openRelay } from "./relay.ts";
import { type Server, range, withServers } from "./server.ts";

const DOCUMENTS = 20;
const PER_SECOND = 200;
const KEYSTROKES = 1600;

export function typing(postgres: Postgres): Promise<Figure[]> {
  return withServers(async (start) => {
    using relay = await openRelay(postgres.url);
    const servers = await Promise.all(
      range(2).map(() => start({ url: postgres.url, schema: "typing", hasUsers: true })),
    );
    const bystander = await start({ url: relay.url, schema: "typing" });
    await bystander.call("hold", ["other"]);
    const bytesBefore = relay.replyBytes;
    const ofEditors = await measure(servers, "y-websocket editors", socketEditor);
    const bytes = (relay.replyBytes - bytesBefore) / (2 * KEYSTROKES);
    return [
      ...ofEditors,
      ...(await measure(servers, "clients", clientEditor)),
      figure("read for a keystroke by a server that does not follow its group", bytes, "B", 50),
    ];
  });
}

/** Each document has one editor on each server. Types twice, first to warm up. */
async function measure(servers: readonly Server[], kind: string, open: typeof socketEditor): Promise<Figure[]> {
  const addresses = await Promise.all(servers.map((server) => server.call("address")));
  const names = range(DOCUMENTS).map(() => randomUUID());
  const editors = await Promise.all(names.flatMap((name) => addresses.map((address) => open(address, name))));
  const statements = async (): Promise<number> =>
    (await Promise.all(servers.map((server) => server.call("stats")))).reduce((sum, each) => sum + each.statements, 0);
  try {
    await type(editors);
    const before = await statements();
    const delaysMs = (await type(editors)).toSorted((one, other) => one - other);
    const each = ((await statements()) - before) / KEYSTROKES;
    const slowMs = delaysMs[Math.floor(0.99 * KEYSTROKES)] ?? Number.NaN;
    return [
      figure(`${kind}: statements for a keystroke, at ${PER_SECOND} a second on two servers`, each, "", 2),
      figure(`${kind}: until the other server's editor has it, median`, median(delaysMs), "ms", 50),
      figure(`${kind}: the same, 99th percentile`, slowMs, "ms", 50),
    ];
  } finally {
    for (const editor of editors) await editor.close();
  }
}

/** The keystrokes are evenly spread, since bursts would share commits. Returns the delay of each. */
async function type(editors: readonly Typist[]): Promise<number[]> {
  const delaysMs: number[] = [];
  const typedAt = editors.map((): number[] => []);
  const stops = editors.map(({ body }, index) => {
    let { length } = body;
    const observer: Parameters<typeof body.observe>[0] = (_, { local }) => {
      const arrived = local ? [] : (typedAt[index ^ 1]?.splice(0, body.length - length) ?? []);
      for (const at of arrived) delaysMs.push(performance.now() - at);
      ({ length } = body);
    };
    body.observe(observer);
    return () => body.unobserve(observer);
  });
  const [startedAt, signal] = [performance.now(), AbortSignal.timeout(120_000)];
  for (const count of range(KEYSTROKES)) {
    const aheadMs = startedAt + (1000 * count) / PER_SECOND - performance.now();
    if (aheadMs > 0) await sleep(aheadMs);
    typedAt[count % editors.length]?.push(performance.now());
    editors[count % editors.length]?.type();
  }
  while (delaysMs.length < KEYSTROKES) await sleep(20, undefined, { signal });
  for (const stop of stops) stop();
  return delaysMs;
}
