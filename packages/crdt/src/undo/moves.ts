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

/** Watches the changes of one transaction. */
export class MoveWatch {
  readonly #keys = new Set<string>();
  #deletes = false;
  #writes = false;

  /** Returns whether the transaction has by now deleted one row and written another. */
  add(change: RegisterChange): boolean {
    if (change.after.length === 0) this.#deletes = true;
    else this.#writes = true;
    return this.#keys.add(change.at.key).size > 1 && this.#deletes && this.#writes;
  }
}

/** The steps without `stuck`, and without what those beneath it have done to its rows: their keys may now belong to other rows. */
export function withoutMove<Step extends { readonly changes: Change[]; readonly mayMove?: boolean }>(
  steps: readonly Step[],
  stuck: Step,
): Step[] {
  const keys = new Set<string>();
  const isKept = ({ at }: Change): boolean => isStamp(at) || !keys.has(rowKey(at));
  const kept: Step[] = [];
  for (const step of steps.toReversed()) {
    if (step === stuck || (step.mayMove && !step.changes.every(isKept)))
      for (const { at } of step.changes) keys.add(rowKey(at));
    const changes = step.changes.filter(isKept);
    if (changes.length === step.changes.length) kept.push(step);
    else if (changes.some(({ at }) => !isStamp(at))) kept.push({ ...step, changes });
  }
  return kept.reverse();
}
