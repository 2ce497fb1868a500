// Finds the rows that a step has moved from one key of a table to another.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import type { Change, RegisterChange } from "./changes.ts";
import { isStamp } from "./revert-register.ts";

/** The register of a row, under its former key and under its new one. */
export interface Move {
  readonly from: Cursor;
  readonly to: Cursor;
}

/** The key of the row that a change concerns. */
export function rowKey(at: Cursor): string {
  return at.parent?.parent === undefined ? at.key : rowKey(at.parent);
}

function insertsOrDeletes(change: Change): change is RegisterChange {
  const { at } = change;
  if (change.what !== "register" || at.kind !== KIND_MVREGISTER || at.parent?.parent !== undefined) return false;
  return change.before.length > 0 !== change.after.length > 0 && !isStamp(at);
}

/** A move is a deletion and an insertion in one step, whose keys differ only in the partition, or whose rows differ only in the key. */
export class Moves {
  readonly #keyFields: readonly string[];
  /** The insertions and deletions of the current write, by key. */
  readonly #open = new Map<string, RegisterChange>();
  readonly #rows = new WeakMap<Change, object | undefined>();

  constructor(keyFields: readonly string[]) {
    this.#keyFields = keyFields;
  }

  recorded(change: Change): void {
    if (insertsOrDeletes(change)) this.#open.set(change.at.key, change);
  }

  /** The table has written a row. Only it knows when a row's merged fields are complete. */
  wrote(key: string, before: object | undefined, after: object | undefined): void {
    const change = this.#open.get(key);
    if (change !== undefined) this.#rows.set(change, after ?? before);
    this.#open.delete(key);
  }

  in(changes: readonly Change[]): Move[] {
    // Each second one takes back the one before it.
    const net = new Map<string, RegisterChange>();
    for (const change of changes.filter(insertsOrDeletes))
      if (!net.delete(change.at.key)) net.set(change.at.key, change);
    const deleted = new Set([...net.values()].filter(({ after }) => after.length === 0));
    const inserted = new Set([...net.values()].filter(({ after }) => after.length > 0));
    if (deleted.size === 0 || inserted.size === 0) return [];
    const sameRest = pair(deleted, inserted, withoutPartition, (from, to) => from.state !== to.state);
    return [
      ...sameRest,
      ...pair(
        deleted,
        inserted,
        (change) => this.#contentOf(change),
        () => true,
      ),
    ];
  }

  /** Undefined for a row that consists of its key: any two of those would be equal. */
  #contentOf(change: Change): string | undefined {
    const fields = Object.entries(this.#rows.get(change) ?? {}).filter(([name]) => !this.#keyFields.includes(name));
    if (fields.length === 0) return undefined;
    fields.sort(([a], [b]) => (a < b ? -1 : 1));
    return JSON.stringify(fields, (_, value: unknown) => (typeof value === "bigint" ? `${value}n` : value));
  }
}

/** The first field of a key names the partition, and the rest follows a separator. */
function withoutPartition({ at: { key } }: Change): string | undefined {
  return key.includes("\0") ? key.slice(key.indexOf("\0")) : undefined;
}

/** Takes the changes that have the same name out of the two sets. */
function pair(
  deleted: Set<RegisterChange>,
  inserted: Set<RegisterChange>,
  nameOf: (change: Change) => string | undefined,
  mayPair: (from: Cursor, to: Cursor) => boolean,
): Move[] {
  const byName = new Map<string | undefined, RegisterChange[]>();
  for (const change of [...deleted].toReversed()) {
    const name = nameOf(change);
    if (name !== undefined && !byName.get(name)?.push(change)) byName.set(name, [change]);
  }
  return [...inserted].flatMap((to) => {
    const from = byName.get(nameOf(to))?.pop();
    if (from === undefined || !mayPair(from.at, to.at)) return [];
    deleted.delete(from);
    inserted.delete(to);
    return { from: from.at, to: to.at };
  });
}
