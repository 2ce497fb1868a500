/// <reference lib="esnext.disposable" preserve="true" />
import type { BaseNode, SignalOptions } from "@coppice/replication";
import type { StructFields } from "@coppice/crdt";
import type { CompleteRow, FieldMutators, TableDefinition } from "./definition.ts";
import { OpenTable } from "./open-table.ts";
import type { Query, Reducer } from "./query.ts";
import type { Range } from "./range.ts";
import { type OpenTableOptions, nodeTables } from "./store.ts";
import type { RowChange } from "./table-rows.ts";
import type { TableWrite } from "./transaction.ts";

/** The changes that `update` takes: some fields; `undefined` takes one out. */
export type RowUpdate<Input> = { readonly [Field in keyof Input]?: Input[Field] | undefined };

/** How many rows were written so far. */
export interface WriteProgress {
  readonly rows: number;
}

/** Options of `putAll` and `replaceAll`. */
export interface WriteAllOptions extends SignalOptions {
  /** Called after each turn. */
  readonly onProgress?: (progress: WriteProgress) => void;
}

/** Rows from anywhere. */
export type RowSource<Input> = Iterable<Input> | AsyncIterable<Input>;

/**
 * A table on one node, in memory: everything but what says otherwise is synchronous, and all reads between two writes are
 * of one moment. Writes are applied at once, and reach the other nodes behind.
 *
 * After `close` everything throws `CollectionError` `CLOSED`. Writing throws what a replica's `mutate` throws, too.
 */
export interface Table<
  Row,
  Input,
  Key,
  Fields extends StructFields = Record<never, never>,
  IndexName extends string = never,
  Last = unknown,
> extends Disposable {
  readonly name: string;
  readonly size: number;
  /** The row of a key, frozen: the same object until it changes. Throws `INVALID_KEY`, `NOT_LOADED`. */
  get(key: Key): Row | undefined;
  /** The same; throws `NOT_FOUND` where there is none. */
  getOrThrow(key: Key): Row;
  has(key: Key): boolean;
  /**
   * The rows of a range, in its order, each as it is at its turn: write meanwhile as you like. Without a range all of them,
   * by key. Throws `INVALID_RANGE`.
   */
  rows(range?: Range<Row, IndexName>): IterableIterator<Row>;
  /** The first row of a range. */
  first(range?: Range<Row, IndexName>): Row | undefined;
  /** The rows of a range as a result that stays up to date; it is patched, and never made anew while it is watched. */
  query(range?: Range<Row, IndexName>): Query<readonly Row[]>;
  /** What a reducer makes of the rows of a range, such as `count` and `sum`, likewise. It takes no `limit`. */
  query<Result>(range: Range<Row, IndexName>, reducer: Reducer<Row, Result>): Query<Result>;
  /**
   * Calls `fn` with the rows that changed: before a write returns, and for what peers sent once all of a turn is there.
   * Returns how to stop.
   */
  subscribe(fn: (changes: readonly RowChange<Row, Key>[]) => void): () => void;
  /**
   * Makes a row equal to this one; only the fields that differ count as written. Throws `CrdtError` `INVALID_VALUE` where
   * the schema refuses it, `NOT_UNIQUE` where another row has a unique value, `NOT_LOADED`.
   */
  put(row: Input): TableWrite<Row>;
  /** Changes some fields of a row, given or as a function makes them of it. Throws `NOT_FOUND`, and as `put` does. */
  update(key: Key, changes: RowUpdate<Input> | ((row: Row) => RowUpdate<Input>)): TableWrite<Row>;
  /** Changes the fields of a row that merge in their own way. Throws `NOT_FOUND`. */
  change(key: Key, fn: (fields: FieldMutators<Fields>) => void): TableWrite<Row>;
  /**
   * Puts a row under a new key behind all that are here: the last key field is made of the time, and of random characters.
   */
  append(row: Omit<Input, Last & keyof Input>): TableWrite<Row>;
  /** Deletes a row; whether it was there. */
  delete(key: Key): TableWrite<boolean>;
  /** Deletes the rows of a range, all or nothing; returns how many. `{}` empties the table. */
  deleteAll(range: Range<Row, IndexName>): TableWrite<number>;
  /** Puts many rows, in turns of a thousand, or on a client fewer large ones, each of which is awaited; resolves to how many. */
  putAll(rows: RowSource<Input>, options?: WriteAllOptions): Promise<number>;
  /**
   * Makes the table equal to `rows`: reads all of them aside first, so that a source that fails changes nothing, then writes
   * what differs, all or nothing. On a client it rejects with `LIMIT_EXCEEDED` if that is above `clientMessageBytesMax`.
   */
  replaceAll(rows: RowSource<Input>, options?: WriteAllOptions): Promise<void>;
  /** Rows that share a unique value, because they were written on nodes that did not see each other. */
  conflicts(): IterableIterator<readonly Row[]>;
  /** Resolves once the table was compared with a peer, or there is none: then a row that is not here is nowhere. */
  synced(options?: SignalOptions): Promise<void>;
  /** Deletes the table's open groups on every node. `openTable` with `recreate` begins them anew. */
  drop(options?: SignalOptions): Promise<void>;
  /** Ends this handle, and its subscriptions. */
  close(): void;
}

/** The table that {@link openTable} gives of a definition, to declare parameters and fields by. */
export type TableOf<Definition> =
  Definition extends TableDefinition<infer Input, infer Row, infer Key, infer Fields, infer IndexName, infer Last>
    ? Table<CompleteRow<Row, Fields>, Input, Key, Fields, IndexName, Last>
    : never;

/**
 * Opens a table on a node; resolves once all that is stored here is loaded. Handles are counted: what several have open is
 * in memory once.
 *
 * Rejects as `Node.open` does, `GROUP_DELETED` among it unless `recreate`; with `LAYOUT_CONFLICT` when the rows here were
 * written with other partitions; on abort with the signal's reason.
 */
export async function openTable<Input, Row, Key, Fields extends StructFields, IndexName extends string, Last>(
  node: BaseNode,
  definition: TableDefinition<Input, Row, Key, Fields, IndexName, Last>,
  options: OpenTableOptions = {},
): Promise<Table<CompleteRow<Row, Fields>, Input, Key, Fields, IndexName, Last>> {
  const tables = nodeTables(node);
  const shared = await tables.open(definition as unknown as TableDefinition, options);
  const table = new OpenTable(shared.store, () => tables.release(shared));
  return table as unknown as Table<CompleteRow<Row, Fields>, Input, Key, Fields, IndexName, Last>;
}
