// @module-tag deep
// A restore of a table whose mistake has created partitions.
import { createGroupStore, exportGroups, importGroups, restoreAt } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { SOON, backupOf, newStorage, renewal } from "./restored.ts";

const schema = unchecked<{ owner: string; id: number }>();
const orders = defineTable({ name: "orders", key: ["owner", "id"], schema, partitionBy: "owner" });
const [ANN, BOB] = [
  { owner: "ann", id: 1 },
  { owner: "bob", id: 1 },
];
const EXACT = { prefix: ["orders"], emptyNewer: true };

test.each(["a time", "an earlier export"])(
  "a restore to %s empties the newer partitions everywhere",
  async (source) => {
    const stage = new Stage();
    const storage = createGroupStore(stage.near.storage());
    const far = await stage.start({ transport: stage.network.transport("far") });
    const near = await stage.node("member", { storage });
    await near.connect("memory:/far");
    const [here, there] = [await openTable(near, orders), await openTable(far, orders)];
    await here.put(ANN);
    const [backup, at] = [await backupOf(near, storage), Date.now()];
    await expect.poll(Date.now, SOON).toBeGreaterThan(at);
    await here.delete(["ann", 1]);
    await here.put(BOB);
    await expect.poll(() => [...there.rows()], SOON).toEqual([BOB]);
    await near.close();

    const target = source === "a time" ? newStorage() : storage;
    for (const each of new Set([storage, target])) await each.open();
    const chunks = source === "a time" ? restoreAt(exportGroups(storage, { history: true }), { at, ...EXACT }) : backup;
    await importGroups(target, chunks, { ...renewal(), ...EXACT });
    for (const each of [storage, target]) await each.close();
    const node = await stage.node("member", { storage: target });
    await node.connect("memory:/far");
    await expect.poll(() => [...there.rows()], SOON).toEqual([ANN]);
    await there.put({ ...BOB, id: 2 });
    const table = await openTable(node, orders);
    await expect.poll(() => [...table.rows()], SOON).toEqual([ANN, { ...BOB, id: 2 }]);
  },
);

test("nothing is emptied for the wrong file, or without a prefix", async () => {
  const storage = newStorage();
  const node = await new Stage().start({ storage });
  const wrong = await backupOf(node, storage);
  await expect(importGroups(storage, wrong, { ...renewal(), ...EXACT })).rejects.toThrow("check the file");
  await expect(importGroups(storage, wrong, { ...renewal(), emptyNewer: true })).rejects.toThrow("prefix");
});

test("a newer Yjs document is deleted, since its editors would fill an empty one again", async () => {
  const storage = newStorage();
  const node = await new Stage().start({ storage });
  await (await openTable(node, orders)).put(ANN);
  const backup = await backupOf(node, storage);
  await (await node.open(["orders", "note"], yjsDoc())).mutate(({ doc }) => doc.getText("t").insert(0, "wrong"));
  await node.close();
  await storage.open();
  expect(await importGroups(storage, backup, { ...renewal(), ...EXACT })).toMatchObject({ deleted: 1 });
});
