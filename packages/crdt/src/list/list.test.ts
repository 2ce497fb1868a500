import { describe, expect, it } from "vitest";
import { expectGolden, toHex } from "../golden.test-support.ts";
import {
  type AnyCrdtType,
  type CrdtType,
  builtinTypes,
  gSet,
  jsonMap,
  list,
  lwwMap,
  lwwRegister,
  orMap,
  pnCounter,
  struct,
} from "../index.ts";
import { crdtSuite } from "../laws.test-support.ts";
import { randomHistory } from "../testing/crdt-suite.ts";
import { Random, type SuiteOperation, createReplicas, syncAll } from "../testing/index.ts";
import { type Names, checkOrder, elementsOf, insert, move, remove } from "./list-oracle.test-support.ts";

function pair<State, Value, Mutator extends View, View>(
  type: CrdtType<State, Value, Mutator, View>,
  start: (mutator: Mutator) => unknown = () => {},
) {
  const [a, b] = createReplicas(type, 2);
  if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
  const merged = (): Value => {
    syncAll([a, b]);
    expect(b.value()).toEqual(a.value());
    return a.value();
  };
  a.mutate(start);
  merged();
  return { a, b, merged };
}

const names = list<string>();
const cards = list(struct({ title: lwwRegister<string>(), votes: pnCounter, tags: list<string>() }));
const insertOne: SuiteOperation<Names> = (items, random) =>
  insert(items, random.below(items.length + 1), String(random.float()));
const operations: SuiteOperation<Names>[] = [
  insertOne,
  insertOne,
  (items, random) => move(items, random.below(items.length), random.below(items.length)),
  (items, random) => remove(items, random.below(items.length)),
];

crdtSuite({
  describe,
  it,
  type: names,
  operations,
  oracle: elementsOf,
  observe: (value) => value.toSorted(),
  runs: 50,
});
crdtSuite({
  describe,
  it,
  type: orMap(cards),
  runs: 50,
  operations: [
    (map, random) =>
      map.at("k").insert(random.below(map.at("k").length + 1), { votes: random.below(9) }, { tags: ["t"] }),
    (map, random) => {
      const items = map.at("k");
      const [index, other] = [random.below(items.length), random.below(items.length)];
      if (items.length === 0) return;
      random.pick([
        () => items.at(index).tags.insert(0, String(other)),
        () => items.set(index, { title: "set" }),
        () => items.move(index, other),
        () => items.delete(index),
        () => items.clear(),
        () => map.delete("k"),
      ])();
    },
  ],
});

describe("list", () => {
  it("keeps every order that a writer saw", { tags: "deep" }, () => {
    for (let seed = 1; seed <= 30; seed++) {
      const replicas = randomHistory({ type: names, operations }, new Random(seed), 60);
      syncAll(replicas);
      for (const replica of replicas)
        expect(() => checkOrder(replica.value(), [...replica.events.values()])).not.toThrow();
    }
  });

  it("does not interleave what two insert into one gap, in whatever order each does", () => {
    for (let seed = 1; seed <= 100; seed++) {
      const random = new Random(seed);
      const { a, b, merged } = pair(names);
      for (let count = random.below(8); count > 0; count--) {
        random.pick([a, b]).mutate((items) => random.pick(operations)(items, random));
        if (random.chance(0.5)) merged();
      }
      const gap = random.below(merged().length + 1);
      for (let typed = 0; typed < 5; typed++) {
        const at = (): number => gap + (seed % 2 === 0 && random.chance(0.6) ? 0 : random.below(typed + 1));
        a.mutate((items) => items.insert(at(), "a"));
        b.mutate((items) => items.insert(at(), "b"));
        if (random.chance(0.1)) a.reload();
      }
      expect(
        merged()
          .slice(gap, gap + 10)
          .join(""),
        `seed ${seed}`,
      ).toMatch(/^(a{5}b{5}|b{5}a{5})$/);
    }
  });

  it.each([0, 0.5, 1])(
    "equals an array after 9 000 insertions at %f of its length, in deltas that do not grow",
    (share) => {
      const { a, merged } = pair(list<number>());
      const array: number[] = [];
      let bytesMax = 0;
      for (let number = 0; number < 9000; number++) {
        const index = Math.floor(number * share);
        array.splice(index, 0, number);
        bytesMax = Math.max(bytesMax, a.mutate((items) => items.insert(index, number))?.delta.length ?? 0);
      }
      a.mutate((items) => items.delete(10, 8000));
      expect(merged()).toEqual(array.toSpliced(10, 8000));
      expect(bytesMax).toBeLessThan(64);
    },
  );

  it("does not interleave runs at the front, and keeps no record of each insertion there", () => {
    const { a, b, merged } = pair(names, (items) => items.push("x"));
    for (let count = 0; count < 5000; count++) a.mutate((items) => items.insert(0, "a"));
    for (let count = 0; count < 5; count++) b.mutate((items) => items.insert(0, "b"));
    expect(merged().join("")).toMatch(/^(a{5000}b{5}|b{5}a{5000})x$/);
    a.mutate((items) => items.delete(1, 5000));
    expect(names.encode(a.state).length).toBeLessThan(400);
  });

  it("has an element that two move once, under its id, with its changes", () => {
    const { a, b, merged } = pair(cards, (items) => items.push({ votes: 1 }, { votes: 2 }, { votes: 3 }));
    const [id = ""] = cards.view(a.state).ids();
    a.mutate((items) => [items.at(0).votes.increment(10), items.move(0, 1)]);
    b.mutate((items) => items.move(0, 2));
    expect(merged().map(({ votes }) => votes)).toEqual([2, 3, 11]);
    expect([id, "other"].map((asked) => cards.view(b.state).indexOfId(asked))).toEqual([2, -1]);
  });

  it("lets a removal win over a move and a change within, but not over set", () => {
    const { a, b, merged } = pair(cards, (items) => items.push({}, {}, {}));
    a.mutate((items) => items.delete(0, 3));
    b.mutate((items) => [items.set(0, { title: "new" }), items.at(1).votes.increment(), items.move(2, 0)]);
    expect(merged()).toEqual([{ title: "new", votes: 0, tags: [] }]);
  });

  it("refuses bad indexes and elements, and changes nothing", () => {
    const { a, merged } = pair(names, (items) => items.push("x"));
    a.mutate((items) => {
      expect(() => items.insert(2, "y")).toThrow("the index 2 is outside the list, whose length is 1");
      expect(() => items.delete(0, 2)).toThrow(RangeError);
      expect(() => items.move(0, -1)).toThrow(RangeError);
      expect(() => items.at(0.5)).toThrow(TypeError);
      expect(() => items.insert(0, undefined as never)).toThrow(TypeError);
    });
    expect(merged()).toEqual(["x"]);
  });

  it("reads anchors that form a cycle in one order, however they came", () => {
    const body = { ...lwwMap(), nesting: { ...lwwMap().nesting, kind: gSet().nesting.kind } };
    const entries = Object.entries({
      "^a": ">b--",
      "^b": "<a--",
      "^c": "<b--",
      "a--": "a",
      "b--": "b",
      "c--": "c",
      "@a--": 7,
    });
    for (let seed = 1; seed <= 20; seed++) {
      const { a } = pair(struct({ $list: body }));
      for (const [key, value] of new Random(seed).shuffle(entries)) {
        a.mutate(({ $list }) => $list.set(key, value));
        names.value(a.state);
      }
      expect(names.value(a.state)).toEqual(["a", "c", "b"]);
    }
  });

  it("is shown without its declaration, and keeps its bytes", () => {
    const { a } = pair(struct({ cards }));
    const event = a.mutate((map) => [map.cards.push({ tags: ["t"] }, {}), map.cards.move(1, 0)]);
    const dynamic = builtinTypes.find(({ name }) => name === "struct") as AnyCrdtType;
    expect(dynamic.value(a.state)).toEqual({ cards: [{}, { tags: ["t"] }] });
    expectGolden("list", { delta: toHex(event?.delta ?? new Uint8Array()), state: toHex(a.type.encode(a.state)) });
  });
});

describe("a list in a jsonMap", () => {
  it("merges insertions and changes of objects, also those of fromJSON", () => {
    const { a, b, merged } = pair(jsonMap, (map) => map.setList(["todo"], [{ text: "x" }, 1]));
    a.mutate((map) => [map.list(["todo"]).at(0).set(["done"], true), map.list(["todo"]).push(2)]);
    b.mutate((map) => map.fromJSON({ todo: [{ text: "y" }, {}, 1] }));
    expect(merged()).toEqual({ todo: [{ text: "y", done: true }, {}, 1, 2] });
  });

  it("keeps an empty list, and an element without keys", () => {
    const { a, merged } = pair(jsonMap, (map) => [map.setList(["none"], []), map.list(["one"]).push({ k: 1 })]);
    a.mutate((map) => map.list(["one"]).at(0).delete(["k"]));
    expect(merged()).toEqual({ none: [], one: [{}] });
  });

  it("refuses to treat a value as a list, or a list as an object", () => {
    const { a } = pair(jsonMap, (map) => [map.set(["array"], [1]), map.setList(["list"], [1])]);
    expect(() => a.mutate((map) => map.list(["array"]))).toThrow("setList");
    expect(() => a.mutate((map) => map.list(["array", "below"]))).toThrow("setList");
    expect(() => a.mutate((map) => map.set(["list", "0"], 2))).toThrow("is a list");
    expect(() => a.mutate((map) => map.list(["list"]).at(0))).toThrow("not an object");
  });
});
