// Several nodes load the same rows with their counters and lists.
import { gCounter, list, orLog, orMap, pnCounter, struct } from "@coppice/crdt";
import { createMemoryNetwork, createNode, createUndoManager } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { expect, it, onTestFinished } from "vitest";
import {
  type ImportOptions,
  type TableOf,
  checkRows,
  defineTable,
  importRows,
  openTable,
  unchecked,
} from "../index.ts";
import { Pair } from "../nodes.test-support.ts";

const pages = defineTable({
  name: "pages",
  key: "id",
  schema: unchecked<{ id: string; title?: string; visits?: number; likes?: number }>(),
  fields: { visits: pnCounter, likes: gCounter },
});
const home = { id: "home", visits: 5, likes: 2 };

async function apart() {
  const pair = await Pair.start();
  onTestFinished(() => pair[Symbol.asyncDispose]());
  const [a, b] = [await openTable(pair.a, pages), await openTable(pair.b, pages)];
  pair.cut();
  return { pair, a, b };
}

it.for<[string, (table: TableOf<typeof pages>) => Promise<unknown>]>([
  ["replaceAll", (table) => table.replaceAll([home])],
  ["an import", (table) => importRows(table, new Blob(["id,visits,likes\nhome,5,2\n"]), { format: "csv" })],
])("%s on two nodes counts once, and increments add up", async ([, load]) => {
  const { pair, a, b } = await apart();
  for (const table of [a, b]) {
    await load(table);
    table.change("home", ({ visits }) => visits.increment());
  }
  await pair.heal();
  for (const table of [a, b]) expect(table.get("home")).toEqual({ ...home, visits: 7 });
  a.change("home", ({ visits }) => expect([visits.get(), visits.update(5, 10)]).toEqual([7, 10]));
  expect(a.get("home")?.visits).toBe(10);
  a.delete("home");
  expect(a.put({ id: "home", visits: 1 }).result).toEqual({ id: "home", visits: 1, likes: 0 });
});

async function plansApart() {
  const { pair } = await apart();
  const schema = unchecked<{ id: string; visits?: number; steps?: readonly string[] }>();
  const plans = defineTable({ name: "plans", key: "id", schema, fields: { visits: pnCounter, steps: list<string>() } });
  const [a, b] = [await openTable(pair.a, plans), await openTable(pair.b, plans)];
  const managers = [createUndoManager(a), createUndoManager(b)] as const;
  for (const table of [a, b]) await table.replaceAll([{ id: "p", visits: 5, steps: ["x", "y"] }]);
  return { pair, a, b, managers };
}

it.for([0, 1] as const)("a list stays if node %i undoes its load after the other's increment", async (undoer) => {
  const { pair, a, b, managers } = await plansApart();
  await pair.heal();
  (undoer === 0 ? b : a).change("p", ({ visits }) => visits.increment());
  await pair.converged();
  managers[undoer].undo();
  await pair.converged();
  for (const table of [a, b]) expect(table.get("p")).toEqual({ id: "p", visits: 6, steps: ["x", "y"] });
});

it("a list has the loaded elements once, and what each node has written", async () => {
  const { pair, a, b } = await plansApart();
  a.change("p", ({ steps }) => steps.push("w"));
  for (const table of [a, b]) table.change("p", ({ steps }) => steps.set(0, table === a ? "A" : "B"));
  b.change("p", ({ steps }) => steps.push("z"));
  await pair.heal();
  expect(a.get("p")?.steps.toSorted()).toEqual(["A", "B", "w", "y", "z"]);
  expect(b.get("p")).toEqual(a.get("p"));
});

it("logs and nested counters are loaded once, and a list of CRDTs keeps every load", async () => {
  const { pair } = await apart();
  const fields = { log: orLog(), votes: orMap(pnCounter), items: list(struct({ n: pnCounter })) };
  const polls = defineTable({ name: "polls", key: "id", schema: unchecked<{ id: string }>(), fields });
  const [a, b] = [await openTable(pair.a, polls), await openTable(pair.b, polls)];
  const rows = [
    { id: "p", log: ["x"], votes: { yes: 2, no: -1 } },
    { id: "q", items: [{ n: 1 }] },
  ];
  for (const table of [a, b]) {
    await table.replaceAll(rows);
    table.change("q", ({ items }) => items.at(0).n.increment());
  }
  await pair.heal();
  expect([...a.rows()]).toMatchObject([rows[0], { items: [{ n: 2 }, { n: 2 }] }]);
});

const HEAD = `id,visits,east,west\nhome,1,1,1\n${Array.from({ length: 1100 }, (_, at) => `${at},,,\n`).join("")}`;
const bytes = new TextEncoder().encode(HEAD);
const column = (name: string): ImportOptions<never> => ({
  row: (line) => ({ id: line["id"], visits: line[name] }) as never,
});
const named = (name: string): ImportOptions<never> => ({ ...column(name), sourceId: name });
type Load = [file: string | Uint8Array[], options?: ImportOptions<never>];

it.for<[string, Load, Load, number]>([
  ["files that differ in their last line", [`${HEAD}a,,,\n`], [`${HEAD}b,,,\n`], 2],
  ["such files under one sourceId", [`${HEAD}a,,,\n`, { sourceId: "s" }], [`${HEAD}b,,,\n`, { sourceId: "s" }], 1],
  ["one file with sourceId: false", [HEAD, { sourceId: false }], [HEAD, { sourceId: false }], 2],
  ["a file, and a stream with replace", [HEAD], [[bytes.slice(0, 7), bytes.slice(7)], { replace: true }], 1],
  ["streams without replace", [[bytes]], [[bytes]], 2],
  ["a file with and without replace", [HEAD], [HEAD, { replace: true }], 1],
  ["one column of a file", [HEAD, column("east")], [HEAD, column("east")], 2],
  ["that under one sourceId", [HEAD, named("east")], [HEAD, { ...named("east"), replace: true }], 1],
  ["two equal columns", [HEAD, column("east")], [HEAD, column("west")], 2],
  [
    "two columns of a file",
    [HEAD.replace("\n7,,,", "\n7,,1,2"), { ...column("east"), replace: true }],
    [HEAD.replace("\n7,,,", "\n7,,1,2"), { ...column("west"), replace: true }],
    2,
  ],
  [
    "one column with replace",
    [HEAD, { ...column("east"), replace: true }],
    [HEAD, { ...column("east"), replace: true }],
    1,
  ],
  [
    "two columns that agree for a batch",
    [`${HEAD}last,,1,2\n`, { ...column("east"), replace: true }],
    [`${HEAD}last,,1,2\n`, { ...column("west"), replace: true }],
    2,
  ],
  [
    "that with and without replace",
    [`${HEAD}last,,1,2\n`, { ...column("east"), replace: true }],
    [`${HEAD}last,,1,2\n`, column("west")],
    2,
  ],
  [
    "two columns in which a repeated key is 0 at first",
    [`${HEAD.replace("home,1,1,1", "home,0,0,0")}home,,1,2\n`, column("east")],
    [`${HEAD.replace("home,1,1,1", "home,0,0,0")}home,,1,2\n`, column("west")],
    3,
  ],
])("the count of %s", async ([, first, second, visits]) => {
  const { pair, a, b } = await apart();
  for (const [table, [file, options]] of [
    [a, first],
    [b, second],
  ] as const)
    await importRows(table, typeof file === "string" ? new Blob([file]) : file, { format: "csv", ...options });
  await pair.heal();
  for (const table of [a, b]) expect(table.get("home")?.visits).toBe(visits);
});

it.for([false, true])("a key that a later batch repeats counts once after an abort; repeated: %s", async (repeats) => {
  const { pair, a, b } = await apart();
  const file = new File([`${HEAD}home,1,1,1\n`], "pages.csv");
  const stop = new AbortController();
  const stopped = importRows(a, file, { ...named("east"), signal: stop.signal, onProgress: () => stop.abort() });
  await expect(stopped).rejects.toThrow("aborted");
  for (const table of repeats ? [a, b] : [b]) await importRows(table, file, named("east"));
  await pair.heal();
  for (const table of [a, b]) expect(table.get("home")?.visits).toBe(1);
});

it.for<ImportOptions<never>>([{}, { replace: true }, named("east"), { ...named("east"), replace: true }])(
  "the last line of a key wins against an aborted load: %o",
  async (options) => {
    const { pair, a, b } = await apart();
    const file = new File([`${HEAD}home,5,5,5\n`], "pages.csv");
    // The load of a member that knows more events would otherwise stay.
    for (const id of "wxyz") a.put({ id });
    const stop = new AbortController();
    const stopped = importRows(a, file, {
      ...options,
      replace: false,
      signal: stop.signal,
      onProgress: () => stop.abort(),
    });
    await expect(stopped).rejects.toThrow("aborted");
    await importRows(b, file, options);
    await pair.heal();
    for (const table of [a, b]) expect(table.get("home")?.visits).toBe(5);
  },
);

it("plain fields keep the later value, and subscribers never see the sum", async () => {
  const { pair, a, b } = await apart();
  a.put({ id: "first" });
  await a.replaceAll([{ ...home, title: "old" }], { sourceId: "pages" });
  await new Promise((resolve) => setTimeout(resolve, 5));
  await b.replaceAll([{ ...home, title: "new" }], { sourceId: "pages" });
  const seen = new Set<unknown>();
  for (const table of [a, b]) table.query({}).subscribe(() => seen.add(table.get("home")?.visits));
  await pair.heal();
  for (const table of [a, b]) expect(table.get("home")).toEqual({ ...home, title: "new" });
  expect([...seen]).toEqual([5]);
});

it("loads that met while the table was closed count once when it is opened", async () => {
  const { pair, a, b } = await apart();
  for (const table of [a, b]) {
    await table.replaceAll([home]);
    table.close();
  }
  await pair.heal();
  expect((await openTable(pair.a, pages)).get("home")).toEqual(home);
});

it("an increment of a gCounter that was undone makes that counter add up", async () => {
  const { pair, a, b } = await apart();
  for (const table of [a, b]) {
    await table.replaceAll([home]);
    const manager = createUndoManager(table);
    for (const amount of [1, 10]) table.change("home", ({ likes }) => likes.increment(amount));
    manager.undo();
  }
  await pair.heal();
  expect(a.get("home")).toEqual({ ...home, likes: 6 });
});

it.for([true, false])("undo and redo of a load or a deletion count once; linked: %s", async (isLinked) => {
  const { pair, a, b } = await apart();
  const manager = createUndoManager(a, { mergeMs: 0 });
  for (const table of [a, b]) await table.replaceAll([home]);
  if (isLinked) await pair.heal();
  for (const way of ["undo", "redo", "undo", "redo"] as const) {
    manager[way]();
    expect(a.get("home")).toEqual(isLinked || way === "redo" ? home : undefined);
  }
  a.delete("home");
  for (const way of ["undo", "redo", "undo"] as const) {
    manager[way]();
    expect(a.get("home")).toEqual(way === "undo" ? home : undefined);
  }
  await pair.heal();
  for (const table of [a, b]) expect(table.get("home")).toEqual(home);
});

it("the other node's count stays if a deletion and then the own load are undone", async () => {
  const { pair, a, b } = await apart();
  const manager = createUndoManager(a, { mergeMs: 0 });
  for (const table of [a, b]) await table.replaceAll([home]);
  await pair.heal();
  a.delete("home");
  manager.undo();
  await pair.converged();
  b.update("home", { title: "Home" });
  await pair.converged();
  manager.undo();
  expect(a.get("home")).toEqual({ ...home, title: "Home" });
});

it("a load that is redone after the other node has restored the row takes nothing away", async () => {
  const { pair, a, b } = await apart();
  const managers = [createUndoManager(a), createUndoManager(b)] as const;
  for (const table of [a, b]) await table.replaceAll([home]);
  await pair.heal();
  managers[0].undo();
  await pair.converged();
  managers[1].startStep();
  b.delete("home");
  managers[1].undo();
  await pair.converged();
  managers[0].redo();
  expect(a.get("home")).toEqual(home);
});

it("different sources add up, and so do those of put", async () => {
  const { pair, a, b } = await apart();
  await a.replaceAll([home]);
  await b.replaceAll([{ ...home, visits: 3 }]);
  for (const table of [a, b]) table.put({ id: "other", visits: 1 });
  await pair.heal();
  expect([...a.rows()]).toMatchObject([{ visits: 8, likes: 4 }, { visits: 2 }]);
});

it.for(["deletes", "undoes"])("the count of one node stays if the other %s its row", async (how) => {
  const { pair, a, b } = await apart();
  const manager = createUndoManager(a);
  for (const table of [a, b]) await table.replaceAll([home]);
  if (how === "deletes") a.delete("home");
  await pair.heal();
  if (how === "undoes") manager.undo();
  await pair.converged();
  for (const table of [a, b]) expect(table.get("home")).toEqual(home);
});

it("a server that checks rows accepts a client's load, and its undoing of a deletion", async () => {
  const network = createMemoryNetwork();
  await using server = await createNode({
    storage: memoryStorage(),
    transport: network.transport("member"),
    clients: network.transport("server"),
    access: { identify: (id) => ({ id, rules: { write: [["pages"]] } }), checks: [checkRows(pages)] },
  });
  const there = await openTable(server, pages);
  await there.replaceAll([home], { sourceId: "pages" });
  await using other = await createNode({ transport: network.transport("other") });
  await (await openTable(other, pages)).replaceAll([home, { id: "other" }], { sourceId: "pages" });
  await other.connect("memory:/member");
  await expect.poll(() => there.size).toBe(2);
  await using client = await createNode({ transport: network.transport("client"), credential: "ann" });
  await client.connect("memory:/server");
  const table = await openTable(client, pages);
  await table.synced();
  const manager = createUndoManager(table);
  table.delete("home");
  await manager.undo({ ack: { replicas: 1 } });
  expect(there.get("home")).toEqual(home);
  await expect(table.replaceAll([], { sourceId: "pages" })).rejects.toThrow("clients");
  await table.replaceAll([home, { ...home, id: "new" }]);
  await expect.poll(() => [...there.rows()]).toEqual([home, { ...home, id: "new" }]);
});

it("what onBad writes is no part of the load", async () => {
  const { pair, a, b } = await plansApart();
  const file = new Blob(['{"id":"q","steps":["x"]}\n{"id":"bad","steps":[],"visits":9007199254740991}\n{"id":"r"}\n']);
  for (const table of [a, b]) {
    const onBad = (): void => void table.change("q", ({ steps }) => steps.push(table === a ? "A" : "B"));
    expect(await importRows(table, file, { format: "jsonl", onBad })).toMatchObject({ rows: 2, bad: 1 });
  }
  await pair.heal();
  expect(a.get("q")?.steps.toSorted()).toEqual(["A", "B", "x"]);
});

it.for([
  [2, 2],
  [3, 5],
])("values that are no plain data identify a source: 2 and %i count %i", async ([other, sum]) => {
  const { pair } = await apart();
  const schema = unchecked<{ id: string; votes?: object }>();
  const polls = defineTable({ name: "polls", key: "id", schema, fields: { votes: orMap(pnCounter) } });
  const [a, b] = [await openTable(pair.a, polls), await openTable(pair.b, polls)];
  for (const table of [a, b])
    await table.replaceAll([{ id: "p", votes: { no: undefined, yes: table === a ? 2 : other } }]);
  await pair.heal();
  expect(a.get("p")?.votes).toEqual({ yes: sum });
});

it("undo restores a row that the step of a shared load has deleted", async () => {
  const { pair, a, b } = await apart();
  a.put({ id: "home", title: "Mine", visits: 100 });
  const manager = createUndoManager(a, { mergeMs: 60_000 });
  a.delete("home");
  for (const table of [a, b]) await table.replaceAll([home]);
  await pair.heal();
  manager.undo();
  expect(a.get("home")).toEqual({ id: "home", title: "Mine", visits: 100, likes: 0 });
});

it.for([0, 1])("a shared load is one step of undo and redo on node %i", async (undoer) => {
  const { pair, a, b } = await apart();
  const own = undoer === 0 ? a : b;
  const manager = createUndoManager(own);
  own.put({ id: "before" });
  manager.startStep();
  for (const table of [a, b]) await importRows(table, new Blob([JSON.stringify(home)]), { format: "jsonl" });
  manager.startStep();
  own.put({ id: "after" });
  await pair.heal();
  const ways = ["undo", "undo", "undo", "redo", "redo", "redo", "undo", "undo"] as const;
  expect(ways.map((way) => (manager[way](), own.size))).toEqual([2, 2, 1, 2, 2, 3, 2, 2]);
  expect(own.get("home")).toEqual(home);
});
