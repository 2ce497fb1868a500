import { describe, expect, it } from "vitest";
import { expectGolden, toHex } from "../golden.test-support.ts";
import { type CappedCounterMutator, CrdtError, type MutatorOf, cappedCounter, orMap, pnCounter } from "../index.ts";
import { crdtSuite } from "../laws.test-support.ts";
import { randomHistory } from "../testing/crdt-suite.ts";
import { Random, type SuiteOperation, createReplicas, syncAll } from "../testing/index.ts";

const type = orMap(cappedCounter);
const actors = createReplicas(type, 3).map(({ actor }) => actor);

function unlessRefused(change: SuiteOperation<CappedCounterMutator>): SuiteOperation<MutatorOf<typeof type>> {
  return (map, random) => {
    try {
      change(map.at("k"), random);
    } catch (error) {
      if (!(error instanceof CrdtError || error instanceof RangeError)) throw error;
    }
  };
}

const operations: SuiteOperation<MutatorOf<typeof type>>[] = [
  unlessRefused((counter) => counter.limit() < 4 && counter.raiseLimit(2)),
  unlessRefused((counter) => counter.increment()),
  unlessRefused((counter) => counter.increment(2)),
  unlessRefused((counter) => counter.decrement()),
  unlessRefused((counter, random) => counter.transfer(random.pick(actors), 1)),
  (map, random) => random.chance(0.3) && map.delete("k"),
];

crdtSuite({ describe, it, type, operations, runs: 30 });

describe("cappedCounter", () => {
  it("reaches its limit and never passes it, also where it is removed and made again", { tags: "deep" }, () => {
    let reached = 0;
    for (let seed = 1; seed <= 40; seed++) {
      randomHistory({ type, operations }, new Random(seed), 80, (replica) =>
        replica.mutate((map) => {
          const counter = map.at("k");
          const rights = [...counter.holders().values()];
          expect(Math.min(...rights)).toBeGreaterThan(0);
          expect(rights.reduce((sum, amount) => sum + amount, counter.get())).toBe(counter.limit());
          if (counter.get() > 0 && rights.length === 0) reached++;
        }),
      );
    }
    expect(reached).toBeGreaterThan(50);
  });

  it("gives the rights of an actor that is gone to another, and keeps its bytes", () => {
    const [a, b] = createReplicas(cappedCounter, 2);
    if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
    a.mutate((seats) => [seats.raiseLimit(2), seats.raiseLimit(3), seats.increment()]);
    syncAll([a, b]);
    expect(() => b.mutate((seats) => seats.increment())).toThrow(
      "may add 0 to the counter, not 1: it is 1 of at most 5",
    );
    b.mutate((seats) => seats.increment(seats.reclaim(a.actor)));
    expect(b.value()).toBe(5);
    expectGolden("capped-counter", { state: toHex(cappedCounter.encode(b.state)) });
  });
});

it("pnCounter.update sets the counter when it passes a threshold in the direction of the amount", () => {
  const [a] = createReplicas(pnCounter, 1);
  a?.mutate((counter) => {
    expect([1, 1, 1, 1].map((amount) => counter.update(amount, 2, 0))).toEqual([1, 2, 0, 1]);
    expect([counter.update(-2, 0, 9), counter.update(5, 10), counter.update(0, 3, 1), counter.update(6)]).toEqual([
      9, 10, 1, 7,
    ]);
    expect(() => counter.update(1, 0.5)).toThrow(TypeError);
  });
  expect(a?.value()).toBe(7);
});
