import { checkNames } from "../option-names.ts";
import { lend } from "../derived/derived.ts";
import { Cursor } from "../kernel/cursor.ts";
import type { AnyNestableType, NestableType } from "../kernel/kernel-type.ts";
import { ABSENT, recordOf } from "../kernel/kept-reads.ts";
import { KIND_MAP } from "../kernel/kinds.ts";
import { mapAt } from "../kernel/map-view.ts";
import { type MapStore, type Store, inChain, isAlive } from "../kernel/store.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import { STAMP, type Stamped, StampingTransaction, readStamp, writeStamp } from "./schema-stamp.ts";
import { type StandardSchema, isStandardSchema } from "./standard-schema.ts";
import { type StructMutator, type StructValue, type StructView, checkFields, struct } from "./struct.ts";
import { isBytes, isDate, isPlainObject } from "../realm.ts";
import type { ValueOf } from "../type.ts";
import { type ValidatedRegister, validatedRegister } from "./validated-register.ts";
import { kernelType } from "./on-kernel.ts";

/** The declared fields: a CRDT type each, or a schema for a last-writer-wins register whose values it checks. */
export interface SchemaFields {
  readonly [field: string]: AnyNestableType | StandardSchema;
}

/** The CRDT type of each field. */
export type FieldTypes<Fields extends SchemaFields> = {
  readonly [Field in keyof Fields]: Fields[Field] extends AnyNestableType
    ? Fields[Field]
    : Fields[Field] extends StandardSchema<infer Input, infer Output>
      ? ValidatedRegister<Input, Output>
      : never;
};

/** The value of a `schemaMap`: every declared field. */
export type SchemaMapValue<Fields extends SchemaFields> = StructValue<FieldTypes<Fields>>;

/** Changes a `schemaMap`: a mutator for each field. */
export type SchemaMapMutator<Fields extends SchemaFields> = StructMutator<FieldTypes<Fields>> &
  StructView<FieldTypes<Fields>>;

/** Reads a `schemaMap`: a view of each field, as it was written under its current name and type. */
export type SchemaMapView<Fields extends SchemaFields> = StructView<FieldTypes<Fields>>;

/** The result of {@link schemaMap}. */
export interface SchemaMap<Fields extends SchemaFields> extends NestableType<
  SchemaMapValue<Fields>,
  SchemaMapMutator<Fields>,
  SchemaMapView<Fields>
> {
  /** The version of this schema. */
  readonly version: number;
}

/** Reads what an older schema wrote. */
export interface Migration<Fields extends SchemaFields, Previous extends AnyNestableType> {
  /** The schema before this one, which may have a migration of its own. */
  readonly from: Previous;
  /**
   * Returns the fields whose values differ from what was written under their current name and type. It must be pure and
   * fast, because it runs when the value is read after a change. Its result is frozen, and never stored.
   *
   * @param before the value under the older schema
   * @param written the fields that were written under their current name and type
   */
  readonly read: (
    before: ValueOf<Previous>,
    written: Partial<SchemaMapValue<Fields>>,
  ) => Partial<SchemaMapValue<Fields>>;
}

/** Options of {@link schemaMap}. */
export interface SchemaMapOptions<Fields extends SchemaFields, Previous extends AnyNestableType> {
  /** The schema version: at least 1, and higher than the version that it migrates from. */
  readonly version: number;
  /** A CRDT type or a Standard Schema for each field. */
  readonly fields: Fields;
  /**
   * The lowest version that may write to a map that this version has written to. Older programs get
   * `UNSUPPORTED_VERSION`, and can still read. Default 1.
   */
  readonly writableFrom?: number;
  /** How to read what the previous version wrote. Default: none. */
  readonly migration?: Migration<Fields, Previous>;
}

const cursors = new WeakMap<object, Cursor>();

/**
 * Returns the highest schema version that has written to a map, or 0.
 *
 * @param view the mutator or view of a `schemaMap`; anything else causes a `TypeError`
 */
export function writtenSchemaVersion(view: object): number {
  const cursor = cursors.get(view);
  if (cursor === undefined) throw new TypeError("not a mutator or a view of a schemaMap");
  return readStamp(mapAt(cursor)).version;
}

const OPTIONS: Readonly<Record<keyof SchemaMapOptions<SchemaFields, AnyNestableType>, true>> = {
  version: true,
  fields: true,
  writableFrom: true,
  migration: true,
};

function fieldTypes(fields: SchemaFields): Record<string, AnyNestableType> {
  checkFields(fields);
  const types: Record<string, AnyNestableType> = {};
  for (const [field, declared] of Object.entries(fields)) {
    if (field === STAMP) throw new TypeError(`the field name ${STAMP} is taken`);
    types[field] = isStandardSchema(declared) ? validatedRegister(declared) : declared;
  }
  return types;
}

function checkVersions(
  { version, writableFrom = 1 }: { readonly version: number; readonly writableFrom?: number },
  from: unknown,
): Stamped {
  if (!Number.isSafeInteger(version) || version < 1) {
    throw new RangeError(`the version of a schema must be a positive integer, not ${version}`);
  }
  if (!Number.isSafeInteger(writableFrom) || writableFrom < 1 || writableFrom > version) {
    throw new RangeError(`writableFrom is a version from 1 to ${version}, not ${writableFrom}`);
  }
  if (typeof from === "number" && from >= version) {
    throw new RangeError(`a migration to version ${version} cannot come from version ${from}`);
  }
  return { version, writableFrom };
}

/**
 * Returns the type of a versioned `struct` with validated values. A migration changes only how data is read, so
 * programs of several versions can use one map concurrently.
 *
 * A field with the same name and type keeps its value. A field whose type changes starts empty, and `migration.read`
 * combines it with the old one.
 *
 * @param options invalid versions cause a `RangeError`; a field `$schema`, a type that cannot be nested and an unknown
 *   option cause a `TypeError`
 */
export function schemaMap<const Fields extends SchemaFields, Previous extends AnyNestableType = AnyNestableType>(
  options: SchemaMapOptions<Fields, Previous>,
): SchemaMap<Fields> {
  checkNames("schemaMap", options, Object.keys(OPTIONS));
  const { migration } = options;
  if (migration !== undefined) checkNames("a migration", migration, ["from", "read"]);
  const own = checkVersions(options, (migration?.from as { readonly version?: unknown } | undefined)?.version);
  const types = fieldTypes(options.fields);
  const { nesting } = struct(types);
  const names = Object.keys(types);

  const bindStamping = (cursor: Cursor): SchemaMapMutator<Fields> => {
    const { state, transaction, kind, parent, key, recorder } = cursor;
    const stamping = transaction && new StampingTransaction(transaction, () => writeStamp(cursor, own));
    const place = new Cursor(state, stamping, kind, parent, key, recorder);
    place.guard = cursor.guard;
    // A new version may change the type of a field, and the versions then write side by side.
    place.mixesTypes = () => Math.max(own.version, readStamp(mapAt(cursor)).version) > 1;
    const bound = nesting.bind(place) as SchemaMapMutator<Fields>;
    cursors.set(bound, cursor);
    return bound;
  };
  const readMigrated = (store: Store | undefined): SchemaMapValue<Fields> => {
    const value = nesting.read(store) as SchemaMapValue<Fields>;
    if (migration === undefined) return value;
    const written = recordOf(names, (field) =>
      isWritten(store, field, types[field] as AnyNestableType) ? value[field] : ABSENT,
    );
    const migrated = migration.read(
      migration.from.nesting.read(store) as ValueOf<Previous>,
      written as Partial<SchemaMapValue<Fields>>,
    );
    return recordOf(names, (field) =>
      Object.hasOwn(migrated, field) ? keepable(migrated[field]) : value[field],
    ) as SchemaMapValue<Fields>;
  };
  const type = kernelType<SchemaMapValue<Fields>, SchemaMapMutator<Fields>, SchemaMapView<Fields>>(
    "struct",
    // A migration can compute each field from all the others.
    {
      kind: KIND_MAP,
      bind: bindStamping,
      read: readMigrated,
      part: migration ? undefined : nesting.part,
      hasFixedKeys: true,
    },
    [],
    NESTED_RULES,
  );
  return { ...type, version: own.version, parts: { fields: types } };
}

/** The map above keeps a migration's result, so no reader may change it. What is frozen already is a part of a derived value. */
function keepable(data: unknown): unknown {
  if (typeof data !== "object" || data === null || Object.isFrozen(data)) return data;
  if (isDate(data) || isBytes(data)) return lend(isDate(data) ? new Date(data) : new Uint8Array(data));
  if (Array.isArray(data)) return Object.freeze(data.map(keepable));
  if (!isPlainObject(data)) return data;
  return Object.freeze(Object.fromEntries(Object.entries(data).map(([key, item]) => [key, keepable(item)])));
}

function isWritten(store: Store | undefined, field: string, { nesting }: AnyNestableType): boolean {
  const child = inChain((store as MapStore | undefined)?.children.get(field), nesting.kind);
  return child !== undefined && isAlive(child);
}
