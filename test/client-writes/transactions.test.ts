// @module-tag deep
// Transactions that meet an undo, a later write or a deletion, beyond the table of the exhaustive test.
import {
  createClient,
  createMemoryNetwork,
  createNode,
  createUndoManager,
  memoryStorage,
  pnCounter,
  saveState,
} from "coppice";
import { checkRows, defineTable, openTable, transact, unchecked } from "coppice/collections";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";

const cards = defineTable({
  name: "cards",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: string; title?: string; n: number }>(),
  fields: { n: pnCounter },
});
const audit = defineTable({ name: "audit", key: "id", schema: unchecked<{ id: string }>() });
const COMMON = { types: [cards.type, audit.type], heartbeatMs: 20 };
const REFUSED = { board: "p", id: "z", title: "bad", n: 0 };

/** The server has the row `x` on the board `p`. The client has it too, and is offline. */
async function start() {
  const network = createMemoryNetwork({ redialMs: [10, 20] });
  const server = await createNode({
    storage: memoryStorage(),
    ...COMMON,
    clients: network.transport("server"),
    access: {
      identify: (id) => ({ id, rules: { write: [["cards"], ["audit"]], delete: [["cards", "mine"]] } }),
      checks: [
        checkRows(cards, ({ after }) => (after?.title === "bad" || (after?.n ?? 0) < 0 ? "bad row" : undefined)),
      ],
    },
  });
  const storage = new SimulatedDisk().backend();
  const ann = await createClient({
    ...COMMON,
    storage,
    user: "ann",
    credential: "ann",
    transport: network.transport("ann"),
  });
  await ann.connect("memory:/server");
  const [table, log] = [await openTable(ann, cards), await openTable(ann, audit)];
  await transact(() => table.put({ board: "p", id: "x", n: 5 }), { ack: { replicas: 1 }, timeoutMs: 60_000 });
  network.partition("ann", "server");
  network.reset("ann", "server");
  const [served, servedLog] = [await openTable(server, cards), await openTable(server, audit)];
  const show = (...tables: [typeof table, typeof log]) => [
    ...Array.from(tables[0].rows(), ({ board, id, n }) => `${board}.${id}=${n}`),
    ...Array.from(tables[1].rows(), ({ id }) => id),
  ];
  return {
    ann,
    table,
    log,
    move: (from: string, board: string, title = "good") =>
      void transact(() => {
        const n = table.get([from, "x"])?.n ?? 0;
        void table.delete([from, "x"]);
        void table.put({ board, id: "x", title, n });
      }),
    async endsWith(...rows: string[]) {
      network.heal("ann", "server");
      network.reset("ann", "server");
      await expect
        .poll(() => [saveState(ann).getSnapshot(), show(served, servedLog), show(table, log)])
        .toEqual([expect.objectContaining({ isOnline: true, hasUnsent: false }), rows, rows]);
    },
    [Symbol.asyncDispose]: () => ann.close().then(() => server.close()),
  };
}

it("keeps the other table's part of a transaction that is undone in one table", { tags: "deep" }, async () => {
  await using site = await start();
  const { table, log } = site;
  void table.put(REFUSED);
  const manager = createUndoManager(table);
  void transact(() => {
    void table.update(["p", "x"], { title: "new" });
    void log.put({ id: "renamed" });
  });
  await manager.undo();
  await site.endsWith("p.x=5", "renamed");
});

/** Has a board rebased, by a refusal that no undo manager records. */
async function rebase(site: Awaited<ReturnType<typeof start>>, board: string, row: string): Promise<void> {
  void (await openTable(site.ann, cards)).put({ ...REFUSED, board });
  await site.endsWith(row);
}

it.each(["p", "q"])("undoes all of a move after a rebase of the board %s", async (board) => {
  await using site = await start();
  const manager = createUndoManager(site.table);
  site.move("p", "q");
  await site.endsWith("q.x=5");
  await rebase(site, board, "q.x=5");
  await manager.undo();
  await site.endsWith("p.x=5");
});

it("undoes no earlier move of a row whose last move is forgotten", async () => {
  await using site = await start();
  const manager = createUndoManager(site.table);
  site.move("p", "q");
  site.move("q", "r");
  await site.endsWith("r.x=5");
  void site.table.update(["r", "x"], { title: "bad" });
  await site.endsWith("r.x=5");
  expect(await manager.undo()).toBeUndefined();
  await site.endsWith("r.x=5");
});

it("undoes all of a move into a board that was rebased before", async () => {
  await using site = await start();
  const manager = createUndoManager(site.table);
  site.move("p", "q");
  site.move("q", "p");
  await site.endsWith("p.x=5");
  await rebase(site, "q", "p.x=5");
  site.move("p", "q");
  await manager.undo();
  await site.endsWith("p.x=5");
});

it("undoes two moves of one step", async () => {
  await using site = await start();
  void site.table.put(REFUSED);
  const manager = createUndoManager(site.table, { mergeMs: 600_000 });
  site.move("p", "q");
  site.move("q", "r");
  await manager.undo();
  await site.endsWith("p.x=5");
});

it.for(["a move", "a correction", "a deletion"])("sets %s aside with the refused move before it", async (next) => {
  await using site = await start();
  site.move("p", "q", "bad");
  if (next === "a move") site.move("q", "r");
  else if (next === "a correction") void site.table.update(["q", "x"], { title: "good" });
  else void site.table.delete(["q", "x"]);
  await site.endsWith("p.x=5");
  const listed = (await site.ann.listSetAside()).find(({ id }) => String(id) === "cards,q");
  expect(listed?.writes).toHaveLength(2);
});

it.for([
  { board: "mine", outcome: "accepted", rows: [] },
  { board: "q", outcome: "refused", rows: ["p.x=5"] },
])("counts a move only if the deletion of its target does: $outcome", async ({ board, rows }) => {
  await using site = await start();
  site.move("p", board);
  await site.ann.delete(["cards", board]);
  await site.endsWith(...rows);
});

type Site = Awaited<ReturnType<typeof start>>;

const X: [string, string] = ["p", "x"];
const add = ({ table }: Site, amount: number): void =>
  void table.change(X, ({ n }) => (amount < 0 ? n.decrement(-amount) : n.increment(amount)));

/** Makes writes in one transaction with one that is refused. */
function refused({ table }: Site, write: () => unknown): void {
  void transact(() => void [write(), table.put(REFUSED)]);
}

it("undoes a deletion without a refused increment, although another row was written between", async () => {
  await using site = await start();
  const [manager, other] = [createUndoManager(site.table), await openTable(site.ann, cards)];
  refused(site, () => add(site, 100));
  void site.table.delete(X);
  void other.put({ board: "p", id: "y", n: 1 });
  await manager.undo();
  await site.endsWith("p.x=5", "p.y=1");
});

it("sets a move aside that carries a refused increment", async () => {
  await using site = await start();
  refused(site, () => add(site, 100));
  site.move("p", "q");
  await site.endsWith("p.x=5");
});

it.for([
  { board: "q", id: "x" },
  { board: "p", id: "y" },
  { board: "p", id: "x" },
])(
  "sets a move to $board.$id aside that carries a refused increment, although its origin has a row again",
  async (target) => {
    await using site = await start();
    const { table } = site;
    refused(site, () => add(site, 100));
    void transact(() => {
      const row = table.getOrThrow(X);
      return [table.delete(X), table.put({ ...row, ...target }), table.put({ board: "p", id: "x", n: 0 })];
    });
    await site.endsWith("p.x=5");
  },
);

it("deletes no row that a refused transaction would have moved away from the key", async () => {
  await using site = await start();
  const { table } = site;
  refused(site, () => [
    table.delete(X),
    table.put({ board: "p", id: "y", n: 5 }),
    table.put({ board: "p", id: "x", n: 0 }),
  ]);
  void table.delete(X);
  await site.endsWith("p.x=5");
});

it.for(["p", "q"])("keeps one row after a refused move to another key on the board %s", async (board) => {
  await using site = await start();
  const { table } = site;
  void table.put({ board, id: "old", n: 1 });
  refused(site, () => [table.delete(X), table.delete([board, "old"]), table.put({ board, id: "y", n: 5 })]);
  void table.update([board, "y"], { title: "good" });
  void table.delete([board, "old"]);
  await site.endsWith("p.x=5");
});

it("keeps a later write to a row that a refused move has only updated", async () => {
  await using site = await start();
  const { table } = site;
  void table.put({ board: "q", id: "y", n: 1 });
  refused(site, () => [site.move("p", "q"), table.update(["q", "y"], { title: "second" })]);
  void table.change(["q", "y"], ({ n }) => n.increment(1));
  await site.endsWith("p.x=5", "q.y=2");
});

it("inserts no row of a refused transaction by an update", async () => {
  await using site = await start();
  refused(site, () => site.table.put({ board: "q", id: "order", n: 3 }));
  void site.table.update(["q", "order"], { title: "note" });
  await site.endsWith("p.x=5");
});

it("counts the corrected repetition of a refused move", async () => {
  await using site = await start();
  for (const title of ["bad", "good"])
    void transact(() => void [site.table.delete(X), site.table.put({ board: "q", id: "x", title, n: 5 })]);
  await site.endsWith("q.x=5");
});

it.for([
  { titles: ["bad", "good"], n: 3, rows: ["p.z=3"] },
  { titles: ["bad", "bad", "good", "better"], n: 3, rows: ["p.z=3"] },
  { titles: ["bad", "good"], n: 4, rows: [] },
])("gives a corrected put the initial value 3 only if it names that: $titles, $n", async ({ titles, n, rows }) => {
  await using site = await start();
  for (const title of titles) void site.table.put({ ...REFUSED, title, n: title === "bad" ? 3 : n });
  await site.endsWith("p.x=5", ...rows);
});

it("counts all of a corrected replaceAll", async () => {
  await using site = await start();
  for (const title of ["bad", "good"])
    await site.table.replaceAll([
      { board: "p", id: "y", n: 2 },
      { ...REFUSED, title },
    ]);
  await site.endsWith("p.y=2", "p.z=0");
});

it("refuses a transaction whose refused increment is undone in its table only", async () => {
  await using site = await start();
  void site.table.put(REFUSED);
  const manager = createUndoManager(site.table);
  void transact(() => void [add(site, -100), site.log.put({ id: "paid" })]);
  await manager.undo();
  await site.endsWith("p.x=5");
});

it.for(["p", "q"])(
  "sends a backlog with more refusals than a link may add writers, board %s",
  { tags: "deep" },
  async (board) => {
    await using site = await start();
    const { table } = site;
    // The limit of the link would let this many pass only after the test has timed out.
    for (let index = 0; index < 250; index++) {
      void table.put({ ...REFUSED, id: `z${index}` });
      void transact(() => void [add(site, 1), table.put({ board, id: "y", title: `${index}`, n: 0 })]);
    }
    await site.endsWith("p.x=255", `${board}.y=0`);
  },
);

it("keeps the initial values of a refused insertion that an update corrects", async () => {
  await using site = await start();
  void site.table.put({ ...REFUSED, n: 3 });
  for (const title of ["bad", "good", "better"]) void site.table.update(["p", "z"], { title });
  await site.endsWith("p.x=5", "p.z=3");
});

it("undoes the accepted increments of a step with refused ones", async () => {
  await using site = await start();
  const manager = createUndoManager(site.table, { mergeMs: 600_000 });
  for (const amount of [1, -100, 2, -200]) add(site, amount);
  await manager.undo();
  await site.endsWith("p.x=5");
});

it("replaces a row whose deletion by another call is refused", async () => {
  await using site = await start();
  refused(site, () => site.table.delete(X));
  await site.table.replaceAll([{ board: "p", id: "y", n: 0 }]);
  await site.endsWith("p.y=0");
});
