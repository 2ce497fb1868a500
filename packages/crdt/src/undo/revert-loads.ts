// Keeps the note of loaded counts (`types/loaded-values.ts`) in step with the counters that an undo changes.
import type { Cursor } from "../kernel/cursor.ts";
import type { RegisterDot } from "../kernel/store.ts";
import { type Load, excessOf, loadsOf } from "../types/loaded-values.ts";
import { isEqualValue } from "../value-equality.ts";
import { type RegisterChange, dotsAt, ownActor } from "./changes.ts";
import { writeOwn } from "./own-operations.ts";

/** An actor without a write in the note may be a client, whose server would refuse one. */
function ownPart(at: Cursor, note: readonly RegisterDot[]): RegisterDot[] {
  return note.filter((dot) => dot.actor === ownActor(at));
}

/** Takes out one equal load for each of `others`. */
function minus(loads: readonly Load[], others: readonly Load[]): Load[] {
  const left = [...loads];
  for (const other of others) {
    const at = left.findIndex((load) => isEqualValue(load, other));
    if (at >= 0) left.splice(at, 1);
  }
  return left;
}

/** Undoes a write or a removal of the note. The loads of others come back as own ones, as their counts do. */
export function revertNote(at: Cursor, { before, after }: RegisterChange): void {
  const own = ownPart(at, dotsAt(at));
  // A write that somebody has removed since is not undone, and neither are its increments.
  if ((after.length === 0 ? ownPart(at, before) : own).length === 0) return;
  const [former, written] = [loadsOf(before), loadsOf(after)];
  writeOwn(at, [...minus(loadsOf(own), minus(written, former)), ...minus(former, written)]);
}

/** What to leave out of a removed counter of a row, because {@link revertNote} does not restore its note. */
export function unnotedExcess(counter: Cursor, note: readonly RegisterDot[]): number {
  return ownPart(counter, note).length > 0 ? 0 : (excessOf(note)?.get(counter.key) ?? 0);
}
