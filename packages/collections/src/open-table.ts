// What programs do with an open table, without its types.
import "@coppice/storage/dispose-symbols";
import type { StoredRow } from "@coppice/crdt";
import type { SignalOptions } from "@coppice/replication";
import { appendKey, dayAhead } from "./append-key.ts";
import { checkPut, checkUpdate } from "./checked-row.ts";
import { CollectionError } from "./error.ts";
import type { TableDefinition } from "./definition.ts";
import { type Query, type Reducer, ReducedQuery, RowsQuery } from "./query.ts";
import type { Range } from "./range.ts";
import { checkSameKey, keyOf, keyText, rowKeyText } from "./row-key.ts";
import type { TableStore } from "./store.ts";
import type { RowSource, WriteAllOptions } from "./table.ts";
import type { GroupMutator, TableGroup } from "./table-group.ts";
import type { AnyRow } from "./table-index.ts";
import type { RowChange, Selection, TableRows } from "./table-rows.ts";
import { type TableWrite, nothingWritten, transact, transactEach, writeRow, writeRows } from "./transaction.ts";
import { nextTurn } from "./turns.ts";

const ROWS_PER_TURN = 1000;

type AnyRange = Range<AnyRow>;

/** A handle on the rows of a store: what `Table` says, without its types. */
export class OpenTable {
  readonly name: string;
  readonly #held: TableStore;
  readonly #release: () => void;
  readonly #stops = new Set<() => void>();
  #isClosed = false;

  constructor(store: TableStore, release: () => void) {
    this.name = store.definition.name;
    this.#held = store;
    this.#release = release;
  }

  get #store(): TableStore {
    if (this.#isClosed) throw new CollectionError("CLOSED", `the table ${this.name} is closed`);
    return this.#held;
  }

  get definition(): TableDefinition {
    return this.#store.definition;
  }

  get size(): number {
    return this.#store.rows.rows.size;
  }

  get(key: unknown): AnyRow | undefined {
    const store = this.#store;
    const text = keyText(store.definition, key);
    const row = store.rows.rows.get(text);
    if (row === undefined) store.checkLoaded(text, key);
    return row;
  }

  getOrThrow(key: unknown): AnyRow {
    return this.get(key) ?? this.#notFound(key);
  }

  #notFound(key: unknown): never {
    throw new CollectionError("NOT_FOUND", `the table ${this.name} has no row ${JSON.stringify(key)}`);
  }

  has(key: unknown): boolean {
    return this.get(key) !== undefined;
  }

  rows(range: AnyRange = {}): IterableIterator<AnyRow> {
    const { rows } = this.#store;
    return iterate(rows, this.#held.select(range));
  }

  first(range: AnyRange = {}): AnyRow | undefined {
    const { rows } = this.#store;
    const selection = this.#held.select(range);
    const { order, bounds, reverse, filter, limit } = selection;
    if (!reverse && filter === undefined && limit > 0) {
      const key = order.keys.first(bounds);
      return key === undefined ? undefined : rows.rows.get(key);
    }
    for (const { row } of rows.scan(selection)) return row;
    return undefined;
  }

  query(range?: AnyRange): Query<readonly AnyRow[]>;
  query<Result>(range: AnyRange, reducer: Reducer<AnyRow, Result>): Query<Result>;
  query<Result>(range: AnyRange = {}, reducer?: Reducer<AnyRow, Result>): Query<readonly AnyRow[]> | Query<Result> {
    const store = this.#store;
    const selection = store.select(range);
    if (reducer === undefined) return new RowsQuery(store.rows, selection, store);
    if (range.limit === undefined) return new ReducedQuery(store.rows, selection, store, reducer);
    throw new CollectionError("INVALID_RANGE", "a reducer takes all rows of a range: leave out limit");
  }

  subscribe(fn: (changes: readonly RowChange[]) => void): () => void {
    if (typeof fn !== "function") throw new TypeError(`subscribe takes a function, not ${typeof fn}`);
    const stopWatching = this.#store.rows.watch(fn);
    const stop = (): void => {
      this.#stops.delete(stop);
      stopWatching();
    };
    this.#stops.add(stop);
    return stop;
  }

  put(input: AnyRow): TableWrite<AnyRow> {
    const store = this.#store;
    if (typeof input !== "object" || input === null) throw new TypeError(`a row is an object, not ${String(input)}`);
    const { definition, rows } = store;
    const row = checkPut(definition, input, (checked) => rows.rows.get(rowKeyText(definition, checked)));
    const text = rowKeyText(definition, row);
    return this.#write(store.groupOfRow(text, row), text, row);
  }

  /** Writes a whole row that was checked. */
  #write(group: TableGroup, text: string, row: StoredRow): TableWrite<AnyRow> {
    this.#checkUnique(row, text);
    return writeRow(group, text, true, (mutator) => mutator.set(text, row), theRow);
  }

  #checkUnique(row: AnyRow, text: string): void {
    const { definition, rows } = this.#held;
    for (const name of definition.unique) {
      const held = rows.rows.get(text);
      const index = rows.indexes.get(name);
      const [other] = index?.sharing(row, text, held) ?? [];
      if (other === undefined) continue;
      const key = JSON.stringify(keyOf(definition, rows.rows.get(other) ?? {}));
      throw new CollectionError(
        "NOT_UNIQUE",
        `the table ${this.name} has another row, ${key}, with that value of its unique index ${name}`,
      );
    }
  }

  update(key: unknown, changes: AnyRow | ((row: AnyRow) => AnyRow)): TableWrite<AnyRow> {
    const store = this.#store;
    const { group, held, text } = this.#find(key);
    const given = typeof changes === "function" ? changes(held) : changes;
    if (typeof given !== "object" || given === null) throw new TypeError("update takes an object of fields");
    const row = checkUpdate(store.definition, held, given);
    checkSameKey(store.definition, key, row);
    return this.#write(group, text, row);
  }

  /** A row to be changed, as its group has it by now. Throws `NOT_FOUND`. */
  #find(key: unknown): { readonly group: TableGroup; readonly held: AnyRow; readonly text: string } {
    const store = this.#store;
    const text = keyText(store.definition, key);
    const group = store.groupIfOpen(text, key);
    if (group === undefined) store.checkLoaded(text, key);
    const held = group?.refresh(text, "remote");
    return group === undefined || held === undefined ? this.#notFound(key) : { group, held, text };
  }

  change(key: unknown, fn: (fields: object) => void): TableWrite<AnyRow> {
    const { group, text } = this.#find(key);
    const changeFields = (mutator: GroupMutator): void => {
      const result: unknown = fn(mutator.at(text));
      if (!(result instanceof Promise)) return;
      result.catch(() => undefined);
      throw new TypeError("the callback of change() must be synchronous: it returned a promise");
    };
    return writeRow(group, text, false, changeFields, theRow);
  }

  append(input: AnyRow): TableWrite<AnyRow> {
    const { definition } = this.#store;
    const lead = definition.keyFields.slice(0, -1).map((field) => input[field]);
    const now = Date.now();
    const field = definition.keyFields.at(-1) as string;
    const range = { lte: dayAhead(now), reverse: true, limit: 1, ...(lead.length > 0 && { eq: lead as string[] }) };
    const last = this.first(range)?.[field];
    return this.put({ ...input, [field]: appendKey(now, typeof last === "string" ? last : undefined) });
  }

  delete(key: unknown): TableWrite<boolean> {
    const store = this.#store;
    const text = keyText(store.definition, key);
    if (!store.rows.rows.has(text)) store.checkLoaded(text, key);
    const group = store.groupIfOpen(text, key);
    if (group === undefined || !store.rows.rows.has(text)) return nothingWritten(store.node, false);
    return writeRow(
      group,
      text,
      true,
      (mutator) => mutator.delete(text),
      () => true,
    );
  }

  deleteAll(range: AnyRange): TableWrite<number> {
    const store = this.#store;
    if (typeof range !== "object" || range === null || Array.isArray(range)) {
      throw new CollectionError("INVALID_RANGE", "deleteAll takes a range; {} is all rows");
    }
    for (const name of ["filter", "limit"] as const) {
      if (!(name in range) || range[name] !== undefined) continue;
      throw new CollectionError("INVALID_RANGE", `${name} is undefined; leave it out to delete all rows of the range`);
    }
    const found = [...store.rows.scan(store.select(range))];
    if (found.length === 0) return nothingWritten(store.node, 0);
    const byGroup = new Map<TableGroup, string[]>();
    for (const { key, row } of found) addTo(byGroup, store.groupOfRow(key, row), key);
    const isAll = Object.keys(range).length === 0;
    return transact(() => {
      for (const [group, keys] of byGroup) {
        writeRows(group, (mutator, wrote) => {
          if (isAll) mutator.clear();
          for (const key of keys) {
            if (!isAll) mutator.delete(key);
            wrote(key);
          }
        });
      }
      return found.length;
    });
  }

  async putAll(source: RowSource<AnyRow>, options: WriteAllOptions = {}): Promise<number> {
    const { onProgress, signal } = options;
    let rows = 0;
    let turn: AnyRow[] = [];
    // Each turn makes an event in every partition: with few rows in each, the events cost more than the rows.
    const turnRows = (this.definition.partitions ?? 1) > 64 ? 4 * ROWS_PER_TURN : ROWS_PER_TURN;
    const write = async (): Promise<void> => {
      signal?.throwIfAborted();
      await transactEach(turn, (row) => this.put(row));
      rows += turn.length;
      turn = [];
      onProgress?.({ rows });
      await nextTurn();
    };
    if (Symbol.asyncIterator in source) {
      for await (const row of source) if (turn.push(row) === turnRows) await write();
    } else {
      // `for await` would make two promises for each row.
      for (const row of source) if (turn.push(row) === turnRows) await write();
    }
    if (turn.length > 0) await write();
    return rows;
  }

  async replaceAll(source: RowSource<AnyRow>, options: WriteAllOptions = {}): Promise<void> {
    const { onProgress, signal } = options;
    const { definition } = this.#store;
    const wanted = new Map<string, StoredRow>();
    let count = 0;
    for await (const input of source) {
      const row = checkPut(definition, input);
      wanted.set(rowKeyText(definition, row), row);
      if (++count % ROWS_PER_TURN > 0) continue;
      signal?.throwIfAborted();
      onProgress?.({ rows: count });
      await nextTurn();
    }
    signal?.throwIfAborted();
    await this.#replace(wanted);
    onProgress?.({ rows: count });
  }

  /** Makes the table hold these rows and no others. */
  #replace(wanted: ReadonlyMap<string, StoredRow>): TableWrite<void> {
    const store = this.#store;
    const changes = new Map<TableGroup, (readonly [string, StoredRow | undefined])[]>();
    for (const [key, row] of store.rows.rows) {
      if (!wanted.has(key)) addTo(changes, store.groupOfRow(key, row), [key, undefined]);
    }
    for (const [key, row] of wanted) addTo(changes, store.groupOfRow(key, row), [key, row]);
    return transact(() => {
      for (const [group, rows] of changes) {
        writeRows(group, (mutator, wrote) => {
          for (const [key, row] of rows) {
            if (row === undefined ? mutator.delete(key) : mutator.set(key, row)) wrote(key);
          }
        });
      }
      // Only now: values may have gone from one row to another.
      for (const [key, row] of wanted) this.#checkUnique(row, key);
    });
  }

  *conflicts(): Generator<readonly AnyRow[], undefined, undefined> {
    const { definition, rows } = this.#store;
    for (const name of definition.unique) {
      for (const keys of rows.indexes.get(name)?.conflicts() ?? []) {
        yield keys.map((key) => rows.rows.get(key)).filter((row) => row !== undefined);
      }
    }
    return undefined;
  }

  async synced(options: SignalOptions = {}): Promise<void> {
    await this.#store.synced(options.signal);
  }

  async drop(options: SignalOptions = {}): Promise<void> {
    const store = this.#store;
    await Promise.all([...store.groups].map((group) => store.node.delete(group.id, options)));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const stop of this.#stops) stop();
    this.#release();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** A row that was written is there. */
function theRow(row: AnyRow | undefined): AnyRow {
  return row as AnyRow;
}

function addTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

function* iterate(table: TableRows, selection: Selection): Generator<AnyRow, undefined, undefined> {
  for (const { row } of table.scan(selection)) yield row;
  return undefined;
}
