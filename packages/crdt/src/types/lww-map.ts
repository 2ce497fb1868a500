import type { Cursor } from "../kernel/cursor.ts";
import { type NestableType, partOf } from "../kernel/kernel-type.ts";
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { childrenReader, countChildren, liveChild, liveChildren, mapAt } from "../kernel/map-view.ts";
import { writeChildRegister } from "../kernel/register.ts";
import { clearMap, removeKey } from "../kernel/removal.ts";
import { readRegister } from "./lww-register.ts";
import type { Storable, Value } from "../value.ts";
import { kernelType } from "./on-kernel.ts";
import { checkKey } from "./type-conflict.ts";

/** Reads a map of values. Keys come in no particular order. */
export interface LwwMapView<T> {
  /** Returns the value of a key, or undefined. */
  get(key: string): T | undefined;
  /** Returns whether a key exists. */
  has(key: string): boolean;
  readonly size: number;
  /** Iterates over the keys. */
  keys(): IterableIterator<string>;
  /** Iterates over the keys and values. */
  entries(): IterableIterator<[string, T]>;
}

/** Changes a map of values. */
export interface LwwMapMutator<T> extends LwwMapView<T> {
  /**
   * Sets the value of a key. Throws `LIMIT_EXCEEDED`, or a `TypeError` with the path of a part that is not a
   * {@link Value}.
   */
  set(key: string, value: T): void;
  /** Removes a key, with all its known writes, and returns whether it existed. */
  delete(key: string): boolean;
  /** Removes every key seen here. */
  clear(): void;
}

class LwwMapCursor<T> implements LwwMapMutator<T> {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get size(): number {
    return countChildren(mapAt(this.#cursor), KIND_LWW);
  }

  get(key: string): T | undefined {
    return readRegister(liveChild(mapAt(this.#cursor), key, KIND_LWW)) as T | undefined;
  }

  has(key: string): boolean {
    return liveChild(mapAt(this.#cursor), key, KIND_LWW) !== undefined;
  }

  *keys(): Generator<string, undefined, undefined> {
    for (const [key] of liveChildren(mapAt(this.#cursor), KIND_LWW)) yield key;
    return undefined;
  }

  *entries(): Generator<[string, T], undefined, undefined> {
    for (const [key, store] of liveChildren(mapAt(this.#cursor), KIND_LWW)) yield [key, readRegister(store) as T];
    return undefined;
  }

  set(key: string, value: T): void {
    // Only a nested one shares its store with other kinds of maps.
    if (this.#cursor.parent !== undefined) checkKey(this.#cursor, key, KIND_LWW);
    writeChildRegister(this.#cursor, key, KIND_LWW, value);
  }

  delete(key: string): boolean {
    return removeKey(this.#cursor, key);
  }

  clear(): void {
    clearMap(this.#cursor);
  }
}

/** The value of an `lwwMap`: a frozen object without a prototype. */
export type LwwMapValue<T> = { readonly [key: string]: T };

const dynamic: NestableType<LwwMapValue<unknown>, LwwMapMutator<unknown>, LwwMapView<unknown>> = kernelType(
  "lwwmap",
  {
    kind: KIND_MAP,
    bind: (cursor) => new LwwMapCursor(cursor),
    read: childrenReader(KIND_LWW, readRegister),
    part: (map, key) => partOf({ read: readRegister }, liveChild(map, key, KIND_LWW)),
  },
  ["set", "get", "has", "delete", "clear"],
);

/**
 * Returns the type of a map of values in which the last write of each key wins. It is `orMap(lwwRegister<T>())` with
 * its own `get` and `set`. A write survives a concurrent removal of its key.
 *
 * @example
 * ```ts
 * import { createNode, lwwMap } from "coppice";
 *
 * const node = await createNode({});
 * const stock = await node.open("stock", lwwMap<number>());
 * stock.mutate((map) => {
 *   map.set("apples", 3);
 *   map.set("pears", 2);
 * });
 * stock.mutate((map) => map.delete("pears"));
 * console.log({ ...stock.value() }); // { apples: 3 }
 * await node.close();
 * ```
 */
export function lwwMap<T extends Value | Storable<T> = Value>(): NestableType<
  LwwMapValue<T>,
  LwwMapMutator<T>,
  LwwMapView<T>
> {
  return dynamic as unknown as NestableType<LwwMapValue<T>, LwwMapMutator<T>, LwwMapView<T>>;
}
