// The keys of a map from whose values a part is removed.
import { Reader } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { DeltaReader, Operations } from "../kernel/delta-reader.ts";
import { KIND_MAP, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import { KernelState } from "../kernel/state.ts";
import { MapStore } from "../kernel/store.ts";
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
 * False for a map whose values can only be removed whole, such as counters.
 *
 * @internal For the other packages of this project.
 */
export function mayHaveParts(type: AnyCrdtType, state: unknown): boolean {
  // Another node may give rows a merged field, and a row shows nothing of a field whose content was removed.
  if (type.name === "rowmap" || !(state instanceof KernelState)) return true;
  const { childKind } = state.root as MapStore;
  return childKind < 0 || shapeOf(childKind) === SHAPE_MAP;
}
