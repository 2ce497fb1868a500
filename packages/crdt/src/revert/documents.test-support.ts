// The documents of the seeded check, each with random edits and a reader that shows formatting.
import * as A from "@automerge/automerge";
import * as Y from "yjs";
import { type AutomergeMutator, automergeDoc } from "../documents/automerge.ts";
import { type YjsView, yjsDoc } from "../documents/yjs.ts";
import type { Random } from "../testing/random.ts";
import { type Subject, key } from "./subjects.test-support.ts";

function span(length: number, random: Random): [index: number, count: number] {
  const index = random.below(length + 1);
  return [index, Math.min(length - index, 1 + random.below(4))];
}

function editText(text: Y.Text, random: Random): void {
  const [[index, count], choice] = [span(text.length, random), random.below(10)];
  if (choice < 4) text.insert(index, String(random.below(9999)), random.pick([undefined, { bold: true }]));
  else if (choice < 5) text.insertEmbed(index, { image: random.below(9) });
  else if (choice < 7) text.delete(index, count);
  else text.format(index, count, { [random.pick(["bold", "size"])]: random.pick([true, 2, null]) });
}

function editShared(type: unknown, random: Random): void {
  const fresh = (): unknown =>
    random.pick([1, "x", { y: 2 }, Uint8Array.of(3), new Y.Map(), new Y.Array(), new Y.Text("new")]);
  if (type instanceof Y.Text) return editText(type, random);
  if (type instanceof Y.Map) {
    const name = key(random);
    if (type.get(name) instanceof Y.AbstractType && random.chance(0.7)) return editShared(type.get(name), random);
    return void (random.chance(0.7) ? type.set(name, fresh()) : type.delete(name));
  }
  const list = type as Y.Array<unknown>;
  const [index, count] = span(list.length, random);
  const child = count > 0 ? list.get(index) : undefined;
  if (child instanceof Y.AbstractType && random.chance(0.6)) editShared(child, random);
  else if (random.chance(0.25)) list.delete(index, count);
  else if (type instanceof Y.XmlElement && random.chance(0.3)) type.setAttribute(key(random), key(random));
  else if (type instanceof Y.Array) list.insert(index, [fresh(), random.below(9)]);
  else list.insert(index, [random.chance(0.5) ? new Y.XmlElement(key(random)) : new Y.XmlText("text")]);
}

function readShared(type: unknown): unknown {
  if (type instanceof Y.Text) {
    const runs = type.toDelta() as { insert: unknown; attributes?: object }[];
    return runs.flatMap(({ insert, attributes = {} }) =>
      (typeof insert === "string" ? insert.split("") : [insert]).map((item) => [item, attributes]),
    );
  }
  if (type instanceof Y.Map) return Object.fromEntries([...type].map(([name, item]) => [name, readShared(item)]));
  if (type instanceof Y.XmlElement) return [type.nodeName, type.getAttributes(), type.toArray().map(readShared)];
  return type instanceof Y.Array || type instanceof Y.XmlFragment
    ? (type.toArray() as unknown[]).map(readShared)
    : type;
}

function yjs(gc: boolean, roots: (doc: Y.Doc) => unknown[]): Subject {
  return {
    type: yjsDoc(undefined, { gc }),
    edit: ({ doc }: YjsView, random) => editShared(random.pick(roots(doc)), random),
    read: ({ doc }: YjsView) => roots(doc).map(readShared),
  };
}

type Data = Record<string, unknown>;

function editAutomergeText(root: Data, path: A.Prop[], length: number, random: Random): void {
  const [[start, count], choice] = [span(length, random), random.below(10)];
  const range = { start, end: start + count, expand: random.pick(["none", "after", "both"] as const) };
  if (choice < 3 || count === 0) A.splice(root, path, start, 0, String(random.below(9999)));
  else if (choice < 4) A.splitBlock(root, path, start, { type: new A.ImmutableString(key(random)), parents: [] });
  else if (choice < 6) A.splice(root, path, start, count);
  else if (choice < 9) A.mark(root, path, range, random.pick(["bold", "size"]), random.pick([true, 2]));
  else A.unmark(root, path, range, "bold");
}

function editObject(root: Data, path: A.Prop[], object: Data | unknown[], random: Random): void {
  const place = Array.isArray(object) ? random.below(object.length + 1) : random.pick(["a", "b", "c"]);
  const child = (object as Data)[place];
  const fresh = random.pick([
    1,
    1.5,
    null,
    new Date(5),
    Uint8Array.of(3),
    new A.ImmutableString("s"),
    new A.Counter(2),
    "text",
    {},
    [1, 2],
  ]);
  if (random.chance(0.75)) {
    if (typeof child === "string") return editAutomergeText(root, [...path, place], child.length, random);
    if (child instanceof A.Counter) return void child.increment(3);
    if (Array.isArray(child) || isMap(child)) return editObject(root, [...path, place], child, random);
  }
  if (Array.isArray(object) && (child === undefined || random.chance(0.7)))
    object.splice(place as number, child === undefined ? 0 : random.below(2), ...(random.chance(0.7) ? [fresh] : []));
  else if (Array.isArray(object) || random.chance(0.8)) (object as Data)[place] = fresh;
  else delete object[place];
}

function isMap(item: unknown): item is Data {
  const isScalar = [Date, Uint8Array, A.ImmutableString, A.Counter].some((kind) => item instanceof kind);
  return typeof item === "object" && item !== null && !isScalar;
}

function readAutomerge(doc: A.Doc<unknown>, path: A.Prop[], item: unknown): unknown {
  if (typeof item === "string") {
    const marks = A.marks(doc, path);
    const blocks = A.spans(doc, path).filter(({ type }) => type === "block");
    const marksAt = (index: number): Data =>
      Object.fromEntries(
        marks.filter(({ start, end }) => start <= index && index < end).map(({ name, value }) => [name, value]),
      );
    return [item.split("").map((character, index) => [character, marksAt(index)]), blocks];
  }
  if (Array.isArray(item)) return item.map((each: unknown, index) => readAutomerge(doc, [...path, index], each));
  if (!isMap(item)) return A.isCounter(item) ? ["counter", item.value] : item;
  return Object.fromEntries(
    Object.entries(item).map(([name, each]) => [name, readAutomerge(doc, [...path, name], each)]),
  );
}

function automerge(edit: (draft: Data, random: Random) => void): Subject {
  return {
    type: automergeDoc(),
    edit: (mutator: AutomergeMutator<Data>, random) => void mutator.change((draft) => edit(draft, random)),
    read: ({ doc }: AutomergeMutator<Data>) => readAutomerge(doc, [], A.toJS(doc)),
  };
}

export const DOCUMENT_SUBJECTS: Readonly<Record<string, Subject>> = {
  "Yjs text": yjs(true, (doc) => [doc.getText("text")]),
  "Yjs maps and arrays": yjs(true, (doc) => [doc.getMap("map"), doc.getArray("array")]),
  "Yjs XML with history": yjs(false, (doc) => [doc.getXmlFragment("xml")]),
  "Automerge objects": automerge((draft, random) => editObject(draft, [], draft, random)),
  "Automerge text": automerge((draft, random) => {
    draft["text"] ??= "text";
    editAutomergeText(draft, ["text"], (draft["text"] as string).length, random);
  }),
};
