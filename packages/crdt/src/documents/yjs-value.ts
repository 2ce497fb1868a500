/**
 * The value of a Yjs document: frozen plain data. All of it is copied, since what stands in the document may be the
 * program's own objects. Keys are sorted: Yjs has them in the order in which they arrived.
 */
import * as Y from "yjs";
import { isBytes } from "../realm.ts";
import { markupOf } from "./yjs-markup.ts";

type Shared = Y.Doc["share"] extends Map<string, infer Type> ? Type : never;

/**
 * Every shared type that holds something, by name. Yjs knows the kind of a shared type only where a program has asked for
 * it. So that all nodes read the same, the content tells: characters, formats or embedded objects make a text, elements
 * make XML, other items an array, and keys a map.
 */
export function readUndeclared(doc: Y.Doc): Readonly<Record<string, unknown>> {
  return record([...doc.share].map(([name, type]) => [name, valueOfContent(type)]));
}

function valueOfContent(type: Shared): unknown {
  const contents = Y.getTypeChildren(type).flatMap(({ deleted, content }) => (deleted ? [] : [content]));
  if (contents.length === 0) return type._map.size > 0 ? entriesOf(type) : undefined;
  if (contents.some(isOfText)) {
    return contents.map((content) => (content instanceof Y.ContentString ? content.str : "")).join("");
  }
  const items: unknown[] = contents.flatMap((content): unknown[] => content.getContent());
  return items.every(isXml) ? items.map(markupOf).join("") : Object.freeze(items.map(plainValue));
}

function isOfText(content: unknown): boolean {
  return content instanceof Y.ContentString || content instanceof Y.ContentFormat || content instanceof Y.ContentEmbed;
}

function isXml(item: unknown): boolean {
  return item instanceof Y.XmlElement || item instanceof Y.XmlText || item instanceof Y.XmlHook;
}

/** Plain data of what stands in a document. A document within it is one of its own, and reads as `null`. */
export function plainValue(item: unknown): unknown {
  if (typeof item !== "object" || item === null) return item;
  if (item instanceof Y.Doc) return null;
  if (item instanceof Y.Map) return entriesOf(item);
  if (item instanceof Y.Array) return Object.freeze(item.toArray().map(plainValue));
  if (item instanceof Y.XmlFragment || item instanceof Y.XmlText) return markupOf(item);
  if (item instanceof Y.AbstractType) return item.toJSON();
  if (isBytes(item)) return new Uint8Array(item);
  if (Array.isArray(item)) return Object.freeze(item.map(plainValue));
  return Object.freeze(Object.fromEntries(Object.entries(item).map(([key, value]) => [key, plainValue(value)])));
}

function entriesOf(type: { readonly _map: ReadonlyMap<string, Y.Item> }): Readonly<Record<string, unknown>> {
  const present = [...type._map].filter(([, item]) => !item.deleted);
  return record(present.map(([key, { content }]) => [key, plainValue(content.getContent().at(-1))]));
}

/** Entries without a value are left out, but for those of a map, which may hold `undefined`. */
function record(entries: readonly (readonly [string, unknown])[]): Readonly<Record<string, unknown>> {
  return Object.freeze(Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1))));
}
