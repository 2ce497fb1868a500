// Corrects counter rows after a join with a state from which they were collected.
import { Reader } from "../codec.ts";
import type { Stamp } from "../type.ts";
import type { VersionVector } from "../vector.ts";
import { findMap } from "./apply.ts";
import { cancelRow, findRow } from "./counter.ts";
import { COUNTER_ADD } from "./delta.ts";
import { DeltaReader, Operations, type Path } from "./delta-reader.ts";
import { KernelState } from "./state.ts";
import { type CounterStore, type MapStore, NO_ACTOR, inChain, markKey } from "./store.ts";

/**
 * Call after a join. The other replica may have collected a row that was continued here, before its removal was known.
 * All that the other replica knew of that row is cancelled, and the first increment that it lacks says how much that was.
 * Returns false if such a row remains, because its increment is not among `events`. That includes a row which the other replica has
 * continued, and whose removal only this one knows: a client gets no removed rows.
 *
 * @param events of each of their actors, all that the other replica lacks, the oldest first
 */
export function recountRows(
  state: unknown,
  theirs: VersionVector,
  events: () => Iterable<Stamp & { readonly delta: Uint8Array }>,
): boolean {
  const rows = state instanceof KernelState ? state.uncancelled : undefined;
  if (rows === undefined) return true;
  const { root, actors } = state as KernelState;
  (state as KernelState).uncancelled = undefined;
  for (const event of events()) {
    if (theirs.covers(event.actor, event.seq)) continue;
    const operations = new Operations();
    new DeltaReader(new Reader(event.delta), event, root).read(operations);
    for (const [index, details] of operations.details.entries()) {
      if (details?.code !== COUNTER_ADD || details.start === 0) continue;
      const map = findMap(root as MapStore, operations.paths[index] as Path);
      const counter = inChain(map?.children.get(operations.keys[index] as string), operations.kinds[index] as number);
      const row = counter && findRow(counter as CounterStore, actors.intern(event.actor));
      if (!row || !rows.delete(row)) continue;
      cancelRow(row, details.start, event.seq - 1, details.before, NO_ACTOR, 0);
      markKey(map as MapStore, operations.keys[index] as string);
    }
  }
  return rows.size === 0;
}
