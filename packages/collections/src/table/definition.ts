import {
  type AnyCrdtType,
  type AnyNestableType,
  type RowMap,
  type StandardSchema,
  type StoredRow,
  type StructFields,
  type StructMutator,
  type StructValue,
  isStandardSchema,
  rowMap,
} from "@coppice/crdt";
import { checkNames } from "@coppice/storage/basics";

/** A value in an index. Missing values and `null` sort first, then booleans, numbers, dates and strings. */
export type IndexValue = string | number | bigint | boolean | Date | null | undefined | readonly IndexValue[];

/** The names of a row's fields. */
export type FieldOf<Row> = Extract<keyof Row, string>;

/** One field that tells the rows of a table apart, or several. */
export type KeyFields<Row> = FieldOf<Row> | readonly [FieldOf<Row>, ...FieldOf<Row>[]];

/** The key of a row: the value of its key field, or a list of them. */
export type KeyOf<Row, Fields> = Fields extends readonly unknown[]
  ? { readonly [Index in keyof Fields]: Row[Fields[Index] & keyof Row] }
  : Row[Fields & keyof Row];

/** The last field of a key: `append` fills it in. */
export type LastOf<Fields> = Fields extends readonly [...unknown[], infer Last] ? Last : Fields;

/** The source of an index: a field, several fields, or a function that returns any number of values for a row. */
export type IndexSource<Row> = FieldOf<Row> | readonly FieldOf<Row>[] | ((row: Readonly<Row>) => readonly IndexValue[]);

/** A row as it is read, including the values of its merged fields. */
export type CompleteRow<Row, Fields extends StructFields> = Readonly<Row> & StructValue<Fields>;

/** The mutators of a row's merged fields. */
export type FieldMutators<Fields extends StructFields> = StructMutator<Fields>;

/** Options of {@link defineTable}. */
export interface TableOptions<
  Input,
  Row,
  Key extends KeyFields<Row>,
  Fields extends StructFields,
  IndexName extends string,
> {
  /**
   * The table's name, which is the domain of its groups. Replication, rosters, storage and policies are configured by
   * domain.
   */
  readonly name: string;
  /** The field or fields that identify a row. Their values are non-empty strings or integers. */
  readonly key: Key;
  /**
   * A Standard Schema, such as one of Zod or Valibot, or {@link unchecked}. It validates local writes. Its output is
   * stored, and so must also be valid input.
   */
  readonly schema: StandardSchema<Input, Row>;
  /**
   * Merged fields, which are CRDTs, such as `{ visits: pnCounter }`. The schema does not include them. Default: none.
   */
  readonly fields?: Fields;
  /** Whether the values that a write has for merged fields initialize a new row; otherwise they are ignored. Default true. */
  readonly initialValues?: boolean;
  /** Indexes by name. They are local and rebuilt at each start, so adding one needs no migration. Default: none. */
  readonly indexes?: { readonly [Name in IndexName]: IndexSource<CompleteRow<Row, Fields>> };
  /** The names of indexes that refuse a value that another local row has. Default: none. */
  readonly unique?: readonly NoInfer<IndexName>[];
  /**
   * The number of groups over which rows are spread by hash, for more than about 20 000 rows. It cannot be changed
   * later. Default: one group.
   */
  readonly partitions?: number;
  /**
   * The first key field. Each of its values gets its own group, and a program opens those that it needs. Default: one
   * group.
   */
  readonly partitionBy?: Key extends readonly [infer First, ...unknown[]] ? First : never;
  /** Migrates a stored row as it is read. It must be pure; `update` does not store its result. Default: none. */
  readonly read?: (stored: StoredRow) => Row;
  /**
   * Whether writes preserve what other versions of the schema need. If false, `put`, `replaceAll` and imports remove the
   * stored fields that they are not given, and every write stores the result of `read` in place of the row. Default true.
   */
  readonly keepUnknownFields?: boolean;
  /** The version of the schema, from 1 on, for `writableFrom`. */
  readonly version?: number;
  /** The lowest schema version that may write to groups that this version has written to. Default 1. */
  readonly writableFrom?: number;
  /** Wraps the type of the table's groups. `(type) => sealed(type, keys)` encrypts the table. It cannot be changed later. */
  readonly wrap?: (type: AnyCrdtType) => AnyCrdtType;
}

/** The declaration of a table; {@link openTable} opens it on a node. */
export interface TableDefinition<
  Input = unknown,
  Row = unknown,
  Key = unknown,
  Fields extends StructFields = StructFields,
  IndexName extends string = string,
  Last = unknown,
> {
  readonly name: string;
  readonly keyFields: readonly string[];
  /** Whether keys are arrays, even with one element. */
  readonly isKeyList: boolean;
  readonly schema: StandardSchema<Input, Row>;
  readonly fields: Fields;
  readonly fieldNames: readonly string[];
  readonly hasInitialValues: boolean;
  readonly keepsUnknownFields: boolean;
  readonly type: RowMap<StoredRow, StructFields>;
  readonly indexes: ReadonlyMap<string, IndexSource<CompleteRow<Row, Fields>>>;
  readonly unique: ReadonlySet<string>;
  readonly partitions: number | undefined;
  readonly isPartitionedByKey: boolean;
  readonly read: ((stored: StoredRow) => Row) | undefined;
  readonly version: { readonly version: number; readonly writableFrom: number } | undefined;
  /** Whether programs get only copies of the rows, so that the table needs none to notice changes in place. */
  readonly isCopiedByReaders?: boolean;
  /** Exists only at the type level: the key's type, the name of its last field, and the names of the indexes. */
  readonly types?: readonly [Key, Last, IndexName];
}

const OPTIONS: Readonly<Record<keyof TableOptions<unknown, unknown, never, StructFields, string>, true>> = {
  name: true,
  key: true,
  schema: true,
  fields: true,
  initialValues: true,
  indexes: true,
  unique: true,
  partitions: true,
  partitionBy: true,
  read: true,
  keepUnknownFields: true,
  version: true,
  writableFrom: true,
  wrap: true,
};

const PARTITIONS_MAX = 65_536;

/**
 * Declares a table. Throws `TypeError` for an unknown option, a missing schema, an invalid key or index, or a field
 * type that cannot be nested. Throws `RangeError` for a number of partitions or a version that is out of range.
 *
 * @example
 * ```ts
 * import { createNode, pnCounter } from "coppice";
 * import { defineTable, openTable } from "coppice/collections";
 * import { z } from "zod";
 *
 * const posts = defineTable({
 *   name: "posts",
 *   key: "id",
 *   schema: z.object({ id: z.string(), author: z.string() }),
 *   fields: { likes: pnCounter }, // concurrent increments add up
 *   indexes: { author: "author" },
 * });
 * const node = await createNode({ types: [posts.type] });
 * const table = await openTable(node, posts);
 * table.put({ id: "p1", author: "ann" });
 * table.change("p1", ({ likes }) => likes.increment());
 * console.log(table.first({ by: "author", eq: "ann" })?.likes); // 1
 * await node.close();
 * ```
 */
export function defineTable<
  Input,
  Row,
  const Key extends KeyFields<Row>,
  const Fields extends StructFields = Record<never, never>,
  const IndexName extends string = never,
>(
  options: TableOptions<Input, Row, Key, Fields, IndexName>,
): TableDefinition<Input, Row, KeyOf<Row, Key>, Fields, IndexName, LastOf<Key>> {
  checkNames("defineTable", options, OPTIONS);
  const { name, key, schema, fields = {} as Fields, partitions, partitionBy, read } = options;
  if (typeof name !== "string" || name === "") throw new TypeError("a table needs a name");
  if (!isStandardSchema(schema)) throw new TypeError(`the table ${name} needs a schema, such as z.object({ … })`);
  const keyFields: readonly string[] = typeof key === "string" ? [key] : checkKeyFields(name, key);
  checkPartitions(name, partitions, partitionBy, keyFields);
  const indexes = new Map<string, IndexSource<CompleteRow<Row, Fields>>>(Object.entries(options.indexes ?? {}));
  for (const [index, source] of indexes) checkIndex(index, source);
  const unique = new Set<string>(options.unique);
  for (const index of unique) {
    if (!indexes.has(index)) throw new TypeError(`unique names ${index}, which is not an index of ${name}`);
  }
  return Object.freeze({
    name,
    keyFields,
    isKeyList: typeof key !== "string",
    schema,
    fields,
    fieldNames: Object.keys(fields),
    hasInitialValues: options.initialValues !== false,
    keepsUnknownFields: options.keepUnknownFields !== false,
    type: wrapped(
      name,
      rowMap<StoredRow, StructFields>(fields as Readonly<Record<string, AnyNestableType>>),
      options.wrap,
    ),
    indexes,
    unique,
    partitions,
    isPartitionedByKey: partitionBy !== undefined,
    read,
    version: checkVersion(options.version, options.writableFrom),
  });
}

/** A wrapped type has the mutators, views and values of the plain one, which is all that a table uses. */
function wrapped<Type extends AnyCrdtType>(name: string, type: Type, wrap: unknown): Type {
  if (wrap === undefined) return type;
  const result = typeof wrap === "function" ? (wrap(type) as Partial<Type> | undefined) : undefined;
  if (typeof result?.mutator === "function") return result as Type;
  throw new TypeError(
    `wrap of the table ${name} is a function that returns a type, such as (type) => sealed(type, keys)`,
  );
}

function checkKeyFields(name: string, key: unknown): readonly string[] {
  const isList = Array.isArray(key) && key.length > 0 && key.every((field) => typeof field === "string");
  if (isList && new Set(key).size === key.length) return [...(key as readonly string[])];
  throw new TypeError(`the key of the table ${name} must be a field, or a list of distinct fields`);
}

function checkIndex(index: string, source: unknown): void {
  if (typeof source === "function" || typeof source === "string") return;
  if (Array.isArray(source) && source.length > 0 && source.every((field) => typeof field === "string")) return;
  throw new TypeError(`the index ${index} must be a field, a list of fields, or a function`);
}

function checkPartitions(name: string, count: number | undefined, by: unknown, keyFields: readonly string[]): void {
  if (by !== undefined) {
    if (count !== undefined) throw new TypeError(`the table ${name} has partitions or partitionBy, not both`);
    if (by !== keyFields[0] || keyFields.length < 2) {
      throw new TypeError(`partitionBy must be the first of several key fields of the table ${name}`);
    }
  }
  if (count === undefined) return;
  if (!Number.isSafeInteger(count) || count < 2 || count > PARTITIONS_MAX) {
    throw new RangeError(`partitions must be an integer from 2 to ${PARTITIONS_MAX}, not ${count}`);
  }
}

function checkVersion(
  version: number | undefined,
  writableFrom: number = 1,
): { readonly version: number; readonly writableFrom: number } | undefined {
  if (version === undefined && writableFrom === 1) return undefined;
  const isVersion = Number.isSafeInteger(version) && (version as number) >= 1;
  if (version === undefined || !isVersion || !(writableFrom >= 1 && writableFrom <= version)) {
    throw new RangeError("the version of a schema must be a positive integer, and writableFrom must not exceed it");
  }
  return { version, writableFrom };
}

/**
 * Returns a schema that accepts every row unchanged.
 *
 * @example
 * ```ts
 * import { defineTable, unchecked } from "coppice/collections";
 *
 * // The compiler checks the rows; nothing does at run time.
 * const tags = defineTable({ name: "tags", key: "id", schema: unchecked<{ id: string; color: string }>() });
 * console.log(tags.name); // tags
 * ```
 */
export function unchecked<Row extends object>(): StandardSchema<Row, Row> {
  return { "~standard": { version: 1, vendor: "coppice", validate: (value) => ({ value: value as Row }) } };
}
