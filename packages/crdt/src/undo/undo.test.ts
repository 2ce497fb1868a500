// @module-tag deep
import { describe, expect, it } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import * as crdt from "../index.ts";
import { type AnyCrdtType, type CrdtType, UndoHistory, type UndoOptions } from "../index.ts";
import { Random, type SuiteOperation, TestReplica, assertConvergent, syncAll } from "../testing/index.ts";

const { boundedCounter, cappedCounter, gCounter, jsonMap, list, lwwMap, lwwRegister, mvRegister } = crdt;
const { orLog, orMap, orSet, pnCounter, rowMap, schemaMap, struct, tree } = crdt;

let nowMs = crdt.CLOCK_EPOCH_MS;

class User<State, Value, Mutator extends View, View> extends TestReplica<State, Value, Mutator, View> {
  readonly history: UndoHistory<AnyCrdtType>;

  constructor(type: CrdtType<State, Value, Mutator, View>, number: number, options?: UndoOptions) {
    const history = new UndoHistory(type, options);
    const name = new Uint8Array(8).fill(number);
    super(history.type, crdt.createActor(name, name), () => ++nowMs);
    this.history = history;
  }

  undo(): Value {
    this.mutate(() => this.history.undo());
    return this.value();
  }

  redo(): Value {
    this.mutate(() => this.history.redo());
    return this.value();
  }
}

/** Two users who both know what the second wrote at the start. */
function pair<State, Value, Mutator extends View, View>(
  type: CrdtType<State, Value, Mutator, View>,
  start: (mutator: Mutator) => unknown = () => {},
) {
  const [a, b] = [new User(type, 1), new User(type, 2)];
  const sync = (): void => {
    syncAll([a, b]);
    assertConvergent([a, b]);
  };
  b.mutate(start);
  sync();
  return { a, b, sync };
}

interface Subject {
  readonly name: string;
  readonly type: AnyCrdtType;
  readonly change: SuiteOperation<unknown>;
}

function subject<State, Mutator extends View, View>(
  type: CrdtType<State, unknown, Mutator, View>,
  ...operations: SuiteOperation<Mutator>[]
): Subject {
  return { name: type.name, type, change: (mutator, random) => random.pick(operations)(mutator as Mutator, random) };
}

const key = (random: Random): string => random.pick(["x", "y", "z"]);
const SUBJECTS: readonly Subject[] = [
  subject(gCounter, (c, r) => c.increment(1 + r.below(3))),
  subject(pnCounter, (c, r) => c.increment(r.below(5) - 2)),
  subject(
    boundedCounter,
    (c) => c.increment(3),
    (c) => c.decrement(2),
  ),
  subject(
    cappedCounter,
    (c) => c.raiseLimit(3),
    (c) => c.increment(2),
    (c) => c.decrement(),
  ),
  subject(
    lwwRegister(),
    (c, r) => c.set(key(r)),
    (c, r) => c.set(new Date(r.below(3))),
  ),
  subject(mvRegister(), (c, r) => c.set(key(r))),
  ...[crdt.ewFlag, crdt.dwFlag].map((type) =>
    subject(
      type,
      (c) => c.enable(),
      (c) => c.disable(),
    ),
  ),
  subject(
    lwwMap(),
    (c, r) => c.set(key(r), r.below(3)),
    (c, r) => c.delete(key(r)),
    (c) => c.clear(),
  ),
  subject(crdt.gSet(), (c, r) => c.add(key(r))),
  subject(
    orSet(),
    (c, r) => c.add(key(r)),
    (c, r) => c.delete(key(r)),
  ),
  subject(
    crdt.rwSet(),
    (c, r) => c.add(key(r)),
    (c, r) => c.delete(key(r)),
  ),
  subject(
    crdt.twoPSet(),
    (c, r) => c.add(key(r)),
    (c, r) => c.delete(key(r)),
  ),
  subject(orLog(), (c, r) => c.append(key(r))),
  subject(
    schemaMap({ version: 2, fields: { n: pnCounter, tags: list() } }),
    (c) => c.n.increment(),
    (c) => c.tags.push(1),
  ),
  subject(
    rowMap({ n: gCounter }),
    (c, r) => c.set(key(r), { [key(r)]: r.below(3), [key(r)]: 1 }),
    (c, r) => c.has("x") && c.at("x").n.increment(1 + r.below(2)),
    (c, r) => c.delete(key(r)),
  ),
  subject(
    jsonMap,
    (c, r) => c.set([key(r)], r.chance(0.5) ? 1 : { [key(r)]: [2] }),
    (c, r) => c.setList([key(r)], [1, { a: 2 }].slice(r.below(3))),
    (c, r) => c.fromJSON({ [key(r)]: [{ a: r.below(3) }] }),
    (c, r) => c.delete([key(r), key(r)]),
  ),
  subject(
    tree(),
    (c, r) => c.create(key(r), 0),
    (c, r) => c.create(key(r), 0, key(r)),
    (c, r) => c.set(key(r), r.below(3)),
    (c, r) => c.move(key(r), key(r)),
    (c, r) => c.move(key(r), undefined, key(r)),
    (c, r) => c.delete(key(r)),
  ),
  subject(
    list(),
    (c, r) => c.insert(r.below(c.length + 1), r.below(99), r.below(99)),
    (c, r) => c.move(r.below(c.length), r.below(c.length)),
    (c, r) => c.set(r.below(c.length), key(r)),
    (c, r) => (r.chance(0.3) ? c.clear() : c.delete(r.below(c.length))),
  ),
];

function nested({ name, type, change }: Subject): Subject[] {
  if (!("nesting" in type)) return [];
  const child = type as crdt.AnyNestableType;
  const empty: unknown = type.value(type.create()) ?? 0;
  const inMap = subject(orMap(child), (c, r) => (r.chance(0.2) ? c.delete("k") : change(c.at("k"), r)));
  const inList = subject(list(child), (c, r) => {
    if (c.length === 0 || r.chance(0.1)) return c.insert(0, empty);
    return r.chance(0.15) ? c.delete(0) : change(c.at(0), r);
  });
  return [
    { ...inMap, name: `${name} in a map` },
    { ...inList, name: `${name} in a list` },
  ];
}

/** Random arguments are often refused, which takes the event back. */
function unlessRefused<Result>(run: () => Result): Result | undefined {
  try {
    return run();
  } catch (error) {
    if (error instanceof RangeError || (error as crdt.CrdtError).code === "INSUFFICIENT_RIGHTS") return undefined;
    throw error;
  }
}

const RUNS = Number(process.env["RUNS"] ?? 2);

describe.each([...SUBJECTS, ...SUBJECTS.flatMap(nested)])("undo of $name", ({ type, change }) => {
  const write = (user: User<unknown, unknown, unknown, unknown>, random: Random): unknown =>
    unlessRefused(() =>
      user.mutate((mutator) => {
        do change(mutator, random);
        while (random.chance(0.3));
      }),
    );

  it("goes back and forth through the values that one writer made", () => {
    for (const seed of seeds(RUNS)) {
      const random = new Random(seed);
      const { a, b, sync } = pair(type);
      for (let count = random.below(6); count > 0; count--) write(b, random);
      sync();
      const values: unknown[] = [a.value()];
      for (let step = 0, at = 0; step < 50; step++) {
        const dice = random.float();
        if (dice < 0.4) {
          if (write(a, random) !== undefined) values.splice(++at, Infinity, a.value());
          continue;
        }
        const isUndo = dice < 0.75;
        at = isUndo ? Math.max(0, at - 1) : Math.min(values.length - 1, at + 1);
        expect(isUndo ? a.undo() : a.redo(), `seed ${seed}, step ${step}`).toEqual(values[at]);
      }
      sync();
      expect(b.value()).toEqual(a.value());
    }
  });

  it("converges when three write, undo and redo concurrently", () => {
    for (const seed of seeds(RUNS)) {
      const random = new Random(seed);
      const users = [1, 2, 3].map((number) => new User(type, number));
      for (let step = 0; step < 80; step++) {
        const [user, other, dice] = [random.pick(users), random.pick(users), random.float()];
        if (dice < 0.35) write(user, random);
        else if (dice < 0.65) unlessRefused((): unknown => (dice < 0.55 ? user.undo() : user.redo()));
        else if (dice < 0.9) for (const event of other.events.values()) user.receive(event);
        else user.joinFrom(other, true);
      }
      syncAll(users);
      assertConvergent(users);
      for (const { state } of users) expect(type.value(state)).toEqual(type.value(type.decode(type.encode(state))));
      expect(JSON.stringify(users.map((user): unknown => user.value()))).not.toContain("undone");
    }
  });
});

describe("undo beside the changes of others", () => {
  it("passes over a step that somebody has overwritten", () => {
    const { a, b, sync } = pair(lwwMap());
    a.mutate((map) => map.set("x", 1));
    a.mutate((map) => map.set("y", 1));
    sync();
    b.mutate((map) => map.set("y", 2));
    sync();
    expect(a.undo()).toEqual({ y: 2 });
    expect(a.history.canUndo).toBe(false);
  });

  it("shows the concurrent write that had lost, which its writer can then undo", () => {
    const { a, b, sync } = pair(lwwMap(), (map) => map.set("k", "start"));
    b.mutate((map) => map.set("k", "b"));
    a.mutate((map) => map.set("k", "a"));
    sync();
    expect([a.undo(), a.redo(), a.undo()]).toEqual([{ k: "b" }, { k: "a" }, { k: "b" }]);
    sync();
    expect(b.undo()).toEqual({ k: "start" });
  });

  it("keeps an element until all who added it have undone that", () => {
    const { a, b, sync } = pair(orSet());
    for (const user of [a, b]) user.mutate((set) => set.add("x"));
    sync();
    expect([a.undo(), b.undo()]).toEqual([["x"], ["x"]]);
    sync();
    expect(a.value()).toEqual([]);
  });

  it("brings back all values of a resolved conflict", () => {
    const { a, b, sync } = pair(mvRegister());
    a.mutate((register) => register.set(1));
    b.mutate((register) => register.set(2));
    sync();
    expect([a.undo(), a.redo()]).toEqual([[2], [1, 2]]);
    a.mutate((register) => register.set(3));
    expect(a.undo()).toEqual([1, 2]);
  });

  it.each([gCounter, pnCounter])("subtracts from a $name only what it still counts", (counter) => {
    const { a, b, sync } = pair(orMap(counter));
    a.mutate((map) => map.at("k").increment(5));
    sync();
    b.mutate((map) => [map.delete("k"), map.at("k").increment(100)]);
    a.mutate((map) => map.at("k").increment(2));
    sync();
    expect([a.value(), a.undo(), a.undo(), a.redo()]).toEqual([{ k: 102 }, { k: 100 }, { k: 100 }, { k: 102 }]);
  });

  it("keeps a bound, and the step, where the rights are gone", () => {
    const { a, b } = pair(boundedCounter);
    a.mutate((stock) => stock.increment(5));
    a.mutate((stock) => stock.transfer(b.actor, 1));
    expect(() => a.undo()).toThrow("may subtract 4");
    expect([a.value(), a.history.canUndo]).toEqual([5, true]);
  });

  it("takes one entry out of a log", () => {
    const { a, b, sync } = pair(orLog());
    a.mutate((log) => log.append("a"));
    b.mutate((log) => log.append("b", "a"));
    sync();
    expect(a.undo()).toEqual(["b", "a"]);
  });

  it("restores the own fields of a row", () => {
    const { a, b, sync } = pair(rowMap(), (rows) => rows.set("r", { x: 0, y: 0, z: 0 }));
    a.mutate((rows) => rows.set("r", { x: 1, y: 1, z: 0 }));
    sync();
    b.mutate((rows) => rows.set("r", { x: 1, y: 2, z: 2 }));
    sync();
    expect(a.undo()).toEqual({ r: { x: 0, y: 2, z: 2 } });
  });

  it("restores an element in its place, with what was written in it meanwhile", () => {
    const type = list(struct({ n: pnCounter }));
    const { a, b, sync } = pair(type, (items) => items.push({ n: 1 }, { n: 2 }));
    a.mutate((items) => items.delete(0));
    b.mutate((items) => [items.at(0).n.increment(10), items.insert(1, { n: 5 })]);
    sync();
    expect(a.undo()).toEqual([{ n: 11 }, { n: 5 }, { n: 2 }]);
  });

  it("leaves in place what others inserted among the undone elements", () => {
    const { a, b, sync } = pair(list<string>(), (items) => items.push("(", ")"));
    a.mutate((items) => items.insert(1, "a", "c"));
    sync();
    b.mutate((items) => items.insert(2, "b"));
    sync();
    expect([a.undo().join(""), a.redo().join("")]).toEqual(["(b)", "(abc)"]);
  });

  it("closes no cycle in a tree", () => {
    const { a, b, sync } = pair(tree(), (nodes) => [nodes.create("x", 0), nodes.create("y", 0, "x")]);
    a.mutate((nodes) => nodes.move("y"));
    sync();
    b.mutate((nodes) => nodes.move("x", "y"));
    sync();
    expect(a.undo()).toEqual(b.value());
  });

  it("does not write where a newer schema forbids it", () => {
    const a = new User(schemaMap({ version: 1, fields: { n: pnCounter } }), 1);
    const b = new User(schemaMap({ version: 2, writableFrom: 2, fields: { n: pnCounter } }), 2);
    for (const user of [a, b]) user.mutate((map) => map.n.increment());
    syncAll([a, b]);
    expect(() => a.undo()).toThrow("requires version 2");
  });
});

it("merges writes that are close in time, and forgets the oldest steps", () => {
  const a = new User(pnCounter, 1, { mergeMs: 500, stepsMax: 2 });
  for (const pauseMs of [0, 600, 400, 400, 600]) {
    nowMs += pauseMs;
    a.mutate((counter) => counter.increment());
  }
  expect([a.undo(), a.undo(), a.undo()]).toEqual([4, 1, 1]);
});
