import { describe, expect, test } from "vitest";
import * as Y from "yjs";
import { seeds } from "../../../../scripts/seeds.mjs";
import { Random, createReplicas, syncAll } from "../testing/index.ts";
import { Results, checkPart, described, replaced } from "./kept-values.test-support.ts";
import { documentPart } from "./value-parts.ts";
import { contentOf } from "./yjs-changes.ts";
import { type YjsShape, applyYjsUpdate, yjsDoc } from "./yjs.ts";

const SHAPE = { text: "text", map: "map", list: "array", page: "xml" } as const;
const KEYS = ["a", "b", "c", "7", "__proto__", "\uffff", "😀"];
/** A text of client 0 whose left neighbour is itself. Yjs comes to that client last, and throws. */
const BROKEN = Uint8Array.of(1, 1, 0, 0, 0x84, 0, 0, 1, 0x78, 0);

function content(random: Random): unknown {
  return random.pick([
    () => random.below(100),
    () => ({ z: random.below(100), a: [Uint8Array.of(1)] }),
    () => Uint8Array.of(random.below(100)),
    () => new Y.Map([["a", { b: 1 }]]),
    () => Y.Array.from([{ c: 1 }, new Y.Map()]),
    () => new Y.Text("te😀xt"),
    () => new Y.XmlElement("p"),
  ])();
}

function editText(text: Y.Text, random: Random): void {
  const index = random.below(text.length + 1);
  if (index === text.length || random.chance(0.6)) text.insert(index, random.pick(["x<", "😀", "\ud800"]));
  else if (random.chance(0.5)) text.delete(index, 1);
  else text.format(index, 1, { bold: {} });
}

function editXml(node: Y.XmlFragment, random: Random): void {
  const index = random.below(node.length + 1);
  if (index < node.length && random.chance(0.7)) editType(node.get(index), random);
  else if (index < node.length && random.chance(0.3)) node.delete(index);
  else if (node instanceof Y.XmlElement && random.chance(0.3)) node.setAttribute("id", String(random.below(9)));
  else node.insert(index, [random.chance(0.5) ? new Y.XmlElement("p") : new Y.XmlText("t")]);
}

function editType(type: unknown, random: Random): void {
  if (type instanceof Y.Text) return editText(type, random);
  if (type instanceof Y.XmlFragment) return editXml(type, random);
  const [map, list] = [type as Y.Map<unknown>, type as Y.Array<unknown>];
  const [key, index] = [random.pick(KEYS), type instanceof Y.Array ? random.below(list.length + 1) : 0];
  const child = type instanceof Y.Map ? map.get(key) : list.get(index);
  if (child instanceof Y.AbstractType && random.chance(0.8)) return editType(child, random);
  if (child !== undefined && random.chance(0.6)) {
    if (type instanceof Y.Map) map.delete(key);
    else list.delete(index);
  } else if (type instanceof Y.Map) map.set(key, random.chance(0.1) ? undefined : content(random));
  else list.insert(index, [content(random)]);
}

function rootsOf(doc: Y.Doc) {
  return [doc.getText("text"), doc.getMap("map"), doc.getArray("list"), doc.getXmlFragment("page")];
}

function edit(doc: Y.Doc, random: Random): void {
  editType(random.pick([...rootsOf(doc), doc.getMap("map"), doc.getArray("list")]), random);
}

function copyOf(doc: Y.Doc): Y.Doc {
  const copy = new Y.Doc();
  Y.applyUpdate(copy, Y.encodeStateAsUpdate(doc));
  return copy;
}

/** Changes with each insertion and deletion in a shared type, also where they cancel each other. */
function historyOf(type: unknown): string {
  if (!(type instanceof Y.AbstractType)) return "";
  const items = [...Y.getTypeChildren(type), ...type._map.values()];
  const inner = items.flatMap(({ content }) => (content instanceof Y.ContentType ? [historyOf(content.type)] : []));
  const lengths = [true, false].map((is) =>
    items.reduce((sum, item) => sum + (item.deleted === is ? item.length : 0), 0),
  );
  return `(${[lengths, [...type._map.values()].map(({ lastId }) => [lastId.client, lastId.clock]), inner].join()})`;
}

/** The part of a value for each item of the document. The names stay the same for as long as nothing in the item changes. */
function objectsOf(doc: Y.Doc, value: Readonly<Record<string, unknown>>): Map<string, unknown> {
  const objects = new Map<string, unknown>();
  const visit = (name: string, type: unknown, part: unknown): void => {
    if (typeof part !== "object" || part === null) return;
    objects.set(`${name} ${historyOf(type)} ${described(part)}`, part);
    if (!(type instanceof Y.AbstractType)) return;
    const valuesOf = ({ id, content, deleted }: Y.Item) =>
      deleted ? [] : content.getContent().map((item: unknown, at) => [`${id.client}:${id.clock + at}`, item] as const);
    const listed = Y.getTypeChildren(type).flatMap(valuesOf).entries();
    const keyed = [...type._map].flatMap(([key, item]) => valuesOf(item).map((entry) => [key, entry] as const));
    for (const [place, [id, item]] of [...listed, ...keyed]) visit(id, item, Reflect.get(part, place));
  };
  for (const [name, type] of doc.share) visit(name, type, value[name]);
  return objects;
}

function edits(doc: Y.Doc, random: Random, between = (): void => {}): void {
  for (let left = 1 + random.below(4); left > 0; left--) {
    edit(doc, random);
    between();
  }
}

function failUpdate(doc: Y.Doc, random: Random): void {
  const other = Object.assign(copyOf(doc), { clientID: 3 });
  edits(other, random);
  const update = Y.mergeUpdates([Y.encodeStateAsUpdate(other, Y.encodeStateVector(doc)), BROKEN]);
  expect(() => applyYjsUpdate(doc, update)).toThrow(/Yjs refuses/);
}

function failTransaction(doc: Y.Doc, change: () => void): void {
  const tooDeep = (): void => {
    change();
    doc.getMap("map").set("deep", JSON.parse(`${"[".repeat(513)}${"]".repeat(513)}`));
  };
  expect(() => doc.transact(tooDeep)).toThrow(/512 levels/);
}

function pair(shape: YjsShape | undefined, gc = true) {
  const [a, b] = createReplicas(yjsDoc(shape, { gc }), 2);
  if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
  [a.state.doc.clientID, b.state.doc.clientID] = [1, 2];
  return [a, b] as const;
}

/** The value of a decoded copy. */
function freshValue({ type, state }: ReturnType<typeof pair>[0]): unknown {
  const copy = type.decode(type.encode(state));
  // An empty root is in no update.
  for (const name of state.doc.share.keys()) copy.doc.get(name);
  return type.value(copy);
}

/** Runs random steps on one replica. With `isPassive` it only receives, so nobody asks for its roots. */
function run(seed: number, shape: YjsShape | undefined, isPassive: boolean): void {
  const [random, [a, b], results] = [new Random(seed), pair(shape, seed % 3 > 0), new Results()];
  const { doc } = a.state;
  let former = new Map<string, unknown>();
  // An exception in an observer would not reach the test at once.
  const early: [string, string][] = [];
  const readEarly = (): void => {
    if (random.chance(0.5)) return;
    // Until its transaction ends, a text may have half a character, which no update can hold.
    early.push([described(a.value()).replaceAll("\\ud800", "\ufffd"), described(freshValue(a))]);
  };
  const undo = isPassive ? undefined : new Y.UndoManager(rootsOf(doc), { captureTimeout: 0 });
  if (!isPassive) for (const root of rootsOf(doc)) root.observeDeep(readEarly);
  const remote = [
    () => [b.mutate((other) => edits(other.doc, random)), syncAll([a, b])],
    () => [b.mutate((other) => edits(other.doc, random)), a.joinFrom(b, random.chance(0.5))],
    () => failUpdate(doc, random),
  ];
  const local = [
    () => a.mutate(() => edits(doc, random, readEarly)),
    () => edit(doc, random),
    () => doc.transact(() => edits(doc, random, readEarly)),
    () => doc.transact(() => [edits(doc, random), edits(doc, random, readEarly), edits(doc, random)]),
    () => (random.chance(0.7) ? undo?.undo() : undo?.redo()),
    () => failTransaction(doc, () => edits(doc, random)),
    // A read before the rollback replaces objects whose items then look untouched.
    () => [failTransaction(doc, () => edits(doc, random, readEarly)), former.clear()],
  ];
  for (let step = 0; step < 50; step++) {
    random.pick<() => unknown>(isPassive ? remote : [...remote, ...local])();
    for (const [value, right] of early.splice(0)) expect(value).toBe(right);
    if (random.chance(0.3)) checkPart(a.type, a.state, freshValue(a), random);
    if (random.chance(0.3)) continue;
    const value = a.value();
    expect(described(value)).toBe(described(freshValue(a)));
    results.add(value);
    const objects = objectsOf(doc, value);
    expect(replaced(former, objects)).toEqual([]);
    former = objects;
    if (random.chance(0.9)) continue;
    for (const part of results.spoil(value, random))
      for (const [name, object] of former) if (object === part) former.delete(name);
  }
  results.checkUnchanged();
}

describe.for([
  ["declared roots", SHAPE, false],
  ["undeclared roots", undefined, false],
  ["roots that nobody has asked for", undefined, true],
] as const)("the kept value of %s", ([, shape, isPassive]) => {
  const check = (seed: number): void => run(seed, shape, isPassive);
  test.for(seeds(1))("equals a fresh read, and keeps its untouched objects: seed %i", check);
  test.for(seeds(60).slice(1))("does so for seed %i", { tags: "deep" }, check);
});

test("an object that is taken out, changed and written again is read anew", () => {
  const [a] = pair(SHAPE);
  const map = a.state.doc.getMap<{ count: number }>("map");
  map.set("a", { count: 1 });
  a.value();
  a.state.doc.transact(() => {
    map.set("a", Object.assign(map.get("a") ?? {}, { count: 2 }));
    expect(a.value()["map"]).toEqual({ a: { count: 2 } });
  });
});

test("only what was read is kept, and the read of a part leaves the rest alone", () => {
  const [a, b] = pair(undefined);
  a.mutate(({ doc }) => ["x", "y"].map((key) => doc.getMap("cards").set(key, new Y.Map([["title", key]]))));
  syncAll([a, b]);
  const { doc } = b.state;
  expect(documentPart(b.type, b.state, ["cards", "x"])?.read()).toEqual({ title: "x" });
  const isKept = (key: string): boolean => contentOf(doc.getMap("cards").get(key) as object).kept !== undefined;
  expect([isKept("x"), isKept("y")]).toEqual([true, false]);
});

test("a read after a keystroke visits no other shared type", () => {
  const [a] = pair({ title: "text", cards: "map" });
  const { doc } = a.state;
  const card = doc.getMap("cards").set("a", new Y.Map([["text", new Y.Text("card")]]));
  const before = a.value();
  for (const type of [card, doc.getMap("cards")]) Object.defineProperty(type, "_map", { get: () => expect.fail() });
  doc.getText("title").insert(0, "x");
  expect(a.value()).toEqual({ title: "x", cards: { a: { text: "card" } } });
  expect(a.value()["cards"]).toBe(before["cards"]);
});
