import { assert, describe, expect, test, vi } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import { CLOCK_EPOCH_MS } from "../clock.ts";
import { OP_CLEAR } from "../kernel/delta.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import type { KernelState } from "../kernel/state.ts";
import { copyState } from "../kernel/store-copy.ts";
import { type MapStore, RegisterStore } from "../kernel/store.ts";
import { Random } from "../testing/random.ts";
import type { TestEvent } from "../testing/test-replica.ts";
import { type JsonMapMutator, jsonMap } from "../types/json-map.ts";
import { schemaMap } from "../types/schema-map.ts";
import { lwwMap } from "../types/lww-map.ts";
import { orMap } from "../types/or-map.ts";
import { pnCounter } from "../types/pn-counter.ts";
import type { MutatorOf } from "../type.ts";
import { struct } from "../types/struct.ts";
import { isEqualValue } from "../value-equality.ts";
import { entryChanges } from "./entry-changes.ts";
import { Growth } from "./growth.ts";
import { type Replica, SHAPES, type Shape, editAtRandom, fill, newReplica } from "./random-edits.test-support.ts";
import { Trial, type TrialOutcome, type TrialSubject } from "./trial.ts";
import { Twins } from "./twins.ts";

type Entries = Readonly<Record<string, unknown>>;

const knowsAll = (): number => Infinity;
const now = (): number => CLOCK_EPOCH_MS + 1000;
const CASES = SHAPES.flatMap((shape) => seeds(2).map((seed) => [shape.name, seed, shape] as const));

/** Reads a copy, from which nothing was derived yet. */
function freshValue(type: AnyNestableType, state: KernelState): Entries {
  return type.value(copyState(state)) as Entries;
}

/** `toEqual` would take most of the time. */
function expectEqual(actual: unknown, expected: unknown): void {
  if (!isEqualValue(actual, expected)) assert.fail(actual, expected, "the values differ");
}

function copyOf(server: Replica, clock: () => number = now): Replica {
  const client = newReplica(server.type as AnyNestableType, clock);
  client.joinFrom(server);
  return client;
}

/** Applies events to a copy of the whole state. The writer's intent comes from a trial that has copied all of it, too. */
class Oracle {
  readonly #type: AnyNestableType;
  readonly #state: KernelState;
  readonly #whole: Trial;

  constructor(type: AnyNestableType, state: KernelState) {
    this.#type = type;
    this.#state = copyState(state);
    const value = (each: KernelState): Entries => freshValue(type, each);
    this.#whole = new Trial({ type: { ...type, value }, isKeyed: false }, copyState(state), knowsAll);
    // A `clear` that has seen nothing changes nothing, but makes the trial copy every key.
    const { actor } = newReplica(type, now);
    this.#whole.apply(Uint8Array.of(OP_CLEAR, 0, 0), { actor, seq: 1, time: 1 }, false);
  }

  apply(event: TestEvent, isIntentOnly: boolean): (outcome: TrialOutcome, isKeyed: boolean) => void {
    const before = freshValue(this.#type, this.#state);
    this.#type.apply(this.#state, event.delta, event);
    const merged = freshValue(this.#type, this.#state);
    const meant = this.#whole.apply(event.delta, event, isIntentOnly).changes[0]?.after as Entries;
    return ({ keys, changes, misfit }, isKeyed) => {
      const at = (value: Entries, key: string): unknown => (isKeyed ? value[key] : value);
      if (misfit !== undefined) {
        assert.oneOf(
          misfit,
          keys.filter((key) => !(key in meant)).map((key) => `the row "${key}" does not exist`),
        );
        return;
      }
      for (const key of isKeyed ? ["a", "b", "c"] : []) if (!keys.includes(key)) expectEqual(merged[key], before[key]);
      const expected = keys.flatMap((key) => {
        const [former, intended, result] = [before, meant, merged].map((value) => at(value, key));
        const isThird = !isIntentOnly && !isEqualValue(result, intended) && !isEqualValue(result, former);
        const afters = [
          ...(former === undefined && intended === undefined ? [] : [intended]),
          ...(isThird ? [result] : []),
        ];
        return afters.map((after) => ({ key, before: former, after }));
      });
      expectEqual(changes, expected);
    };
  }
}

/** Returns a function that asserts that neither a state nor its kept value has changed. */
function watchState(type: AnyNestableType, state: KernelState, readsValue: boolean): () => void {
  // The encoding has the keys in their order.
  const [bytes, names] = [type.encode(state), [...state.actors.names]];
  const value: unknown = readsValue ? type.value(state) : undefined;
  return () => {
    expectEqual([type.encode(state), state.actors.names], [bytes, names]);
    if (!readsValue) return;
    expect(type.value(state) === value).toBe(true);
    expectEqual(value, freshValue(type, state));
  };
}

/** Tries a run, and returns whether the server has accepted it. */
function hear(
  server: Replica,
  subjects: readonly TrialSubject[],
  events: readonly TestEvent[],
  random: Random,
): boolean {
  const type = server.type as AnyNestableType;
  const oracle = new Oracle(type, server.state);
  const trials = subjects.map((subject) => new Trial(subject, server.state, knowsAll));
  const fate = random.pick(["refused", "accepted", "in turn"]);
  for (const event of events) {
    const expectUnchanged = watchState(type, server.state, random.chance(0.3));
    const isIntentOnly = random.chance(0.1);
    const expectOutcome = oracle.apply(event, isIntentOnly);
    let fits = true;
    for (const [index, trial] of trials.entries()) {
      const subject = subjects[index] as TrialSubject;
      const outcome = trial.apply(event.delta, event, isIntentOnly);
      expectOutcome(outcome, subject.isKeyed);
      fits &&= outcome.misfit === undefined;
      // Another trial uses the same twins in between.
      if (random.chance(0.2)) new Trial(subject, server.state, knowsAll).apply(event.delta, event, false);
    }
    expectUnchanged();
    if (!fits) return false;
    if (fate === "in turn") server.receive(event);
  }
  if (fate === "accepted") server.receiveInWalks(events);
  return fate !== "refused";
}

describe("trials of large entries", () => {
  test.each(CASES)(
    "equal those of a whole copy, and leave the state as it is: %s, seed %i",
    { tags: "deep" },
    (_, seed, shape) => {
      const [random, { type }] = [new Random(seed), shape];
      let time = now();
      const clock = (): number => (time += random.below(2));
      const server = newReplica(type, clock);
      fill(server, shape, ["a", "b"]);
      const subjects = [true, false].map((isKeyed) => ({ type, isKeyed }));
      const clients = [copyOf(server, clock), copyOf(server, clock)];
      const member = copyOf(server, clock);
      for (let step = 0; step < 60; step++) {
        if (random.chance(0.1)) fill(server, shape, ["a"]);
        if (random.chance(0.4)) editAtRandom(server, shape, random);
        if (random.chance(0.1) && editAtRandom(member, shape, random)) server.joinFrom(member);
        const index = random.below(2);
        const client = clients[index] as Replica;
        if (random.chance(0.4)) client.joinFrom(server);
        const events = Array.from(
          { length: 1 + random.below(5) },
          () => editAtRandom(client, shape, random) ?? [],
        ).flat();
        if (!hear(server, subjects, events, random)) clients[index] = copyOf(server, clock);
      }
    },
  );

  test("show that an entry is gone when only a removed counter is left of it", () => {
    const type = orMap(orMap(pnCounter));
    const server = newReplica(type, now);
    server.mutate((map) => (map as MutatorOf<typeof type>).at("a").at("n").increment());
    const event = copyOf(server).mutate((map) => (map as MutatorOf<typeof type>).at("a").delete("n")) as TestEvent;
    const { changes } = new Trial({ type, isKeyed: true }, server.state, knowsAll).apply(event.delta, event, false);
    expect(changes).toEqual([{ key: "a", before: { n: 1 }, after: undefined }]);
  });

  test("keep a twin, but not with a refused event that is larger than its map", () => {
    const [server, twins] = [newReplica(jsonMap, now), new Twins()];
    for (let n = 0; n < 40; n++) server.mutate((json) => (json as JsonMapMutator).set([`k${n}`], n));
    const map = server.state.root as MapStore;
    const twin = twins.standIn(map);
    twins.count(map, 100);
    expect(twins.standIn(map)).toBe(twin);
    twins.count(map, 100_000);
    expect(twins.standIn(map)).not.toBe(twin);
  });

  test("show a migration that reads the state none of their events", () => {
    const seen: unknown[] = [];
    const from = struct({ map: lwwMap() });
    const read = (): object => (seen.push("new" in from.value(server.state).map), {});
    const type = schemaMap({ version: 2, fields: { map: lwwMap() }, migration: { from, read } });
    const server: Replica = newReplica(type, now);
    const set = (replica: Replica, key: string): TestEvent =>
      replica.mutate((each) => (each as MutatorOf<typeof type>).map.set(key, 1)) as TestEvent;
    for (let n = 0; n < 40; n++) set(server, `k${n}`);
    const event = set(copyOf(server), "new");
    new Trial({ type, isKeyed: false }, server.state, knowsAll).apply(event.delta, event, false);
    expect(seen).toEqual([false, false]);
  });

  test.each(SHAPES)("read as many registers at ten times the size: $name", (shape) => {
    const [small, large] = [50, 500].map((count) => registersRead(shape, count)) as [number, number];
    expect(large).toBeLessThanOrEqual(1.5 * small);
  });
});

/** The work of a run of small events, after an earlier one. */
function registersRead(shape: Shape, count: number): number {
  const { type, add } = shape;
  const server = newReplica(type, now);
  fill(server, shape, ["a", "b"], count);
  const client = copyOf(server);
  const subjects = [true, false].map((isKeyed) => ({ type, isKeyed }));
  const run = (first: number, length: number): number => {
    const events = Array.from(
      { length },
      (_, n) => client.mutate((each) => add(each as never, "a", first + n)) as TestEvent,
    );
    using reads = vi.spyOn(RegisterStore.prototype, "value", "get");
    const judges = [new Growth(server.state), ...subjects.map((each) => new Trial(each, server.state, knowsAll))];
    for (const event of events) for (const judge of judges) judge.apply(event.delta, event, false);
    const { length: read } = reads.mock.calls;
    server.receiveInWalks(events);
    return read;
  };
  run(count, 1);
  return run(count + 1, 5);
}

describe("growth", () => {
  test("gives a removal no credit for the keys above it, which stay", () => {
    const [server, long] = [newReplica(jsonMap, now), "k".repeat(500)];
    server.mutate((json) => (json as JsonMapMutator).set([long], { a: 1, b: 2 }));
    const event = copyOf(server).mutate((json) => (json as JsonMapMutator).delete([long, "a"])) as TestEvent;
    const [before, after] = new Growth(server.state).apply(event.delta, event);
    const bytes = jsonMap.encode(server.state).length;
    server.receive(event);
    expect(before - after).toBe(bytes - jsonMap.encode(server.state).length);
  });
});

describe("the changed entries of local writes", () => {
  test.each(CASES)("are those in which the values differ: %s, seed %i", (_, seed, shape) => {
    const [random, { type }] = [new Random(seed), shape];
    const replica = newReplica(type, now);
    for (let step = 0; step < 60; step++) {
      if (random.chance(0.3)) editAtRandom(replica, shape, random);
      const [before, list] = [freshValue(type, replica.state), entryChanges(type, replica.state)];
      // One write changes many keys.
      if (step === 50)
        fill(
          replica,
          shape,
          Array.from({ length: 100 }, (_item, n) => `x${n}`),
          1,
        );
      else if (step % 10 === 0) fill(replica, shape, ["a", "b"], 3);
      else editAtRandom(replica, shape, random);
      const after = freshValue(type, replica.state);
      const all = Object.keys({ ...before, ...after }).map((key) => [key, before[key], after[key]] as const);
      const differing = (changes: readonly (readonly [string, unknown, unknown])[]): unknown =>
        changes.filter(([, one, other]) => !isEqualValue(one, other)).sort(([a], [b]) => (a < b ? -1 : 1));
      expectEqual(differing(list()), differing(all));
    }
  });
});
