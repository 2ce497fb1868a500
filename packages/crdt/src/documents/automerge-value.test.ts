import * as A from "@automerge/automerge";
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import { Random, createReplicas, syncAll } from "../testing/index.ts";
import { automergeDoc } from "./automerge.ts";
import { Results, checkPart, described, partsOf, replaced } from "./kept-values.test-support.ts";

type Doc = Record<string, unknown>;

const type = automergeDoc();
const KEYS = ["a", "b", "7", "\uffff", "😀"];

function pair() {
  const [a, b] = createReplicas(type, 2);
  if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
  return [a, b] as const;
}
type Replica = ReturnType<typeof pair>[0];

function content(random: Random): unknown {
  return random.pick<() => unknown>([
    () => random.below(100),
    () => "text",
    () => ({ z: new Date(1), a: { b: Uint8Array.of(1) } }),
    () => [{ c: 1 }, new Date(2), new A.Counter(3)],
    () => new A.Counter(random.below(100)),
    () => new A.Counter(random.below(100)),
    () => new A.ImmutableString("fixed"),
    () => new Date(random.below(100)),
    () => Uint8Array.of(random.below(100)),
  ])();
}

function edit(root: Doc, random: Random, path: A.Prop[] = [], draft: Doc = root): void {
  const list = Array.isArray(draft) ? (draft as unknown[]) : undefined;
  const place = list === undefined ? random.pick(KEYS) : random.below(list.length + 1);
  const [item, inner] = [draft[place], [...path, place]];
  if (random.chance(0.8)) {
    if (item instanceof A.Counter) return void item.increment(1 + random.below(3));
    if (typeof item === "string") return A.splice(root, inner, random.below(item.length), 0, "x");
    if (A.getObjectId(item)) return edit(root, random, inner, item as Doc);
  }
  if (list !== undefined) list.splice(Number(place), random.below(2), ...(random.chance(0.7) ? [content(random)] : []));
  else if (random.chance(0.8)) draft[place] = content(random);
  else Reflect.deleteProperty(draft, place);
}

function write(replica: Replica, random: Random, after = (): void => {}): void {
  replica.mutate((page) => {
    for (let left = 1 + random.below(3); left > 0; left--) page.change((draft) => edit(draft, random));
    after();
  });
}

function refuse(): never {
  throw new Error("refused");
}

/** What Automerge reads from a decoded copy, frozen. */
function freshValue({ state }: Replica): Doc {
  const value = A.toJS(A.load<Doc>(A.save(A.clone(state.doc))));
  for (const [, part] of partsOf(value)) if (!ArrayBuffer.isView(part)) Object.freeze(part);
  return value;
}

/** The maps and lists of a value. The name of each has its id, its content, and the ids within it. */
function objectsOf(value: Doc, fresh: Doc): Map<string, unknown> {
  const parts = [...partsOf(value)];
  const named = [...partsOf(fresh)].flatMap(([, part], index) => {
    const ids = [...partsOf(part)].map(([, inner]) => A.getObjectId(inner));
    return ids[0] ? [[`${ids.join()} ${described(part)}`, parts[index]?.[1]] as const] : [];
  });
  return new Map(named);
}

function run(seed: number): void {
  const [random, [a, b], results] = [new Random(seed), pair(), new Results()];
  let former = new Map<string, unknown>();
  const check = (): void => {
    const [value, fresh] = [a.value(), freshValue(a)];
    expect(described(value)).toBe(described(fresh));
    results.add(value);
    const objects = objectsOf(value, fresh);
    expect(replaced(former, objects)).toEqual([]);
    former = objects;
    if (random.chance(0.9)) return;
    for (const part of results.spoil(value, random))
      for (const [name, object] of former) if (object === part) former.delete(name);
  };
  const rollBack = (before: () => void): void => {
    const [heads, right] = [A.getHeads(a.state.doc), described(freshValue(a))];
    expect(() => write(a, random, () => [before(), refuse()])).toThrow("refused");
    if (random.chance(0.5)) return;
    expect([A.getHeads(a.state.doc), described(freshValue(a))]).toEqual([heads, right]);
  };
  const steps = [
    () => write(a, random),
    () => write(a, random, check),
    () => write(b, random),
    () => [write(b, random), syncAll([a, b])],
    () => [write(b, random), a.joinFrom(b, random.chance(0.5))],
    () => rollBack(() => {}),
    () => rollBack(check),
    // A refused change has the document loaded again.
    () => expect(() => a.mutate((page) => page.applyChanges([Uint8Array.of(1, 2)]))).toThrow(/refuses/),
  ];
  for (let step = 0; step < 40; step++) {
    random.pick<() => unknown>(steps)();
    if (random.chance(0.3)) checkPart(type, a.state, freshValue(a), random);
    if (random.chance(0.7)) check();
  }
  results.checkUnchanged();
  syncAll([a, b]);
  expect(described(b.value())).toBe(described(a.value()));
}

test.for(seeds(1))("the kept value equals a fresh read, and keeps its untouched objects: seed %i", run);
test.for(seeds(40).slice(1))("it does so for seed %i", { tags: "deep" }, run);

test("an increment of conflicting counters reads as on other replicas", () => {
  const [a, b] = pair();
  for (const [replica, count] of [
    [a, 1],
    [b, 10],
  ] as const)
    replica.mutate((page) => page.change((doc) => void (doc["count"] = new A.Counter(count))));
  for (const replica of [a, b]) {
    syncAll([a, b]);
    replica.mutate((page) => page.change((doc) => void (doc["count"] as A.Counter).increment(2)));
    expect(replica.value()).toEqual(freshValue(replica));
  }
});

test("a key __proto__ of another writer is left out, and sets no prototype", () => {
  const [[a], backend] = [pair(), A.getBackend(A.init())];
  backend.putObject("_root", "__proto__", { isAdmin: true });
  backend.put("_root", "count", 1);
  a.mutate((page) => page.applyChanges(backend.getChanges([])));
  expect(described(a.value())).toBe("Object{count: 1}");
  expect(a.value()["isAdmin"]).toBeUndefined();
});

test("dates keep their identity when they move in a list, and a caller may freeze them", () => {
  const [a] = pair();
  const insert = (time: number): Date[] => {
    a.mutate((page) => page.change((doc) => void (doc["dates"] as Date[]).unshift(new Date(time))));
    return a.value()["dates"] as Date[];
  };
  a.mutate((page) => page.change((doc) => void (doc["dates"] = [])));
  const [first] = insert(1);
  expect(insert(2)[1]).toBe(first);
  Object.freeze(first);
  expect(insert(3).map(Number)).toEqual([3, 2, 1]);
});

test("only the first rollback applies the history again", () => {
  const [[a], random] = [pair(), new Random(1)];
  const replays: boolean[] = [];
  for (let round = 0; round < 3; round++) {
    write(a, random);
    const backend = A.getBackend(a.state.doc);
    const fork = backend.fork.bind(backend);
    replays.push(false);
    backend.fork = (actor, heads) => ((replays[round] ||= heads !== undefined), fork(actor, heads));
    expect(() => write(a, random, refuse)).toThrow("refused");
    a.value();
  }
  expect(replays).toEqual([true, false, false]);
});

test("a rollback brings back the conflicts that it had resolved", () => {
  const [a, b] = pair();
  const set = (page: { change(change: (doc: Doc) => void): unknown }, rank: number): unknown =>
    page.change((doc) => void ((doc["card"] as Doc)["rank"] = rank));
  a.mutate((page) => page.change((doc) => void (doc["card"] = {})));
  for (const rank of [10, 20]) {
    syncAll([a, b]);
    for (const [index, replica] of [a, b].entries()) replica.mutate((page) => set(page, rank + index));
    syncAll([a, b]);
    expect(() => a.mutate((page) => [set(page, 0), refuse()])).toThrow("refused");
    const conflicts = A.getConflicts(a.state.doc["card"] as Doc, "rank");
    expect(new Set(Object.values(conflicts ?? {}))).toEqual(new Set([rank, rank + 1]));
  }
});

test("a date or bytes that a program changes in the document do not reach the value", () => {
  const [a] = pair();
  a.mutate((page) => page.change((doc) => void Object.assign(doc, { at: new Date(5), list: [Uint8Array.of(1)] })));
  for (const round of [0, 1]) {
    (a.state.doc["at"] as Date).setTime(7);
    (a.state.doc["list"] as Uint8Array[])[0]?.fill(9);
    a.mutate((page) => page.change((doc) => void (doc["round"] = round)));
    expect(a.value()).toEqual({ at: new Date(5), list: [Uint8Array.of(1)], round });
  }
});
