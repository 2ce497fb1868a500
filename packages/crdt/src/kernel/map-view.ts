import type { Cursor } from "./cursor.ts";
import { ABSENT, keyCounter, recordReader } from "./kept-reads.ts";
import { type MapStore, type Store, inChain, isAlive, isChainAlive } from "./store.ts";

/** The child of `kind` under `key`, when it is alive. */
export function liveChild(map: MapStore | undefined, key: string, kind: number): Store | undefined {
  return liveIn(map?.children.get(key), kind);
}

function liveIn(first: Store | undefined, kind: number): Store | undefined {
  const store = inChain(first, kind);
  return store !== undefined && isAlive(store) ? store : undefined;
}

/** The live children of `kind`, with their keys, in no particular order. */
export function* liveChildren(map: MapStore | undefined, kind: number): Generator<[string, Store], void, undefined> {
  if (map === undefined) return;
  for (const [key, first] of map.children) {
    const store = liveIn(first, kind);
    if (store !== undefined) yield [key, store];
  }
}

/** By kind. */
const counters: ((map: MapStore) => number)[] = [];

/** How many live children of `kind` a map has: counted only where there may be others, or some that are not alive. */
export function countChildren(map: MapStore | undefined, kind: number): number {
  if (map === undefined) return 0;
  if (!map.irregular && map.childKind === kind) return map.size;
  return (counters[kind] ??= keyCounter((first) => liveIn(first, kind) !== undefined))(map);
}

/** Returns a function that reads a map as the record of its live children of `kind`. */
export function childrenReader<Item>(
  kind: number,
  read: (child: Store) => Item,
): (store: Store | undefined) => { readonly [key: string]: Item } {
  return recordReader((map, key) => {
    const child = liveChild(map, key, kind);
    return child === undefined ? ABSENT : read(child);
  });
}

/** The live keys of a map, whatever stands there. */
export function* liveKeys(map: MapStore | undefined): Generator<string, void, undefined> {
  if (map === undefined) return;
  for (const [key, first] of map.children) if (isChainAlive(first)) yield key;
}

/** The map at a cursor. */
export function mapAt(cursor: Cursor): MapStore | undefined {
  return cursor.find() as MapStore | undefined;
}
