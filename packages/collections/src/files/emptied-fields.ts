// Tells a field that the option `row` omits because its cell is empty from one that it never sets.
import type { AnyRow } from "../table/table-index.ts";

export const plainName = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]/g, "");

/** A line as `row` received it, and the columns of the empty cells that it has read. */
export interface WatchedLine {
  readonly cells: AnyRow;
  readonly read: ReadonlySet<string>;
}

/** A stored field that `row` has omitted, and the line without and with that value in its empty cell. */
export interface OmittedField {
  readonly field: string;
  readonly cells: AnyRow;
  readonly filled: AnyRow;
}

/** Notes which empty cells of `line` are read: no result depends on the others. A proxy could not be cloned. `cells` is a copy. */
export function watchEmptyCells(line: AnyRow, cells: AnyRow): WatchedLine {
  const read = new Set<string>();
  for (const column of Object.keys(cells)) if ((cells[column] ?? "") === "") watchCell(line, column, read);
  return { cells, read };
}

/** Adds a column to `read` when its cell is read. */
export function watchCell(line: AnyRow, column: string, read: Set<string>): void {
  let cell = line[column];
  read.delete(column);
  Object.defineProperty(line, column, {
    get: () => (read.add(column), cell),
    set: (value: unknown) => {
      cell = value;
    },
  });
}

/** @param omitted the stored fields that the result of `row` lacks */
export function withEmptyCell({ cells, read }: WatchedLine, omitted: AnyRow): OmittedField[] {
  const empty = [...read];
  return Object.entries(omitted).flatMap(([field, value]) => {
    const column = empty.find((name) => plainName(name) === plainName(field));
    return column === undefined ? [] : [{ field, cells, filled: { ...cells, [column]: textOf(value) } }];
  });
}

function textOf(value: unknown): string {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === "string" || typeof value === "bigint") return String(value);
  return JSON.stringify(value, (_, part: unknown) => (typeof part === "bigint" ? String(part) : part));
}

/** Whether `row` sets the field only while the cell is filled. A doubt keeps the stored value. */
export function followsCell(
  { field, cells, filled }: OmittedField,
  row: (cells: AnyRow) => AnyRow | undefined,
): boolean {
  try {
    if (row(filled)?.[field] === undefined) return false;
    // A function with state may have set it because of an earlier call.
    const again = row({ ...cells });
    return again !== undefined && again[field] === undefined;
  } catch {
    return false;
  }
}
