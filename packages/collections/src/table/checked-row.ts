// Turns the arguments of `put` and `update` into the row to store. Every write of a table or a model starts here.
import { type StandardSchema, type StoredRow, isEqualValue, validate } from "@coppice/crdt";
import { rowKeyText } from "../order/row-key.ts";
import type { TableDefinition } from "./definition.ts";
import { type ErasingTerms, type VersionOf, erased, withOnly } from "./erased-fields.ts";
import { knownPart, validateChange } from "./foreign-values.ts";
import type { LoadMark } from "./load-source.ts";
import { differingFields, readOrStored, storedFor, without } from "./read-row.ts";
import type { AnyRow } from "./table-index.ts";
import { withUnknown } from "./unknown-fields.ts";

/** A validated write of one row. */
export interface RowWrite {
  /** The whole row as it is to be stored, without the merged fields. */
  readonly row: AnyRow;
  /** Fields that a default or `read` supplied. They lose against a concurrent edit. */
  readonly filled: readonly string[] | undefined;
  /** The fields that the caller has named, if not all. A client writes them again while their values are unconfirmed. */
  readonly named?: readonly string[] | undefined;
  /** Values that the caller passed for merged fields. */
  readonly merged: AnyRow | undefined;
  /** Whether `merged` replaces the initial values that an earlier row of the same call gave to this key. */
  readonly restarts?: boolean;
  /** Identifies where the row comes from, if other members may load it too. */
  readonly load?: LoadMark | undefined;
}

/** How `put` treats a row that exists. */
export interface PutTerms extends ErasingTerms {
  /** Whether an unchanged row stores its defaults and the results of `read`. */
  readonly migrates: boolean;
  /** Whether the input was completed with the stored fields, as a line of CSV is. */
  readonly isPart?: boolean;
  /** Whether the write is part of `replaceAll`, or of an import with `replace`. */
  readonly replaces?: boolean;
}

const MIGRATING: PutTerms = { migrates: true };

/** The stored row with the key of `row`, before `read`. */
export type FindStored = (row: AnyRow) => AnyRow | undefined;

/** The schema's output for a new row. Throws `CrdtError` `INVALID_VALUE` where the schema refuses it. */
export function checkPut({ schema, fieldNames }: TableDefinition, input: AnyRow): StoredRow {
  return plainRow(validate(schema, without(input, fieldNames))) as StoredRow;
}

/** The write that makes a row equal to `input` in all that this version knows. Throws `INVALID_VALUE`, `INVALID_KEY`. */
export function planPut(
  definition: TableDefinition,
  input: AnyRow,
  find: FindStored,
  terms: PutTerms = MIGRATING,
): RowWrite {
  if (typeof input !== "object" || input === null) throw new TypeError(`a row must be an object, not ${String(input)}`);
  const { schema, fieldNames, read } = definition;
  const given = without(input, fieldNames);
  const merged = given === input ? undefined : initialOf(definition, input);
  const output = validateChange(schema, given, () => {
    const stored = hasKey(definition, given) ? find(given) : undefined;
    return stored && shownOf(definition, stored);
  });
  const checked = plainRow(output);
  const stored = output === given && read === undefined ? undefined : find(checked);
  if (stored === undefined) return { row: checked, filled: undefined, merged };
  const held = shownOf(definition, stored);
  if (!definition.keepsUnknownFields) {
    // A copy of a row has its unknown fields. Only those at the top level stay, and none in a replacement.
    const wanted = terms.isPart === true ? given : { ...(terms.replaces === true ? {} : given), ...checked };
    return reconcile(schema, { held: withOnly(withOnly(held, given), wanted), given, checked }, merged);
  }
  const write = reconcile(schema, { held, given, checked }, merged);
  const isChanged = changedFields(held, write).length > 0;
  // Putting a row back unchanged is how a program stores its migration.
  const storesAll = terms.migrates && !isChanged;
  const least = erased(definition, stored, held, terms);
  const kept = storesAll ? least : ifReadAlike(definition, least, stored, held);
  if (terms.migrates || kept !== stored || isChanged)
    return throughRead(definition, { stored, kept, shown: held }, write, storesAll);
  return { row: without(stored, fieldNames), filled: undefined, merged };
}

/** Describes an input that has only some fields of its row, as a line of CSV does. */
export interface RowPart {
  /** A row with the key, as the schema normalizes it. */
  readonly keyed: AnyRow;
  /** The fields that the input determines, including those that it leaves empty. */
  readonly fields: readonly string[];
}

/**
 * As {@link planPut}, for imports. An existing row keeps the fields that `part` does not name. An
 * unchanged row is not migrated, because that would hide a concurrent edit by an older version.
 */
export function planPart(
  definition: TableDefinition,
  input: AnyRow,
  part: RowPart | undefined,
  find: FindStored,
  { versionOf, replaces }: { readonly versionOf: VersionOf; readonly replaces: boolean },
): RowWrite {
  const stored = part && find(part.keyed);
  const whole = part && stored && { ...without(shownOf(definition, stored), part.fields), ...input };
  const terms = { migrates: false, isPart: part !== undefined, replaces, versionOf };
  const write = planPut(definition, whole ?? input, part === undefined ? find : () => stored, terms);
  return whole === undefined ? write : { ...write, named: part?.fields };
}

/** The write that changes some fields of a stored row: `undefined` removes one. Throws `INVALID_VALUE`. */
export function planUpdate(
  definition: TableDefinition,
  stored: AnyRow,
  input: AnyRow,
  versionOf?: VersionOf,
): RowWrite {
  const { schema, fieldNames } = definition;
  const held = shownOf(definition, stored);
  const changes = without(input, fieldNames);
  const merged = changes === input ? undefined : initialOf(definition, input);
  const given = { ...held, ...changes };
  const output = validateChange(schema, given, () => held);
  const checked = plainRow(output);
  const named = Object.keys(changes);
  const { row, filled } =
    output === given
      ? { row: checked, filled: undefined }
      : reconcile(schema, { held, given, checked, changes }, merged);
  const write = { row, filled, merged, named };
  if (!definition.keepsUnknownFields) {
    // Only the named fields lose the unknown ones within them.
    const pruned = without(withOnly(row, checked), Object.keys(without(row, named)));
    return { ...write, row: { ...row, ...pruned } };
  }
  const least = erased(definition, stored, held, { versionOf });
  const kept = ifReadAlike(definition, least, stored, held);
  return throughRead(definition, { stored, kept, shown: held }, write, false);
}

/**
 * `least`, unless `read` needs a field that it lacks. Erasing that would store the results of `read`, which hide a
 * concurrent edit by an older version.
 */
function ifReadAlike(definition: TableDefinition, least: AnyRow, stored: AnyRow, shown: AnyRow): AnyRow {
  return least === stored || isEqualValue(shownOf(definition, least), shown) ? least : stored;
}

interface Change {
  readonly held: AnyRow;
  readonly given: AnyRow;
  /** The schema's output for `given`. */
  readonly checked: AnyRow;
  /** Absent for `put`, where the caller names every field. */
  readonly changes?: AnyRow;
}

/** The usual case: the same fields as before, and the schema has passed each changed one through as a simple value. */
function isPlainChange({ held, given, checked }: Change): boolean {
  let count = 0;
  for (const field in checked) {
    const former = held[field];
    const value = checked[field];
    if (former !== value && (former === undefined || typeof former === "object" || value !== given[field]))
      return false;
    count++;
  }
  return count === Object.keys(held).length;
}

/** Separates what the caller changed from what the schema dropped, added or altered on its own. */
function reconcile(schema: StandardSchema, change: Change, merged: AnyRow | undefined): RowWrite {
  const { held, given, checked, changes } = change;
  if (isPlainChange(change)) return { row: checked, filled: undefined, merged };
  const row: Record<string, unknown> = { ...held, ...checked };
  // Most writes need neither of these further validations.
  let known: AnyRow | undefined;
  let again: AnyRow | undefined;
  for (const field of Object.keys(held)) {
    const [former, value] = [held[field], checked[field]];
    if (former === value) continue;
    if (!Object.hasOwn(checked, field)) {
      const isRemoved = Object.hasOwn(given, field)
        ? given[field] === undefined
        : Object.hasOwn((known ??= knownPart(schema, held)), field);
      if (isRemoved) delete row[field];
    } else if (changes !== undefined && !Object.hasOwn(changes, field)) {
      // A value that the schema derives from the changed fields is kept; what it would have done anyway is not.
      if (isEqualValue(value, former)) continue;
      known ??= knownPart(schema, held);
      const versions = { given: former, value, held: former, known: known[field] };
      row[field] = isEqualValue(known[field], value) ? former : withUnknown(versions, false);
    } else if ((typeof former === "object" || former === given[field]) && !isEqualValue(value, former)) {
      known ??= knownPart(schema, held);
      if (isEqualValue(known[field], former)) continue;
      // A conversion such as euros to cents changes its own output. `put` gets stored values back with every copy of a
      // row, whereas a field that `update` names is a new input.
      const keepsEqual = changes === undefined || isEqualValue((again ??= knownPart(schema, checked))[field], value);
      row[field] = withUnknown({ given: given[field], value, held: former, known: known[field] }, keepsEqual);
    }
  }
  let filled: string[] | undefined;
  for (const field of Object.keys(checked)) {
    if (given[field] === undefined && !Object.hasOwn(held, field)) (filled ??= []).push(field);
  }
  return { row, filled, merged };
}

/** The fields that the caller has changed. */
function changedFields(shown: AnyRow, { row, filled }: RowWrite): string[] {
  return differingFields(shown, row).filter((field) => filled?.includes(field) !== true);
}

/** Translates a write to the row that `read` shows into a write to the stored row. */
function throughRead(
  definition: TableDefinition,
  { stored, kept, shown }: { readonly stored: AnyRow; readonly kept: AnyRow; readonly shown: AnyRow },
  write: RowWrite,
  storesAll: boolean,
): RowWrite {
  if (definition.read === undefined) return write;
  const changed = changedFields(shown, write);
  const storedFrom = (basis: AnyRow): AnyRow =>
    storedFor(definition, { stored: basis, shown, wanted: write.row }, storesAll);
  const readBack = (plain: AnyRow): AnyRow => shownOf(definition, { ...plain, ...mergedOf(definition, stored) });
  const full = storedFrom(stored);
  const least = kept === stored ? full : storedFrom(kept);
  // `read` may need a dropped field even after its results are stored.
  const row = least === full || isEqualValue(readBack(least), readBack(full)) ? least : full;
  const filled = differingFields(without(stored, definition.fieldNames), row);
  return { ...write, row, filled: filled.filter((field) => !changed.includes(field)) };
}

/** The plain fields of a row as the program sees them. */
function shownOf(definition: TableDefinition, stored: AnyRow): AnyRow {
  if (definition.read === undefined) return without(stored, definition.fieldNames);
  return plainRow(without(readOrStored(definition, stored), definition.fieldNames));
}

/** The values that a row has for merged fields. */
export function mergedOf({ fieldNames }: TableDefinition, row: AnyRow): AnyRow {
  return Object.fromEntries(fieldNames.filter((field) => row[field] !== undefined).map((field) => [field, row[field]]));
}

/** Those of them that initialize a new row. */
export function initialOf(definition: TableDefinition, row: AnyRow): AnyRow | undefined {
  return definition.hasInitialValues ? mergedOf(definition, row) : undefined;
}

function hasKey(definition: TableDefinition, row: AnyRow): boolean {
  try {
    rowKeyText(definition, row);
    return true;
  } catch {
    return false;
  }
}

/** A row as it can be stored: a field without a value is none. */
function plainRow(row: unknown): AnyRow {
  if (typeof row !== "object" || row === null) throw new TypeError("the schema of a table must return objects");
  for (const field in row) {
    if ((row as AnyRow)[field] !== undefined) continue;
    return Object.fromEntries(Object.entries(row).filter(([, value]) => value !== undefined));
  }
  return row as AnyRow;
}
