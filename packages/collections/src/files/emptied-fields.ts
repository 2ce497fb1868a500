// Tells a field that the option `row` omits because its cell is empty from one that it never sets.
import type { AnyRow } from "../table/table-index.ts";

const plainName = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]/g, "");

/** A stored field that `row` has omitted, and the line as it would be with that value in its empty cell. */
export interface OmittedField {
  readonly field: string;
  readonly filled: AnyRow;
}

/** @param omitted the stored fields that the result of `row` lacks */
export function withEmptyCell(cells: AnyRow, omitted: AnyRow): OmittedField[] {
  const empty = Object.keys(cells).filter((column) => (cells[column] ?? "") === "");
  return Object.entries(omitted).flatMap(([field, value]) => {
    const column = empty.find((name) => plainName(name) === plainName(field));
    return column === undefined ? [] : [{ field, filled: { ...cells, [column]: textOf(value) } }];
  });
}

function textOf(value: unknown): string {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === "string" || typeof value === "bigint") return String(value);
  return JSON.stringify(value, (_, part: unknown) => (typeof part === "bigint" ? String(part) : part));
}

/** Whether `row` sets the field once the cell is filled. A doubt keeps the stored value. */
export function followsCell({ field, filled }: OmittedField, row: (cells: AnyRow) => AnyRow | undefined): boolean {
  try {
    return row(filled)?.[field] !== undefined;
  } catch {
    return false;
  }
}
