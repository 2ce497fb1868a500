// Passes the rows of HTTP requests through a table's schema, as `put` does on a client.
import { type RowMapMutator, type StoredRow, isEqualValue } from "@coppice/crdt";
import { isRecord } from "../copy-of.ts";
import type { TableDefinition } from "./definition.ts";
import { knownPart, valueAt } from "./foreign-values.ts";
import { differingFields, readOrStored, without } from "./read-row.ts";
import type { AnyRow } from "./table-index.ts";

type Rows = Pick<RowMapMutator<StoredRow, unknown>, "set" | "get" | "has" | "delete" | "clear">;

/** A request is run twice, and a random default must be stored as it was checked. */
const prepared = new WeakMap<StoredRow, StoredRow>();

/** The operations of a group, with a `set` that stores the schema's output. */
export function requestRows(definition: TableDefinition, mutator: unknown): Rows {
  const rows = mutator as Rows;
  return {
    get: (key) => rows.get(key),
    has: (key) => rows.has(key),
    delete: (key) => rows.delete(key),
    clear: () => rows.clear(),
    set(key, row, ...rest) {
      if (isRecord(row) && !prepared.has(row)) prepared.set(row, prepare(definition, row, rows.get(key)) as StoredRow);
      return rows.set(key, prepared.get(row) ?? row, ...rest);
    },
  };
}

function prepare(definition: TableDefinition, row: AnyRow, stored: AnyRow | undefined): AnyRow {
  const { schema, fieldNames } = definition;
  const shownOf = (each: AnyRow): AnyRow => without(readOrStored(definition, each), fieldNames);
  const given = shownOf(row);
  const once = knownPart(schema, given);
  const plain = without(row, fieldNames);
  if (isEqualValue(once, given)) return plain;
  const held = stored && shownOf(stored);
  const wanted = normalized(given, once, knownPart(schema, once)) as AnyRow;
  // What the schema does to the stored row anyway is not this user's change.
  const anyway = held && knownPart(schema, held);
  const isOwn = (field: string): boolean =>
    held === undefined || !isEqualValue(given[field], held[field]) || !isEqualValue(once[field], anyway?.[field]);
  const changes = differingFields(given, wanted)
    .filter(isOwn)
    .map((field) => [field, wanted[field]] as const);
  return definedOnly([...Object.entries(plain), ...changes]);
}

/**
 * A request holds values as they are stored. So a conversion that changes its own output, such as euros to cents, is not
 * applied. Unknown fields stay, as do values of a wrong type, which the check then refuses.
 */
function normalized(given: unknown, once: unknown, twice: unknown): unknown {
  const at = (key: PropertyKey): unknown =>
    normalized(valueAt(given, [key]), valueAt(once, [key]), valueAt(twice, [key]));
  if (isRecord(given) && isRecord(once))
    return definedOnly([...Object.entries(given), ...Object.keys(once).map((field) => [field, at(field)] as const)]);
  if (given === undefined) return once;
  if (Array.isArray(given) && Array.isArray(once) && given.length === once.length)
    return given.map((_, index) => at(index));
  return typeof given === typeof once && isEqualValue(once, twice) ? once : given;
}

function definedOnly(entries: readonly (readonly [string, unknown])[]): AnyRow {
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
