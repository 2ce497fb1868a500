/**
 * The cost of a change feed on a node and in a fleet: the server's CPU time for a write and its delivery, the delay, and the backlog.
 *
 * Run: `npm run bench -- feeds`. Servers with and without a feed run in processes of their own, and their rounds alternate.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { createClient, memoryStorage } from "coppice";
import { type TableOf, openTable, transact } from "coppice/collections";
import { webSocketTransport } from "coppice/websocket";
import { type Load, ROWS, TABLE, clockMs, writer } from "./feeds/load.ts";
import { withPostgres } from "./fleet/database.ts";
import { type Figure, formatTable, median } from "./replication/figure.ts";
import { Worker } from "./replication/worker.ts";

const SERVER = new URL("feeds/server-main.js", import.meta.url);
const [RATIO_MAX, DELAY_MS_MAX] = [1.3, 100];
const [WARMUPS, ROUNDS] = [2, 5];
const STORED = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
const LOADS = [
  { name: "a user, one write at a time", isUser: true, together: 1, writes: 500 },
  { name: "a user, 100 at a time", isUser: true, together: 100, writes: 5000 },
  { name: "the server, 100 at a time", isUser: false, together: 100, writes: 5000 },
  { name: "a user, 20 writes a second", isUser: true, together: 1, writes: 10, pauseMs: 50 },
] as const;

interface Side {
  readonly server: Worker;
  readonly table: TableOf<typeof TABLE>;
}

async function startSide(stops: (() => Promise<unknown>)[], address: string, hasFeed: boolean): Promise<Side> {
  const server = new Worker(SERVER);
  stops.push(() => server.kill());
  const url = await server.ask<string>("serve", { address, hasFeed });
  const transport = webSocketTransport([`${url.replace("http", "ws")}/v1/link`]);
  const client = await createClient({ types: [TABLE.type], storage: memoryStorage(), transport, credential: "bob" });
  stops.push(() => client.close());
  const table = await openTable(client, TABLE);
  while (table.size < ROWS) await delay(20);
  return { server, table };
}

async function cpuUs({ server, table }: Side, load: Load & { isUser: boolean }): Promise<number> {
  const before = await server.ask<number>("cpuNs");
  await (load.isUser ? writer(table, STORED)(load) : server.ask("write", load));
  return ((await server.ask<number>("cpuNs")) - before) / load.writes / 1000;
}

async function delayOf({ server, table }: Side, measures: Figure["measures"]): Promise<Figure> {
  const acknowledgedAt: number[] = [];
  for (let index = 0; index < 200; index++) {
    await transact(() => table.update(`card-${index}`, { title: "timed" }), STORED);
    acknowledgedAt.push(clockMs());
    await delay(7);
  }
  await server.ask("cpuNs");
  const handledAt = await server.ask<Record<string, number>>("handledAt");
  const value = median(acknowledgedAt.map((at, index) => (handledAt[`card-${index}`] ?? Infinity) - at));
  const goal = { text: `at most ${DELAY_MS_MAX} ms`, isMet: value <= DELAY_MS_MAX };
  return { name: "from acknowledgement to handler, median", measures, value, unit: "ms", goal };
}

async function backlogOf({ server, table }: Side, measures: Figure["measures"]): Promise<Figure> {
  await server.ask("stall");
  // A call keeps its keys apart from later ones. If calls began during the writes, chance would decide how many are stored twice.
  await writer(table, STORED)({ together: 100, writes: 100 });
  await server.ask("stalled");
  const after = async (writes: number): Promise<number> => {
    await writer(table, STORED)({ together: 100, writes });
    return Math.round((await server.ask<number>("backlogBytes")) / 100) / 10;
  };
  const [base, value] = [await after(2 * ROWS), await after(18 * ROWS)];
  const [raw, goal] = [
    { name: "a tenth of the writes", value: base },
    { text: "no larger", isMet: value <= base },
  ];
  return { name: `backlog of a stalled feed after ${20 * ROWS} writes`, measures, value, unit: "kB", raw, goal };
}

async function measure(measures: Figure["measures"], address: string): Promise<void> {
  const stops: (() => Promise<unknown>)[] = [];
  try {
    const [plain, fed] = [
      await startSide(stops, `${address}plain`, false),
      await startSide(stops, `${address}fed`, true),
    ];
    const figures: Figure[] = [];
    for (const load of LOADS) {
      const [without, within]: [number[], number[]] = [[], []];
      for (let round = 0; round < WARMUPS + ROUNDS; round++) {
        without.push(await cpuUs(plain, load));
        within.push(await cpuUs(fed, load));
      }
      const [base, value] = [median(without.slice(WARMUPS)), median(within.slice(WARMUPS))];
      const goal = { text: `at most ${RATIO_MAX} x`, isMet: value <= RATIO_MAX * base };
      figures.push({
        name: load.name,
        measures,
        value,
        unit: "µs of server CPU",
        raw: { name: "no feed", value: base },
        goal,
      });
    }
    console.log(formatTable([...figures, await delayOf(fed, measures), await backlogOf(fed, measures)]));
  } finally {
    for (const stop of stops.toReversed()) await stop();
  }
}

const path = await mkdtemp(join(tmpdir(), "coppice-feeds-"));
try {
  await measure("mode log", `${path}/`);
} finally {
  await rm(path, { recursive: true, force: true });
}
await withPostgres(({ url }) => measure("fleet: PostgreSQL", `${url}${url.includes("?") ? "&" : "?"}schema=`));
