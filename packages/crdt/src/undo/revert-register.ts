// Undoes a change of a register: of a plain one, and of those that rows, trees, lists and schemas are made of.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_LWW, KIND_MVREGISTER, KIND_TREE } from "../kernel/kinds.ts";
import { liveKeys, mapAt } from "../kernel/map-view.ts";
import { dotsAt, isOwnActor, isRemovable, remove, removeOwn, writeOwn } from "../kernel/own-operations.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal } from "../kernel/register.ts";
import type { RegisterDot } from "../kernel/store.ts";
import { ANCHOR, EXISTS, LIST } from "../list/list-format.ts";
import { ListOrder } from "../list/list-order.ts";
import { type RowMapMutator, type StoredRow, filledFields, mergedRow } from "../types/row-map.ts";
import { STAMP } from "../types/schema-stamp.ts";
import { PARENT, VALUE } from "../types/tree-format.ts";
import type { Value } from "../value.ts";
import { isEqualValue } from "../value-equality.ts";
import { type RegisterChange, isBody } from "./changes.ts";
import { allValues, meaning, restored } from "./register-values.ts";

export function isStamp(at: Cursor): boolean {
  return at.key === STAMP && at.kind === KIND_MVREGISTER;
}

/** Whether a register says that a schema's map or a list exists. */
export function isMarker(at: Cursor): boolean {
  return isStamp(at) || (at.key === EXISTS && isBody(at.parent, LIST));
}

function without(dots: readonly RegisterDot[], known: readonly RegisterDot[]): RegisterDot[] {
  return dots.filter(
    ({ actor, seq, value }) =>
      value !== UNDONE &&
      !known.some((dot) => dot.actor === actor && dot.seq === seq && isEqualValue(reveal(dot.value), reveal(value))),
  );
}

/**
 * Puts back what a change replaced, unless the register was written since. An own write is recognised by its value,
 * because undoing the next one has written it again under another dot.
 *
 * @param showsAll whether it is read as an `mvRegister`
 */
export function revertRegister(at: Cursor, { before, after }: RegisterChange, showsAll: boolean): void {
  const isOwn = (dot: RegisterDot): boolean => isOwnActor(at, dot.actor);
  const now = dotsAt(at);
  const [written, own] = [after.find(isOwn), now.find(isOwn)];
  const replaced = without(
    before,
    after.filter((dot) => !isOwn(dot)),
  );
  const restore = (): void => writeOwn(at, showsAll ? allValues(replaced) : restored(at, replaced));
  if (written === undefined || written.value === UNDONE) {
    if (replaced.length > 0 && without(now, after).length === 0) restore();
    return;
  }
  if (isMarker(at) || (isBody(at.parent, LIST) && at.key.startsWith(ANCHOR))) return;
  if (own === undefined || !isEqualValue(meaning(at, own), meaning(at, written))) return;
  const concurrent = without(now, [own, ...after]);
  if (concurrent.length === 0) return replaced.length > 0 ? restore() : erase(at);
  // The oldest of concurrent writes is not removed: if all were undone at once, nothing would be left of the register.
  if (isRemovable(at) && (replaced.length === 0 || own !== now.at(-1))) removeOwn(at);
  else if (showsAll) writeOwn(at, UNDONE);
  else if (at.kind !== KIND_LWW || own === now[0]) writeOwn(at, restored(at, concurrent));
}

/** Takes back the first write of a register. */
function erase(at: Cursor): void {
  const { parent } = at;
  if (parent?.parent?.kind === KIND_TREE && dotsAt(at).length === 1) {
    // A node that somebody else has moved or written stays whole.
    const other = dotsAt(parent.child(at.key === PARENT ? VALUE : PARENT, KIND_LWW));
    if (other.some((dot) => !isOwnActor(at, dot.actor))) return;
  }
  if (isRemovable(at)) removeOwn(at);
  else if (isBody(parent, LIST) && at.kind === KIND_LWW) remove(at);
  else writeOwn(at, UNDONE);
}

/**
 * Schema stamps and the anchors of lists are not undone, because what others write relies on them. They go when the step
 * that made the map or list is undone, and nothing else is left in it.
 */
export function removeIfUnused(at: Cursor): void {
  const { parent } = at;
  const map = parent && mapAt(parent);
  if (map === undefined) return;
  if (isStamp(at) && [...liveKeys(map)].length === 1) remove(at);
  else if (isBody(parent, LIST) && ListOrder.of(map).length === 0) remove(parent);
}

/** Undoes a change of a row field by field: those that still hold what the change wrote. */
export function revertRow(at: Cursor, change: RegisterChange, rows: RowMapMutator<unknown, unknown>): void {
  const dots = dotsAt(at);
  const [before, after, now] = [change.before, change.after, dots].map(mergedRow);
  if (after === undefined || now === undefined) {
    if (after === now && before !== undefined) rows.set(at.key, before);
    return;
  }
  const others = dots.filter((dot) => !isOwnActor(at, dot.actor));
  // With what others wrote concurrently, and the change has hidden.
  const merged = mergedRow([...others, ...change.before]);
  if (merged === undefined) return isEqualValue(now, after) ? remove(at) : undefined;
  const row = new Map(Object.entries(now));
  for (const field of Object.keys({ ...before, ...after })) {
    const isWritten = (value: Value | undefined): boolean => isEqualValue(value, fieldOf(after, field));
    if (isWritten(fieldOf(before, field)) || !isWritten(row.get(field))) continue;
    const value = fieldOf(isWritten(fieldOf(merged, field)) ? (before ?? merged) : merged, field);
    if (value === undefined) row.delete(field);
    else row.set(field, value);
  }
  rows.set(at.key, Object.fromEntries(row), filledFields(change.after), []);
}

function fieldOf(row: StoredRow | undefined, field: string): Value | undefined {
  return row !== undefined && Object.hasOwn(row, field) ? row[field] : undefined;
}
