// Restores of the server with authors who return late or share a storage, and restores of a device.
import { boundedCounter, createNode, createUndoManager, gCounter, orMap, orSet, list, pnCounter } from "coppice";
import { checkRows, defineTable, openTable, transact, unchecked } from "coppice/collections";
import type { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, type Cards, LOG, SERVER, type Site, onSite, rowsOf } from "./site.ts";

type Write = (cards: Cards, board: string, title: string) => unknown;
const WRITES: Record<string, Write> = {
  inserts: (cards, _, title) => cards.put({ board: "p", id: "y", title }),
  updates: (cards, board, title) => cards.update([board, "x"], { title }),
  deletes: (cards, board) => cards.delete([board, "x"]),
  clears: (cards) => cards.deleteAll({}),
  moves: (cards, board) => transact(() => [cards.delete([board, "x"]), cards.put({ board: "q", id: "x" })]),
};

it.for([
  { steps: "ann updates, bob deletes", order: "bob ann", rows: [] },
  { steps: "ann inserts, bob clears", order: "bob ann", rows: [] },
  { steps: "ann moves, bob deletes", order: "bob ann", rows: [] },
  { steps: "ann updates, bob deletes, ann inserts", order: "bob ann", rows: ["p.y"] },
  { steps: "ann updates, bob moves", order: "bob ann", rows: ["p.x"] },
  { steps: "ann updates, cid updates, bob moves", order: "cid bob ann", rows: ["p.x"] },
  { steps: "ann moves, bob updates", order: "bob", rows: ["p.x"] },
  { steps: "ann moves, bob updates, bob updates", order: "bob", rows: ["p.x"] },
  { steps: "ann updates, bob moves, cid updates", order: "bob cid ann", rows: ["p.x"] },
])("$steps: the restored server has $rows after $order have returned one by one", ({ steps, order, rows }) =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x" });
    const backup = await site.backup("server");
    for (const [index, step] of steps.split(", ").entries()) {
      const [user = "", write = ""] = step.split(" ");
      const { cards } = await site.open(user);
      await sleep(600);
      void WRITES[write]?.(cards, cards.has(["q", "x"]) ? "q" : "p", `${index}`);
      await sleep(600);
    }
    await site.close("ann", "bob", "cid");
    await site.serve(backup);
    for (const user of order.split(" ")) {
      await site.open(user);
      expect(await site.rest()).toBe(true);
    }
    expect(rowsOf(site.server)).toEqual(rows);
  }),
);

// This holds even if the server has an older row under that key, because the row may have been moved away and back. A
// row does not show whether a move or an undo has inserted it.
it("an update inserts no row whose move is lost, also after a transaction that has updated it", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.putAll([
      { board: "p", id: "x" },
      { board: "q", id: "y" },
    ]);
    const backup = await site.backup("server");
    const [bob, ann] = [await site.open("bob"), await site.open("ann")];
    await site.rest();
    for (const [id, from, board] of [
      ["y", "q", "p"],
      ["x", "p", "q"],
    ] as const)
      await transact(() => [bob.cards.delete([from, id]), bob.cards.put({ board, id })]);
    await site.rest();
    await site.close("bob");
    await ann.node.disconnect("server");
    void transact(() => [ann.cards.update(["q", "x"], { title: "1" }), ann.cards.update(["p", "y"], { title: "1" })]);
    await sleep(600);
    void ann.cards.update(["q", "x"], { title: "2" });
    await site.serve(backup);
    await ann.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual(["p.x", "q.y"]);
    expect((await ann.node.listSetAside()).flatMap(({ writes }) => writes)).toHaveLength(3);
  }));

it.for(["after-commit", "at-once"] as const)(
  "another member gets no move out of a partition whose deletion the server has failed to store: %s",
  (publish) =>
    onSite(async (site) => {
      let level = "delete";
      site.isSole = false;
      site.policies = { cards: { publish } };
      site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"]] } }) };
      await site.serve();
      await site.server.cards.putAll([
        { board: "p", id: "x" },
        { board: "q", id: "w" },
      ]);
      await using other = await createNode({
        types: site.types,
        syncIntervalMs: 100,
        transport: site.network.transport("other"),
      });
      await other.connect("memory:/member");
      const ann = await site.open("ann");
      await site.rest();
      const backup = await site.backup("server");
      const { faults } = site.disks.get("server") as SimulatedDisk;
      faults.fail = (operation) => (operation === "write" ? new Error("EIO") : undefined);
      void transact(() => [ann.cards.delete(["p", "x"]), ann.cards.put({ board: "q", id: "x" })]);
      await ann.node.delete(["cards", "p"]);
      await sleep(500);
      await ann.node.disconnect("server");
      await other.disconnect(site.server.node.id);
      faults.fail = undefined;
      level = "write";
      await site.serve(backup);
      await other.connect("memory:/member");
      await ann.node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      expect(rowsOf(site.server).filter((row) => row.endsWith(".x"))).toHaveLength(1);
    }),
);

it("nor does an update after one that was undone", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x" });
    const backup = await site.backup("server");
    const [bob, ann] = [await site.open("bob"), await site.open("ann")];
    await site.rest();
    await WRITES["moves"]?.(bob.cards, "p", "");
    await site.rest();
    await site.close("bob");
    await ann.node.disconnect("server");
    const history = createUndoManager(ann.cards);
    for (const title of ["1", undefined, "2"]) {
      void (title === undefined ? history.undo() : ann.cards.update(["q", "x"], { title }));
      await sleep(600);
    }
    await site.serve(backup);
    await ann.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual(["p.x"]);
  }));

it("a move does not count if its user may no longer delete its origin, and has created that again", () =>
  onSite(async (site) => {
    let level = "delete";
    site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"]] } }) };
    await site.serve();
    await site.server.cards.putAll([
      { board: "p", id: "x" },
      { board: "q", id: "w" },
    ]);
    const ann = await site.open("ann");
    await site.rest();
    await ann.node.disconnect("server");
    void WRITES["moves"]?.(ann.cards, "p", "");
    await ann.node.delete(["cards", "p"]);
    await ann.node.open(["cards", "p"], CARDS.type, { recreate: true });
    void ann.cards.put({ board: "p", id: "new" });
    level = "write";
    await site.serve();
    await ann.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect([rowsOf(site.server), rowsOf(ann)]).toEqual([
      ["p.x", "q.w"],
      ["p.x", "q.w"],
    ]);
  }));

/** Both users have written to groups of their own, and Ann has deleted one. Returns who has sent what after the restore. */
async function shareStorage(site: Site, logins: readonly string[]): Promise<string[]> {
  const sent = new Set<string>();
  site.access = {
    // Any user with the level `delete` repeats a lost deletion of which the client knows.
    identify: (id) => ({ id, rules: { [id === "ann" ? "delete" : "write"]: [["cards"], ["values"]] } }),
    onWrite: ({ user, group }) => void sent.add(`${user.id} ${String(group[1])}`),
  };
  await site.serve();
  await site.server.cards.put({ board: "old", id: "x" });
  const backup = await site.backup("server");
  let { node } = await site.open("device", { user: "ann", credential: "ann" });
  const logIn = async (name: string): Promise<void> => {
    ({ node } = await site.openShared("device", name));
    await node.connect(SERVER);
    await sleep(3000);
  };
  for (const name of ["ann", "bob"]) {
    await logIn(name);
    if (name === "ann") await node.delete(["cards", "old"]);
    const log = await node.open(["values", name], LOG);
    await log.mutate((entries) => entries.append(name));
    log.close();
    await sleep(3000);
  }
  sent.clear();
  await site.serve(backup);
  for (const name of logins) await logIn(name);
  return [...sent].sort();
}

it.for(["ann bob", "bob ann"])("each user of a shared storage sends their own retained writes: %s", (logins) =>
  onSite(async (site) =>
    expect(await shareStorage(site, logins.split(" "))).toEqual(["ann ann", "ann old", "bob bob"]),
  ),
);

it.for([
  { isAccepted: true, rows: ["p.x"], listed: 0 },
  { isAccepted: false, rows: [], listed: 1 },
])("a restored device has a refused write judged again, and shows the outcome: $isAccepted", (expected) =>
  onSite(async (site) => {
    await site.serve();
    const first = await site.open("ann");
    await first.node.disconnect("server");
    void first.cards.put({ board: "p", id: "x", title: "bad", n: 1 });
    const backup = await site.backup("ann");
    await first.node.connect(SERVER);
    await site.rest();
    if (expected.isAccepted) site.refused = "worse";
    for (let round = 0; round < 2; round++) {
      site.disks.set("ann", backup.clone());
      const ann = await site.open("ann");
      expect(await site.rest()).toBe(true);
      expect([rowsOf(site.server), rowsOf(ann)]).toEqual([expected.rows, expected.rows]);
      expect((await ann.node.listSetAside()).length).toBe(expected.listed);
      expect(site.server.cards.get(["p", "x"])?.n ?? 1).toBe(1);
    }
  }),
);

it.for([false, true])("an update corrects the refused update of a lost row; device restored: %s", (isRestored) =>
  onSite(async (site) => {
    const notes = defineTable({ name: "values", key: "id", schema: unchecked<{ id: string; title: string }>() });
    site.types.push(notes.type);
    site.access = { checks: [checkRows(notes, ({ after }) => (after?.title === "bad" ? "bad" : undefined))] };
    await site.serve();
    const empty = await site.backup("server");
    await (await openTable(site.server.node, notes)).put({ id: "y", title: "lost" });
    let { node } = await site.open("ann");
    let table = await openTable(node, notes);
    await site.rest();
    await node.disconnect("server");
    await table.update("y", { title: "bad" });
    await table.put({ id: "x", title: "later" });
    const backup = await site.backup("ann");
    await site.serve(empty);
    if (isRestored) {
      await node.connect(SERVER);
      await site.rest();
      site.disks.set("ann", backup);
      site.isOffline = true;
      ({ node } = await site.open("ann"));
      table = await openTable(node, notes);
    }
    await table.update("y", { title: "good" });
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    const stored = await openTable(site.server.node, notes);
    expect(["x", "y"].map((id) => stored.get(id)?.title)).toEqual(["later", "good"]);
  }),
);

it("an update on a restored device does not insert a row whose move is lost", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "q", id: "y", title: "first" });
    const unmoved = await site.backup("server");
    await transact(() => [site.server.cards.delete(["q", "y"]), site.server.cards.put({ board: "p", id: "y" })]);
    let ann = await site.open("ann");
    await site.rest();
    await ann.node.disconnect("server");
    await ann.cards.update(["p", "y"], { title: "one" });
    await ann.cards.put({ board: "p", id: "x" });
    const backup = await site.backup("ann");
    await site.serve(unmoved);
    await ann.node.connect(SERVER);
    await site.rest();
    site.disks.set("ann", backup);
    site.isOffline = true;
    ann = await site.open("ann");
    await ann.cards.update(["p", "y"], { title: "two" });
    await ann.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual(["p.x", "q.y"]);
  }));

it.for(["updates", "deletes", "moves"].flatMap((write) => ["step", "undo"].map((last) => ({ write, last }))))(
  "a device that $write a row and undoes that changes nothing, if it is restored to the time after the $last",
  ({ write, last }) =>
    onSite(async (site) => {
      await site.serve();
      await site.server.cards.put({ board: "p", id: "x", title: "first" });
      const { node, cards } = await site.open("ann");
      await site.rest();
      await node.disconnect("server");
      void cards.update(["p", "x"], { title: "bad" });
      await sleep(2000);
      void cards.update(["p", "x"], { title: "second" });
      const history = createUndoManager(cards);
      void WRITES[write]?.(cards, "p", "undone");
      const afterStep = await site.backup("ann");
      void history.undo();
      const afterUndo = await site.backup("ann");
      await node.connect(SERVER);
      await site.rest();
      await site.close("ann");
      site.disks.set("ann", last === "step" ? afterStep : afterUndo);
      const ann = await site.open("ann");
      expect(await site.rest()).toBe(true);
      for (const { cards } of [site.server, ann])
        expect([...cards.rows()]).toMatchObject([{ board: "p", title: "second" }]);
      expect(site.notices.filter((notice) => notice.includes("malformed"))).toEqual([]);
    }),
);

it.for(["before the restore", "before her return", "after her return"])(
  "a late author's increment stays deleted if the row is inserted again %s",
  (when) =>
    onSite(async (site) => {
      const insert = async (moment: string): Promise<void> => {
        if (moment === when) await (when.includes("restore") ? ann : site.server).cards.put({ ...row, n: 1 });
        await site.rest();
      };
      const row = { board: "p", id: "x" };
      await site.serve();
      await site.server.cards.put({ ...row, n: 5 });
      const backup = await site.backup("server");
      const [ann, bob] = [await site.open("ann"), await site.open("bob")];
      await site.rest();
      await ann.cards.change(["p", "x"], ({ n }) => n.increment(10));
      await site.rest();
      await bob.cards.delete(["p", "x"]);
      await site.rest();
      await insert("before the restore");
      await site.close("ann", "bob");
      await site.serve(backup);
      await site.open("bob");
      await site.rest();
      await insert("before her return");
      await site.open("ann");
      await site.rest();
      await insert("after her return");
      expect(site.server.cards.get(["p", "x"])?.n).toBe(1);
    }),
);

const LISTS = defineTable({
  name: "values",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: string }>(),
  fields: { log: LOG, tags: orSet<string>(), items: list<string>() },
});

it("a late author's entries and elements stay deleted in a row that is inserted again", () =>
  onSite(async (site) => {
    const row = { board: "p", id: "x" };
    const tableOf = async ({ node }: { node: Parameters<typeof openTable>[0] }) => openTable(node, LISTS);
    const add = (table: Awaited<ReturnType<typeof tableOf>>, text: string): unknown =>
      table.change(
        ["p", "x"],
        ({ log, tags, items }) => void [log.append(text), tags.add(text), items.insert(0, text)],
      );
    site.types.push(LISTS.type);
    await site.serve();
    await (await tableOf(site.server)).put(row);
    const backup = await site.backup("server");
    const [ann, bob] = [await tableOf(await site.open("ann")), await tableOf(await site.open("bob"))];
    for (const step of [() => add(ann, "old"), () => bob.delete(["p", "x"]), () => [ann.put(row), add(ann, "new")]]) {
      await site.rest();
      void step();
    }
    await site.rest();
    await site.close("ann", "bob");
    await site.serve(backup);
    for (const user of ["bob", "ann"]) {
      await site.open(user);
      expect(await site.rest()).toBe(true);
    }
    expect((await tableOf(site.server)).get(["p", "x"])).toEqual({
      ...row,
      log: ["new"],
      tags: ["new"],
      items: ["new"],
    });
  }));

it.for([false, true])(
  "the next user of a restored device sees a rebased increment once; another is unsent: %s",
  (hasUnsent) =>
    onSite(async (site) => {
      await site.serve();
      await site.server.cards.put({ board: "p", id: "x", n: 5 });
      const ann = await site.open("device", { user: "ann", credential: "ann" });
      await site.rest();
      await ann.node.disconnect("server");
      void ann.cards.update(["p", "x"], { title: "bad" });
      await sleep(600);
      await ann.cards.change(["p", "x"], ({ n }) => n.increment(10));
      const backup = await site.backup("device");
      await ann.node.connect(SERVER);
      await site.rest();
      // With a restart, the server answers with its state.
      await site.server.cards.put({ board: "p", id: "y" });
      await site.serve();
      await site.close("device");
      site.disks.set("device", backup);
      site.isOffline = true;
      const offline = await site.open("device", { user: "ann", credential: "ann" });
      await sleep(600);
      if (hasUnsent) await offline.cards.put({ board: "p", id: "z" });
      site.isOffline = false;
      const bob = await site.openShared("device", "bob");
      await sleep(5000);
      expect(bob.cards.get(["p", "x"])?.n).toBe(15);
      const again = await site.openShared("device", "ann");
      expect(await site.rest()).toBe(true);
      for (const device of [again, site.server])
        expect([device.cards.get(["p", "x"])?.n, rowsOf(device)]).toEqual([
          15,
          ["p.x", "p.y", ...(hasUnsent ? ["p.z"] : [])],
        ]);
    }),
);

const PARTS = defineTable({
  name: "values",
  key: "id",
  schema: unchecked<{ id: string; title?: string; n?: number; tags?: string[]; votes?: Record<string, number> }>(),
  fields: { n: gCounter, tags: orSet<string>(), votes: orMap(pnCounter) },
});
const openParts = ({ node }: { node: Parameters<typeof openTable>[0] }) => openTable(node, PARTS);
type Parts = Awaited<ReturnType<typeof openParts>>;

/** Returns the row `x` before the first restore, and after the last. */
async function restoreParts(
  site: Site,
  steps: (ann: Parts, bob: Parts) => (() => unknown)[],
  orders: string[],
): Promise<unknown[]> {
  site.types.push(PARTS.type);
  await site.serve();
  await (await openParts(site.server)).put({ id: "other" });
  const backup = await site.backup("server");
  const [ann, bob] = [await openParts(await site.open("ann")), await openParts(await site.open("bob"))];
  await site.rest();
  for (const step of steps(ann, bob)) {
    step();
    await site.rest();
  }
  const before = ann.get("x");
  for (const order of orders) {
    await site.close("ann", "bob");
    await site.serve(backup);
    for (const user of order.split(" ")) {
      await site.open(user);
      expect(await site.rest()).toBe(true);
    }
  }
  return [before, (await openParts(site.server)).get("x")];
}

it("a repeated removal of inner keys leaves their row when it is rebased again", () =>
  onSite(async (site) => {
    const steps = (ann: Parts, bob: Parts) => [
      () => ann.put({ id: "w" }),
      () => bob.put({ id: "x", title: "kept", tags: ["a"], votes: { k: 4 } }),
      () => ann.change("x", ({ tags, votes }) => void [tags.delete("a"), votes.delete("k")]),
    ];
    const row = { id: "x", title: "kept", n: 0, tags: [], votes: {} };
    expect(await restoreParts(site, steps, ["ann bob", "bob ann"])).toEqual([row, row]);
  }));

it("a late author leaves the increments of a grow-only counter that an undo has lowered", () =>
  onSite(async (site) => {
    const steps = (ann: Parts, bob: Parts) => {
      const history = createUndoManager(ann);
      return [
        () => ann.put({ id: "x", n: 1 }),
        () => bob.update("x", { title: "late" }),
        () => ann.change("x", ({ n }) => n.increment(10)),
        () => history.undo(),
      ];
    };
    expect(await restoreParts(site, steps, ["ann bob"])).toMatchObject([{ n: 1 }, { n: 1, title: "late" }]);
  }));

it("he repeats the removal of his own, if he has inserted the row again", () =>
  onSite(async (site) => {
    const steps = (ann: Parts, bob: Parts) => [
      () => bob.put({ id: "x", n: 1 }),
      () => ann.delete("x"),
      () => bob.put({ id: "x", n: 4 }),
    ];
    expect(await restoreParts(site, steps, ["ann bob"])).toMatchObject([{ n: 4 }, { n: 4 }]);
  }));

it("an author returns to a restored bounded counter with the original of another's copy", () =>
  onSite(async (site) => {
    site.types.push(boundedCounter);
    await site.serve();
    const open = async (name: string) => (await site.open(name)).node.open(["values"], boundedCounter);
    const [bob, carl] = [await open("bob"), await open("carl")];
    await bob.mutate((counter) => counter.increment(1));
    await site.rest();
    const backup = await site.backup("server");
    await carl.mutate((counter) => counter.increment(10));
    await site.rest();
    await bob.mutate((counter) => counter.increment(100));
    await site.rest();
    await site.close("carl");
    await site.serve(backup);
    const rebased = await open("bob");
    await sleep(30_000);
    const returned = await open("carl");
    expect([await site.rest(), rebased.value(), returned.value()]).toEqual([true, 111, 111]);
  }));

it("the last author who returns after the deleter removes the values of both authors", () =>
  onSite(async (site) => {
    await site.serve();
    const [ann, bob, cat] = [await site.open("ann"), await site.open("bob"), await site.open("cat")];
    await cat.cards.put({ board: "p", id: "x", title: "first" });
    await site.rest();
    const backup = await site.backup("server");
    await ann.cards.update(["p", "x"], { title: "ann" });
    await site.rest();
    await bob.cards.change(["p", "x"], ({ n }) => n.increment());
    await site.rest();
    await cat.cards.delete(["p", "x"]);
    await site.rest();
    await site.close("ann", "bob", "cat");
    await site.serve(backup);
    for (const name of ["cat", "ann", "bob"]) {
      await site.open(name);
      await sleep(20_000);
    }
    expect([await site.rest(), rowsOf(site.server)]).toEqual([true, []]);
  }));
