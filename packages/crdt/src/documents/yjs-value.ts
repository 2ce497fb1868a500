/**
 * The value of a Yjs document: frozen plain data. All of it is copied, since what stands in the document may be the
 * program's own objects. Keys are sorted: Yjs has them in the order in which they arrived.
 *
 * The copies are kept, so a document that is read more than once must report its transactions to yjs-changes.ts.
 */
import * as Y from "yjs";
import { type Derivation, derive, lend } from "../derived/derived.ts";
import { frozenItems, hasSameItems } from "../derived/same-items.ts";
import { firstIndex } from "../first-index.ts";
import { isBytes } from "../realm.ts";
import { type Fields, frozenRecord } from "./frozen-copies.ts";
import type { ValuePart } from "./value-parts.ts";
import { type Content, type Entries, SEQUENCE, type Shared, beginRead, contentOf, markedChild } from "./yjs-changes.ts";
import { markupOf, markupOfAll } from "./yjs-markup.ts";

/** The roots that a type declares, by name. Undefined stands for all roots of the document. */
export type DeclaredRoots = ReadonlyMap<string, object> | undefined;

export function readRoots(doc: Y.Doc, declared: DeclaredRoots): Fields {
  beginRead(doc);
  if (declared !== undefined) return frozenRecord([...declared.keys()], [...declared.values()].map(plainValue));
  const names = [...doc.share.keys()].sort();
  return frozenRecord(
    names,
    names.map((name) => inferredValue(doc.share.get(name) as Shared)),
  );
}

/** Follows a path through maps and arrays. */
export function findPart(doc: Y.Doc, declared: DeclaredRoots, path: readonly string[]): ValuePart {
  beginRead(doc);
  let item: unknown = (declared ?? doc.share).get(path[0] as string);
  let isInferred = declared === undefined && item !== undefined;
  let depth = 1;
  for (; depth < path.length && item instanceof Y.AbstractType; depth++, isInferred = false) {
    const [type, key] = [item as Shared, path[depth] as string];
    const kind = isInferred ? sequenceOf(type).kind : undefined;
    if (isInferred ? kind === "none" : type instanceof Y.Map) item = entryOf(type, key);
    else if (!(isInferred ? kind === "array" : type instanceof Y.Array)) break;
    else if (!/^(?:0|[1-9]\d*)$/.test(key)) item = key === "length" ? type._length : undefined;
    else item = isInferred ? sequenceOf(type).items[Number(key)] : (type as Y.Array<unknown>).get(Number(key));
  }
  const read = (): unknown => (isInferred ? inferredValue(item as Shared) : plainValue(item));
  return { rest: path.slice(depth), isLarge: item instanceof Y.AbstractType, read };
}

/**
 * Yjs knows the kind of a root only where a program has asked for it. So that all nodes read the same, the content tells:
 * characters, formats or embedded objects make a text, elements make XML, other items an array, and keys a map.
 */
function inferredValue(root: Shared): unknown {
  const { kind } = sequenceOf(root);
  if (kind === "none") return root._map.size > 0 ? derive(contentOf(root), ENTRIES).value : undefined;
  return kind === "array" ? derive(contentOf(root), ITEMS).value : derive(contentOf(root), INFERRED_STRING);
}

/** Plain data of what stands in a document. A document within it is one of its own, and reads as `null`. */
function plainValue(item: unknown): unknown {
  if (typeof item !== "object" || item === null) return item;
  if (!(item instanceof Y.AbstractType)) return item instanceof Y.Doc ? null : derive(contentOf(item), DATA);
  if (item instanceof Y.XmlFragment || item instanceof Y.XmlText) return markupOf(item);
  const content = contentOf(item as Shared);
  if (item instanceof Y.Map) return derive(content, ENTRIES).value;
  return item instanceof Y.Array ? derive(content, ITEMS).value : derive(content, TEXT);
}

const DATA: Derivation<Content, unknown> = { build: ({ of }) => lend(copyOf(of)) };

function copyOf(data: unknown): unknown {
  if (typeof data !== "object" || data === null) return data;
  // Plain data has these only until `keepAsSent` refuses them.
  if (data instanceof Y.AbstractType || data instanceof Y.Doc) return null;
  if (isBytes(data)) return new Uint8Array(data);
  if (Array.isArray(data)) return Object.freeze(data.map(copyOf));
  return frozenRecord(Object.keys(data), Object.values(data).map(copyOf));
}

const TEXT: Derivation<Content<Shared>, unknown> = { build: ({ of }) => of.toJSON() };

const INFERRED_STRING: Derivation<Content<Shared>, string> = {
  build({ of }) {
    const { kind, items } = sequenceOf(of);
    if (kind === "xml") return markupOfAll(items);
    return contentsOf(of).reduce(
      (text, content) => (content instanceof Y.ContentString ? text + content.str : text),
      "",
    );
  },
};

/** What the content says a shared type is, and its items as Yjs has them. Those of a text are left out. */
interface Sequence {
  readonly kind: "none" | "text" | "xml" | "array";
  readonly items: readonly unknown[];
}

const SEQUENCE_OF: Derivation<Content<Shared>, Sequence> = {
  build({ of }) {
    const contents = contentsOf(of);
    if (contents.some(isOfText)) return { kind: "text", items: [] };
    const items = itemsOf(of);
    return { kind: contents.length === 0 ? "none" : items.every(isXml) ? "xml" : "array", items };
  },
  update: (former, _content, changed) => (changed.includes(SEQUENCE) ? undefined : former),
};

function sequenceOf(type: Shared): Sequence {
  return derive(contentOf(type), SEQUENCE_OF);
}

function contentsOf(type: Shared): Y.Item["content"][] {
  const contents: Y.Item["content"][] = [];
  for (let item = type._start; item !== null; item = item.right) if (!item.deleted) contents.push(item.content);
  return contents;
}

function isOfText(content: unknown): boolean {
  return content instanceof Y.ContentString || content instanceof Y.ContentFormat || content instanceof Y.ContentEmbed;
}

function isXml(item: unknown): boolean {
  return item instanceof Y.XmlElement || item instanceof Y.XmlText || item instanceof Y.XmlHook;
}

/** A root that nobody has asked for has no method for this. */
function itemsOf(type: Shared): unknown[] {
  return Y.Array.prototype.toArray.call(type);
}

/** The items of an array as Yjs has them, and their copies. */
interface Items {
  readonly items: readonly unknown[];
  readonly value: readonly unknown[];
}

/** Each changed child is searched among the items. For more changes than this, visiting all items is faster. */
const CHILD_CHANGES_MAX = 100;

const ITEMS: Derivation<Content<Shared>, Items> = {
  build(content) {
    const items = itemsOf(content.of);
    return keepItems(content, items, items.map(plainValue));
  },
  update(former, content, changed) {
    if (changed.length > CHILD_CHANGES_MAX) return undefined;
    const items = changed.includes(SEQUENCE) ? itemsOf(content.of) : former.items;
    const values = items === former.items ? [...former.value] : valuesAfter(former, items);
    for (const mark of changed) {
      const child = markedChild(content.of.doc as Y.Doc, mark);
      const index = child === undefined ? -1 : items.indexOf(child);
      if (index >= 0) values[index] = plainValue(child);
    }
    return keepItems(content, items, values);
  },
};

/** Most items are where they were, counted from the start or from the end. */
function valuesAfter(former: Items, items: readonly unknown[]): unknown[] {
  const shift = former.items.length - items.length;
  return items.map((item, index) => {
    if (typeof item !== "object") return item;
    if (item === former.items[index]) return former.value[index];
    return item === former.items[index + shift] ? former.value[index + shift] : plainValue(item);
  });
}

function keepItems(content: Content, items: readonly unknown[], values: unknown[]): Items {
  content.items = frozenItems(values, content.items);
  return { items, value: content.items };
}

/** Each key that comes or goes moves the later ones in memory. For more changes than this, sorting all keys is faster. */
const KEY_CHANGES_MAX = 1000;

const ENTRIES: Derivation<Content<Shared>, Entries> = {
  build(content) {
    const { of, entries: former } = content;
    const keys = [...of._map.keys()].filter((key) => hasEntry(of, key)).sort();
    const items = keys.map((key) => plainValue(entryOf(of, key)));
    if (former !== undefined && hasSameItems(keys, former.keys) && hasSameItems(items, former.items)) return former;
    return (content.entries = { keys, items, value: frozenRecord(keys, items) });
  },
  update(entries, { of }, changed) {
    if (changed.length > KEY_CHANGES_MAX) return undefined;
    let isChanged = false;
    for (const key of changed) if (updateEntry(entries, of, key)) isChanged = true;
    if (isChanged) entries.value = frozenRecord(entries.keys, entries.items);
    return entries;
  },
};

/** Returns whether the entry has changed. */
function updateEntry({ keys, items }: Entries, type: Shared, key: string): boolean {
  const index = firstIndex(keys.length, (at) => (keys[at] as string) >= key);
  const [had, has, item] = [keys[index] === key, hasEntry(type, key), plainValue(entryOf(type, key))];
  if (had === has && (!has || Object.is(items[index], item))) return false;
  keys.splice(index, had ? 1 : 0, ...(has ? [key] : []));
  items.splice(index, had ? 1 : 0, ...(has ? [item] : []));
  return true;
}

/** A map may hold `undefined`. */
function hasEntry(type: Shared, key: string): boolean {
  return type._map.get(key)?.deleted === false;
}

function entryOf(type: Shared, key: string): unknown {
  const item = type._map.get(key);
  return item?.deleted === false ? item.content.getContent().at(-1) : undefined;
}
