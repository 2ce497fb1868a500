// Of concurrent loads of one source into a row, one stays, as if the others had found the row and written nothing.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { dotsAt, isRemovable, remove } from "../kernel/own-operations.ts";
import { liveDots } from "../kernel/register.ts";
import { isLiveRow } from "../kernel/store.ts";
import type { RowMapView } from "../types/row-map.ts";
import { merge } from "../types/row-version.ts";
import { isEqualValue } from "../value-equality.ts";
import { type Load, addShared, leavesOf, loadsOf, noteAt, sharedAt } from "./load-note.ts";
import { liveCounts, removeInitialValues, removeLoad } from "./remove-load.ts";

type Dot = Pick<Load, "actor" | "seq">;

/** The writes that the merged fields hold; if `counts`, also the last increment of each actor. */
function mergedDots(note: Cursor, counts: boolean): Dot[] {
  return leavesOf(note).flatMap(({ store }): readonly Dot[] => {
    if (store.shape === SHAPE_MAP) return [];
    if (store.shape !== SHAPE_COUNTER) return store.shape === SHAPE_LOG ? store.entries : liveDots(store);
    return counts ? store.rows.filter(isLiveRow).map(({ actor, last }) => ({ actor, seq: last })) : [];
  });
}

function includes(dots: readonly Dot[], { actor, seq }: Dot): boolean {
  return dots.some((dot) => dot.actor === actor && dot.seq === seq);
}

/** Whether a row consists of loads alone, with equal plain fields. */
function isUntouched(note: Cursor): boolean {
  const loads = loadsOf(dotsAt(note));
  const plain = dotsAt((note.parent as Cursor).child(note.key, KIND_MVREGISTER));
  const rows = plain.map((dot) => merge([dot])?.row);
  return (
    rows.every((row) => isEqualValue(row, rows[0])) &&
    loads.every((load) => includes(plain, load)) &&
    [...plain, ...mergedDots(note, true)].every((dot) => includes(loads, dot))
  );
}

/**
 * The load that has read furthest in its source stays; of those, the one whose writer knew most, and then the oldest.
 * Age alone would not do: if a row is deleted and loaded
 * again, the first load could displace that of a peer while the peer's displaces the second.
 */
function repeatedLoads(note: Cursor): Load[] {
  const dots = dotsAt(note);
  if (dots.length < 2) return [];
  const held = mergedDots(note, false);
  const counters = leavesOf(note).filter(({ store }) => store.shape === SHAPE_COUNTER);
  // The note of a load may outlive its values.
  const loads = loadsOf(dots.toReversed())
    .filter((load) => includes(held, load) || load.counts === undefined || liveCounts(note, load, counters).length > 0)
    .sort((a, b) => b.repeats - a.repeats || b.known - a.known);
  const isFirst = (load: Load): boolean =>
    load.sources.some((source) => loads.find(({ sources }) => sources.includes(source)) === load);
  return loads.filter((load) => load.counts !== undefined && !isFirst(load));
}

/** Whether only the list of shared sources is left of a row: a repair wrote it concurrently with the deletion. */
function isLeftOver(note: Cursor): boolean {
  const shared = sharedAt(note);
  return dotsAt(shared).length > 0 && isRemovable(shared);
}

/** @internal For the other packages of this project. */
export function hasRepeatedLoads(rows: RowMapView<unknown>, key: string): boolean {
  const note = noteAt(rows, key);
  return note !== undefined && (repeatedLoads(note).length > 0 || isLeftOver(note));
}

/**
 * Removes the repeated loads of a row through a mutator. A row in use keeps the plain fields of every load, so that it
 * outlives a concurrent deletion of the load that stays. An untouched one then goes whole, and can be loaded again.
 *
 * @internal For the other packages of this project.
 */
export function removeRepeatedLoads(rows: RowMapView<unknown>, key: string): void {
  const note = noteAt(rows, key);
  if (note === undefined) return;
  const isWhole = isUntouched(note);
  for (const load of repeatedLoads(note)) {
    if (isWhole) removeLoad(note, liveCounts(note, load), load);
    else removeInitialValues(note, load);
    addShared(note, load.sources);
  }
  if (isLeftOver(note)) remove(note);
}
