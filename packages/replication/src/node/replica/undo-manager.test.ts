import { list, lwwMap } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import { expect, test } from "vitest";
import { createUndoManager } from "./undo-manager.ts";
import { createNode } from "../../create-node.ts";

test("each handle undoes its own writes, also of one turn", async () => {
  await using node = await createNode({});
  const type = list<string>();
  const [ann, bob] = [await node.open("list", type), await node.open("list", type)];
  const [ofAnn, ofBob] = [createUndoManager(ann), createUndoManager(bob)];
  ann.mutate((items) => items.push("ann"));
  bob.mutate((items) => items.push("bob"));
  await ofAnn.undo();
  expect([bob.value(), ofAnn.canUndo, ofAnn.canRedo, ofBob.canUndo]).toEqual([["bob"], false, true, true]);
  expect(await ofAnn.undo()).toBeUndefined();
  await ofAnn.redo();
  expect(bob.value()).toEqual(["ann", "bob"]);
});

test("the steps go with a deleted group, and with close", async () => {
  await using node = await createNode({});
  const map = await node.open("map", lwwMap());
  const manager = createUndoManager(map);
  await map.mutate((keys) => keys.set("k", 1));
  await node.delete("map");
  await node.open("map", lwwMap(), { recreate: true });
  expect(manager.canUndo).toBe(false);
  await map.mutate((keys) => keys.set("k", 2));
  expect(manager.history()).toMatchObject({ undo: [{ keys: ["k"] }], redo: [] });
  manager.close();
  map.mutate((keys) => keys.set("k", 3));
  expect([await manager.undo(), map.value()]).toEqual([undefined, { k: 3 }]);
});

test("mistakes are refused", async () => {
  await using node = await createNode({});
  const [map, text] = [await node.open("map", lwwMap()), await node.open("text", yjsDoc())];
  expect(() => createUndoManager(text)).toThrow("Y.UndoManager");
  expect(() => createUndoManager(map, { merge: 1 } as never)).toThrow("no option merge");
  expect(() => createUndoManager(map, { stepsMax: 0 })).toThrow("stepsMax");
  createUndoManager(map);
  expect(() => createUndoManager(map)).toThrow("already");
});
