import { setTimeout } from "node:timers/promises";
import { createMemoryNetwork, createNode, digestOf } from "@coppice/replication";
import { createGroupStore, exportGroups, importGroups, memoryStorage } from "@coppice/storage";
import { expect, test, vi } from "vitest";
import { defineTable, openTable, transact, unchecked } from "../index.ts";

const schema = unchecked<{ list: string; id: string }>();
const cards = defineTable({ name: "cards", key: ["list", "id"], partitionBy: "list", schema });

test("a member moves no row between a restored partition and one whose state it awaits", async () => {
  const network = createMemoryNetwork({ faults: { delayMs: [20, 20] } });
  const start = (name: string, storage: ReturnType<typeof createGroupStore>) =>
    createNode({ types: [cards.type], storage, transport: network.transport(name), onNotice: () => {} });
  const store = createGroupStore(memoryStorage());
  await using node = await start("writer", store);
  const table = await openTable(node, cards);
  await table.putAll(["x", "y"].map((list) => ({ list, id: list })));
  await node.snapshot();

  let now = Date.UTC(2026, 0);
  const restore = async (list: string) => {
    const backend = memoryStorage();
    const target = createGroupStore(backend);
    await target.open();
    const backup = exportGroups(store, { prefix: ["cards", list] });
    const result = await importGroups(target, backup, { renew: { digest: digestOf }, now: () => (now += 10_000) });
    expect(result).toMatchObject({ imported: 1 });
    await target.close();
    await table.put({ list, id: "mistake" });
    return start(list, createGroupStore(backend));
  };
  const restored = (list: string) => vi.waitUntil(() => !table.has([list, "mistake"]), { timeout: 60_000 });
  const move = (from: string, list: string): void =>
    void transact(() => {
      table.delete([from, "x"]);
      table.put({ list, id: "x" });
    });
  await using first = await restore("x");
  await using second = await restore("y");
  await first.connect("memory:/writer");
  await restored("x");

  const connected = second.connect("memory:/writer");
  const keepMoving = async (): Promise<void> => {
    for (; table.has(["y", "mistake"]); await setTimeout(5)) {
      move("x", "y");
      move("y", "x");
    }
  };
  await expect(keepMoving()).rejects.toMatchObject({ code: "RESTORE_PENDING" });
  expect([table.has(["x", "x"]), table.has(["y", "x"])]).toEqual([true, false]);
  await connected;
  await restored("y");
  move("x", "y");
  expect(Array.from(table.rows(), ({ list, id }) => list + id)).toEqual(["yx", "yy"]);
});
