// Finds the rows that a step has moved from one key of a table to another.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { type StoredRow, mergedRow } from "../types/row-map.ts";
import { isEqualValue } from "../value-equality.ts";
import type { Change, RegisterChange } from "./changes.ts";
import { isStamp } from "./revert-register.ts";

/** The register of a row, under its former key and under its new one. */
export interface Move {
  readonly from: Cursor;
  readonly to: Cursor;
}

export interface MoveFacts {
  readonly keyFields: readonly string[];
  /** Whether one transaction has made both changes. */
  areTogether(one: Change, other: Change): boolean;
}

/** The key of the row that a change concerns. */
export function rowKey(at: Cursor): string {
  return at.parent?.parent === undefined ? at.key : rowKey(at.parent);
}

/** The first field of a key names the partition, and the rest follows a separator. */
function withoutPartition({ at: { key } }: Change): string | undefined {
  return key.includes("\0") ? key.slice(key.indexOf("\0")) : undefined;
}

/**
 * A move is a deletion and an insertion in one transaction. Their keys differ only in the partition, or they are the only ones left
 * and have the same content.
 */
export function movesIn(changes: readonly Change[], facts: MoveFacts): Move[] {
  const rows = new Map<string, { readonly first: RegisterChange; readonly last: RegisterChange }>();
  for (const change of changes) {
    const { at } = change;
    if (change.what === "register" && at.kind === KIND_MVREGISTER && at.parent?.parent === undefined && !isStamp(at))
      rows.set(at.key, { first: rows.get(at.key)?.first ?? change, last: change });
  }
  const [deleted, inserted] = [new Set<RegisterChange>(), new Set<RegisterChange>()];
  for (const { first, last } of rows.values()) {
    if (first.before.length > 0 && last.after.length === 0) deleted.add(first);
    if (first.before.length === 0 && last.after.length > 0) inserted.add(last);
  }
  const moves: Move[] = [];
  const byRest = new Map([...deleted].map((change) => [withoutPartition(change), change]));
  byRest.delete(undefined);
  for (const to of inserted) {
    const from = byRest.get(withoutPartition(to));
    if (from === undefined || from.at.state === to.at.state || !facts.areTogether(from, to)) continue;
    moves.push({ from: from.at, to: to.at });
    deleted.delete(from);
    inserted.delete(to);
  }
  const [[from], [to]] = [deleted, inserted];
  if (deleted.size + inserted.size > 2 || !from || !to || !facts.areTogether(from, to)) return moves;
  const content = (row: StoredRow = {}): StoredRow =>
    Object.fromEntries(Object.entries(row).filter(([field]) => !facts.keyFields.includes(field)));
  const isRenamed = isEqualValue(content(mergedRow(from.before)), content(mergedRow(to.after)));
  return isRenamed ? [...moves, { from: from.at, to: to.at }] : moves;
}
