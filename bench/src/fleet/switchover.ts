// How long the writes of clients pause when the standby takes over.
import { setTimeout as sleep } from "node:timers/promises";
import { type BaseNode, createClient, gCounter, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import type { Figure } from "../replication/figure.ts";
import { figure } from "./goal.ts";
import { type Server, range, withServers } from "./server.ts";
import { withStandby } from "./standby.ts";

const SERVERS = 3;
const USERS = 24;
const HELD_GROUPS = 1000;
const AFTER_MS = 8000;

/** In the longer outage, the servers disconnect their users before it ends. */
export async function switchover(): Promise<Figure[]> {
  return [await measure(1), await measure(8)];
}

function measure(downSeconds: number): Promise<Figure> {
  return withStandby((pair) =>
    withServers(async (start) => {
      const servers = await Promise.all(
        range(SERVERS).map(() => start({ url: pair.url, schema: "switchover", hasUsers: true })),
      );
      for (const [at, server] of servers.entries()) {
        const names = range(HELD_GROUPS).map((index) => `${at}-${index}`);
        await server.call("hold", names).then(() => server.call("write", names));
      }
      const clients = await Promise.all(range(USERS).map((user) => connect(servers[user % SERVERS] as Server, user)));
      let [promotedAt, longestMs, written] = [Number.POSITIVE_INFINITY, 0, 0];
      const writing = clients.map(async (client) => {
        const counter = await client.open(["counts", "all"], gCounter);
        for (; performance.now() < promotedAt + AFTER_MS; written++, await sleep(200)) {
          const startedAt = performance.now();
          await counter.mutate((count) => count.increment(1), { ack: { replicas: 1 }, timeoutMs: 120_000 });
          longestMs = Math.max(longestMs, performance.now() - Math.max(startedAt, promotedAt));
        }
      });
      const switching = sleep(3000)
        .then(() => pair.switchOver(1000 * downSeconds))
        .then(() => (promotedAt = performance.now()));
      try {
        await Promise.all([switching, ...writing]);
      } finally {
        await Promise.all(clients.map((client) => client.close()));
      }
      for (const server of servers)
        if ((await server.call("total", "all")) !== written) throw new Error("writes were lost or doubled");
      const name = `longest pause of a user's writes after a switchover of ${downSeconds} s`;
      return figure(
        name,
        longestMs / 1000,
        "s",
        5,
        `${USERS} users, ${HELD_GROUPS} groups on each of ${SERVERS} servers`,
      );
    }),
  );
}

async function connect(server: Server, user: number): Promise<BaseNode> {
  const transport = webSocketTransport([`${await server.call("address")}/v1/link`]);
  return await createClient({
    types: [gCounter],
    storage: memoryStorage(),
    transport,
    credential: `user${user}`,
    onNotice() {},
  });
}
