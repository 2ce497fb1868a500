// @module-tag deep
// A client sends a lost transaction again as a whole, or not at all.
import { type GroupId, createClient, createMemoryNetwork, createNode, saveState } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";

const cards = defineTable({
  name: "cards",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: string }>(),
});
const COMMON = { types: [cards.type], heartbeatMs: 20 };
const EVERYWHERE: GroupId[] = [["cards"]];
const ONLY_X: GroupId[] = [["cards", "x"]];

it.for([
  { rights: "the same rights", write: EVERYWHERE, read: EVERYWHERE, board: "y" },
  { rights: "the right to read the target", write: ONLY_X, read: EVERYWHERE, board: "x" },
  { rights: "no right to the target", write: ONLY_X, read: ONLY_X, board: "x" },
])("a restored server has a moved row once, if its author has $rights", async ({ write, read, board }) => {
  const network = createMemoryNetwork();
  const serve = (disk: SimulatedDisk, rules: { write: GroupId[]; read?: GroupId[] }) =>
    createNode({
      ...COMMON,
      storage: disk.backend(),
      clients: network.transport("server"),
      access: { identify: (id) => ({ id, rules }) },
    });
  const disk = new SimulatedDisk();
  await using first = await serve(disk, { write: EVERYWHERE });
  await (await openTable(first, cards)).put({ board: "x", id: "1" });
  await first.sync();
  const backup = disk.clone();

  const storage = new SimulatedDisk().backend();
  await using ann = await createClient({
    ...COMMON,
    storage,
    user: "ann",
    credential: "ann",
    transport: network.transport("ann"),
  });
  await ann.connect("memory:/server");
  const table = await openTable(ann, cards);
  await expect.poll(() => table.has(["x", "1"])).toBe(true);
  await transact(
    () => {
      void table.delete(["x", "1"]);
      void table.put({ board: "y", id: "1" });
    },
    { ack: { replicas: 1 }, timeoutMs: 60_000 },
  );
  await first.close();

  await using restored = await serve(backup, { write, read });
  const served = await openTable(restored, cards);
  await ann.connect("memory:/server");
  // Either the client's copy returns to the backup, or the server follows the client.
  const boardsIn = (rows: typeof table) => ["x", "y"].filter((each) => rows.has([each, "1"]));
  await expect.poll(() => [table.has(["x", "1"]), boardsIn(served)]).toEqual([board === "x", [board]]);
  await expect.poll(() => saveState(ann).getSnapshot().setAside > 0).toBe(board === "x");
});
