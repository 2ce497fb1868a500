// Finds the rows that a step has moved from one partition of a table to another.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { isAlive } from "../kernel/store.ts";
import type { Change } from "./changes.ts";
import { pathOf } from "./revert.ts";

/** The register of a row, in its former partition and in its new one. */
export interface Move {
  readonly from: Cursor;
  readonly to: Cursor;
}

/** The key of the row that a change concerns. */
export function rowKey(at: Cursor): string {
  return at.parent?.parent === undefined ? at.key : rowKey(at.parent);
}

/** The first field of a key names the partition, and the rest follows a separator. */
function withoutPartition({ key }: Cursor): string | undefined {
  return key.includes("\0") ? key.slice(key.indexOf("\0")) : undefined;
}

/** A move is a deletion and an insertion whose keys differ only in the partition. */
export function movesIn(changes: readonly Change[]): Move[] {
  const rows = new Map<string, { readonly at: Cursor; readonly existed: boolean; exists: boolean }>();
  for (const change of changes) {
    const { at } = change;
    if (change.what !== "register" || at.kind !== KIND_MVREGISTER || at.parent?.parent !== undefined) continue;
    const row = rows.get(at.key) ?? { at, existed: change.before.length > 0, exists: false };
    row.exists = change.after.length > 0;
    rows.set(at.key, row);
  }
  const changed = [...rows.values()].filter(({ existed, exists }) => existed !== exists);
  const deleted = new Map(changed.filter(({ existed }) => existed).map(({ at }) => [withoutPartition(at), at]));
  deleted.delete(undefined);
  return changed.flatMap(({ at: to, exists }) => {
    const from = exists ? deleted.get(withoutPartition(to)) : undefined;
    return from !== undefined && from.state !== to.state ? { from, to } : [];
  });
}

/** The keys of the rows from which something is gone that the changes have left there. */
export function rowsWithRemovals(changes: readonly Change[]): Set<string> {
  const last = new Map(changes.filter(({ what }) => what !== "repeated").map((change) => [pathOf(change.at), change]));
  const isGone = (change: Change): boolean => {
    const isLeft =
      change.what === "register" ? change.after.length > 0 : ["increment", "appended"].includes(change.what);
    const store = change.at.find();
    return isLeft && !(store && isAlive(store));
  };
  return new Set([...last.values()].filter(isGone).map(({ at }) => rowKey(at)));
}
