import { list, orMap, orSet, pnCounter } from "@coppice/crdt";
import { createNode, createUndoManager } from "@coppice/replication";
import * as fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type TableDefinition, defineTable, openTable, transact, unchecked } from "../index.ts";
import { Pair } from "../nodes.test-support.ts";
import { keyOfText, keyText } from "../order/row-key.ts";

const cards = defineTable({
  name: "cards",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: number; text?: string; code?: string }>(),
  fields: { votes: pnCounter },
  indexes: { code: "code" },
  unique: ["code"],
  version: 2,
});

async function start() {
  const node = await createNode({});
  onTestFinished(() => node.close());
  const [mine, yours] = [await openTable(node, cards), await openTable(node, cards)];
  return { node, mine, yours, manager: createUndoManager(mine) };
}

it("undoes and redoes every kind of write, a transaction over partitions as one step", async () => {
  const { mine, manager } = await start();
  const query = mine.query();
  query.subscribe(() => {});
  const writes = [
    () => mine.putAll(["a", "b"].map((board) => ({ board, id: 1 }))),
    () => mine.update(["a", 1], { text: "x" }),
    () => mine.change(["b", 1], ({ votes }) => votes.increment(2)),
    () => transact(() => [mine.put({ ...mine.getOrThrow(["b", 1]), board: "c" }), mine.delete(["b", 1])]),
    () => mine.replaceAll([{ board: "a", id: -2 }]),
    () => mine.deleteAll({}),
  ];
  const states = [query.getSnapshot()];
  for (const write of writes) {
    await write();
    states.push(query.getSnapshot());
  }
  expect(manager.history().undo[2]?.keys).toEqual([
    ["c", 1],
    ["b", 1],
  ]);
  for (let pass = 0; pass < 2; pass++) {
    for (const state of states.toReversed().slice(1)) {
      manager.undo();
      expect(query.getSnapshot()).toEqual(state);
    }
    expect([manager.canUndo, await manager.undo()]).toEqual([false, undefined]);
    for (const state of states.slice(1)) {
      manager.redo();
      expect(query.getSnapshot()).toEqual(state);
    }
  }
});

it("leaves the writes of other handles alone, and records nothing of a failed transaction", async () => {
  const { mine, yours, manager } = await start();
  yours.put({ board: "a", id: 1 });
  manager.startStep("Edit");
  mine.update(["a", 1], { text: "mine" });
  yours.update(["a", 1], { code: "yours" });
  const mixed = (): unknown => [
    mine.put({ board: "b", id: 1 }),
    mine.put({ board: "a", id: 2 }),
    yours.delete(["a", 1]),
  ];
  expect(() => transact(mixed)).toThrow("two handles");
  expect(() => transact(() => manager.undo())).toThrow("outside transact");
  expect(await manager.undo()).toMatchObject({ label: "Edit", keys: [["a", 1]] });
  expect([[...yours.rows()], manager.canUndo]).toEqual([[{ board: "a", id: 1, code: "yours", votes: 0 }], false]);
});

it("keeps a step that would break a unique index", async () => {
  const { mine, yours, manager } = await start();
  await yours.putAll(["a", "b"].map((board) => ({ board, id: 1, code: board })));
  mine.deleteAll({});
  yours.put({ board: "c", id: 1, code: "b" });
  expect(() => manager.undo()).toThrow("unique");
  expect([mine.size, manager.canUndo, manager.canRedo]).toEqual([1, true, false]);
  yours.delete(["c", 1]);
  manager.undo();
  expect(Array.from(mine.rows(), ({ code }) => code)).toEqual(["a", "b"]);
});

it("forgets the steps of a deleted partition, and ends with its handle", async () => {
  const { node, mine, yours, manager } = await start();
  mine.put({ board: "a", id: 1 });
  mine.put({ board: "b", id: 1 });
  await node.delete(["cards", "b"]);
  await expect.poll(() => mine.size, { interval: 5 }).toBe(1);
  expect(manager.history().undo.map(({ keys }) => keys)).toEqual([[["a", 1]]]);
  expect(() => createUndoManager(mine)).toThrow("already");
  mine.close();
  expect([manager.canUndo, yours.size]).toEqual([false, 1]);
});

it("does not undo a default over a concurrent edit", async () => {
  await using pair = await Pair.start();
  const name = { name: "users", key: "id" } as const;
  (await openTable(pair.a, defineTable({ ...name, schema: unchecked<{ id: string }>() }))).put({ id: "ann" });
  const schema = z.object({ id: z.string(), n: z.number().optional(), plan: z.string().default("free") });
  const users = defineTable({ ...name, schema });
  const [here, there] = [await openTable(pair.a, users), await openTable(pair.b, users)];
  await pair.converged();
  pair.cut();
  there.update("ann", { plan: "pro" });
  const manager = createUndoManager(here);
  here.update("ann", { n: 1 });
  manager.undo();
  manager.redo();
  await pair.heal();
  expect(here.get("ann")).toEqual({ id: "ann", n: 1, plan: "pro" });
});

it("reports every key as it was given", async () => {
  const definition = cards as unknown as TableDefinition;
  const text = fc.string({ unit: fc.constantFrom("\0", "\x01", "\x02", "\x05", "\t", "a", "$schema"), minLength: 1 });
  const part = fc.oneof(text, fc.maxSafeInteger());
  await fc.assert(
    fc.property(fc.tuple(part, part), (key) => {
      expect(keyOfText(definition, keyText(definition, key))).toEqual(key);
    }),
  );
});

type Cards = Awaited<ReturnType<typeof start>>["mine"];
const move = (table: Cards, from: string, board: string, id = 1): unknown =>
  transact(() => [table.put({ ...table.getOrThrow([from, id]), board }), table.delete([from, id])]);
const rowsOf = (table: Cards): string[] =>
  Array.from(table.rows(), ({ board, id, text, votes }) => `${board}${id} ${text} ${votes}`);

it.for([
  { what: "updated", write: (table: Cards) => table.update(["c", 1], { text: "y" }), rows: ["c1 y 5"] },
  {
    what: "counted",
    write: (table: Cards) => table.change(["c", 1], (row) => row.votes.increment(1)),
    rows: ["c1 x 6"],
  },
  { what: "moved on", write: (table: Cards) => move(table, "c", "d"), rows: ["d1 x 5"] },
  { what: "deleted", write: (table: Cards) => table.delete(["c", 1]), rows: [] },
  {
    what: "replaced at its origin",
    write: (table: Cards) => table.put({ board: "b", id: 1, text: "z" }),
    rows: ["b1 z 0", "c1 x 5"],
  },
])("moves no row back that another has $what, and undoes an earlier step", async ({ write, rows }) => {
  const { mine, yours, manager } = await start();
  await yours.putAll([1, 2].map((id) => ({ board: "a", id, text: "x", votes: 5 })));
  await mine.update(["a", 2], { text: "edited" });
  await move(mine, "a", "b");
  await move(mine, "b", "c");
  await write(yours);
  await manager.undo();
  expect([manager.canUndo, rowsOf(mine)]).toEqual([false, ["a2 x 5", ...rows]]);
  await manager.redo();
  expect(rowsOf(mine)).toEqual(["a2 edited 5", ...rows]);
});

it("leaves a new row in which another member has changed a merged field", async () => {
  const tagged = defineTable({
    name: "tagged",
    key: "id",
    schema: unchecked<{ id: string }>(),
    fields: { tags: orSet<string>() },
  });
  await using pair = await Pair.start();
  const [mine, yours] = [await openTable(pair.a, tagged), await openTable(pair.b, tagged)];
  const manager = createUndoManager(mine);
  await transact(() => [mine.put({ id: "x" }), mine.change("x", ({ tags }) => tags.add("mine"))]);
  await expect.poll(() => yours.has("x")).toBe(true);
  await yours.change("x", ({ tags }) => tags.add("yours"));
  await expect.poll(() => mine.get("x")?.tags).toHaveLength(2);
  await manager.undo();
  expect(mine.get("x")?.tags).toEqual(["mine", "yours"]);
});

const lists = defineTable({
  name: "lists",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: number; tags?: string[]; items?: string[][] }>(),
  fields: { tags: orSet<string>(), items: list(orSet<string>()) },
});
const openLists = (node: Parameters<typeof openTable>[0]) => openTable(node, lists);
type Change = Parameters<Awaited<ReturnType<typeof openLists>>["change"]>[1];
const CHANGES: Record<string, Change> = {
  "added a tag": ({ tags }) => tags.add("c"),
  "removed a tag": ({ tags }) => tags.delete("a"),
  "removed an item": ({ items }) => items.delete(0),
  "moved an item": ({ items }) => items.move(0, 1),
  "changed an item": ({ items }) => items.at(0).add("c"),
};

it.for(Object.keys(CHANGES))(
  "moves a row back after undoing its own change, but not if another member has %s",
  async (what) => {
    await using pair = await Pair.start();
    const [mine, yours] = [await openLists(pair.a), await openLists(pair.b)];
    const row = { board: "a", id: 1, tags: ["a", "b"], items: [["a"], ["b"]] };
    await mine.put(row);
    const manager = createUndoManager(mine);
    await transact(() => [mine.put({ ...row, board: "b" }), mine.delete(["a", 1])]);
    await mine.change(["b", 1], CHANGES[what] as Change);
    await manager.undo();
    await manager.undo();
    expect([...mine.rows()]).toEqual([row]);
    await manager.redo();
    await pair.converged();
    await expect.poll(() => [...yours.rows()]).toEqual([{ ...row, board: "b" }]);
    await yours.change(["b", 1], CHANGES[what] as Change);
    await expect.poll(() => [...mine.rows()]).toEqual([...yours.rows()]);
    expect(await manager.undo()).toBeUndefined();
    expect([...mine.rows()]).toEqual([...yours.rows()]);
  },
);

it.for(Object.keys(CHANGES).flatMap((what) => ["handle", "member"].map((who) => ({ what, who }))))(
  "leaves a new row and a moved one of which another $who has $what",
  async ({ what, who }) => {
    await using pair = await Pair.start();
    const [mine, yours] = [await openLists(pair.a), await openLists(who === "handle" ? pair.a : pair.b)];
    const row = { board: "a", id: 1, tags: ["a", "b"], items: [["a"], ["b"]] };
    await mine.put(row);
    const manager = createUndoManager(mine);
    await mine.put({ ...row, id: 2 });
    await transact(() => [mine.put({ ...row, board: "b" }), mine.delete(["a", 1])]);
    await expect.poll(() => [...yours.rows()]).toEqual([...mine.rows()]);
    for (const { board, id } of Array.from(yours.rows())) await yours.change([board, id], CHANGES[what] as Change);
    await expect.poll(() => [...mine.rows()]).toEqual([...yours.rows()]);
    const rows = [...mine.rows()];
    await manager.undo();
    expect([...mine.rows()]).toEqual(rows);
  },
);

const rename = (table: Cards, from: number, id: number, fields = {}): unknown => [
  table.put({ ...table.getOrThrow(["a", from]), id, ...fields }),
  table.delete(["a", from]),
];
const RENAMES: Record<string, (table: Cards) => unknown> = {
  "renamed a row": (table) => rename(table, 2, 3),
  "renamed and edited a row": (table) => rename(table, 2, 3, { text: "edited" }),
  "renamed two rows": (table) => [rename(table, 2, 3), rename(table, 1, 4)],
  "given a row the former key of another": (table) => [rename(table, 2, 3), rename(table, 1, 2)],
  "given it the changed row's former key": (table) => [rename(table, 1, 4), rename(table, 2, 1)],
};

it.for(Object.keys(RENAMES).flatMap((what) => ["text", "votes"].map((field) => ({ what, field }))))(
  "leaves the rows of a transaction that has $what, once another has changed the $field",
  async ({ what, field }) => {
    const { mine, yours, manager } = await start();
    await yours.putAll([1, 2].map((id) => ({ board: "a", id, text: "x", votes: id })));
    const first = rowsOf(mine);
    await transact(() => void RENAMES[what]?.(mine));
    await manager.undo();
    expect(rowsOf(mine)).toEqual(first);
    await manager.redo();
    const key = ["a", Array.from(mine.rows()).find(({ votes }) => votes === 2)?.id ?? 0] as const;
    await (field === "text" ? yours.update(key, { text: "y" }) : yours.change(key, ({ votes }) => votes.increment(10)));
    const changed = rowsOf(mine);
    await manager.undo();
    expect(rowsOf(mine)).toEqual(changed);
  },
);

it("restores the rows that replaceAll has deleted, although another has changed a new one", async () => {
  const { mine, yours, manager } = await start();
  await yours.putAll([1, 2].map((id) => ({ board: "a", id, text: "old" })));
  await mine.replaceAll([1, 3].map((id) => ({ board: "b", id, text: "new" })));
  await yours.update(["b", 3], { text: "y" });
  await manager.undo();
  expect(rowsOf(mine)).toEqual(["a1 old 0", "a2 old 0", "b3 y 0"]);
});

it("leaves a new row with another handle's increment of a nested counter, although an own one has followed it", async () => {
  const polls = defineTable({
    name: "polls",
    key: "id",
    schema: unchecked<{ id: string; votes?: Record<string, number> }>(),
    fields: { votes: orMap(pnCounter) },
  });
  const { node } = await start();
  const [mine, yours] = [await openTable(node, polls), await openTable(node, polls)];
  const manager = createUndoManager(mine);
  await mine.put({ id: "x", votes: { a: 1 } });
  await yours.change("x", ({ votes }) => votes.at("a").increment(10));
  await mine.change("x", ({ votes }) => votes.at("a").increment(100));
  await manager.undo();
  await manager.undo();
  expect(mine.get("x")?.votes).toEqual({ a: 11 });
});

it("leaves a transaction that has moved a row onto another, and the earlier steps with its keys", async () => {
  const { mine, yours, manager } = await start();
  await yours.putAll([1, 2, 3].map((id) => ({ board: "a", id, text: `row ${id}`, votes: id })));
  await mine.delete(["a", 3]);
  await transact(() => [
    mine.put({ ...mine.getOrThrow(["a", 2]), id: 3 }),
    mine.put({ board: "a", id: 2, text: "row 1" }),
    mine.delete(["a", 1]),
  ]);
  await yours.change(["a", 3], ({ votes }) => votes.increment(10));
  await manager.undo();
  await manager.undo();
  expect(rowsOf(mine)).toEqual(["a2 row 1 2", "a3 row 2 12"]);
});

it("adds nothing of a deleted row to another that has taken its key", async () => {
  const { mine, yours, manager } = await start();
  await yours.put({ board: "a", id: 1, text: "old" });
  await yours.change(["a", 1], ({ votes }) => votes.increment(7));
  await mine.delete(["a", 1]);
  await yours.put({ board: "a", id: 1, text: "new" });
  await manager.undo();
  expect(rowsOf(mine)).toEqual(["a1 new 0"]);
});

it.for([
  { what: "put a row under its key", write: (table: Cards) => table.put({ board: "a", id: 1, text: "new" }) },
  { what: "moved the other row", write: (table: Cards) => move(table, "a", "b", 2) },
])("leaves a transaction that has folded a row into another, once another has $what", async ({ write }) => {
  const { mine, yours, manager } = await start();
  await yours.putAll([1, 2].map((id) => ({ board: "a", id, text: "x" })));
  await transact(() => [mine.change(["a", 2], ({ votes }) => votes.increment(5)), mine.delete(["a", 1])]);
  await write(yours);
  const rows = rowsOf(mine);
  await manager.undo();
  expect(rowsOf(mine)).toEqual(rows);
});

it.for(["another has taken it", "a move is forgotten"])(
  "undoes no earlier step on the new owner of a key if %s",
  async (why) => {
    const { node, mine, yours, manager } = await start();
    await yours.putAll([
      { board: "a", id: 1, text: "old" },
      { board: "b", id: 2 },
    ]);
    await mine.update(["a", 1], { text: undefined });
    if (why === "another has taken it") await Promise.all([mine.delete(["a", 1]), yours.put({ board: "a", id: 1 })]);
    else {
      await transact(() => [move(mine, "a", "b"), mine.put({ board: "a", id: 1 }), mine.delete(["b", 2])]);
      await node.delete(["cards", "b"]);
    }
    await manager.undo();
    await manager.undo();
    expect(mine.get(["a", 1])).toEqual({ board: "a", id: 1, votes: 0 });
  },
);

it("forgets an earlier step over two partitions whole, also if it shares a key with a forgotten move", async () => {
  const { node, mine, yours, manager } = await start();
  await yours.putAll([
    { board: "a", id: 1 },
    { board: "b", id: 2 },
  ]);
  await mine.replaceAll([
    { board: "a", id: 1, text: "edited" },
    { board: "a", id: 2 },
  ]);
  await move(mine, "a", "b");
  await node.delete(["cards", "b"]);
  expect([await manager.undo(), rowsOf(mine)]).toEqual([undefined, ["a2 undefined 0"]]);
});

it("forgets a rename by two joined writes whole, if a forgotten move has used its former key", async () => {
  const { node, yours } = await start();
  const mine = await openTable(node, cards);
  const manager = createUndoManager(mine, { mergeMs: Infinity });
  await yours.putAll(["a", "b"].map((board) => ({ board, id: 1, text: board })));
  rename(mine, 1, 2);
  manager.startStep();
  await move(mine, "b", "a");
  await move(mine, "a", "b");
  await node.delete(["cards", "b"]);
  await manager.undo();
  expect(rowsOf(mine)).toEqual(["a2 a 0"]);
});

it("leaves a swap by two joined writes whole, and restores the rest of a deletion, if another has taken a key", async () => {
  const { node, yours } = await start();
  const mine = await openTable(node, cards);
  const manager = createUndoManager(mine, { mergeMs: Infinity });
  await yours.putAll([1, 2, 3, 4].map((id) => ({ board: id < 3 ? "a" : "b", id, text: `row ${id}` })));
  await mine.deleteAll({ eq: ["b"] });
  manager.startStep();
  await Promise.all([1, 2].map((id) => mine.update(["a", id], { text: `row ${3 - id}` })));
  manager.startStep();
  await Promise.all([mine.delete(["a", 1]), mine.put({ board: "b", id: 3, text: "new" })]);
  await Promise.all([
    yours.put({ board: "a", id: 1, text: "yours" }),
    yours.change(["b", 3], (row) => row.votes.increment(1)),
  ]);
  await manager.undo();
  expect(rowsOf(mine)).toEqual(["a1 yours 0", "a2 row 1 0", "b3 new 1", "b4 row 4 0"]);
});

it.for([
  { call: "startStep", rows: ["a1 x 0"] },
  { call: "clear", rows: ["b1 x 0"] },
  { call: "createUndoManager", rows: ["b1 x 0"] },
] as const)("undoes no half of a transaction that calls $call", async ({ call, rows }) => {
  const { yours } = await start();
  await yours.put({ board: "a", id: 1, text: "x" });
  let manager = call === "createUndoManager" ? undefined : createUndoManager(yours);
  await transact(() => {
    void yours.delete(["a", 1]);
    if (call === "createUndoManager") manager = createUndoManager(yours);
    else manager?.[call]();
    void yours.put({ board: "b", id: 1, text: "x" });
  });
  await yours.update(["b", 1], { text: "later" });
  await manager?.undo();
  expect(rowsOf(yours)).toEqual(["b1 x 0"]);
  await manager?.undo();
  expect([rowsOf(yours), manager?.canUndo]).toEqual([rows, false]);
});
