import { deleteKey, isEqualValue } from "@coppice/crdt";
import type { Origin } from "@coppice/replication";
import type { TableDefinition } from "./definition.ts";
import { exactCopyOf } from "../copy-of.ts";
import { CollectionError } from "../error.ts";
import { type Bounds, type Range, boundsOf } from "../order/range.ts";
import { keyOf } from "../order/row-key.ts";
import { type Follower, Followers } from "./followers.ts";
import { type AnyRow, KeyOrder, type Order, TableIndex } from "./table-index.ts";

/** An inserted, updated or deleted row. */
export interface RowChange<Row = unknown, Key = unknown> {
  readonly key: Key;
  /** The previous row; undefined for an insertion. */
  readonly before: Row | undefined;
  /** The current row; undefined for a deletion. */
  readonly after: Row | undefined;
  /** `local`: written on this node; `remote`: received from a peer. */
  readonly origin: Origin;
}

interface NotedChange {
  readonly before: AnyRow | undefined;
  readonly origin: Origin;
}

/** A range that was read: in which order, and from where to where. */
export interface Selection {
  readonly order: Order;
  readonly bounds: Bounds;
  readonly reverse: boolean;
  readonly limit: number;
  readonly filter: ((row: AnyRow) => boolean) | undefined;
}

/**
 * The rows of a table in memory, as all that reads them sees them: by key, in order, and by index. They move on together,
 * row by row; whoever follows is told once all that belongs together has.
 */
export class TableRows {
  readonly definition: TableDefinition;
  readonly rows: Map<string, AnyRow> = new Map();
  readonly indexes: ReadonlyMap<string, TableIndex>;
  /** Rises whenever a row moves on. */
  version = 0;
  /** For each row with dates or bytes, which a program can change in place: the row as it is stored. */
  #originals: WeakMap<AnyRow, AnyRow> | undefined;
  /** Made at the first ordered read. */
  #keyOrder: KeyOrder | undefined;
  readonly #followers = new Followers((fn) => this.guard(fn));
  readonly #watchers = new Set<{ readonly fn: (changes: readonly RowChange[]) => void }>();
  /** Those that watch one row, by its key. Has no empty set. */
  readonly #rowWatchers = new Map<string, Set<() => void>>();
  /** What followers have not seen yet. */
  #moved = new Map<string, AnyRow | undefined>();
  /** What watchers were not told yet. Kept apart, so that they hear nothing of what was read and then taken back. */
  #changed = new Map<string, NotedChange>();
  #isTelling = false;
  /** Tells the operator what a function of the program has thrown where nobody could catch it. */
  readonly report: (error: unknown) => void;

  constructor(definition: TableDefinition, report: (error: unknown) => void) {
    this.definition = definition;
    this.indexes = new Map([...definition.indexes].map(([name, source]) => [name, new TableIndex(source)]));
    this.report = report;
  }

  /** A copy of a row for the program; {@link intact} restores it. */
  lend(row: AnyRow): AnyRow {
    const copy = exactCopyOf(row);
    (this.#originals ??= new WeakMap()).set(copy, row);
    return copy;
  }

  /** A row as the indexes and queries saw it: the same object, unless the program has changed it in place. */
  intact(row: AnyRow | undefined): AnyRow | undefined {
    const original = row && this.#originals?.get(row);
    return original === undefined || isEqualValue(original, row) ? row : this.lend(original);
  }

  /** Puts a row as it is now, or none, in place of what was there, and returns that. */
  set(key: string, after: AnyRow | undefined, origin: Origin): AnyRow | undefined {
    const shown = this.rows.get(key);
    if (shown === after) return shown;
    const before = this.intact(shown);
    if (after === undefined) deleteKey(this.rows, key);
    else this.rows.set(key, after);
    this.version++;
    if (before === undefined) this.#keyOrder?.keys.add(key, key);
    else if (after === undefined) this.#keyOrder?.keys.delete(key);
    for (const index of this.indexes.values()) index.move(key, before, after);
    if (!this.#followers.isEmpty && !this.#moved.has(key)) this.#moved.set(key, before);
    const isWatched = this.#watchers.size > 0 || this.#rowWatchers.has(key);
    if (isWatched && !this.#changed.has(key)) this.#changed.set(key, { before, origin });
    return before;
  }

  /** Prepares for the rows of many groups: see `OrderedKeys.gather`. */
  gather(): void {
    for (const { keys } of this.indexes.values()) keys.gather();
  }

  /** The rows of one of them are there. */
  endRun(): void {
    for (const { keys } of this.indexes.values()) keys.endRun();
  }

  /** All are there. */
  async order(): Promise<void> {
    for (const { keys } of this.indexes.values()) await keys.settle();
  }

  /** Shows followers all that has moved. */
  settle(): void {
    if (this.#moved.size === 0) return;
    const moved = this.#moved;
    this.#moved = new Map();
    this.#followers.show(moved, this.rows);
  }

  /** Whether `tell` has anything to do. */
  get hasNews(): boolean {
    return this.#moved.size > 0 || this.#changed.size > 0 || this.#followers.hasUntold;
  }

  /** Tells of all that has moved since the last time. What is changed by those who are told is told after that. */
  tell(): void {
    if (this.#isTelling) return;
    this.#isTelling = true;
    try {
      while (this.hasNews) {
        this.settle();
        if (this.#changed.size > 0) this.#tellWatchers();
        this.#followers.tell();
      }
    } finally {
      this.#isTelling = false;
    }
  }

  #tellWatchers(): void {
    const changes: RowChange[] = [];
    const keys: string[] = [];
    for (const [key, { before, origin }] of this.#changed) {
      const after = this.rows.get(key);
      const row = after ?? before;
      // What was taken back, or came and went, is no change.
      if (before === after || row === undefined) continue;
      changes.push({ key: keyOf(this.definition, row), before, after, origin });
      if (this.#rowWatchers.has(key)) keys.push(key);
    }
    this.#changed = new Map();
    if (changes.length > 0) for (const { fn } of this.#watchers) this.guard(() => fn(changes));
    for (const key of keys) for (const fn of this.#rowWatchers.get(key) ?? []) this.guard(fn);
  }

  /** Calls a function of the program, whose failure must not keep others from their turn. */
  guard(fn: () => void): void {
    try {
      fn();
    } catch (error) {
      this.report(error);
    }
  }

  /** Calls `fn` with what changes, from now on; returns how to stop. */
  watch(fn: (changes: readonly RowChange[]) => void): () => void {
    const watcher = { fn };
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /** Calls `fn` when one row changes, from now on; returns how to stop. */
  watchRow(key: string, fn: () => void): () => void {
    const watchers = this.#rowWatchers.get(key) ?? new Set();
    const watcher = (): void => fn();
    this.#rowWatchers.set(key, watchers.add(watcher));
    return () => {
      if (watchers.delete(watcher) && watchers.size === 0) this.#rowWatchers.delete(key);
    };
  }

  /** Lets a follower see what moves within its reach in an order, from now on; returns how to stop. */
  follow(order: Order, follower: Follower): () => void {
    this.settle();
    return this.#followers.add(order, follower);
  }

  /** What a range takes. Throws `INVALID_RANGE`. */
  select(range: Range<never>): Selection {
    const { by, reverse = false, limit = Number.POSITIVE_INFINITY, filter } = range;
    const order = by === undefined ? this.#byKey() : this.indexes.get(by);
    if (order === undefined) {
      const names = [...this.indexes.keys()].join(", ") || "none";
      throw new CollectionError(
        "INVALID_RANGE",
        `the table ${this.definition.name} has no index ${by}; there are ${names}`,
      );
    }
    const bounds = boundsOf(range, by === undefined ? this.definition.keyFields.length : undefined);
    return { order, bounds, reverse, limit, filter: filter as Selection["filter"] };
  }

  #byKey(): KeyOrder {
    return (this.#keyOrder ??= new KeyOrder(this.rows.keys()));
  }

  /** The rows of a selection, with their keys and places in it, each as it is at its turn. */
  *scan({ order, bounds, reverse, limit, filter }: Selection): Generator<ScannedRow, void, undefined> {
    let left = limit;
    if (left === 0) return;
    const seen = order.isRepeated ? new Set<string>() : undefined;
    for (const [place, key] of order.keys.scan(bounds, reverse)) {
      const row = this.rows.get(key);
      if (row === undefined || (filter !== undefined && !filter(row))) continue;
      if (seen?.has(key)) continue;
      seen?.add(key);
      yield { row, key, place };
      if (--left === 0) return;
    }
  }
}

/** A row where a selection has it. */
export interface ScannedRow {
  readonly row: AnyRow;
  readonly key: string;
  readonly place: string;
}
