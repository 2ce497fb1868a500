import { isDeepStrictEqual } from "node:util";
import { describe, expect, it } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import * as crdt from "../index.ts";
import type { MapStore } from "../kernel/store.ts";
import { Random, type SuiteOperation, TestReplica, createReplicas, syncAll } from "../testing/index.ts";
import { type Source, derive, keptResult, markChanged } from "./derived.ts";

const { cappedCounter, gCounter, jsonMap, list, lwwMap, lwwRegister, mvRegister, orLog, orMap, orSet } = crdt;
const { pnCounter, rowMap, rwSet, schemaMap, struct, tree } = crdt;

const card = struct({ title: lwwRegister(), votes: pnCounter, tags: orSet(), notes: mvRegister() });
const fields = {
  cards: orMap(card),
  counts: orMap(gCounter),
  values: lwwMap(),
  json: jsonMap,
  set: orSet(),
  flags: rwSet(),
  items: list(),
  rows: list(card),
  log: orLog(),
  nodes: tree(),
  table: rowMap({ visits: pnCounter }),
  seats: cappedCounter,
};
const board = struct(fields);
const undeclared = crdt.builtinTypes.find(({ name }) => name === "struct") as crdt.AnyCrdtType;
type Board = crdt.MutatorOf<typeof board>;
type Writer = TestReplica<
  ReturnType<typeof board.create>,
  crdt.ValueOf<typeof board>,
  Board,
  ReturnType<typeof board.view>
>;

let serial = 0;
const key = (r: Random): string => `k${r.below(6)}`;
const index = (r: Random, { length }: { length: number }): number => r.below(Math.max(1, length));

/** No two are equal, so an equal part of a later read is an unchanged one. */
function fresh(r: Random): crdt.Value {
  const id = `#${++serial}`;
  return r.pick([id, { id }, { id, at: new Date(serial) }, [id, r.bytes(r.pick([3, 300]))], new Date(serial)]);
}

function changeCard({ title, votes, tags, notes }: crdt.MutatorOf<typeof card>, r: Random): void {
  r.pick([() => title.set(fresh(r)), () => votes.increment(1), () => tags.add(key(r)), () => notes.set(fresh(r))])();
}

const OPERATIONS: readonly SuiteOperation<Board>[] = [
  ({ cards }, r) => changeCard(cards.at(key(r)), r),
  ({ cards }, r) => (r.chance(0.9) ? cards.delete(key(r)) : cards.clear()),
  ({ counts }, r) => Array.from({ length: r.pick([1, 1, 80]) }, (_, n) => counts.at(n ? `c${n}` : key(r)).increment()),
  ({ counts }, r) => (r.chance(0.7) ? counts.delete(key(r)) : counts.clear()),
  ({ values }, r) => (r.chance(0.7) ? values.set(r.pick([key(r), "__proto__"]), fresh(r)) : values.delete(key(r))),
  ({ json }, r) => json.set([key(r), key(r), key(r)].slice(r.below(3)), fresh(r)),
  ({ json }, r) => json.delete([key(r), key(r)].slice(r.below(2))),
  ({ json }, r) => json.list(["list"]).insert(0, fresh(r)),
  ({ set }, r) => Array.from({ length: r.pick([1, 7]) }, () => set.add(r.chance(0.5) ? key(r) : new Date(r.below(9)))),
  ({ set }, r) => (r.chance(0.9) ? set.delete(key(r)) : set.clear()),
  ({ flags }, r) => (r.chance(0.5) ? flags.add(key(r)) : flags.delete(key(r))),
  ({ items }, r) =>
    items.insert(r.pick([0, index(r, items)]), ...Array.from({ length: r.pick([1, 10]) }, () => fresh(r))),
  ({ items }, r) =>
    r.chance(0.5) ? items.move(index(r, items), index(r, items)) : items.set(index(r, items), fresh(r)),
  ({ items }, r) => (r.chance(0.9) ? items.delete(index(r, items), r.pick([1, 9])) : items.clear()),
  ({ rows }, r) => (r.chance(0.6) ? rows.insert(index(r, rows), { title: fresh(r) }) : rows.delete(index(r, rows))),
  ({ rows }, r) => (r.chance(0.6) ? changeCard(rows.at(index(r, rows)), r) : rows.move(index(r, rows), 0)),
  ({ log }, r) => log.append(fresh(r)),
  ({ nodes }, r) => nodes.create(key(r), fresh(r), r.pick([undefined, key(r)])),
  ({ nodes }, r) => r.pick([() => nodes.delete(key(r)), () => nodes.set(key(r), fresh(r))])(),
  ({ nodes }, r) => nodes.move(key(r), r.pick([undefined, key(r), key(r)])),
  ({ table }, r) =>
    r.chance(0.8) ? table.set(key(r), { id: `#${++serial}`, at: new Date(serial) }) : table.delete(key(r)),
  ({ table }, r) => table.at(key(r)).visits.increment(1),
  ({ seats }, r) => r.pick([() => seats.raiseLimit(3), () => seats.increment(2), () => seats.decrement(1)])(),
  ({ seats }, r) => seats.transfer(actorOf(r.below(3)), 1),
];

function actorOf(number: number): crdt.Actor {
  return crdt.createActor(new Uint8Array(8).fill(number + 1), new Uint8Array(8).fill(number + 1));
}

/** All that is derived beside the value. */
function queries(view: ReturnType<typeof board.view>): unknown {
  const { cards, counts, values, set, flags, nodes, seats } = view;
  const ids = [0, 1, 2, 3, 4, 5].map((n) => `k${n}`);
  expect([cards.size, counts.size]).toEqual([[...cards.keys()].length, [...counts.keys()].length]);
  expect([set.size, flags.size]).toEqual([[...set.values()].length, [...flags.values()].length]);
  expect(seats.rights(actorOf(0))).toBe(seats.holders().get(actorOf(0)) ?? 0);
  return [
    values.size,
    nodes.size,
    ids.map((id) => [nodes.parent(id), nodes.children(id)]),
    seats.limit(),
    seats.holders(),
  ];
}

function* partsOf(data: unknown): Generator<object> {
  if (typeof data !== "object" || data === null) return;
  yield data;
  if (!(data instanceof Uint8Array)) for (const item of Object.values(data)) yield* partsOf(item);
}

/** What a careless caller may do to a value. Everything else is frozen. */
function spoil(value: unknown, r: Random): void {
  const loose = [...partsOf(value)].filter((part) => !Object.isFrozen(part));
  const part = loose[r.below(loose.length)];
  if (part instanceof Date) part.setUTCFullYear(2000 + ++serial);
  else if (part instanceof Uint8Array) part.set([1 + (part[++serial % part.length] ?? 0)], serial % part.length);
  else expect(part).toBeUndefined();
}

function expectFresh({ state }: Writer): void {
  const copy = board.decode(board.encode(state));
  const read = (from: typeof state): unknown => [board.value(from), undeclared.value(from), queries(board.view(from))];
  const [kept, decoded] = [read(state), read(copy)];
  if (!isDeepStrictEqual(kept, decoded)) expect(kept).toStrictEqual(decoded);
}

function expectShared(before: unknown, after: unknown): void {
  const known = new Map([...partsOf(before)].map((part) => [JSON.stringify(part), part]));
  // The root is on the path of every write, also of one that no reader sees.
  for (const part of [...partsOf(after)].slice(1)) {
    const text = JSON.stringify(part);
    // A move can give another node of the tree an equal list of children.
    if (text.includes('"#') && !text.startsWith('[{"id":"k') && (known.get(text) ?? part) !== part)
      expect.fail(`a copy of ${text}`);
  }
}

/** A refused operation is rolled back, too. */
function attempt(writer: Writer, change: (mutator: Board) => unknown): void {
  try {
    writer.mutate(change);
  } catch (error) {
    if (!(error instanceof RangeError || error instanceof crdt.CrdtError)) throw error;
  }
}

function rollBack(writer: Writer, r: Random, reads: boolean): void {
  attempt(writer, (mutator) => {
    for (let count = 1 + r.below(4); count > 0; count--) r.pick(OPERATIONS)(mutator, r);
    if (reads) expectFresh(writer);
    throw new RangeError("refused");
  });
}

function run(seed: number): void {
  const r = new Random(seed);
  let nowMs = crdt.CLOCK_EPOCH_MS;
  const histories = [0, 1, 2].map(() => new crdt.UndoHistory(board));
  const writers = histories.map(({ type }, n): Writer => new TestReplica(type, actorOf(n), () => ++nowMs));
  // A few operations for each seed reach deeper than all at once.
  const operations = r
    .shuffle(OPERATIONS.keys())
    .slice(0, 4)
    .flatMap((at) => OPERATIONS.slice(at, at + 3));
  for (let step = 0; step < 120; step++) {
    const number = r.below(3);
    const [writer, history, other] = [writers[number] as Writer, histories[number], r.pick(writers)];
    const before = r.chance(0.6) ? writer.value() : undefined;
    const copy = structuredClone(before);
    const lacking = [...other.events.values()].filter(({ actor, seq }) => !writer.vector.covers(actor, seq));
    const single = [
      ...Array.from({ length: 6 }, () => () => attempt(writer, (mutator) => r.pick(operations)(mutator, r))),
      () => rollBack(writer, r, false),
      () => lacking.slice(0, 1).forEach((event) => writer.receive(event)),
    ];
    const several = [
      () => writer.receiveInWalks(lacking.every(({ deps }) => writer.vector.includes(deps)) ? lacking : []),
      () => writer.joinFrom(other, r.chance(0.5)),
      () => rollBack(writer, r, true),
      () => attempt(writer, () => (r.chance(0.6) ? history?.undo() : history?.redo())),
      () => (syncAll(writers), writer.collect(writer.vector)),
    ];
    const action = r.pick([...single, ...several]);
    const countKeys = (): number =>
      ((writer.state.root as MapStore).children.get("counts") as MapStore | undefined)?.size ?? 0;
    const keysBefore = countKeys();
    writer.touched.clear();
    action();
    if (before === undefined) continue;
    expectFresh(writer);
    const after = writer.value();
    expect(isDeepStrictEqual(structuredClone(before), copy), "an earlier read has changed").toBe(true);
    if (single.includes(action)) expectShared(before, after);
    // A map that loses most of its keys gives its result up to free the memory, even if those had only cancelled rows.
    if (keysBefore > 2 * countKeys() + 32) writer.touched.add("counts");
    const untouched = (Object.keys(fields) as (keyof typeof fields)[]).filter((field) => !writer.touched.has(field));
    // A read within a write that is rolled back has replaced the kept objects.
    const copied = untouched.filter((field) => after[field] !== before[field] && action !== several[2]);
    expect(copied, `seed ${seed}, step ${step}, action ${several.indexOf(action)}`).toEqual([]);
    if (r.chance(0.3)) spoil(after, r);
  }
}

describe("derived values", () => {
  it.each(seeds(4))("equal a fresh read, and share what is unchanged: seed %i", run);
  it("do so for more seeds", { tags: "deep" }, () => seeds(100).slice(4).forEach(run));

  it("are not kept for a state that is only written", () => {
    const [writer, receiver] = createReplicas(board, 2) as [Writer, Writer];
    writer.mutate(({ cards, nodes, log }) => (cards.at("a").votes.increment(1), nodes.create("a", 1), log.append(1)));
    syncAll([writer, receiver]);
    const isKept = (map: MapStore): boolean => !!map.kept || [...(map.children?.values() ?? [])].some(isKept as never);
    expect([writer, receiver].map(({ state }) => isKept(state.root as MapStore))).toEqual([false, false]);
  });

  it("read only the changed child again", () => {
    let reads = 0;
    const counting = {
      ...card,
      nesting: { ...card.nesting, read: (store: never) => (reads++, card.nesting.read(store)) },
    };
    const [a, b] = createReplicas(orMap(counting as typeof card), 2);
    a?.mutate((cards) => Array.from({ length: 500 }, (_, n) => cards.at(`k${n}`).title.set(new Date(n))));
    b?.joinFrom(a as typeof b);
    b?.value();
    reads = 0;
    a?.mutate((cards) => cards.at("k7").votes.increment(1));
    b?.joinFrom(a as typeof b);
    expect([b?.value()["k7"]?.votes, reads]).toEqual([1, 1]);
  });

  it("notice a changed date among many, also without a write", () => {
    const [map] = createReplicas(lwwMap<Date>(), 1);
    map?.mutate((dates) => Array.from({ length: 500 }, (_, n) => dates.set(`k${n}`, new Date(n))));
    const read = keptResult(() => map?.value());
    const first = read();
    expect(read()).toBe(first);
    // Libraries tell a date by its prototype, and compare its enumerable properties.
    expect([Object.getPrototypeOf(first?.["k7"]), Object.keys(first?.["k7"] ?? [0])]).toEqual([Date.prototype, []]);
    first?.["k7"]?.setHours(30);
    expect(read()?.["k7"]).toStrictEqual(new Date(7));
    expect(read()?.["k8"]).toBe(first?.["k8"]);
    map?.mutate((dates) => dates.set("new", new Date(1)));
    for (const time of [2, 3]) {
      map?.value();
      map?.value()["new"]?.setTime(time);
      expect(map?.value()["new"]).toStrictEqual(new Date(1));
    }
  });

  it("notice a changed date among many that a caller has frozen first", () => {
    const [map] = createReplicas(lwwMap<Date>(), 1);
    map?.mutate((dates) => Array.from({ length: 500 }, (_, n) => dates.set(`k${n}`, new Date(n))));
    const date = Object.freeze(map?.value()["k7"]);
    map?.value();
    date?.setTime(99);
    expect(map?.value()["k7"]).toStrictEqual(new Date(7));
  });

  it("keep nothing of a migration that a caller could change", () => {
    const from = schemaMap({ version: 1, fields: { text: lwwRegister<string>() } });
    const read = ({ text = "" }) => ({ words: text.split(" "), at: new Date(1) });
    const next = schemaMap({
      version: 2,
      fields: { words: orSet<string>(), at: lwwRegister<Date>() },
      migration: { from, read },
    });
    const [old] = createReplicas(orMap(from), 1);
    old?.mutate((notes) => notes.at("a").text.set("one two"));
    const notes = orMap(next);
    const note = () => notes.value(old?.state as never)["a"];
    note()?.at?.setTime(2);
    expect([note()?.at, note()?.words, Object.isFrozen(note()?.words)]).toEqual([new Date(1), ["one", "two"], true]);
  });

  it("bound what a source keeps: results, waiting keys, and replaced bytes", () => {
    const source: Source = { kept: undefined, size: 10 };
    const count = (kept = source.kept): number => (kept === undefined ? 0 : 1 + (kept.next ? count(kept.next) : 0));
    for (let n = 0; n < 100; n++) derive(source, { build: () => n });
    for (let n = 0; n < 1000; n++) markChanged(source, `k${n % 10}`);
    expect([count(), (source.kept?.changed?.length ?? Infinity) < 100]).toEqual([8, true]);
    for (let n = 0; n < 1000; n++) markChanged(source, `k${n}`);
    expect(count()).toBe(0);
    const [files] = createReplicas(lwwMap(), 1);
    for (let n = 0; n < 200; n++) {
      files?.mutate((map) => map.set("a", new Uint8Array(10_000)));
      files?.value();
    }
    expect((files?.state.root as MapStore | undefined)?.kept?.loans?.weight).toBeLessThan(50_000);
  });
});
