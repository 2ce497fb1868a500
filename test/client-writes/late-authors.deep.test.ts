// A restored sole server, whose authors return after the others have rebased. Each of them has seen all writes.
import {
  checkEntries,
  createUndoManager,
  dwFlag,
  ewFlag,
  lwwMap,
  mvRegister,
  orMap,
  orSet,
  pnCounter,
  rwSet,
  sealedLog,
  struct,
  tree,
} from "coppice";
import { checkRows, transact } from "coppice/collections";
import { createKey, sealed } from "coppice/sealed";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, type Cards, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const ID = ["values"];
const KEY = createKey();
type Type = Site["types"][number];
/** The first write is in the backup. Ann, Bob and Cat make the others. */
type Course = { type: Type; writes: ((mutator: never) => unknown)[]; undoesLast?: boolean };

function course<Mutator>(
  type: Type & { mutator(...args: never[]): Mutator },
  ...writes: ((mutator: Mutator) => unknown)[]
): Course {
  return { type, writes };
}

const enable = (flag: { enable(): void }) => flag.enable();
const disable = (flag: { disable(): void }) => flag.disable();
const COURSES: Record<string, Course> = {
  ewFlag: course(ewFlag, disable, enable, disable),
  dwFlag: course(dwFlag, enable, disable, enable),
  "three writes of a flag": course(ewFlag, disable, enable, enable, disable),
  "flags in a struct": course(
    struct({ on: ewFlag, off: dwFlag }),
    (m) => m.off.enable(),
    (m) => [m.on.enable(), m.off.disable()],
    (m) => [m.on.disable(), m.off.enable()],
  ),
  "a flag beside a deletion": course(
    orMap(ewFlag),
    (m) => m.at("other").enable(),
    (m) => [m.at("k").enable(), m.delete("other")],
    (m) => m.at("k").disable(),
  ),
  "a flag beside an inner deletion": course(
    orMap(struct({ on: ewFlag, tags: orSet<string>() })),
    (m) => [m.at("k").tags.add("a"), m.at("k").tags.add("b")],
    (m) => [m.at("k").on.enable(), m.at("k").tags.delete("a")],
    (m) => m.at("k").on.disable(),
  ),
  "a flag after a clear": course(
    orMap(ewFlag),
    (m) => m.at("other").enable(),
    (m) => [m.clear(), m.at("k").enable()],
    (m) => m.at("k").disable(),
  ),
  rwSet: course(
    rwSet<string>(),
    (m) => m.add("k"),
    (m) => [m.delete("k"), m.add("own")],
    (m) => m.add("k"),
  ),
  mvRegister: course(
    mvRegister<number>(),
    (m) => m.set(0),
    (m) => m.set(1),
    (m) => m.set(2),
    (m) => m.set(3),
  ),
  "a deleted key": course(
    lwwMap<number>(),
    (m) => m.set("k", 0),
    (m) => [m.set("k", 1), m.set("own", 1)],
    (m) => m.set("k", 2),
    (m) => m.delete("k"),
  ),
  "a new element beside another's": course(
    orSet<string>(),
    (m) => m.add("old"),
    (m) => m.add("k"),
    (m) => m.add("other"),
    (m) => m.delete("k"),
  ),
  "a key that is written again": course(
    orMap(pnCounter),
    (m) => m.at("k").increment(1),
    (m) => m.at("k").increment(10),
    (m) => m.delete("k"),
    (m) => m.at("k").increment(100),
  ),
  "a moved and removed node": course(
    tree<number>(),
    (m) => [m.create("k", 1), m.create("parent", 1)],
    (m) => m.create("other", 1),
    (m) => m.move("k", "parent"),
    (m) => m.delete("k"),
  ),
};
const USERS = ["ann", "bob", "cat"];
const ORDERS = ["bob ann cat", "bob cat ann", "cat ann bob", "cat bob ann"];

/** Returns the value before the restore, and a way to open the group as a user. */
async function restored(site: Site, { type, writes, undoesLast }: Course) {
  site.types = [CARDS.type, type.encryption ? sealedLog : type];
  await site.serve();
  const open = async (user: string) => {
    const { node } = await site.open(user, { types: [CARDS.type, type] });
    return { node, replica: await node.open(ID, type) };
  };
  const devices = [];
  for (const user of ["founder", ...USERS]) devices.push(await open(user));
  let backup;
  for (const [index, write] of writes.entries()) {
    const { replica } = devices[index] as (typeof devices)[number];
    const history = createUndoManager(replica);
    await replica.mutate((mutator) => void write(mutator as never));
    await site.rest();
    if (undoesLast && index === writes.length - 1) history.undo();
    await site.rest();
    backup ??= await site.backup("server");
  }
  const before = devices[1]?.replica.value();
  await site.close("founder", ...USERS);
  await site.serve(backup);
  return { before, open, backup };
}

async function expectHealed(site: Site, given: Course, order: string): Promise<void> {
  const { before, open } = await restored(site, given);
  const listed = [];
  for (const user of order.split(" ")) {
    const { node } = await open(user);
    await sleep(10_000);
    expect(await site.rest()).toBe(true);
    listed.push(...(await node.listSetAside()).flatMap(({ writes }) => writes ?? []));
  }
  const { replica } = await open("newcomer");
  await site.rest();
  expect({ value: replica.value(), listed }).toEqual({ value: before, listed: [] });
}

it.for(
  Object.keys(COURSES).flatMap((name) =>
    ORDERS.flatMap((order) => [false, true].map((isSealed) => ({ name, order, isSealed }))),
  ),
)("$name has its former value after $order have returned; encrypted: $isSealed", ({ name, order, isSealed }) =>
  onSite((site) => {
    const { type, writes } = COURSES[name] as Course;
    return expectHealed(site, { type: isSealed ? sealed(type, [KEY]) : type, writes }, order);
  }),
);

// If Ann returns between Cat and Bob, she cannot tell whether Bob's missing write is the deletion.
it.for(["bob ann cat", "bob cat ann", "cat bob ann"])(
  "a key stays deleted although only its deleter may delete: %s",
  (order) =>
    onSite((site) => {
      const check = checkEntries(ID, lwwMap<number>(), ({ after, user }) =>
        after === undefined && user.id !== "cat" ? "only Cat deletes" : undefined,
      );
      site.access = { checks: [check] };
      return expectHealed(site, COURSES["a deleted key"] as Course, order);
    }),
);

it.for(["ewFlag", "dwFlag", "rwSet", "flags in a struct"])("a write that is undone replaces nothing: %s", (name) =>
  onSite((site) => expectHealed(site, { ...(COURSES[name] as Course), undoesLast: true }, "bob ann")),
);

it("a write that is undone replaces no value of a register", () =>
  onSite((site) => {
    const { type, writes } = COURSES["mvRegister"] as Course;
    return expectHealed(site, { type, writes: writes.slice(0, 3), undoesLast: true }, "bob ann");
  }));

it.for([
  { given: course(ewFlag, enable, enable, enable), value: true },
  {
    given: course(
      rwSet<string>(),
      ...Array.from({ length: 3 }, () => (m: { add(element: string): void }) => m.add("k")),
    ),
    value: ["k"],
  },
])("the trace of an outdated write removes nothing after a second restore: $value", ({ given, value }) =>
  onSite(async (site) => {
    const { open, backup } = await restored(site, given);
    for (const user of ["bob", "ann"]) {
      await open(user);
      await sleep(10_000);
    }
    await site.close(...USERS);
    await site.serve(backup);
    const { replica } = await open("ann");
    await sleep(10_000);
    expect([await site.rest(), replica.value()]).toEqual([true, value]);
  }),
);

it("a row that has survived a concurrent deletion stays while its move is missing", () =>
  onSite(async (site) => {
    await site.serve();
    const [ann, bob, cat, dan] = [
      await site.open("ann"),
      await site.open("bob"),
      await site.open("cat"),
      await site.open("dan"),
    ];
    await dan.cards.put({ board: "p", id: "x" });
    await site.rest();
    const backup = await site.backup("server");
    await dan.cards.put({ board: "p", id: "y" });
    await site.rest();
    await ann.node.disconnect("server");
    void ann.cards.update(["p", "x"], { title: "ann" });
    await cat.cards.delete(["p", "x"]);
    await ann.node.connect(SERVER);
    await site.rest();
    await transact(() => [bob.cards.delete(["p", "x"]), bob.cards.put({ board: "q", id: "x" })]);
    await site.rest();
    await site.close(...USERS, "dan");
    await site.serve(backup);
    for (const user of ["cat", "ann"]) {
      await site.open(user);
      await sleep(10_000);
    }
    expect([await site.rest(), rowsOf(site.server)]).toEqual([true, ["p.x"]]);
  }));

/** The backup has `p.x` and `q.z`. After `write`, the server is restored, and the users return in their order. */
async function rowsAfter(site: Site, order: string[], write: (ann: Cards, bob: Cards) => Promise<void>) {
  await site.serve();
  await site.server.cards.putAll([
    { board: "p", id: "x" },
    { board: "q", id: "z" },
  ]);
  const backup = await site.backup("server");
  const [ann, bob] = [await site.open("ann"), await site.open("bob")];
  await site.rest();
  await write(ann.cards, bob.cards);
  await site.rest();
  await site.close("ann", "bob");
  await site.serve(backup);
  for (const user of order) {
    await site.open(user);
    await sleep(10_000);
  }
  expect(await site.rest()).toBe(true);
  return rowsOf(site.server);
}

it("an undo counts although a part of its step is outdated", () =>
  onSite(async (site) => {
    const rows = await rowsAfter(site, ["bob", "ann"], async (ann, bob) => {
      const history = createUndoManager(ann);
      await transact(() => [ann.update(["p", "x"], { title: "ann" }), ann.delete(["q", "z"])]);
      await site.rest();
      history.undo();
      await site.rest();
      await bob.delete(["p", "x"]);
    });
    expect(rows).toEqual(["q.z"]);
  }));

// An undo adds counters and logs again under new ids. Its copy would double those that another user's void pair has
// left in place. So all pairs of a group must be void, or none.
it.for(["ann cat bob", "ann bob cat"])("three undone deletions of a row double nothing: %s", (order) =>
  onSite(async (site) => {
    await site.serve();
    const row = { board: "p", id: "x", n: 1 };
    await site.server.cards.put(row);
    const backup = await site.backup("server");
    for (const user of ["bob", "ann", "cat"]) {
      const { cards } = await site.open(user);
      const history = createUndoManager(cards);
      await site.rest();
      await cards.delete(["p", "x"]);
      await site.rest();
      history.undo();
      await site.rest();
    }
    await site.close(...USERS);
    await site.serve(backup);
    for (const user of order.split(" ")) {
      await site.open(user);
      await sleep(10_000);
    }
    expect([await site.rest(), site.server.cards.get(["p", "x"])]).toEqual([true, row]);
  }),
);

// The mark of a gap lies in bits of an actor that are otherwise random.
it.for([1, 2, 3, 4, 5])("nobody repeats the deletion of a move that a second rebase has omitted: seed %i", (seed) =>
  onSite(async (site) => {
    const rows = await rowsAfter(site, ["ann", "bob"], async (ann, bob) => {
      await transact(() => [ann.delete(["p", "x"]), ann.put({ board: "q", id: "x", title: "moved" })]);
      for (const [cards, board, id] of [
        [bob, "p", "b"],
        [ann, "p", "a"],
        [bob, "q", "b"],
      ] as const) {
        await site.rest();
        await cards.put({ board, id });
      }
      site.access = { checks: [checkRows(CARDS, ({ after }) => (after?.title === "moved" ? "closed" : undefined))] };
    });
    expect(rows).toEqual(["p.a", "p.b", "p.x", "q.b", "q.z"]);
  }, seed),
);

// A missing removal may be refused, or be part of an undone pair. So a write is left out only if the write that has
// replaced it is known to count.
it("a late write counts if its author's own deletion of the key is refused", () =>
  onSite(async (site) => {
    await site.serve();
    const [ann, bob] = [await site.open("ann"), await site.open("bob")];
    await bob.cards.put({ board: "p", id: "old" });
    await site.rest();
    const backup = await site.backup("server");
    await ann.cards.put({ board: "p", id: "x", title: "kept" });
    await site.rest();
    await bob.cards.put({ board: "p", id: "y" });
    await site.rest();
    await ann.node.disconnect("server");
    void ann.cards.delete(["p", "x"]);
    await site.close("ann", "bob");
    await site.serve(backup);
    for (const user of ["bob", "ann"]) {
      await site.open(user);
      await sleep(10_000);
    }
    expect([await site.rest(), rowsOf(site.server)]).toEqual([true, ["p.old", "p.x", "p.y"]]);
  }));

/** Bob deletes `p.x` and undoes that. `meanwhile` runs between the two. */
async function undoDeletion(site: Site, bob: Cards, meanwhile?: () => Promise<unknown>): Promise<void> {
  const history = createUndoManager(bob);
  await bob.delete(["p", "x"]);
  await meanwhile?.();
  await site.rest();
  history.undo();
  await site.rest();
}

async function listedKeys(site: Site, user: string): Promise<unknown[]> {
  const { node } = await site.open(user);
  await sleep(10_000);
  return (await node.listSetAside()).flatMap(({ writes = [] }) => writes.flatMap(({ keys }) => keys));
}

const EDITS = {
  increment: (cards: Cards) => cards.change(["p", "x"], ({ n }) => n.increment(1)),
  update: (cards: Cards) => cards.update(["p", "x"], { title: "cat" }),
};

it.for(["increment", "update"] as const)("an %s is listed if its row has only the trace of an undo", (edit) =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "q", id: "x" });
    const backup = await site.backup("server");
    const [ann, bob, cat] = [await site.open("ann"), await site.open("bob"), await site.open("cat")];
    await site.rest();
    await transact(() => [ann.cards.delete(["q", "x"]), ann.cards.put({ board: "p", id: "x" })]);
    await site.rest();
    await undoDeletion(site, bob.cards);
    await EDITS[edit](cat.cards);
    await site.rest();
    await site.close(...USERS);
    await site.serve(backup);
    expect([await listedKeys(site, "bob"), await listedKeys(site, "cat")]).toEqual([[], ["p\0x"]]);
    expect(rowsOf(site.server)).toEqual(["q.x"]);
  }),
);

// A missing write of an absent author may be a deletion, which calls for a copy of the undo, or an increment, which a
// copy would double. Without tombstones, both leave the same state. So the deletion counts, and the undoer keeps the
// former state.
it.for(["ann bob", "bob ann"])("a deletion counts beside another user's undone one: %s", (order) =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x" });
    const backup = await site.backup("server");
    const [ann, bob, cat] = [await site.open("ann"), await site.open("bob"), await site.open("cat")];
    await site.rest();
    await cat.cards.put({ board: "p", id: "y" });
    await site.rest();
    await ann.node.disconnect("server");
    void ann.cards.delete(["p", "x"]);
    await undoDeletion(site, bob.cards, () => ann.node.connect(SERVER));
    await site.close(...USERS);
    await site.serve(backup);
    const kept = [];
    for (const user of order.split(" ")) {
      const { node } = await site.open(user);
      await sleep(10_000);
      for (const { id, epoch, serial } of await node.listSetAside())
        kept.push([user, Object.keys((await node.readSetAside(id, epoch, serial))?.value as object).toSorted()]);
    }
    expect(rowsOf(site.server)).toEqual([]);
    expect(kept).toContainEqual(["bob", ["p\0x", "p\0y"]]);
  }),
);

// Any lost write may have made the value that the call has found, and a closure cannot be run again to find out.
// Repeating the call is safe.
it("a deletion that has found nothing is not acknowledged if a restore brings the key back", () =>
  onSite(async (site) => {
    const type = lwwMap<number>();
    site.types = [CARDS.type, type];
    await site.serve();
    const [ann, bob] = [await site.open("ann", { types: site.types }), await site.open("bob", { types: site.types })];
    const [own, other] = [await ann.node.open(ID, type), await bob.node.open(ID, type)];
    await other.mutate((m) => m.set("k", 1));
    await site.rest();
    const backup = await site.backup("server");
    await other.mutate((m) => m.delete("k"));
    await site.rest();
    await ann.node.disconnect("server");
    void own.mutate((m) => m.set("own", 1));
    const outcome = own
      .mutate((m) => m.delete("k"), { ack: { replicas: 1 }, timeoutMs: 60_000 })
      .catch((error: unknown) => error);
    await site.close("bob");
    await site.serve(backup);
    await ann.node.connect(SERVER);
    expect(await outcome).toMatchObject({ code: "FORBIDDEN" });
    expect(own.value()).toEqual({ k: 1, own: 1 });
  }));

it("a late author's deletion and its undo keep the row and later increments", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x", n: 100 });
    const backup = await site.backup("server");
    const [ann, bob] = [await site.open("ann"), await site.open("bob")];
    await site.rest();
    await ann.cards.put({ board: "p", id: "other" });
    await site.rest();
    await EDITS.increment(bob.cards);
    await site.rest();
    await undoDeletion(site, ann.cards);
    await site.close("ann", "bob");
    await site.serve(backup);
    await listedKeys(site, "bob");
    const cat = await site.open("cat");
    await site.rest();
    await EDITS.increment(cat.cards);
    await site.rest();
    expect([await listedKeys(site, "ann"), site.server.cards.get(["p", "x"])?.n]).toEqual([[], 102]);
  }));

it.for(["ann bob cat", "ann cat bob", "bob ann cat", "bob cat ann", "cat ann bob", "cat bob ann"])(
  "a row that was moved away, moved back and updated exists once: %s",
  (order) =>
    onSite(async (site) => {
      await site.serve();
      await site.server.cards.put({ board: "p", id: "x", n: 100 });
      const backup = await site.backup("server");
      const [ann, bob, cat] = [await site.open("ann"), await site.open("bob"), await site.open("cat")];
      const move = (cards: Cards, from: string, board: string) =>
        transact(() => [cards.put({ board, id: "x", n: 100 }), cards.delete([from, "x"])]);
      for (const write of [
        () => move(cat.cards, "p", "q"),
        () => move(bob.cards, "q", "p"),
        () => ann.cards.update(["p", "x"], { title: "first" }),
        () => ann.cards.update(["p", "x"], { title: "second" }),
      ]) {
        await site.rest();
        await write();
      }
      await site.rest();
      await site.close(...USERS);
      await site.serve(backup);
      for (const user of order.split(" ")) await listedKeys(site, user);
      expect(Array.from(site.server.cards.rows(), ({ n }) => n)).toEqual([100]);
    }),
);
