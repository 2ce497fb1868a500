// Finds the rows that the undo of a step leaves whole: new ones whose merged fields others have changed, and those that have taken a key.
import type { Actor } from "../actor.ts";
import type { CarryOver } from "./carry-over.ts";
import { counterValue } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MAP, SHAPE_COUNTER, SHAPE_MAP } from "../kernel/kinds.ts";
import { mapAt } from "../kernel/map-view.ts";
import { dotsAt, ownActor } from "../kernel/own-operations.ts";
import { reveal } from "../kernel/register.ts";
import { walk } from "../kernel/state-walk.ts";
import { type MapStore, type RegisterDot, isAlive, isLiveRow } from "../kernel/store.ts";
import { ADDED, TAKEN } from "../types/bounded-rights.ts";
import { versionOf } from "../types/row-version.ts";
import { type Change, type RegisterChange, pathOf } from "./changes.ts";

const RANGES_MAX = 10_000;

/** The events of one writer. All handles of a node write as one actor, so the actor does not tell. */
export class OwnEvents {
  /** The first and last sequence number of each range. The oldest are dropped, and then count as those of others. */
  readonly #ranges: [number, number][] = [];
  /** Those from before a rebase. */
  readonly former: Map<Actor, OwnEvents> = new Map();

  /** The same events after a rebase. `actor` has written those since the last one. */
  carriedOver(actor: Actor | undefined, carry: CarryOver): OwnEvents {
    const next = new OwnEvents();
    for (const [writer, events] of [...this.former, ...(actor === undefined ? [] : [[actor, this] as const])])
      for (const [first, last] of events.#ranges)
        for (let seq = first; seq <= last; seq++) {
          const found = carry.own({ actor: writer, seq });
          if (found === undefined) continue;
          const own = next.former.get(found.actor) ?? new OwnEvents();
          next.former.set(found.actor, own);
          own.add(found.seq);
        }
    return next;
  }

  /** Returns a function that takes a new event back. */
  add(seq: number): (() => void) | undefined {
    const last = this.#ranges.at(-1);
    if (last?.[1] === seq) return undefined;
    const range: [number, number] = last?.[1] === seq - 1 ? last : [seq, seq];
    if (range !== last && this.#ranges.push(range) > RANGES_MAX) this.#ranges.shift();
    range[1] = seq;
    return () => void range[1]--;
  }

  has(seq: number): boolean {
    return seq <= (this.#ranges.findLast(([first]) => first <= seq)?.[1] ?? 0);
  }
}

function fieldsOf(row: Cursor): Cursor {
  return (row.parent as Cursor).child(row.key, KIND_MAP);
}

/** The insertions of the rows whose merged fields others have changed. */
export function changedRows(
  insertions: readonly Change[],
  changes: readonly Change[],
  own: OwnEvents,
  root: Cursor,
): Change[] {
  if (insertions.length === 0) return [];
  const [reduced, sums] = [mapsWithRemovals(changes), sumsOf(changes)];
  const isChanged = (row: Cursor): boolean => {
    const [at, fields] = [fieldsOf(row), mapAt(fieldsOf(row))];
    return reduced.has(pathOf(at)) || hasForeignWrites(fields, root, own) || isRecounted(at, sums);
  };
  return insertions.filter(({ at }) => isChanged(at));
}

/** Whether another row was put under the key of a deleted one. The merged fields of both would mix. */
export function isKeyTaken({ at, before, after }: RegisterChange): boolean {
  const isNewer = ({ value, time }: RegisterDot): boolean =>
    before.every((dot) => dot.time < (versionOf(reveal(value), time)?.base ?? 0));
  return after.length === 0 && dotsAt(at).length > 0 && dotsAt(at).every(isNewer);
}

/** All changes of the rows that `rows` are changes of. */
export function changesOf(rows: readonly Change[], changes: readonly Change[]): Set<Change> {
  const paths = new Set(rows.flatMap(({ at }) => [pathOf(at), pathOf(fieldsOf(at))]));
  const isBelow = (at: Cursor | undefined): boolean =>
    at !== undefined && (paths.has(pathOf(at)) || isBelow(at.parent));
  return new Set(paths.size > 0 ? changes.filter(({ at }) => isBelow(at)) : []);
}

/** Whether a counter below a map differs from `sums`. An actor's increments share a row, so a later own one hides another handle's. */
function isRecounted(map: Cursor, sums: ReadonlyMap<string, number>): boolean {
  let bounded = 0;
  for (const [key, store] of mapAt(map)?.children ?? []) {
    const at = map.child(key, store.kind);
    if (store.shape === SHAPE_MAP && isRecounted(at, sums)) return true;
    const surplus = store.shape === SHAPE_COUNTER ? counterValue(store) - (sums.get(pathOf(at)) ?? 0) : 0;
    // The undo of a bounded counter adds to the opposite sum.
    if (key === ADDED || key === TAKEN) bounded += key === ADDED ? surplus : -surplus;
    else if (surplus !== 0) return true;
  }
  return bounded !== 0;
}

/** What the changes have left in each counter. */
function sumsOf(changes: readonly Change[]): Map<string, number> {
  const sums = new Map<string, number>();
  for (const change of changes) {
    if (change.what === "increment") sums.set(pathOf(change.at), (sums.get(pathOf(change.at)) ?? 0) + change.amount);
    if (change.what === "counter removed") sums.delete(pathOf(change.at));
  }
  return sums;
}

/** The paths of the maps from which something is gone that the changes have left there, at any depth. */
function mapsWithRemovals(changes: readonly Change[]): Set<string> {
  const last = new Map(changes.filter(({ what }) => what !== "repeated").map((change) => [pathOf(change.at), change]));
  const paths = new Set<string>();
  for (const change of last.values()) {
    const isLeft =
      change.what === "register" ? change.after.length > 0 : ["increment", "appended"].includes(change.what);
    const store = change.at.find();
    if (isLeft && !(store && isAlive(store))) for (let at = change.at.parent; at; at = at.parent) paths.add(pathOf(at));
  }
  return paths;
}

function hasForeignWrites(fields: MapStore | undefined, root: Cursor, own: OwnEvents): boolean {
  if (fields === undefined) return false;
  let isFound = false;
  const isOwn = (writer: number, seq: number): boolean =>
    (writer === ownActor(root) && own.has(seq)) || own.former.get(root.state.actors.name(writer))?.has(seq) === true;
  const check = (writer: number, seq: number): void => void (isFound ||= !isOwn(writer, seq));
  walk(fields, {
    count() {},
    child() {},
    dot: check,
    row: (_, row) => (isLiveRow(row) ? check(row.actor, row.last) : undefined),
  });
  return isFound;
}
