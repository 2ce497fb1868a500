/**
 * A *load* is what one event writes into a new row from a source that other replicas may read too. It leaves the note
 * `[sources, known, counts, repeats]` in an LWW register under the row's key, which keeps concurrent writes. No reader of the row
 * looks at the note, and a removal of the row takes a load and its note together.
 */
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_EWFLAG, KIND_LWW, KIND_MAP, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { dotsAt, ownActor, writeOwn } from "../kernel/own-operations.ts";
import { liveDots, writeRegister } from "../kernel/register.ts";
import { type RegisterDot, type Store, isLiveRow } from "../kernel/store.ts";
import type { RowMapView } from "../types/row-map.ts";

/** What a load added to a counter, and the keys that lead from the row to that counter. */
export type Count = readonly [amount: number, ...path: string[]];

export interface Load extends RegisterDot {
  /** Several only if an undo has restored the loads of several sources. */
  readonly sources: readonly string[];
  /** How many events of the group its writer knew. */
  readonly known: number;
  /** How many earlier values for this row it has replaced within its source. */
  readonly repeats: number;
  /** Undefined if it cannot be removed without other writes of its actor. */
  readonly counts: readonly Count[] | undefined;
}

/** The place of a row's note; undefined if a wrapped type hides it. */
export function noteAt(rows: RowMapView<unknown>, key: string): Cursor | undefined {
  return (rows as { readonly cursor?: Cursor }).cursor?.child(key, KIND_LWW);
}

/** A second register lists the sources of which a repeated load was removed: the remaining one stands for several. */
export function sharedAt(note: Cursor): Cursor {
  return (note.parent as Cursor).child(note.key, KIND_EWFLAG);
}

export function sharedSources(dots: readonly RegisterDot[]): unknown[] {
  return dots.flatMap(({ value }) => (Array.isArray(value) ? (value as unknown[]) : []));
}

export function addShared(note: Cursor, sources: readonly unknown[]): void {
  const known = new Set(sharedSources(dotsAt(sharedAt(note))));
  const added = sources.filter((source) => !known.has(source));
  if (added.length > 0) writeRegister(sharedAt(note), [...known, ...added]);
}

/** The loads that the writes of a note describe. Other values are ignored. */
export function loadsOf(dots: readonly RegisterDot[]): Load[] {
  return dots.flatMap((dot) => {
    const [sources, known, counts, repeats] = Array.isArray(dot.value) ? (dot.value as unknown[]) : [];
    if (!Array.isArray(sources) || !Number.isSafeInteger(known)) return [];
    const isRemovable = Array.isArray(counts) && counts.every(isCount);
    return {
      ...dot,
      sources,
      known: known as number,
      counts: isRemovable ? counts : undefined,
      repeats: Number.isSafeInteger(repeats) ? (repeats as number) : 0,
    };
  });
}

function isCount(count: unknown): count is Count {
  return Array.isArray(count) && Number.isSafeInteger(count[0]);
}

export function ownLoad(note: Cursor): Load | undefined {
  return loadsOf(dotsAt(note)).find(({ actor }) => actor === ownActor(note));
}

/** The registers, counters and logs in the merged fields beside a note. */
export function leavesOf(note: Cursor): { at: Cursor; store: Store; path: string[] }[] {
  const leaves: ReturnType<typeof leavesOf> = [];
  const visit = (at: Cursor, store: Store, path: string[]): void => {
    if (store.shape !== SHAPE_MAP) return void leaves.push({ at, store, path });
    for (const [key, first] of store.children) {
      for (let child: Store | undefined = first; child !== undefined; child = child.sibling)
        visit(at.child(key, child.kind), child, [...path, key]);
    }
  };
  const fields = (note.parent as Cursor).child(note.key, KIND_MAP);
  const store = fields.find();
  if (store !== undefined) visit(fields, store, []);
  return leaves;
}

/** The counts that the open event has given to a row; undefined if its merged fields hold earlier writes of this actor. */
export function newCounts(note: Cursor): Count[] | undefined {
  const [{ seq }, own] = [note.begin(), ownActor(note)];
  const counts: Count[] = [];
  for (const { store, path } of leavesOf(note)) {
    if (store.shape === SHAPE_COUNTER) {
      const row = store.rows.find((each) => each.actor === own && isLiveRow(each));
      if (row?.start === seq) counts.push([row.total, ...path]);
      else if (row !== undefined) return undefined;
    } else if (store.shape !== SHAPE_MAP) {
      const dots = store.shape === SHAPE_LOG ? store.entries : liveDots(store);
      if (dots.some((dot) => dot.actor === own && dot.seq !== seq)) return undefined;
    }
  }
  return counts;
}

/**
 * Notes that the open event has loaded a new row from `source`.
 *
 * @param known how many events of the group this replica has
 * @internal For the other packages of this project.
 */
export function noteLoad(rows: RowMapView<unknown>, key: string, source: string, known: number, repeats = 0): void {
  const note = noteAt(rows, key);
  if (note === undefined) return;
  // The list may have outlived a concurrent deletion.
  if (dotsAt(sharedAt(note)).length > 0) writeRegister(sharedAt(note), []);
  writeOwn(note, [[source], known, newCounts(note) ?? null, repeats]);
}
