// Reads the cells of merged fields. No schema describes them, so the empty value of each field's type shows what it holds.
import type { TableDefinition } from "../table/definition.ts";
import { FILLED, type FileStyle } from "./cell-readings.ts";
import { CellError } from "./cell-values.ts";
import { exampleOf } from "./coerced-values.ts";
import { Unclear } from "./convention.ts";
import { styleOf } from "./file-style.ts";

type Row = Readonly<Record<string, unknown>>;

/** False for a merged field whose type has no value like this cell. */
export function suitsField({ fields }: TableDefinition, field: string, cell: string): boolean {
  const empty: unknown = Object.hasOwn(fields, field) ? fields[field]?.nesting.read(undefined) : undefined;
  if (empty === undefined) return true;
  const style = styleOf({});
  return FILLED.some((read) => typeof exampleOf(read(cell, field, style)) === typeof empty);
}

/**
 * The values that a line has for merged fields. Throws `CellError`.
 *
 * @param onIgnored called for a register in CSV, whose cell could stand for a string as well as for any other value
 */
export function mergedCells(
  { fields }: TableDefinition,
  line: Row,
  { style, isCsv, onIgnored }: { style: FileStyle; isCsv: boolean; onIgnored: (field: string) => void },
): Row {
  const values = Object.entries(fields).flatMap(([field, type]): [string, unknown][] => {
    const cell = line[field];
    const empty: unknown = type.nesting.read(undefined);
    if (cell === undefined || (cell === null && (isCsv || empty !== undefined)) || (cell === "" && isCsv)) return [];
    if (typeof cell !== "string" || (empty === undefined && !isCsv)) return [[field, cell]];
    if (empty === undefined) {
      onIgnored(field);
      return [];
    }
    for (const read of FILLED) {
      const value = read(cell, field, style);
      if (value instanceof Unclear) {
        if (typeof value.example === typeof empty) throw new CellError(`${field} "${cell}" ${value.reason}`, field);
      } else if (typeof value === typeof empty && Array.isArray(value) === Array.isArray(empty))
        return [[field, value]];
    }
    throw new CellError(`${field} is not a value of a merged field of the type ${type.name}`, field);
  });
  return Object.fromEntries(values);
}
