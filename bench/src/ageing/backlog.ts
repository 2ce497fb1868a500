// An offline backlog that changes between two tables with every write.
import { createClient, createMemoryNetwork, createNode, memoryStorage, saveState } from "coppice";
import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
import type { Figure } from "../replication/figure.ts";
import { figures, timeUntil } from "./measure.ts";
import type { Row } from "./system.ts";

/** So long that the work of both sides does not change the count. */
const ROUND_TRIP_MS = 800;
const WRITES = 200;

async function roundTrips(isChecked: boolean): Promise<number> {
  const tables = ["parcels", "shelves"].map((name) =>
    defineTable({ name, key: "id", schema: unchecked<{ id: number }>() }),
  );
  const types = tables.map(({ type }) => type);
  const network = createMemoryNetwork({ faults: { delayMs: [ROUND_TRIP_MS / 2, ROUND_TRIP_MS / 2] } });
  const checks = isChecked ? tables.map((table) => checkRows(table, () => undefined)) : [];
  await using server = await createNode({
    types,
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: { identify: (id) => ({ id, rules: { write: [["parcels"], ["shelves"]] } }), checks },
  });
  await using client = await createClient({
    types,
    storage: memoryStorage(),
    transport: network.transport("ann"),
    credential: "ann",
  });
  const stored = await Promise.all(tables.map((table) => openTable(server, table)));
  const own = await Promise.all(tables.map((table) => openTable(client, table)));
  for (let id = 0; id < WRITES; id++) {
    await own[id % 2]?.put({ id });
    await new Promise(setImmediate);
  }
  await client.connect("memory:/server");
  const isSaved = (): boolean => saveState(client).getSnapshot().status === "saved on the server";
  return Math.round(
    (await timeUntil(() => isSaved() && stored.every(({ size }) => size === WRITES / 2))) / ROUND_TRIP_MS,
  );
}

export const backlog: Row = async (select) => {
  const all: Figure[] = [];
  for (const system of select("coppice-table"))
    for (const isChecked of [false, true]) {
      const name = `${WRITES} offline writes to two ${isChecked ? "checked " : ""}tables by turns: round trips, with the login`;
      const results = new Map([[system, await roundTrips(isChecked)]]);
      all.push(...figures({ name, unit: "x", goal: { max: 10 } }, results, (count) => count));
    }
  return all;
};
