// Rebases counter increments and log appends.
import { addToCounter, findRow } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { COUNTER_ADD, COUNTER_FIRST } from "../kernel/delta.ts";
import { KIND_GCOUNTER } from "../kernel/kinds.ts";
import { appendToLog } from "../kernel/log.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal } from "../kernel/register.ts";
import type { CounterStore } from "../kernel/store.ts";
import { ADDED, RECLAIMED, holdersAt } from "../types/bounded-rights.ts";
import { CAPPED } from "../types/capped-format.ts";
import { lowerOwn } from "../undo/own-operations.ts";
import type { Operation } from "./operation.ts";

/** Returns false if the increment cannot be expressed under the new actor. */
export function rewriteIncrement(operation: Operation, previous: Operation | undefined, isBounded: boolean): boolean {
  const { cursor, details, former } = operation;
  // See `lowerOwn`, which writes these two operations.
  const follows = previous?.details.code === COUNTER_ADD && previous.details.amount === 0;
  if (follows && details.code === COUNTER_FIRST && isSamePlace(previous.former, former))
    return lower(cursor, previous.details.before - details.amount);
  const hasRights = isBounded || cursor.parent?.parent?.key === CAPPED;
  if (hasRights && cursor.key !== ADDED && !takeRights(operation)) return false;
  addToCounter(cursor, details.amount);
  return true;
}

function isSamePlace(one: Cursor | undefined, other: Cursor | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return one.key === other.key && one.kind === other.kind && isSamePlace(one.parent, other.parent);
}

/** An actor can lower only its own row of a grow-only counter. */
function lower(cursor: Cursor, amount: number): boolean {
  const row = findRow(cursor.find() as CounterStore, cursor.state.own(cursor.begin()));
  if (row === undefined || row.total - row.baseline < amount) return false;
  lowerOwn(cursor, row, amount);
  return true;
}

/** In a bounded counter, moves the rights that an operation spends from its original actor to the new one. */
function takeRights({ cursor, details, at, context }: Operation): boolean {
  const map = cursor.parent as Cursor;
  if (cursor.key.startsWith(RECLAIMED) || map.find() === undefined) return false;
  const rights = holdersAt(map);
  const lacking = details.amount - (rights.get(cursor.begin().actor) ?? 0);
  if (lacking <= 0) return true;
  if (!context.isRetired(at.actor) || (rights.get(at.actor) ?? 0) < lacking) return false;
  addToCounter(map.child(RECLAIMED + at.actor, KIND_GCOUNTER), lacking);
  return true;
}

/** Returns false for the undo of an entry that was not rebased: an actor can hide only its own entries. */
export function rewriteAppend({ cursor, value, at, context }: Operation): boolean {
  if (typeof value !== "string" || !value.startsWith(UNDONE)) {
    appendToLog(cursor, reveal(value));
    return true;
  }
  const [, seq, index] = value.split(" ");
  const hidden = context.successorOf({ actor: at.actor, seq: Number(seq) });
  if (hidden?.actor !== cursor.begin().actor) return false;
  appendToLog(cursor, `${UNDONE} ${hidden.seq} ${index}`);
  return true;
}
