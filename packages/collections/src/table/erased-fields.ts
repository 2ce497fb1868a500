// Decides which stored fields a write erases although the caller has not named them.
import { isRecord } from "../copy-of.ts";
import type { TableDefinition } from "./definition.ts";
import { knownPart, valueAt } from "./foreign-values.ts";
import { tryReadRow } from "./read-row.ts";
import type { AnyRow } from "./table-index.ts";

/** A field that no program knows. */
const UNKNOWN = "\0?";

/** The highest schema version that has written to the group of a row, if its type tells. */
export type VersionOf = (row: AnyRow) => number | undefined;

export interface ErasingTerms {
  readonly versionOf?: VersionOf | undefined;
  /** Whether the write is part of a `putAll`, with which programs migrate a table. */
  readonly isPutAll?: boolean;
}

/**
 * A stored row without the fields that `read` drops, once `writableFrom` has locked out all versions that wrote them. It is
 * the same object if there are none.
 *
 * A `read` that lets unknown fields pass drops the others on purpose. One that picks the fields that it knows also drops
 * those of newer programs, so its result counts only in `putAll`. Nothing is erased if a higher version may have written,
 * which may use the names again.
 *
 * A field that the schema keeps is still in use, and `read` may only hide it for now.
 */
export function erased(definition: TableDefinition, stored: AnyRow, shown: AnyRow, terms: ErasingTerms): AnyRow {
  const { read, schema, version, fieldNames } = definition;
  if (read === undefined || version === undefined || version.writableFrom < Math.max(2, version.version)) return stored;
  const wanted = { ...Object.fromEntries(fieldNames.map((field) => [field, stored[field]])), ...shown };
  if (withOnly(stored, wanted) === stored) return stored;
  const highest = terms.versionOf?.(shown);
  if (highest === undefined || highest > version.version) return stored;
  const known = knownPart(schema, { ...shown, ...stored });
  if (terms.isPutAll === true) return pruned(stored, wanted, known) as AnyRow;
  return pruned(stored, wanted, known, { row: tryReadRow(definition, marked(stored) as AnyRow) }) as AnyRow;
}

/** A row without the fields, at any depth, that `other` lacks; the same object if there are none. */
export function withOnly(row: AnyRow, other: AnyRow): AnyRow {
  return pruned(row, other) as AnyRow;
}

/** A copy with an unknown field in each object. */
function marked(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(marked);
  if (!isRecord(value)) return value;
  return Object.fromEntries([...Object.entries(value).map(([field, part]) => [field, marked(part)]), [UNKNOWN, true]]);
}

/**
 * @param known its fields stay too
 * @param probe if given, only objects whose mark has survived in it lose fields
 */
function pruned(value: unknown, other: unknown, known?: unknown, probe?: { readonly row: unknown }): unknown {
  const isList = Array.isArray(value) && Array.isArray(other) && value.length === other.length;
  if (!isList && !(isRecord(value) && isRecord(other))) return value;
  const [parts, wanted, probed] = [value, other, probe?.row] as [AnyRow, AnyRow, AnyRow | undefined];
  const drops = !isList && (probe === undefined || probed?.[UNKNOWN] !== undefined);
  const entries = Object.entries(parts)
    .filter(([field]) => !drops || valueAt(wanted, [field]) !== undefined || valueAt(known, [field]) !== undefined)
    .map(
      ([field, part]) =>
        [field, pruned(part, wanted[field], valueAt(known, [field]), probe && { row: probed?.[field] })] as const,
    );
  if (entries.length === Object.keys(parts).length && entries.every(([field, part]) => part === parts[field]))
    return value;
  return isList ? entries.map(([, part]) => part) : Object.fromEntries(entries);
}
