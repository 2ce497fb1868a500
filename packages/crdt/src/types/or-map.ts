import type { Cursor } from "../kernel/cursor.ts";
import {
  type AnyNestableType,
  type NestableType,
  type NestedMutator,
  type Nesting,
  checkNestable,
  partOf,
} from "../kernel/kernel-type.ts";
import { KIND_MAP } from "../kernel/kinds.ts";
import { childrenReader, countChildren, liveChild, liveChildren, mapAt } from "../kernel/map-view.ts";
import { clearMap, removeKey } from "../kernel/removal.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import type { ValueOf } from "../type.ts";
import { kernelType } from "./on-kernel.ts";
import { guardChild } from "./type-conflict.ts";

/** Reads an observed-remove map. Keys come in no particular order. */
export interface OrMapView<ChildValue> {
  /** The child's value, `undefined` when the key is absent. */
  get(key: string): ChildValue | undefined;
  /** Returns whether a key exists. */
  has(key: string): boolean;
  readonly size: number;
  /** Iterates over the keys. */
  keys(): IterableIterator<string>;
  /** Iterates over the keys and values. */
  entries(): IterableIterator<[string, ChildValue]>;
}

/** Changes an observed-remove map. */
export interface OrMapMutator<ChildValue, ChildMutator> extends OrMapView<ChildValue> {
  /** Returns the mutator of a key's child. The first write to it creates the key, or throws `TYPE_CONFLICT` if that has another type. */
  at(key: string): ChildMutator;
  /** Removes everything known under a key, of any type, and returns whether there was anything. */
  delete(key: string): boolean;
  /** Removes all that was seen under every key. */
  clear(): void;
}

class OrMapCursor<ChildValue, ChildMutator> implements OrMapMutator<ChildValue, ChildMutator> {
  readonly #cursor: Cursor;
  readonly #nesting: Nesting<ChildValue, ChildMutator>;

  constructor(cursor: Cursor, nesting: Nesting<ChildValue, ChildMutator>) {
    this.#cursor = cursor;
    this.#nesting = nesting;
  }

  get size(): number {
    return countChildren(mapAt(this.#cursor), this.#nesting.kind);
  }

  at(key: string): ChildMutator {
    return this.#nesting.bind(this.#cursor.child(key, this.#nesting.kind, guardChild));
  }

  get(key: string): ChildValue | undefined {
    const store = liveChild(mapAt(this.#cursor), key, this.#nesting.kind);
    return store === undefined ? undefined : this.#nesting.read(store);
  }

  has(key: string): boolean {
    return liveChild(mapAt(this.#cursor), key, this.#nesting.kind) !== undefined;
  }

  *keys(): Generator<string, undefined, undefined> {
    for (const [key] of liveChildren(mapAt(this.#cursor), this.#nesting.kind)) yield key;
    return undefined;
  }

  *entries(): Generator<[string, ChildValue], undefined, undefined> {
    const { kind } = this.#nesting;
    for (const [key, store] of liveChildren(mapAt(this.#cursor), kind)) yield [key, this.#nesting.read(store)];
    return undefined;
  }

  delete(key: string): boolean {
    return removeKey(this.#cursor, key);
  }

  clear(): void {
    clearMap(this.#cursor);
  }
}

/** The value of an `orMap`: a frozen object without a prototype. */
export type OrMapValue<ChildValue> = { readonly [key: string]: ChildValue };

/**
 * Returns the type of a map whose values are CRDTs of the type `child`. A key exists while anything below it does. A
 * removal cancels exactly what the remover had seen, so a concurrent change survives with its key.
 *
 * @param child a nestable type; anything else causes a `TypeError`
 */
export function orMap<Child extends AnyNestableType>(
  child: Child,
): NestableType<
  OrMapValue<ValueOf<Child>>,
  OrMapMutator<ValueOf<Child>, NestedMutator<Child>>,
  OrMapView<ValueOf<Child>>
> {
  checkNestable(child, "what orMap holds");
  const nesting = child.nesting as Nesting<ValueOf<Child>, NestedMutator<Child>>;
  const type = kernelType<
    OrMapValue<ValueOf<Child>>,
    OrMapMutator<ValueOf<Child>, NestedMutator<Child>>,
    OrMapView<ValueOf<Child>>
  >(
    "ormap",
    {
      kind: KIND_MAP,
      bind: (cursor) => new OrMapCursor(cursor, nesting),
      read: childrenReader(nesting.kind, (store) => nesting.read(store)),
      part: (map, key) => partOf(nesting, liveChild(map, key, nesting.kind)),
    },
    ["get", "has", "delete", "clear"],
    NESTED_RULES,
  );
  return { ...type, parts: { child } };
}
