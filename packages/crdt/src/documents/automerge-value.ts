/**
 * The value of an Automerge document: frozen plain data, apart from the document, with the content and order of `toJS`.
 *
 * A change replaces only the objects on its paths, so an object that is still the same needs no new copy. The reverse does not
 * hold: a document that was built again has only new objects. So a copy belongs to the id of its object, and stays if it is equal.
 */
import * as A from "@automerge/automerge";
import { type Derivation, type Source, derive, lend, markChanged } from "../derived/derived.ts";
import { hasSameItems } from "../derived/same-items.ts";
import { isBytes, isDate } from "../realm.ts";
import { isEqualValue } from "../value-equality.ts";
import { type Fields, frozenRecord } from "./frozen-copies.ts";
import type { ValuePart } from "./value-parts.ts";

type Place = string | number;

/** The document that is being read. */
interface Reading {
  doc: A.Doc<unknown>;
}

/** The copy of one map or list. */
class Copy implements Source {
  kept: Source["kept"];
  readonly size = 0;
  readonly reading: Reading;
  object: object | undefined;
  /** The copies of the maps and lists in it, by their ids. */
  children: Map<string, Copy> | undefined;
  /** Of a map, sorted. */
  keys: readonly string[] = NOTHING;
  /** In the order of the list, or of `keys`. */
  items: readonly unknown[] = NOTHING;
  value: object | undefined;

  constructor(reading: Reading) {
    this.reading = reading;
  }

  read(object: object): unknown {
    if (object !== this.object) markChanged(this, "");
    this.object = object;
    return derive(this, VALUE);
  }
}

const NOTHING: readonly never[] = [];

/** Keeps the value of a document from one version to the next. */
export class KeptValue {
  #root: Copy | undefined;

  read(doc: A.Doc<unknown>): unknown {
    const root = (this.#root ??= new Copy({ doc }));
    root.reading.doc = doc;
    return root.read(doc);
  }
}

/** Follows a path through maps and lists. The part is copied anew for each read. */
export function findPart(doc: A.Doc<unknown>, path: readonly string[]): ValuePart {
  let parent: object = doc;
  for (let depth = 0; ; depth++) {
    const [key, rest] = [path[depth] as string, path.slice(depth + 1)];
    const item = Object.hasOwn(parent, key) ? (parent as Fields)[key] : undefined;
    if (idOf(item) === undefined) {
      const place = Array.isArray(parent) ? Number(key) : key;
      return { rest, isLarge: false, read: () => (isObject(item) ? scalarAt(doc, parent, place) : item) };
    }
    parent = item as object;
    if (rest.length === 0) return { rest, isLarge: true, read: () => new Copy({ doc }).read(parent) };
  }
}

const VALUE: Derivation<Copy, unknown> = {
  build(copy) {
    const object = copy.object as Record<Place, unknown>;
    const isList = Array.isArray(object);
    const keys = isList ? NOTHING : sortedKeys(object, copy.keys);
    let children: Map<string, Copy> | undefined;
    const read = (item: unknown, place: Place): unknown => {
      if (!isObject(item)) return item;
      const id = idOf(item);
      if (id === undefined) return keptScalar(copy, item, place);
      const child = copy.children?.get(id) ?? new Copy(copy.reading);
      (children ??= new Map()).set(id, child);
      return child.read(item);
    };
    const items = isList ? (object as unknown[]).map(read) : keys.map((key) => read(object[key], key));
    copy.children = children;
    if (copy.value !== undefined && keys === copy.keys && hasSameItems(items, copy.items)) return copy.value;
    [copy.keys, copy.items] = [keys, items];
    return (copy.value = isList ? Object.freeze(items) : frozenRecord(keys, items));
  },
};

function isObject(item: unknown): item is object {
  return typeof item === "object" && item !== null;
}

/** Only maps and lists have one. Their prototype says nothing, since Automerge assigns a key `__proto__` of another writer. */
function idOf(item: unknown): string | undefined {
  return isObject(item) ? (A.getObjectId(item) ?? undefined) : undefined;
}

/** Returns `former` if the keys are the same. A document has its keys in the order in which they arrived. */
function sortedKeys(map: object, former: readonly string[]): readonly string[] {
  const [all, kept] = [Object.keys(map), former.filter((key) => Object.hasOwn(map, key))];
  if (kept.length === all.length) return kept.length === former.length ? former : kept;
  // The sort finds the kept keys in order, and only merges the others.
  return [...new Set([...kept, ...all])].sort(byCodePoints);
}

/** The order of UTF-8. */
function byCodePoints(a: string, b: string): number {
  let index = 0;
  while (index < a.length && a.charCodeAt(index) === b.charCodeAt(index)) index++;
  return (a.codePointAt(index) ?? -1) - (b.codePointAt(index) ?? -1);
}

/** The copies of dates, bytes, counters and immutable strings, which have no id and may move in a list. */
const scalars = new WeakMap<object, object>();

function keptScalar({ reading, object, value }: Copy, item: object, place: Place): object {
  const known = scalars.get(item);
  const isImmutable = known instanceof A.Counter || known instanceof A.ImmutableString;
  // A change of the document's own date or bytes makes them differ from their copy, as a change of the copy does.
  const isIntact = isImmutable || (known !== undefined && Object.isExtensible(known) && isEqualValue(known, item));
  const right = isIntact ? known : scalarAt(reading.doc, object as object, place);
  const copy = [(value as Fields | undefined)?.[place], known].find((former) => canStandFor(former, right)) ?? right;
  scalars.set(item, copy);
  return lend(copy);
}

/** A caller may have changed a former date or bytes. A date that a caller has frozen cannot be lent again. */
function canStandFor(former: unknown, right: object): former is object {
  if (!isObject(former) || former.constructor !== right.constructor) return false;
  return isEqualValue(former, right) && Object.isExtensible(former) === Object.isExtensible(right);
}

/** Copies an object that is no map or list. */
function scalarAt(doc: A.Doc<unknown>, parent: object, place: Place): object {
  const item = (parent as Fields)[place];
  if (A.isImmutableString(item)) return Object.freeze(new A.ImmutableString(item.val));
  // A program may have changed the document's date or bytes. After an increment of conflicting counters, it may show the loser.
  const stored = A.getBackend(doc).getWithType(idOf(parent) as string, place, A.getHeads(doc))?.[1];
  if (isDate(stored)) return new Date(stored.getTime());
  return isBytes(stored) ? new Uint8Array(stored) : Object.freeze(new A.Counter(stored as number));
}
