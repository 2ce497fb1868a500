import { describe, expect, it } from "vitest";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { createReplicas } from "../testing/index.ts";
import { builtinTypes } from "./builtin-types.ts";
import { cappedCounter } from "./capped-counter.ts";
import { dwFlag, ewFlag } from "./flag.ts";
import { gCounter } from "./g-counter.ts";
import { gSet } from "./g-set.ts";
import { jsonMap } from "./json-map.ts";
import { list } from "./list.ts";
import { lwwMap } from "./lww-map.ts";
import { lwwRegister } from "./lww-register.ts";
import { mvRegister } from "./mv-register.ts";
import { orLog } from "./or-log.ts";
import { orMap } from "./or-map.ts";
import { orSet } from "./or-set.ts";
import { pnCounter } from "./pn-counter.ts";
import { rowMap } from "./row-map.ts";
import { rwSet } from "./rw-set.ts";
import { schemaMap } from "./schema-map.ts";
import { struct } from "./struct.ts";
import { tree } from "./tree.ts";
import { twoPSet } from "./two-p-set.ts";

// oxlint-disable-next-line typescript/no-explicit-any -- the tables pair each type with calls of its own mutator
type Write = (mutator: any) => unknown;
type Case = readonly [AnyNestableType, Write];

const CONFLICT = expect.objectContaining({ code: "TYPE_CONFLICT" });
const count: Write = (counter) => counter.increment(1);
const setText: Write = (register) => register.set("x");
const addText: Write = (set) => set.add("x");
const enable: Write = (flag) => flag.enable();

const CASES: Record<string, Case> = {
  gcounter: [gCounter, count],
  pncounter: [pnCounter, count],
  lww: [lwwRegister(), setText],
  mvregister: [mvRegister(), setText],
  ewflag: [ewFlag, enable],
  dwflag: [dwFlag, enable],
  gset: [gSet(), addText],
  twopset: [twoPSet(), addText],
  orset: [orSet(), addText],
  rwset: [rwSet(), addText],
  orlog: [orLog(), (log) => log.append("x")],
  tree: [tree(), (nodes) => nodes.create(`${nodes.size}`, 1)],
  list: [list(), (items) => items.push("x")],
  cappedcounter: [cappedCounter, (counter) => counter.raiseLimit(3)],
  map: [orMap(gCounter), (map) => count(map.at("n"))],
};

/** Each puts a type at one place, and leads to its mutator. */
const PLACES: Record<string, (type: AnyNestableType) => Case> = {
  "a key": (type) => [orMap(type), (map) => map.at("k")],
  "a field": (type) => [struct({ k: type }), (fields) => fields.k],
  "a nested field": (type) => [orMap(struct({ k: type })), (map) => map.at("a").k],
  "a merged field of a row": (type) => [rowMap({ k: type }), (rows) => rows.at("a").k],
  "a field of a schema": (type) => [schemaMap({ version: 1, fields: { k: type } }), (fields) => fields.k],
};

/** Two programs, of which the second has received the write of the first. */
function after([first, write]: Case, second: AnyNestableType) {
  const [[a], [, b]] = [createReplicas(first, 2), createReplicas(second, 2)];
  const event = a?.mutate(write);
  if (a === undefined || b === undefined || event === undefined) throw new Error("nothing was written");
  b.receive(event);
  return b;
}

describe.each(Object.entries(PLACES))("%s", (_, place) => {
  it.each(Object.entries(CASES))("with a value of type %s takes no other type", (name, [held, write]) => {
    const [first, at] = place(held);
    const other = (type: AnyNestableType, next: Write) => () =>
      after([first, (root) => write(at(root))], place(type)[0]).mutate((root) => next(at(root)));
    expect(other(held, write)).not.toThrow();
    for (const [type, next] of Object.values(CASES).filter(([each]) => each !== held)) {
      expect(other(type, next)).toThrow(CONFLICT);
      expect(other(type, next)).toThrow(`${name}, not`);
    }
  });
});

const inKey = (type: AnyNestableType, write: Write): Case => [orMap(type), (map) => write(map.at("k"))];
const counted = inKey(gCounter, count);
const listed = (type: AnyNestableType, data: unknown): Case => [list(type), (items) => items.push(data)];

it.each<[string, Case, Case]>([
  ["a value of a jsonMap", counted, [jsonMap, (map) => map.set(["k"], 1)]],
  ["an object of a jsonMap", counted, [jsonMap, (map) => map.assign({ k: { a: 1 } })]],
  ["a path of a jsonMap", counted, [jsonMap, (map) => map.set(["k", "a"], 1)]],
  ["a list of a jsonMap", counted, [jsonMap, (map) => map.list(["k"]).push(1)]],
  ["a nested lwwMap", inKey(...counted), inKey(lwwMap(), (map) => map.set("k", 1))],
  ["an lwwMap over a list", inKey(...listed(gCounter, 1)), inKey(lwwMap(), (map) => map.set("k", 1))],
  ["a counter in an element", listed(gCounter, 1), [list(pnCounter), (items) => count(items.at(0))]],
  ["a counter over a plain element", listed(lwwRegister(), 7), [list(gCounter), (items) => count(items.at(0))]],
  ["a register in an element", listed(gCounter, 1), [list(), (items) => setText(items.at(0))]],
])("%s hides nothing", (_, first, [type, write]) => {
  expect(() => after(first, type).mutate(write)).toThrow(CONFLICT);
});

it("a key or an element takes another type when it is deleted or replaced, and can be read before", () => {
  const map = after(counted, orMap(pnCounter));
  const replace: Write = (keys) => [keys.at("k").get(), keys.delete("k"), keys.at("k").increment(2)];
  map.mutate(replace);
  expect(map.value()).toEqual({ k: 2 });
  const items = after(listed(lwwRegister(), 7), list(gCounter));
  items.mutate(((elements) => elements.set(0, 3)) as Write);
  expect(items.value()).toEqual([3]);
});

it("concurrent types merge, and each program goes on with its own", () => {
  const [[a], [, b]] = [createReplicas(orMap(gCounter), 2), createReplicas(orMap(pnCounter), 2)];
  for (let round = 0; round < 2; round++) {
    const [first, second] = [
      a?.mutate((map) => map.at("k").increment(1)),
      b?.mutate((map) => map.at("k").increment(5)),
    ];
    if (first !== undefined) b?.receive(first);
    if (second !== undefined) a?.receive(second);
  }
  expect([a?.value(), b?.value()]).toEqual([{ k: 2 }, { k: 10 }]);
  expect(builtinTypes.find(({ name }) => name === "ormap")?.value(b?.state)).toEqual({ k: 2 });
});

it("the versions of a schema write a changed field side by side, whichever is first", () => {
  const [first, second] = [gCounter, pnCounter].map((k, index) => schemaMap({ version: index + 1, fields: { k } }));
  const write: Write = (fields) => count(fields.k);
  for (const [one, other] of [
    [first, second],
    [second, first],
  ] as [AnyNestableType, AnyNestableType][]) {
    const replica = after([one, write], other);
    replica.mutate(write);
    expect(replica.value()).toEqual({ k: 1 });
  }
});
