// How much a group that all servers write slows down their other writes, with a distant standby.
import { setTimeout as sleep } from "node:timers/promises";
import type { Figure } from "../replication/figure.ts";
import { figure } from "./goal.ts";
import { type Server, range, withServers } from "./server.ts";
import { withStandby } from "./standby.ts";

const SERVERS = 6;
const COMMIT_MS = 200;
const WRITES = 15;

export function contention(): Promise<Figure[]> {
  return withStandby(({ url, replication }) =>
    withServers(async (start) => {
      const servers = await Promise.all(range(SERVERS).map(() => start({ url, schema: "contention" })));
      await Promise.all(servers.map((server, at) => server.call("hold", ["shared", `busy${at}`, `unrelated${at}`])));
      replication.delayMs = COMMIT_MS;
      const [idle, apart, together] = [
        await meanMs(servers),
        await meanMs(servers, (at) => `busy${at}`),
        await meanMs(servers, () => "shared"),
      ];
      const note = `${together} ms; ${apart} ms while each writes a group of its own, ${idle} ms without other writes`;
      return [
        figure("slowdown of unrelated writes while six servers write one group", together / apart, "x", 1.3, note),
      ];
    }),
  );
}

/** The time of an unrelated write, while each server keeps writing its `busy` group. */
async function meanMs(servers: readonly Server[], busy?: (at: number) => string): Promise<number> {
  const over = new AbortController();
  let totalMs = 0;
  const load = servers.map(async (server, at) => {
    if (busy !== undefined) while (!over.signal.aborted) await server.call("write", [busy(at)]);
  });
  const measuring = servers.map(async (server, at) => {
    for (const count of range(WRITES)) {
      // The writes meet the commit under way at evenly spread moments.
      await sleep((COMMIT_MS * count) / WRITES);
      const startedAt = performance.now();
      await server.call("write", [`unrelated${at}`]);
      totalMs += performance.now() - startedAt;
    }
  });
  await Promise.all([Promise.all(measuring).finally(() => over.abort()), ...load]);
  return Math.round(totalMs / WRITES / servers.length);
}
