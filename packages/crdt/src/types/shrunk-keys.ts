// The keys of a map from whose values a part is removed.
import { Reader } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { DeltaReader, Operations } from "../kernel/delta-reader.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_MAP, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import { KernelState } from "../kernel/state.ts";
import { MapStore, inChain } from "../kernel/store.ts";
import type { AnyCrdtType, Stamp } from "../type.ts";

/**
 * Adds the top-level keys below which an event of a built-in map removes something. It needs no state, so it also serves a node that
 * lacks the type.
 *
 * @internal For the other packages of this project.
 */
export function addShrunkKeys(delta: Uint8Array, at: Stamp, keys: Set<string>): void {
  const operations = new Operations();
  try {
    new DeltaReader(new Reader(delta), at, new MapStore(KIND_MAP, undefined, "")).read(operations);
  } catch (error) {
    // A node without the type keeps events that it has not checked.
    if (error instanceof CrdtError) return;
    throw error;
  }
  for (let index = 0; index < operations.length; index++) {
    const key = operations.paths[index]?.keys[0];
    if (key !== undefined && (operations.kinds[index] as number) < 0) keys.add(key);
  }
}

/**
 * False for a map whose values can only be removed whole, such as counters or plain rows.
 *
 * @internal For the other packages of this project.
 */
export function mayHaveParts(type: AnyCrdtType, state: unknown): boolean {
  if (!(state instanceof KernelState)) return true;
  const { childKind, children } = state.root as MapStore;
  if (type.name !== "rowmap") return childKind < 0 || shapeOf(childKind) === SHAPE_MAP;
  // A row outlasts the content of its merged fields.
  const fields = (type as { parts?: { child?: AnyNestableType } }).parts?.child;
  if (Object.keys(fields?.nesting.read(undefined) ?? {}).length > 0) return true;
  // The type of a server may lack the fields. Refreshes mix the kinds too, but are no parts.
  for (const first of children.values()) if (inChain(first, KIND_MAP) !== undefined) return true;
  return false;
}
