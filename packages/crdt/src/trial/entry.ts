import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { MapStore, type Store } from "../kernel/store.ts";

/** The value that a map type shows for the children under one key, without reading its other keys. */
export function readEntry({ nesting }: AnyNestableType, key: string, first: Store | undefined): unknown {
  if (first === undefined) return undefined;
  const one = new MapStore(nesting.kind, undefined, "");
  one.put(key, first);
  return (nesting.read(one) as Readonly<Record<string, unknown>>)[key];
}
