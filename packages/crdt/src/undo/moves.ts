// The insertions and deletions of rows in a step of a table. Together they may be moves, which nothing in them shows for certain.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import type { Change, RegisterChange } from "./changes.ts";
import { isStamp } from "./revert-register.ts";

/** The key of the row that a change concerns. */
export function rowKey(at: Cursor): string {
  return at.parent?.parent === undefined ? at.key : rowKey(at.parent);
}

export function insertsOrDeletes(change: Change): change is RegisterChange {
  const { at } = change;
  if (change.what !== "register" || at.kind !== KIND_MVREGISTER || at.parent?.parent !== undefined) return false;
  return change.before.length > 0 !== change.after.length > 0 && !isStamp(at);
}

/** The keys of the inserted and the deleted rows, if there are both. */
export function movedKeys(changes: readonly Change[]): string[] {
  const rows = changes.filter(insertsOrDeletes);
  const keys = new Set(rows.map(({ at }) => at.key));
  const kinds = new Set(rows.map(({ after }) => after.length > 0));
  return keys.size > 1 && kinds.size > 1 ? [...keys] : [];
}
