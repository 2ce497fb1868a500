// The keys that an event of a map can have changed.
import { Reader } from "../codec.ts";
import { applyDelta } from "../kernel/apply.ts";
import { DeltaReader, Operations } from "../kernel/delta-reader.ts";
import { OP_CLEAR } from "../kernel/delta.ts";
import type { KernelState } from "../kernel/state.ts";
import type { AnyCrdtType, Stamp } from "../type.ts";
import { isRefresh } from "./row-refresh.ts";
import { STAMP } from "./schema-stamp.ts";

export const MAPS: readonly string[] = ["lwwmap", "ormap", "rowmap"];

/**
 * Returns a function that adds an event's top-level keys to `keys`. That returns false for an event on the whole map, such as
 * `clear`. Undefined for a type that is not a built-in map.
 *
 * @internal For the other packages of this project.
 */
export function keyCollector(
  type: AnyCrdtType,
  state: unknown,
  keys: Set<string>,
): ((delta: Uint8Array, at: Stamp) => boolean) | undefined {
  if (Reflect.get(type, "apply") !== applyDelta || !MAPS.includes(type.name)) return undefined;
  const operations = new Operations();
  return (delta, at) => {
    operations.clear();
    new DeltaReader(new Reader(delta), at, (state as KernelState).root).read(operations);
    for (let index = 0; index < operations.length; index++) {
      if (isRefresh(type, operations, index)) continue;
      const above = operations.paths[index]?.keys[0];
      if (
        above === undefined &&
        (operations.kinds[index] as number) < 0 &&
        operations.details[index]?.code === OP_CLEAR
      )
        return false;
      const key = above ?? (operations.keys[index] as string);
      // A row may have the same key as the stamp of the schema.
      if (key === STAMP && type.name === "rowmap") return false;
      keys.add(key);
    }
    return true;
  };
}
