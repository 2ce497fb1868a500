// The results that several types derive from a map, each updated key by key.
import { deleteKey } from "../delete-key.ts";
import { type Derivation, derive } from "../derived/derived.ts";
import type { MapStore, Store } from "./store.ts";

/** What a reader of keys returns for a key that is not in the value. A key that is in it may have the value `undefined`. */
export const ABSENT: unique symbol = Symbol("absent");

type Items<Item> = Readonly<Record<string, Item>>;

const NO_KEYS: Items<never> = /* @__PURE__ */ Object.freeze(/* @__PURE__ */ Object.create(null) as Items<never>);

/** A frozen object without a prototype: `__proto__` is a key like any other, and JSON works. */
export function recordOf<Item>(keys: Iterable<string>, read: (key: string) => Item | typeof ABSENT): Items<Item> {
  let record: Record<string, Item> | undefined;
  for (const key of keys) {
    const item = read(key);
    if (item !== ABSENT) (record ??= Object.create(null) as Record<string, Item>)[key] = item;
  }
  return record === undefined ? NO_KEYS : Object.freeze(record);
}

/**
 * Returns a function that reads a map as {@link recordOf} does. It reads only the changed keys again, and copies the others.
 *
 * @param fixedKeys the keys of the record; by default those of the map
 */
export function recordReader<Item>(
  read: (map: MapStore | undefined, key: string) => Item | typeof ABSENT,
  fixedKeys?: readonly string[],
): (store: Store | undefined) => Items<Item> {
  const keysOf = (map: MapStore | undefined): Iterable<string> => fixedKeys ?? map?.children.keys() ?? [];
  const build = (map: MapStore | undefined, former?: Items<Item>): Items<Item> =>
    map && former
      ? update(former, map, [...keysOf(map), ...Object.keys(former)])
      : recordOf(keysOf(map), (key) => read(map, key));
  const update = (former: Items<Item>, map: MapStore, changed: readonly string[]): Items<Item> => {
    const items = new Map<string, Item | typeof ABSENT>();
    for (const key of changed) {
      const item = read(map, key);
      if (!isUnchanged(item, itemIn(former, key))) items.set(key, item);
    }
    return items.size === 0 ? former : patchedRecord(former, keysOf(map), items);
  };
  const derivation: Derivation<MapStore, Items<Item>> = { build, update };
  const [nothing, blank] = [{ kept: undefined, size: 0 }, { build: () => build(undefined) }];
  return (store) => (store === undefined ? derive(nothing, blank) : derive(store as MapStore, derivation));
}

/** Longer arrays are kept results, which are the same object unless they have changed. */
const COMPARED_LENGTH_MAX = 8;

/** Each read makes a new row, and a new array of concurrent values. After a rollback, the former one still holds. */
function isUnchanged(item: unknown, former: unknown): boolean {
  if (typeof item !== "object" || item === null || item === former) return Object.is(item, former);
  const prototype: unknown = Object.getPrototypeOf(item);
  const isMade = Array.isArray(item) ? item.length <= COMPARED_LENGTH_MAX : prototype === Object.prototype;
  if (!isMade || Object.getPrototypeOf(former ?? 0) !== prototype) return false;
  if (Array.isArray(former) && former.length > COMPARED_LENGTH_MAX) return false;
  const [parts, formerParts] = [Object.entries(item).flat(), Object.entries(former as object).flat()];
  return parts.length === formerParts.length && parts.every((part, index) => Object.is(part, formerParts[index]));
}

/** A loop over known keys is five times as fast as `Object.assign`, and gives the order of a fresh read. */
function patchedRecord<Item>(
  former: Items<Item>,
  keys: Iterable<string>,
  items: ReadonlyMap<string, Item | typeof ABSENT>,
): Items<Item> {
  const record = Object.create(null) as Record<string, unknown>;
  let size = 0;
  for (const key of keys) {
    const item = former[key];
    // Looking each key up in `items` would double the time.
    if (item === undefined && !(key in former) && !items.has(key)) continue;
    record[key] = item;
    size++;
  }
  for (const [key, item] of items) {
    if (item !== ABSENT) record[key] = item;
    else if (key in record && delete record[key]) size--;
  }
  return size === 0 ? NO_KEYS : (Object.freeze(record) as Items<Item>);
}

function itemIn<Item>(record: Items<Item>, key: string): Item | typeof ABSENT {
  const item = record[key];
  return item !== undefined || key in record ? (item as Item) : ABSENT;
}

/** Returns a function that counts the keys of a map whose children pass a test. It keeps the keys that fail it. */
export function keyCounter(isCounted: (first: Store) => boolean): (map: MapStore) => number {
  const update = (others: Map<string, true>, { children }: MapStore, keys: Iterable<string>): Map<string, true> => {
    for (const key of keys) {
      const first = children.get(key);
      if (first === undefined || isCounted(first)) deleteKey(others, key);
      else others.set(key, true);
    }
    return others;
  };
  const derivation: Derivation<MapStore, Map<string, true>> = {
    build: (map) => update(new Map(), map, map.children.keys()),
    update,
  };
  return (map) => map.size - derive(map, derivation).size;
}

/** The value of every empty collection that has no store. */
export const NO_ITEMS: readonly never[] = /* @__PURE__ */ Object.freeze([]);

/** A frozen array, and the key of each item. */
export interface KeyedItems<Item> {
  readonly keys: readonly string[];
  readonly items: readonly Item[];
}

/** An item, and its index after all changes. */
export interface PlacedItem<Item> {
  readonly index: number;
  readonly key: string;
  readonly item: Item;
}

/**
 * The array without the items at some former indexes, and with others in their places. Both lists are in ascending order.
 * Returns `former` if that changes nothing.
 */
export function patchedItems<Item>(
  former: KeyedItems<Item>,
  removed: readonly number[],
  placed: readonly PlacedItem<Item>[],
): KeyedItems<Item> {
  const { keys, items } = former;
  const staysInPlace =
    removed.length === placed.length &&
    placed.every(({ index, key }, at) => removed[at] === index && keys[index] === key);
  if (staysInPlace && placed.every(({ index, item }) => Object.is(items[index], item))) return former;
  return {
    keys: staysInPlace ? keys : merged(keys, removed, placed, "key"),
    items: Object.freeze(merged(items, removed, placed, "item")),
  };
}

/** Up to so many changes, moving memory for each is faster than one loop over all items. */
const SPLICES_MAX = 4;

function merged<Item, Field extends "key" | "item">(
  former: readonly PlacedItem<Item>[Field][],
  removed: readonly number[],
  placed: readonly PlacedItem<Item>[],
  field: Field,
): PlacedItem<Item>[Field][] {
  // V8 copies a frozen array a hundred times as fast with a spread as with `slice`.
  const all = [...former];
  if (removed.length + placed.length <= SPLICES_MAX) {
    for (const index of removed.toReversed()) all.splice(index, 1);
    for (const each of placed) all.splice(each.index, 0, each[field]);
    return all;
  }
  const result: PlacedItem<Item>[Field][] = [];
  const length = former.length - removed.length + placed.length;
  for (let from = 0, nextRemoved = 0, nextPlaced = 0; result.length < length;) {
    if (placed[nextPlaced]?.index === result.length) result.push((placed[nextPlaced++] as PlacedItem<Item>)[field]);
    else if (removed[nextRemoved] === from++) nextRemoved++;
    else result.push(all[from - 1] as PlacedItem<Item>[Field]);
  }
  return result;
}
