/**
 * A map of rows. Under each key stand a register that keeps concurrent writes, and a map of CRDTs for the fields that
 * merge in their own way.
 *
 * | a write holds               | which is                                                                            |
 * |-----------------------------|-------------------------------------------------------------------------------------|
 * | an object                   | a row, all of it as old as the write                                                |
 * | `[row, time, ...marks]`     | a row whose fields, also those that it lacks, are of that time unless a mark says:  |
 * | mark `field`                | the field was written, or taken out, with this write                                |
 * | mark `[field, time]`        | it was at that time                                                                 |
 * | mark `true`                 | a rebase must not make this write an insertion; readers ignore it                   |
 * | a second mark `true`        | it may, with the initial values of the omitted insertion                            |
 *
 * A field is its index among the keys of the row, or its name where the row lacks it. A field that a default filled in
 * gets its former time plus one half: it wins over the former value, and loses against every edit of that value.
 *
 * A write takes the place of all that its writer saw, so each holds the whole row. What was written concurrently is read
 * as one row: of each field the latest. Anything else under a key is no row, and not shown.
 */
import { isDeriving } from "../derived/derived.ts";
import type { Cursor } from "../kernel/cursor.ts";
import type { NestedMutator, Nesting, NestableType } from "../kernel/kernel-type.ts";
import { ABSENT, recordReader } from "../kernel/kept-reads.ts";
import { KIND_MAP, KIND_MVREGISTER } from "../kernel/kinds.ts";
import { mapAt } from "../kernel/map-view.ts";
import { liveDots, writeChildRegister } from "../kernel/register.ts";
import { clearMap, removeKey, repeatRemoval } from "../kernel/removal.ts";
import { repeat, repeatRemovals } from "../kernel/repeat.ts";
import { type MapStore, type RegisterDot, type RegisterStore, Sealed, type Store, inChain } from "../kernel/store.ts";
import { ROW_RULES } from "../rebase/rows.ts";
import { STAMP, type Stamped, readStamp, writeStamp } from "./schema-stamp.ts";
import { type StructFields, type StructMutator, type StructValue, struct } from "./struct.ts";
import type { Value } from "../value.ts";
import { isEqualValue } from "../value-equality.ts";
import { type StoredRow, type Version, isRecord, merge, rowOf, timeOf, versionOf } from "./row-version.ts";
import { kernelType } from "./on-kernel.ts";

export type { StoredRow };

/** Reads a map of rows. Keys come in no particular order. */
export interface RowMapView<Row> {
  /** Returns the frozen row. Without merged fields, it is the same object until it changes. */
  get(key: string): Row | undefined;
  /** Returns whether a key exists. */
  has(key: string): boolean;
  /** Iterates over the keys. */
  keys(): IterableIterator<string>;
  /** Iterates over the keys and values. */
  entries(): IterableIterator<[string, Row]>;
  /**
   * The highest schema version that has written, or 0.
   *
   * @internal For the other packages of this project.
   */
  schemaVersion?(): number;
}

/** Changes a map of rows. */
export interface RowMapMutator<Row, FieldMutator> extends RowMapView<Row> {
  /**
   * Replaces the plain fields of a row, and returns whether any differed. Only those are written, and on a client the
   * named ones whose value is unconfirmed. Throws a `TypeError` with the path of a value that cannot be stored.
   *
   * @param filled fields of an existing row that a default or a migration changed; they lose against a concurrent edit
   * @param named the fields that the caller means to write; by default all, also those that `row` lacks
   * @param needsRow whether the write must be set aside if the row's insertion is; `values`: it takes over that
   * insertion's initial values instead
   */
  set(
    key: string,
    row: StoredRow,
    filled?: readonly string[],
    named?: readonly string[],
    needsRow?: boolean | "values",
  ): boolean;
  /** Returns the mutators of a row's merged fields, which are visible once the row exists. */
  at(key: string): FieldMutator;
  /** Removes a row, with all its known writes, and returns whether it existed. */
  delete(key: string): boolean;
  /** Removes every row seen here. */
  clear(): void;
  /**
   * Makes this event also delete the rows whose unconfirmed deletion is refused.
   *
   * @internal For the other packages of this project.
   */
  repeatDeletions?(): void;
  /**
   * Records the writing schema version, and the lowest version that may write. Throws `UNSUPPORTED_VERSION` if a newer
   * version has closed the map to this one.
   */
  stamp(version: number, writableFrom: number): void;
}

/** What a reader makes of concurrent writes, or of one that holds dates or bytes: made once. */
const merged = new WeakMap<object, Version | typeof NO_ROW>();
const NO_ROW = Symbol("no row");

/** The row that writes make together. */
export function mergedRow(dots: readonly RegisterDot[]): StoredRow | undefined {
  return merge(dots)?.row;
}

/** The fields whose latest write was a default or a migration. */
export function filledFields(dots: readonly RegisterDot[]): string[] {
  return [...(merge(dots)?.times ?? [])].filter(([, time]) => !Number.isInteger(time)).map(([field]) => field);
}

/** Decodes again: a reader may have changed a date or bytes of the cached version in place. */
function storedVersion(register: RegisterStore): Version | undefined {
  const { value, more } = register;
  return more === undefined && !(value instanceof Sealed) ? versionOf(value, register.time) : merge(liveDots(register));
}

function cachedVersion(register: RegisterStore): Version | undefined {
  const place = register.more ?? (register.value as Sealed);
  let version = merged.get(place);
  if (version === undefined) merged.set(place, (version = storedVersion(register) ?? NO_ROW));
  return version === NO_ROW ? undefined : (version as Version);
}

/** What is read of a register; nearly always the very object that it holds. */
function readRow(register: RegisterStore): StoredRow | undefined {
  const { value } = register;
  if (register.more === undefined && !(value instanceof Sealed)) return rowOf(value);
  // A derived value must know its dates and bytes, and keeps the row itself.
  return (isDeriving() ? storedVersion(register) : cachedVersion(register))?.row;
}

/**
 * What to store so that the row reads as `row`; undefined when it does already.
 *
 * @param repeats whether to write a field although it is unchanged
 */
function written(
  seen: Version,
  row: StoredRow,
  filled?: readonly string[],
  repeats?: (field: string) => boolean,
): Value[] | undefined {
  const value: Value[] = [row, seen.base];
  const former = Object.keys(seen.row);
  let differs = false;
  let index = 0;
  let kept = 0;
  for (const field of Object.keys(row)) {
    const wasThere = former[index] === field || Object.hasOwn(seen.row, field);
    if (wasThere) kept++;
    if (wasThere && isEqualValue(row[field], seen.row[field]) && repeats?.(field) !== true) {
      const time = seen.times.get(field);
      if (time !== undefined) value.push([index, time]);
    } else {
      differs = true;
      value.push(filled?.includes(field) === true ? [index, filledTime(seen, field)] : index);
    }
    index++;
  }
  if (kept < former.length) {
    for (const field of former) {
      if (Object.hasOwn(row, field)) continue;
      value.push(filled?.includes(field) === true ? [field, filledTime(seen, field)] : field);
    }
    differs = true;
  }
  if (!differs && repeats === undefined) return undefined;
  for (const [field, time] of seen.times) {
    if (Object.hasOwn(row, field) || Object.hasOwn(seen.row, field)) continue;
    const isRepeated = repeats?.(field) === true;
    differs ||= isRepeated;
    value.push(isRepeated ? field : [field, time]);
  }
  return differs ? value : undefined;
}

function filledTime(seen: Version, field: string): number {
  return Math.floor(timeOf(seen, field)) + 0.5;
}

/** How the fields that merge in their own way are read and written. */
interface RowFields<FieldMutator> {
  bind(cursor: Cursor): FieldMutator;
  /** The row with them; the row itself where there are none. */
  complete(row: StoredRow, fields: MapStore | undefined): StoredRow;
}

class RowMapCursor<FieldMutator> implements RowMapMutator<StoredRow, FieldMutator> {
  readonly #cursor: Cursor;
  readonly #fields: RowFields<FieldMutator>;

  constructor(cursor: Cursor, fields: RowFields<FieldMutator>) {
    this.#cursor = cursor;
    this.#fields = fields;
  }

  get(key: string): StoredRow | undefined {
    return readChild(this.#fields, mapAt(this.#cursor)?.children.get(key));
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  *keys(): Generator<string, undefined, undefined> {
    for (const [key] of this.entries()) yield key;
    return undefined;
  }

  entries(): IterableIterator<[string, StoredRow]> {
    return readRows(this.#fields, mapAt(this.#cursor));
  }

  set(
    key: string,
    row: StoredRow,
    filled?: readonly string[],
    named?: readonly string[],
    needsRow?: boolean | "values",
  ): boolean {
    const transaction = this.#cursor.begin();
    if (!isRecord(row)) throw new TypeError("a row is an object of plain data by field");
    const register = registerOf(mapAt(this.#cursor)?.children.get(key));
    const seen = register && storedVersion(register);
    const changes = seen === undefined ? row : written(seen, row, filled);
    const from = seen && transaction.unconfirmedFrom;
    let value = changes;
    if (seen !== undefined && from !== undefined) {
      // A default has a fractional time, and stays a default.
      const repeats = (field: string, time = timeOf(seen, field)): boolean =>
        time >= from && Number.isInteger(time) && named?.includes(field) !== false;
      value =
        named === undefined && seen.base >= from
          ? [row, transaction.time, ...(needsRow ? [true, needsRow === "values"] : [])]
          : written(seen, row, filled, repeats);
    }
    if (changes !== undefined) writeChildRegister(this.#cursor, key, KIND_MVREGISTER, value);
    else if (value !== undefined)
      repeat(transaction, transaction.time, () => writeChildRegister(this.#cursor, key, KIND_MVREGISTER, value));
    return changes !== undefined;
  }

  at(key: string): FieldMutator {
    return this.#fields.bind(this.#cursor.child(key, KIND_MAP));
  }

  /** For refreshes and the functions in `loads`, which only programs with tables include. */
  get cursor(): Cursor {
    return this.#cursor;
  }

  schemaVersion(): number {
    return readStamp(mapAt(this.#cursor)).version;
  }

  delete(key: string): boolean {
    return removeKey(this.#cursor, key);
  }

  clear(): void {
    clearMap(this.#cursor);
  }

  repeatDeletions(): void {
    repeatRemovals(this.#cursor);
    // Only an event can take them over. This one changes nothing, under a key that no reader takes for a row.
    repeatRemoval(this.#cursor.child(STAMP, KIND_MAP), this.#cursor.begin(), "");
  }

  stamp(version: number, writableFrom: number): void {
    this.#cursor.begin();
    // A program without versions is one of the first, and leaves no stamp.
    if (version === 1 && writableFrom === 1 && mapAt(this.#cursor)?.children.has(STAMP) !== true) return;
    const own: Stamped = { version, writableFrom };
    writeStamp(this.#cursor, own);
  }
}

function registerOf(first: Store | undefined): RegisterStore | undefined {
  return inChain(first, KIND_MVREGISTER) as RegisterStore | undefined;
}

function readChild(fields: RowFields<unknown>, first: Store | undefined): StoredRow | undefined {
  const register = registerOf(first);
  const row = register === undefined ? undefined : readRow(register);
  return row === undefined ? undefined : fields.complete(row, inChain(first, KIND_MAP) as MapStore | undefined);
}

function* readRows(
  fields: RowFields<unknown>,
  map: MapStore | undefined,
): Generator<[string, StoredRow], void, undefined> {
  for (const [key, first] of map?.children ?? []) {
    const row = readChild(fields, first);
    if (row !== undefined) yield [key, row];
  }
}

const OPERATIONS = ["set", "get", "has", "delete", "clear"];

/** A map of rows, given how its fields that merge in their own way are shown. */
export function rowMapOf<FieldMutator>(
  fields: RowFields<FieldMutator>,
): NestableType<{ readonly [key: string]: StoredRow }, RowMapMutator<StoredRow, FieldMutator>, RowMapView<StoredRow>> {
  const nesting: Nesting<{ readonly [key: string]: StoredRow }, RowMapMutator<StoredRow, FieldMutator>> = {
    kind: KIND_MAP,
    bind: (cursor) => new RowMapCursor(cursor, fields),
    read: recordReader((map, key) => readChild(fields, map?.children.get(key)) ?? ABSENT),
    part: (map, key) => {
      const row = readChild(fields, map?.children.get(key));
      return row && { nesting: { read: () => row }, store: undefined };
    },
  };
  return kernelType<
    { readonly [key: string]: StoredRow },
    RowMapMutator<StoredRow, FieldMutator>,
    RowMapView<StoredRow>
  >("rowmap", nesting, OPERATIONS, ROW_RULES);
}

/** The result of {@link rowMap}. */
export type RowMap<Row, Fields extends StructFields> = NestableType<
  { readonly [key: string]: Row & StructValue<Fields> },
  RowMapMutator<Row & StructValue<Fields>, StructMutator<Fields>>,
  RowMapView<Row & StructValue<Fields>>
>;

/**
 * Returns the type of a map of rows, on which tables are built. A row is a plain object whose fields merge
 * independently, and is never partly present. A row that is updated concurrently with its removal keeps all plain
 * fields; its merged fields keep only what the removal had not seen.
 *
 * @param fields merged fields, such as `{ visits: pnCounter }`, which are read as part of the row and written with
 *   `at`; validated as by {@link struct}
 */
export function rowMap<Row = StoredRow, const Fields extends StructFields = Record<never, never>>(
  fields?: Fields,
): RowMap<Row, Fields> {
  const child = struct(fields ?? {});
  const { nesting } = child;
  const complete =
    fields === undefined || Object.keys(fields).length === 0
      ? (row: StoredRow): StoredRow => row
      : (row: StoredRow, store: MapStore | undefined): StoredRow =>
          Object.freeze({ ...row, ...(nesting.read(store) as StoredRow) });
  const type = rowMapOf({ bind: (cursor) => nesting.bind(cursor) as NestedMutator<typeof nesting>, complete });
  return { ...type, parts: { child } } as unknown as RowMap<Row, Fields>;
}
