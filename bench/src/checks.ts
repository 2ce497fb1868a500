/**
 * The server's CPU time for a row write with a check, compared with the same write without one.
 *
 * Run: `npm run bench -- checks`. The two servers run in processes of their own, and their rounds alternate.
 * With two URLs of empty PostgreSQL databases as arguments, it measures a fleet instead.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, memoryStorage } from "coppice";
import { openTable, transact } from "coppice/collections";
import { webSocketTransport } from "coppice/websocket";
import { CARDS } from "./checks/cards.ts";
import type { Setup } from "./checks/server-main.ts";
import { type Figure, formatTable, median } from "./replication/figure.ts";
import { Worker } from "./replication/worker.ts";

const SERVER = new URL("checks/server-main.js", import.meta.url);
const RATIO_MAX = 1.5;
const [WARMUPS, ROUNDS] = [2, 5];
const STORED = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
/** How many writes the client makes in one tick, and in one round. */
const LOADS = [
  { name: "one write at a time", together: 1, writes: 200 },
  { name: "100 writes at a time", together: 100, writes: 5000 },
] as const;

/** Returns a function that makes one round of writes, and returns the server's CPU time for each; in a fleet, the elapsed time. */
async function startSide(stops: (() => Promise<unknown>)[], setup: Setup, isChecked: boolean) {
  const { rows } = setup;
  const path = await mkdtemp(join(tmpdir(), "coppice-checks-"));
  stops.push(() => rm(path, { recursive: true, force: true }));
  const server = new Worker(SERVER);
  stops.push(() => server.kill());
  const url = await server.ask<string>("serve", { ...setup, path, isChecked });
  const transport = webSocketTransport([`${url.replace("http", "ws")}/v1/link`]);
  const client = await createClient({ types: [CARDS.type], storage: memoryStorage(), transport, credential: "bob" });
  stops.push(() => client.close());
  const table = await openTable(client, CARDS);
  await new Promise<void>((resolve) => {
    const look = (): void => void (table.size === rows && resolve());
    table.subscribe(look);
    look();
  });
  let count = 0;
  const clockNs = async (): Promise<number> =>
    setup.fleet === undefined ? await server.ask<number>("cpuNs") : performance.now() * 1e6;
  const update = (): unknown => table.update(`card-${(++count * 7919) % rows}`, { title: `Title ${count}` });
  return async ({ together, writes }: (typeof LOADS)[number]): Promise<number> => {
    const before = await clockNs();
    for (let done = 0; done < writes; done += together) {
      for (let index = 1; index < together; index++) update();
      await transact(update, STORED);
    }
    return ((await clockNs()) - before) / writes;
  };
}

async function measure(setup: Setup, checkedSetup: Setup = setup): Promise<Figure[]> {
  const { rows, isOpen, fleet } = setup;
  const stops: (() => Promise<unknown>)[] = [];
  try {
    const [plain, checked] = [await startSide(stops, setup, false), await startSide(stops, checkedSetup, true)];
    const figures: Figure[] = [];
    for (const load of LOADS) {
      const [without, within]: [number[], number[]] = [[], []];
      for (let round = 0; round < WARMUPS + ROUNDS; round++) {
        without.push(await plain(load));
        within.push(await checked(load));
      }
      const [base, value] = [median(without.slice(WARMUPS)) / 1000, median(within.slice(WARMUPS)) / 1000];
      figures.push({
        name: `checked update of one of ${rows} rows${isOpen === true ? " of an open table" : ""}, ${load.name}`,
        measures: "mode log",
        value,
        unit: fleet === undefined ? "µs of server CPU" : "µs in a fleet",
        raw: { name: "unchecked", value: base },
        ...(fleet === undefined && { goal: { text: `at most ${RATIO_MAX} x`, isMet: value <= RATIO_MAX * base } }),
      });
    }
    return figures;
  } finally {
    for (const stop of stops.toReversed()) await stop();
  }
}

const [plainFleet, checkedFleet] = process.argv.slice(2);
if (plainFleet !== undefined && checkedFleet !== undefined)
  console.log(formatTable(await measure({ rows: 1000, fleet: plainFleet }, { rows: 1000, fleet: checkedFleet })));
else
  for (const setup of [{ rows: 1000 }, { rows: 1000, isOpen: true }, { rows: 100_000 }])
    console.log(formatTable(await measure(setup)));
