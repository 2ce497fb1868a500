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
  readonly #keys = new Set<string>();
  readonly #deleted = new Set<string>();
  #writesRow = false;

  add(change: Change): void {
    if (change.what === "repeated" || isStamp(change.at)) return;
    this.#keys.add(rowKey(change.at));
    if (!isOfRow(change)) return;
    if (change.after.length === 0) this.#deleted.add(change.at.key);
    else this.#writesRow = true;
  }

  /** Whether it has deleted one row and written another. */
  get mayMove(): boolean {
    const { size } = this.#keys;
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

export function keysOf(changes: Iterable<Change>): string[] {
  return [...changes].flatMap(({ what, at }) => (what === "repeated" || isStamp(at) ? [] : rowKey(at)));
}

/** Whether a step has only inserted rows or only deleted rows, outside `transact`. Then nothing has passed between its rows. */
function isDivisible({ changes, transactions = [] }: Step): boolean {
  const rows = changes.filter(isOfRow);
  const isUniform = rows.every(({ before }) => before.length === 0) || rows.every(({ after }) => after.length === 0);
  return transactions.length === 0 && isUniform && new Set(keysOf(rows)).size === new Set(keysOf(changes)).size;
}

/**
 * The steps without what they have done under some keys, which may now belong to other rows. A step goes whole if it `isDropped`,
 * or has such a key and is not divisible. Its keys then join the others for the steps beneath.
 */
export function withoutRows<Each extends Step>(
  steps: readonly Each[],
  rows: readonly string[],
  isDropped?: (step: Each) => boolean,
): Each[] {
  const keys = new Set(rows);
  const kept: Each[] = [];
  for (const step of steps.toReversed()) {
    const changes = keys.size > 0 ? step.changes.filter(({ at }) => !keys.has(rowKey(at))) : step.changes;
    const isWhole = changes.length === step.changes.length;
    if (isDropped?.(step) || !(isWhole || isDivisible(step))) for (const key of keysOf(step.changes)) keys.add(key);
    else if (isWhole) kept.push(step);
    else if (keysOf(changes).length > 0) kept.push({ ...step, changes });
  }
  return kept.reverse();
}
