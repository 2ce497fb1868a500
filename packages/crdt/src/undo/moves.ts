// Finds the transactions of a table that may have moved a row. Nothing shows for certain which row has gone where.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import type { Change, RegisterChange } from "./changes.ts";
import { isStamp } from "./revert-register.ts";

/** The key of the row that a change concerns. */
export function rowKey(at: Cursor): string {
  return at.parent?.parent === undefined ? at.key : rowKey(at.parent);
}

/** Whether a change inserts a row of a table, writes its plain fields, or deletes it. */
export function isOfRow(change: Change): change is RegisterChange {
  const { at } = change;
  return change.what === "register" && at.kind === KIND_MVREGISTER && at.parent?.parent === undefined && !isStamp(at);
}

/** The rows that one call of `transact` has changed. */
export class TransactedRows {
  readonly keys: Set<string> = new Set();
  readonly #deleted = new Set<string>();
  #writesRow = false;

  add(change: Change): void {
    if (change.what === "repeated" || isStamp(change.at)) return;
    this.keys.add(rowKey(change.at));
    if (!isOfRow(change)) return;
    if (change.after.length === 0) this.#deleted.add(change.at.key);
    else this.#writesRow = true;
  }

  /** Whether it has deleted one row and written another. */
  get mayMove(): boolean {
    const { size } = this.keys;
    return this.#deleted.size > 0 && size > 1 && (this.#writesRow || size > this.#deleted.size);
  }
}

interface Step {
  readonly changes: Change[];
  readonly transactions?: TransactedRows[];
}

export function mayMove({ transactions }: Step): boolean {
  return transactions?.some((each) => each.mayMove) === true;
}

function insertsOrDeletes(change: Change): boolean {
  return isOfRow(change) && change.before.length > 0 !== change.after.length > 0;
}

/** Whether leaving out some changes of a step may leave half of a move that was made without `transact`. */
export function mayHalveMove(changes: readonly Change[], isLeftOut: (change: Change) => boolean): boolean {
  const rows = changes.filter(insertsOrDeletes);
  const deletes = (change: Change): boolean => isOfRow(change) && change.after.length === 0;
  const [out, kept] = [rows.filter(isLeftOut), rows.filter((change) => !isLeftOut(change))];
  return [true, false].some(
    (kind) => out.some((each) => deletes(each) === kind) && kept.some((each) => deletes(each) !== kind),
  );
}

export function keysOf(changes: Iterable<Change>): string[] {
  return [...changes].flatMap(({ what, at }) => (what === "repeated" || isStamp(at) ? [] : rowKey(at)));
}

/**
 * The steps without what they have done under some keys, which may now belong to other rows. A transaction over several rows goes
 * whole, and so does a step that `isDropped`. Their keys then join the others for the steps beneath.
 */
export function withoutRows<Each extends Step>(
  steps: readonly Each[],
  rows: readonly string[],
  isDropped?: (step: Each) => boolean,
): Each[] {
  const keys = new Set(rows);
  const isKept = ({ at }: Change): boolean => !keys.has(rowKey(at));
  const kept: Each[] = [];
  for (const step of steps.toReversed()) {
    const isTorn = step.transactions?.some((each) => each.keys.size > 1 && [...each.keys].some((key) => keys.has(key)));
    const changes = step.changes.filter(isKept);
    if (isTorn || isDropped?.(step) || mayHalveMove(step.changes, (change) => !isKept(change)))
      for (const key of keysOf(step.changes)) keys.add(key);
    else if (changes.length === step.changes.length) kept.push(step);
    else if (keysOf(changes).length > 0) kept.push({ ...step, changes });
  }
  return kept.reverse();
}
