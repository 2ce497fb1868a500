/** The time of a backup with history, divided by that of an export of the same store. It starts PostgreSQL. */
import { type GroupStorage, type Node, createGroupStore, createNode, exportGroups, gCounter } from "coppice";
import { resolveStorage } from "coppice/registry";
import { withPostgres } from "./fleet/database.ts";
import { inDirectory } from "./replication/directory.ts";

const GROUPS = 15_000;
const AT_ONCE = 1000;
const ROUNDS = 5;

async function writeToAll(node: Node): Promise<void> {
  const write = async (index: number): Promise<void> => {
    const replica = await node.open(["users", index], gCounter);
    await replica.mutate((counter) => counter.increment());
    replica.close();
  };
  for (let from = 0; from < GROUPS; from += AT_ONCE)
    await Promise.all(Array.from({ length: AT_ONCE }, (_, index) => write(from + index)));
}

async function exportMs(storage: GroupStorage, history: boolean): Promise<number> {
  const startMs = performance.now();
  for await (const _ of exportGroups(storage, { history }));
  return performance.now() - startMs;
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}

async function compare(name: string, storage: GroupStorage): Promise<void> {
  const [exports, backups]: [number[], number[]] = [[], []];
  for (let round = 0; round < ROUNDS; round++) {
    exports.push(await exportMs(storage, false));
    backups.push(await exportMs(storage, true));
  }
  const [plain, backup] = [median(exports), median(backups)];
  console.log(
    `${name.padEnd(26)}${(backup / plain).toFixed(2)}×  backup ${backup.toFixed(0)} ms, export ${plain.toFixed(0)} ms`,
  );
}

async function measure(name: string, uri: string): Promise<void> {
  const storage = createGroupStore(await resolveStorage(uri));
  await using node = await createNode({ storage });
  await writeToAll(node);
  await compare(`${name}, journals`, storage);
  await node.snapshot();
  await compare(`${name}, one snapshot`, storage);
  await writeToAll(node);
  await node.snapshot();
  await compare(`${name}, two snapshots`, storage);
}

console.log(`${GROUPS} counters, medians of ${ROUNDS} rounds`);
for (const engine of ["level", "lmdb", "sqlite"])
  await inDirectory((path) => measure(engine, `${engine}:${path}/data`));
await withPostgres(({ url }) => measure("postgres", url));
