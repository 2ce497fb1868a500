import type { CrdtType } from "../type.ts";
import type { Cursor } from "./cursor.ts";
import type { KernelState } from "./state.ts";
import type { MapStore, Store } from "./store.ts";

/** How a type reads and writes its store, at the root or inside a map. */
export interface Nesting<Value, Mutator> {
  readonly kind: number;
  /** The mutator, or the view when the cursor has no transaction. */
  bind(cursor: Cursor): Mutator;
  /** The value; of an empty store when there is none. */
  read(store: Store | undefined): Value;
  /**
   * Of a map: what its value has under a key, or undefined.
   *
   * @internal For the other packages of this project.
   */
  readonly part?: ((map: MapStore | undefined, key: string) => Part | undefined) | undefined;
  /**
   * Whether its value has keys that were never written.
   *
   * @internal For the other packages of this project.
   */
  readonly hasFixedKeys?: boolean;
}

/** A store, and how it is read. */
export interface Part {
  readonly nesting: Pick<Nesting<unknown, unknown>, "read" | "part" | "hasFixedKeys">;
  readonly store: Store | undefined;
}

/** Undefined if the store is. */
export function partOf(nesting: Part["nesting"], store: Store | undefined): Part | undefined {
  return store && { nesting, store };
}

/** The types that a type is made of. */
export interface Parts {
  /** The type of each value of a map, or each element of a list. */
  readonly child?: AnyNestableType;
  readonly fields?: Readonly<Record<string, AnyNestableType>>;
}

/** A type that is built on the kernel, so it can be a whole group or be nested in `orMap` and `struct`. */
export interface NestableType<Value, Mutator extends View, View = Mutator> extends CrdtType<
  KernelState,
  Value,
  Mutator,
  View
> {
  /** Used by the maps that contain it. */
  readonly nesting: Nesting<Value, Mutator>;
  /** For tools that walk through a type. */
  readonly parts?: Parts;
}

/** A nestable type with any parameters. */
// oxlint-disable-next-line typescript/no-explicit-any -- variance: a child may have any value and mutator.
export type AnyNestableType = NestableType<any, any, any>;

/** Refuses what cannot stand in a map, such as `lwwRegister` for `lwwRegister()`. Throws `TypeError`. */
export function checkNestable(type: unknown, place: string): void {
  const { name, nesting } = (type ?? {}) as Partial<AnyNestableType>;
  if (typeof nesting?.bind === "function") return;
  const given = typeof type === "function" ? `the function ${name}` : (name ?? String(type));
  throw new TypeError(`${place} must be a type that nests, such as gCounter or lwwRegister(), not ${given}`);
}

/** The mutator of a nestable type's children. */
export type NestedMutator<Type> = Type extends NestableType<infer _Value, infer Mutator, infer _View> ? Mutator : never;

/** The view of a nestable type's children. */
export type NestedView<Type> = Type extends NestableType<infer _Value, infer _Mutator, infer View> ? View : never;
