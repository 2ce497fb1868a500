// What a keystroke with its cursor costs the database, the servers of its document, and a server that does not follow it.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Figure } from "../replication/figure.ts";
import type { Postgres } from "./database.ts";
import { Editor } from "./editor.ts";
import { figure } from "./goal.ts";
import { openRelay } from "./relay.ts";
import { type Server, range, withServers } from "./server.ts";

const DOCUMENTS = 20;
/** Between two keystrokes of one editor. */
const KEYSTROKE_MS = 200;
const KEYSTROKES = 50;

export function typing(postgres: Postgres): Promise<Figure[]> {
  return withServers(async (start) => {
    using relay = await openRelay(postgres.url);
    const servers = await Promise.all(
      range(2).map(() => start({ url: postgres.url, schema: "typing", hasUsers: true })),
    );
    const addresses = await Promise.all(servers.map((server) => server.call("address")));
    const editors = range(DOCUMENTS)
      .map(() => randomUUID())
      .flatMap((name) => addresses.map((address) => new Editor(address, name)));
    try {
      await Promise.all(editors.map(({ joined }) => joined));
      await type(editors);
      const [databaseNs, before] = [postgres.stopwatch(), await cpuNs(servers)];
      const seconds = await type(editors);
      const each = (ns: number): number => ns / 1e6 / KEYSTROKES / editors.length;
      const [databaseMs, serversMs] = [each(databaseNs()), each((await cpuNs(servers)) - before)];
      const bystander = await start({ url: `${relay.url}?application_name=bystander`, schema: "typing" });
      await bystander.call("hold", ["other"]);
      const { rows } = await postgres.client.query<{ pid: string }>(
        "SELECT pid::text FROM pg_stat_activity WHERE application_name = 'bystander'",
      );
      const sessions = rows.map(({ pid }) => pid);
      const [bytesBefore, pollsNs] = [relay.replyBytes, postgres.stopwatch(sessions)];
      await type(editors);
      const bytes = (relay.replyBytes - bytesBefore) / KEYSTROKES / editors.length;
      const rate = `${Math.round((KEYSTROKES * editors.length) / seconds)} keystrokes a second, including the polls`;
      return [
        figure("read for a keystroke by a server that does not follow its group", bytes, "B", 50, rate),
        figure("CPU time of the database for a keystroke", databaseMs, "ms", undefined, rate),
        figure("the same for the polls of that server", each(pollsNs()), "ms"),
        figure("CPU time of the document's two servers for a keystroke", serversMs, "ms"),
      ];
    } finally {
      for (const editor of editors) editor.close();
    }
  });
}

async function cpuNs(servers: readonly Server[]): Promise<number> {
  return (await Promise.all(servers.map((server) => server.call("stats")))).reduce(
    (sum, stats) => sum + stats.cpuNs,
    0,
  );
}

/** The keystrokes are evenly spread, since bursts would share commits. Returns the seconds until all have arrived. */
async function type(editors: readonly Editor[]): Promise<number> {
  const [startedAt, length, signal] = [performance.now(), editors[0]?.body.length ?? 0, AbortSignal.timeout(300_000)];
  const arrived = async (wanted: number): Promise<void> => {
    while (editors.some(({ body }) => body.length < length + wanted)) await sleep(20, undefined, { signal });
  };
  for (const count of range(KEYSTROKES)) {
    // On a busy machine the editors slow down.
    await arrived(2 * count - 2);
    const sweptAt = performance.now();
    for (const [index, editor] of editors.entries()) {
      editor.type();
      const aheadMs = sweptAt + ((index + 1) * KEYSTROKE_MS) / editors.length - performance.now();
      if (aheadMs > 0) await sleep(aheadMs);
    }
  }
  await arrived(2 * KEYSTROKES);
  return (performance.now() - startedAt) / 1000;
}
