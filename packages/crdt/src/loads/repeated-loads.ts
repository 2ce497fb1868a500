// Of concurrent loads of one source into a row, one stays, as if the others had found the row and written nothing.
import { addToCounter } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { writeRegister } from "../kernel/register.ts";
import type { RowMapView } from "../types/row-map.ts";
import { merge } from "../types/row-version.ts";
import { dotsAt, ownActor } from "../undo/changes.ts";
import { isEqualValue } from "../value-equality.ts";
import { type Load, addShared, loadsOf, noteAt } from "./load-note.ts";
import { isMixed, liveCounts, removeLoad } from "./remove-load.ts";

/**
 * The load whose writer knew most stays, and of those the oldest. Age alone would not do: if a row is deleted and loaded
 * again, the first load could displace that of a peer while the peer's displaces the second.
 */
function repeatedLoads(note: Cursor): Load[] {
  const dots = dotsAt(note);
  if (dots.length < 2) return [];
  const loads = loadsOf(dots.toReversed()).sort((a, b) => b.known - a.known);
  const isFirst = (load: Load): boolean =>
    load.sources.some((source) => loads.find(({ sources }) => sources.includes(source)) === load);
  return loads.filter((load) => load.counts !== undefined && !isFirst(load));
}

/** @internal For the other packages of this project. */
export function hasRepeatedLoads(rows: RowMapView<unknown>, key: string): boolean {
  const note = noteAt(rows, key);
  return note !== undefined && repeatedLoads(note).length > 0;
}

/**
 * Removes the repeated loads of a row through a mutator. The plain fields read as before.
 *
 * @internal For the other packages of this project.
 */
export function removeRepeatedLoads(rows: RowMapView<unknown>, key: string): void {
  const note = noteAt(rows, key);
  if (note === undefined) return;
  const plain = (note.parent as Cursor).child(key, KIND_MVREGISTER);
  const before = merge(dotsAt(plain));
  for (const load of repeatedLoads(note)) {
    const counts = liveCounts(note, load);
    const mixed = counts.filter(isMixed);
    // A further event of the run keeps the rest alive, and only its own actor can add one.
    if (mixed.length > 0 && load.actor !== ownActor(note)) continue;
    for (const { at } of mixed) addToCounter(at, 0);
    removeLoad(note, counts, load);
    addShared(note, load.sources);
  }
  if (before !== undefined && !isEqualValue(before.row, merge(dotsAt(plain))?.row))
    writeRegister(plain, [before.row, before.base, ...before.times]);
}
