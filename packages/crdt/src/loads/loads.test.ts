// Replicas load one row, and remove repeated loads at any time, while events and states travel in one direction.
// @module-tag deep
import { expect, it } from "vitest";
import * as crdt from "../index.ts";
import { Random, TestReplica, assertConvergent, syncAll } from "../testing/index.ts";

const type = crdt.rowMap({ visits: crdt.pnCounter, likes: crdt.gCounter, steps: crdt.list<string>() });
const ROW = { visits: 1000, likes: 1000, steps: ["x", "y"] };
let nowMs = crdt.CLOCK_EPOCH_MS;

function member(number: number) {
  const history = new crdt.UndoHistory(type);
  const name = new Uint8Array(8).fill(number);
  let isRecorded = true;
  const mutator: typeof type.mutator = (state, event) => (isRecorded ? history.type : type).mutator(state, event);
  const replica = new TestReplica({ ...type, mutator }, crdt.createActor(name, name), () => ++nowMs);
  history.revertPart = (reverting, changes) => crdt.revertLoads(reverting, changes, replica.vector.total());
  const unrecorded = (change: Parameters<typeof replica.mutate>[0]): void => {
    isRecorded = false;
    replica.mutate(change);
    isRecorded = true;
  };
  return Object.assign(replica, {
    load: () =>
      replica.mutate((rows) => {
        if (rows.has("p")) return;
        crdt.fromJSON(type, rows, { p: ROW });
        crdt.noteLoad(rows, "p", "file", replica.vector.total());
      }),
    count: () => unrecorded((rows) => [rows.at("p").visits.increment(), rows.at("p").likes.increment()]),
    edit: (title: string) => unrecorded((rows) => rows.set("p", { title })),
    like: () => replica.mutate((rows) => rows.at("p").likes.increment()),
    repair: () => unrecorded((rows) => crdt.removeRepeatedLoads(rows, "p")),
    delete: () => replica.mutate((rows) => rows.delete("p")),
    undo: () => replica.mutate(() => history.undo()),
    redo: () => replica.mutate(() => history.redo()),
  });
}
type Member = ReturnType<typeof member>;

function settled(members: readonly Member[]): unknown {
  syncAll(members);
  for (const each of members) each.repair();
  syncAll(members);
  assertConvergent(members);
  return members[0]?.value()["p"];
}

function run(seed: number, act: (one: Member) => void): unknown {
  const random = new Random(seed);
  const members = [1, 2, 3, 4].map(member);
  for (const each of members) each.load();
  for (let step = 0; step < 14; step++) {
    const [one, other] = [random.pick(members), random.pick(members)];
    random.pick([
      () => act(one),
      () => one.joinFrom(other),
      () => [...other.events.values()].map((event) => one.receive(event)),
    ])();
    one.repair();
  }
  return settled(members);
}

const SEEDS = Array.from({ length: 100 }, (_, seed) => seed);

it("the load and every increment count once", () => {
  for (const seed of SEEDS) {
    let count = 1000;
    const row = run(seed, (one) => (count++, one.count()));
    expect(row, `seed ${seed}`).toEqual({ ...ROW, visits: count, likes: count });
  }
});

it.for<[string, (one: Member) => unknown]>([
  ["deleted and loaded again", (one) => [one.delete(), one.load()]],
  ["deleted and restored", (one) => [one.delete(), one.undo()]],
  ["undone and redone", (one) => one.undo() && one.redo()],
])("a row that is %s counts once", ([, act]) => {
  for (const seed of SEEDS) expect(run(seed, act), `seed ${seed}`).toEqual(ROW);
});

it.for(["undo", "delete"] as const)("%s leaves the whole row or none", (how) => {
  for (const seed of SEEDS) expect(run(seed, (one) => one[how]()) ?? ROW, `seed ${seed}`).toEqual(ROW);
});

it("a load that is undone while a peer removes it is not subtracted twice", () => {
  const [a, b] = [member(1), member(2)];
  a.load();
  b.load();
  b.count();
  a.joinFrom(b);
  b.joinFrom(a);
  a.repair();
  b.undo();
  expect(settled([a, b])).toEqual({ ...ROW, visits: 1001, likes: 1001 });
});

it("a row that is restored with its increments displaces a later load", () => {
  const [a, b] = [member(1), member(2)];
  for (const act of [a.load, a.count, a.delete, a.undo, b.load]) act();
  expect(settled([a, b])).toEqual({ ...ROW, visits: 1001, likes: 1001 });
});

it("a repair does not bring back a deleted row", () => {
  const [a, b] = [member(1), member(2)];
  a.load();
  a.edit("edited");
  b.load();
  syncAll([a, b]);
  a.delete();
  b.repair();
  expect(settled([a, b])).toBeUndefined();
  a.mutate((rows) => expect(rows.delete("p"), "something is left under the key").toBe(false));
});

it.for(["undo", "delete"] as const)("a row in use outlives a concurrent %s of the load that stays", (how) => {
  const [a, b] = [member(1), member(2)];
  for (const act of [a.load, b.load, b.count]) act();
  b.joinFrom(a);
  b.repair();
  a[how]();
  expect(settled([a, b])).toEqual({ visits: 1, likes: 1, steps: [] });
});

it("replicas agree on a grow-only count that is lowered, and then deleted during a repair", () => {
  const [a, b, c] = [member(1), member(2), member(3)];
  for (const act of [a.load, b.load, b.count, b.like, b.undo]) act();
  c.joinFrom(b);
  c.delete();
  b.joinFrom(a);
  b.repair();
  expect(settled([a, b, c])).toEqual(ROW);
});

it("replicas converge after any mix of writes", () => {
  for (const seed of SEEDS) {
    const random = new Random(seed);
    run(seed, ({ load, count, like, undo, redo, edit, delete: remove }) => {
      for (let step = 0; step < 3; step++)
        random.pick([load, count, like, undo, redo, remove, () => edit(`${step}`)])();
    });
  }
});
