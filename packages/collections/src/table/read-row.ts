// A table's `read` function in both directions: the row that a program sees, and what to store for a change to it.
import { type StoredRow, isEqualValue } from "@coppice/crdt";
import type { TableDefinition } from "./definition.ts";
import type { AnyRow } from "./table-index.ts";
import { withUnknown } from "./unknown-fields.ts";

/** The row that a program sees. Throws what `read` throws. */
export function readRow({ read, fieldNames }: TableDefinition, stored: AnyRow): AnyRow {
  if (read === undefined) return stored;
  const made: Record<string, unknown> = { ...(read(stored as StoredRow) as AnyRow) };
  for (const field of fieldNames) if (Object.hasOwn(stored, field)) made[field] = stored[field];
  return Object.freeze(made);
}

/** As {@link readRow}; the stored row where `read` throws. A row that seemed absent would be overwritten. */
export function readOrStored(definition: TableDefinition, stored: AnyRow): AnyRow {
  return tryReadRow(definition, stored) ?? stored;
}

/** As {@link readRow}; undefined where `read` throws. */
export function tryReadRow(definition: TableDefinition, stored: AnyRow): AnyRow | undefined {
  try {
    return readRow(definition, stored);
  } catch {
    return undefined;
  }
}

/** The fields in which two rows differ. */
export function differingFields(a: AnyRow, b: AnyRow): string[] {
  return Object.keys({ ...a, ...b }).filter((field) => !isEqualValue(a[field], b[field]));
}

/** A row without some fields; the same object if it has none of them. */
export function without(row: AnyRow, fields: readonly string[]): AnyRow {
  if (fields.every((name) => !Object.hasOwn(row, name))) return row;
  return Object.fromEntries(Object.entries(row).filter(([field]) => !fields.includes(field)));
}

/**
 * What to store so that `read` shows `wanted` in place of `shown`. That is the stored row with only the changed fields,
 * because a stored result of `read` would hide later edits of the fields it came from. More is stored only if `read`
 * would otherwise show something else, as when it converts rows that lack a marker field.
 *
 * @param storesAll whether to store the results of `read` in any case
 */
export function storedFor(
  definition: TableDefinition,
  { stored, shown, wanted }: { readonly stored: AnyRow; readonly shown: AnyRow; readonly wanted: AnyRow },
  storesAll: boolean,
): AnyRow {
  const { fieldNames } = definition;
  const plain = without(stored, fieldNames);
  const whole = withUnknown({ given: wanted, value: wanted, held: plain, known: shown }, false) as AnyRow;
  const changed = differingFields(shown, wanted);
  const entries = Object.entries({ ...plain, ...Object.fromEntries(changed.map((field) => [field, whole[field]])) });
  const least = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  const hidden = Object.keys(whole).filter((field) => !Object.hasOwn(wanted, field));
  const merged = without(stored, Object.keys(plain));
  const candidates = storesAll ? [whole, least] : [least, whole];
  let [best, fewest] = [least, Number.POSITIVE_INFINITY];
  for (const candidate of [...candidates, ...hidden.map((field) => without(whole, [field])), wanted]) {
    const row = tryReadRow(definition, { ...candidate, ...merged });
    if (row === undefined) continue;
    // A field that only `read` supplies may follow the changes.
    const follows = (field: string): boolean =>
      !changed.includes(field) && plain[field] === undefined && row[field] !== undefined && field in wanted;
    const wrong = differingFields(without(row, fieldNames), wanted).filter((field) => !follows(field)).length;
    if (wrong < fewest) [best, fewest] = [candidate, wrong];
    if (fewest === 0) break;
  }
  return best;
}
