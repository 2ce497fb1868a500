// Rebases counter increments.
import { addToCounter, findRow, lowerOwn } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { COUNTER_ADD, COUNTER_FIRST } from "../kernel/delta.ts";
import type { KernelRules } from "../kernel/rules.ts";
import type { CounterStore } from "../kernel/store.ts";
import type { Operation } from "../kernel/rebased-operation.ts";

export const COUNTER_RULES: KernelRules = { rewriter: incrementRewriter, add: addToCounter };

/** Undo adds a negative amount to a signed counter, so its events never lower a row. */
export const SIGNED_COUNTER_RULES: KernelRules = { rewriter: () => addAgain, add: addToCounter };

/**
 * The result returns false if an increment cannot be expressed under the new actor.
 *
 * @param prepare called before an amount is added
 */
export function incrementRewriter(prepare?: (operation: Operation) => boolean): (operation: Operation) => boolean {
  let last: Operation | undefined;
  return (operation) => {
    const { cursor, details, former } = operation;
    const previous = last;
    last = operation;
    // See `lowerOwn`, which writes these two operations.
    const follows = previous?.details.code === COUNTER_ADD && previous.details.amount === 0;
    if (follows && details.code === COUNTER_FIRST && isSamePlace(previous.former, former))
      return lower(cursor, previous.details.before - details.amount);
    return prepare?.(operation) !== false && addAgain(operation);
  };
}

function addAgain({ cursor, details }: Operation): boolean {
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
