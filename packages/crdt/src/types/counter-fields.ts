import { KIND_MAP, SHAPE_COUNTER, shapeOf } from "../kernel/kinds.ts";
import { KernelState } from "../kernel/state.ts";
import { type MapStore, inChain, isAlive } from "../kernel/store.ts";
import { STAMP } from "./schema-stamp.ts";

/**
 * The merged fields that are counters in any row of a `rowmap`. A counter is stored only once it has changed, so a reader without the
 * table's definition needs this to tell a counter at 0 from an absent field.
 *
 * @internal For the other packages of this project.
 */
export function counterFields(state: unknown): string[] {
  if (!(state instanceof KernelState)) return [];
  const names = new Set<string>();
  for (const [key, first] of (state.root as MapStore).children) {
    const fields = key === STAMP ? undefined : (inChain(first, KIND_MAP) as MapStore | undefined);
    for (const [name, field] of fields?.children ?? []) {
      if (shapeOf(field.kind) === SHAPE_COUNTER && isAlive(field)) names.add(name);
    }
  }
  return [...names];
}
