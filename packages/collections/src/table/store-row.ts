// Stores a validated row, and enforces the rules that depend on the table's content: unique indexes and merged fields.
import {
  type AnyNestableType,
  CrdtError,
  type StoredRow,
  type Transaction,
  Writer,
  createActor,
  fromJSON,
  isEqualValue,
  noteLoad,
  refreshRow,
} from "@coppice/crdt";
import { internalsOf } from "@coppice/replication/internal";
import { CollectionError } from "../error.ts";
import { keyOf } from "../order/row-key.ts";
import type { RowWrite } from "./checked-row.ts";
import type { TableDefinition } from "./definition.ts";
import { enclosesEdits } from "./load-source.ts";
import { readOrStored, without } from "./read-row.ts";
import type { GroupMutator, TableGroup } from "./table-group.ts";
import type { AnyRow } from "./table-index.ts";
import type { TableRows } from "./table-rows.ts";
import { noteMergedValues } from "./transaction.ts";

/**
 * Writes a row, or throws without writing any of it; returns whether it differed.
 *
 * @param checksUnique false if the caller calls {@link checkUnique} after all of its writes
 */
export function storeRow(
  group: TableGroup,
  mutator: GroupMutator,
  key: string,
  write: RowWrite,
  checksUnique: boolean,
): boolean {
  const { table } = group;
  const { definition } = table;
  const { row, filled, named, merged, load, restarts = false } = write;
  const typeOf = (field: string): AnyNestableType => definition.fields[field] as AnyNestableType;
  const initial = merged && initialValues(group, restarts ? undefined : mutator.get(key), merged);
  if (checksUnique && definition.unique.size > 0) {
    const held = table.intact(table.rows.get(key));
    checkUnique(table, key, rowAfter(definition, write, restarts ? undefined : held), held);
  }
  // An existing row ignores the initial values, so this write can replace a refused insertion only if that had the same ones.
  const needsRow =
    group.isJudged &&
    Object.entries(merged ?? {}).some(([field, value]) => !isEqualValue(value, emptyValue(typeOf(field))));
  // An empty value may be the result of a write, too.
  if (merged !== undefined) noteMergedValues();
  const shown = needsRow ? mutator.get(key) : undefined;
  const isRepeated = shown && Object.entries(merged ?? {}).every(([field, value]) => isEqualValue(value, shown[field]));
  let differs = mutator.set(key, row as StoredRow, filled, named, isRepeated ? "values" : needsRow);
  if (restarts) {
    // Only a deletion resets every type of field. The write above has shown that the row can be stored.
    mutator.delete(key);
    differs = mutator.set(key, row as StoredRow);
  }
  if (!differs && group.expires) refreshRow(mutator, key);
  if (initial === undefined) return differs;
  const fields = mutator.at(key);
  for (const [field, value] of initial) fromJSON(typeOf(field), fields[field], value);
  if (load !== undefined && !Array.from(initial.keys(), typeOf).some(enclosesEdits))
    noteLoad(mutator, key, load.source.id, group.events, load.repeats);
  return differs;
}

/**
 * Whether {@link storeRow} would change nothing; if so, it raises the same notice. It only reads, so it also works in a
 * group that this node may not write to.
 */
export function isNeedless(group: TableGroup, key: string, { row, merged, restarts }: RowWrite): boolean {
  const stored = restarts === true ? undefined : group.stored(key);
  if (stored === undefined || !isEqualValue(without(stored, group.table.definition.fieldNames), row)) return false;
  if (merged !== undefined) initialValues(group, stored, merged);
  return true;
}

/** The row that a program will read after a write to the row `held`. */
export function rowAfter(definition: TableDefinition, { row, merged }: RowWrite, held: AnyRow | undefined): AnyRow {
  const source = held ?? merged;
  const values = Object.entries(definition.fields).map(([field, type]) => [field, source?.[field] ?? emptyValue(type)]);
  return readOrStored(definition, values.length === 0 ? row : { ...row, ...Object.fromEntries(values) });
}

/** Throws `NOT_UNIQUE` if `row` has a unique value that `former` lacked and that another row has. */
export function checkUnique(table: TableRows, key: string, row: AnyRow | undefined, former: AnyRow | undefined): void {
  if (row === undefined) return;
  const { definition, indexes, rows } = table;
  for (const name of definition.unique) {
    const [other] = indexes.get(name)?.sharing(row, key, former) ?? [];
    if (other !== undefined) throw notUnique(definition, name, rows.get(other) ?? {});
  }
}

/** The error for a value of a unique index that the row `other` has. */
export function notUnique(definition: TableDefinition, index: string, other: AnyRow): CollectionError {
  const otherKey = JSON.stringify(keyOf(definition, other));
  return new CollectionError(
    "NOT_UNIQUE",
    `the table ${definition.name} has another row, ${otherKey}, with that value of its unique index ${index}`,
  );
}

function emptyValue(type: AnyNestableType): unknown {
  return type.nesting.read(undefined);
}

/** Tables whose operator was notified of an ignored value. */
const notified = new WeakSet<TableRows>();

/**
 * The values with which the merged fields of a new row start. An existing row ignores them: they usually come from a
 * copy of the row that was read earlier, and writing them would take back the increments made since.
 */
function initialValues(group: TableGroup, held: AnyRow | undefined, merged: AnyRow): Map<string, unknown> | undefined {
  const { name, fields } = group.table.definition;
  const values = new Map<string, unknown>();
  for (const [field, value] of Object.entries(merged)) {
    const type = Object.hasOwn(fields, field) ? fields[field] : undefined;
    if (type === undefined) {
      const message = `the process that owns the storage does not know the field ${field} of ${name}: upgrade it`;
      throw new CrdtError("UNSUPPORTED_VERSION", message);
    }
    if (held === undefined) {
      if (!isEqualValue(value, emptyValue(type))) values.set(field, checkInitial(type, value, `${name}.${field}`));
    } else if (!isEqualValue(value, held[field]) && !notified.has(group.table)) {
      notified.add(group.table);
      const message = `a write to an existing row of the table ${name} had another value for the merged field ${field}, which was ignored; use change() for that field`;
      internalsOf(group.node).notice("FIELD_IGNORED", message, group.id);
    }
  }
  return values.size === 0 ? undefined : values;
}

const NOBODY = new Uint8Array(8);

/** Tries a value on an empty state, because a transaction cannot take back half of a row. Throws `INVALID_VALUE`. */
function checkInitial(type: AnyNestableType, value: unknown, place: string): unknown {
  const transaction: Transaction = {
    actor: createActor(NOBODY, NOBODY),
    seq: 1,
    time: 1,
    delta: new Writer(),
    serial: 1,
    scratch: undefined,
    touched: undefined,
    begin: () => {},
    onRollback: () => {},
  };
  try {
    fromJSON(type, type.mutator(type.create(), transaction), value);
    return value;
  } catch (cause) {
    const message = `the merged field ${place} cannot start with this value (${(cause as Error).message}): leave it out, and use change()`;
    throw new CrdtError("INVALID_VALUE", message, { cause: [{ message }] });
  }
}
