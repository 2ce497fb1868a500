import { expect, test } from "vitest";
import { type Actor, parseActor } from "./actor.ts";
import { Reader, Writer } from "./codec.ts";
import { VersionVector } from "./vector.ts";

const ACTORS = Array.from({ length: 400 }, (_, n) => parseActor(n.toString(16).padStart(32, "0")));

interface Pair {
  readonly vector: VersionVector;
  readonly model: Map<Actor, number>;
}

function pairOf(size: number): Pair {
  const model = new Map(ACTORS.slice(0, size).map((actor) => [actor, 2]));
  return { vector: new VersionVector(model), model };
}

const sorted = (entries: Iterable<unknown>): string => [...entries].map(String).sort().join();

test("vectors that share entries behave like independent maps", { tags: "deep" }, () => {
  let seed = 1;
  const below = (limit: number): number => (seed = (seed * 48_271) % (2 ** 31 - 1)) % limit;
  const pairs = [pairOf(300), pairOf(300), pairOf(250)];
  for (let step = 0; step < 300; step++) {
    const [{ vector, model }, other] = [pairs[below(3)] as Pair, pairs[below(3)] as Pair];
    const edits = new Map(Array.from({ length: below(30) }, () => [ACTORS[below(400)] as Actor, below(5)] as const));
    const action = below(5);
    if (action === 0) pairs[below(3)] = { vector: vector.clone(), model: new Map(model) };
    else if (action === 1) {
      const edited = new Map([...model, ...edits].filter(([actor]) => edits.get(actor) !== 0));
      for (const [actor, seq] of edits) if (seq > 0) edited.set(actor, seq);
      pairs[below(3)] = { vector: vector.with(edits), model: edited };
    } else if (action === 2) {
      vector.merge(other.vector);
      for (const [actor, seq] of other.model) if (seq > (model.get(actor) ?? 0)) model.set(actor, seq);
    } else {
      for (const [actor, seq] of edits) {
        vector.set(actor, seq);
        model.set(actor, seq);
      }
    }
    const ahead = [...model].flatMap(([actor, seq]) => (seq > (other.model.get(actor) ?? 0) ? actor : []));
    expect([sorted(vector), vector.size]).toEqual([sorted(model), model.size]);
    expect(vector.total()).toBe([...model.values()].reduce((sum, seq) => sum + seq));
    expect(sorted(vector.aheadOf(other.vector))).toBe(sorted(ahead));
    expect(other.vector.includes(vector)).toBe(ahead.length === 0);
  }
  for (const { vector, model } of pairs) {
    const writer = new Writer();
    vector.encode(writer);
    expect(sorted(VersionVector.decode(new Reader(writer.take())))).toBe(sorted([...model].filter(([, seq]) => seq)));
  }
});

test("a loop over a vector sees each entry once, although its body copies the vector", () => {
  const { vector } = pairOf(300);
  expect(Array.from(vector, ([actor]) => (vector.clone().size === 300 ? actor : ""))).toEqual(ACTORS.slice(0, 300));
});
