// Tells a field that the option `row` omits because its cell is empty from one that it never sets.
import type { AnyRow } from "../table/table-index.ts";

export const plainName = (name: string): string => name.toLowerCase().replaceAll(/[\s_-]/g, "");

/** A line as `row` received it, and the columns of the empty cells that it has read. */
export interface WatchedLine {
  readonly cells: AnyRow;
  readonly read: ReadonlySet<string>;
}

/** A stored field that `row` has omitted, and its value as the text of the empty cell with its name. */
export interface OmittedField {
  readonly field: string;
  readonly column: string;
  readonly text: string;
}

/** Each field takes two calls of `row` with the whole line, so more than these are first tried together. */
const SINGLY_MAX = 16;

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
export function withEmptyCell({ read }: WatchedLine, omitted: AnyRow): OmittedField[] {
  const empty = new Map([...read].toReversed().map((name) => [plainName(name), name]));
  return Object.entries(omitted).flatMap(([field, value]) => {
    const column = empty.get(plainName(field));
    return column === undefined ? [] : [{ field, column, text: textOf(value) }];
  });
}

function textOf(value: unknown): string {
  if (value instanceof Date) return value.toISOString();
  if (typeof value === "string" || typeof value === "bigint") return String(value);
  return JSON.stringify(value, (_, part: unknown) => (typeof part === "bigint" ? String(part) : part));
}

/** The fields that `row` sets only while their cells are filled. A doubt keeps the stored value. */
export function emptiedFields(
  omitted: readonly OmittedField[],
  cells: AnyRow,
  row: (cells: AnyRow) => AnyRow | undefined,
): string[] {
  const follow = (tried: readonly OmittedField[]): boolean => {
    try {
      const filled = row({ ...cells, ...Object.fromEntries(tried.map(({ column, text }) => [column, text])) });
      if (tried.some(({ field }) => filled?.[field] === undefined)) return false;
      // A function with state may have set it because of an earlier call.
      const again = row({ ...cells });
      return again !== undefined && tried.every(({ field }) => again[field] === undefined);
    } catch {
      return false;
    }
  };
  const emptied = omitted.length > SINGLY_MAX && follow(omitted) ? omitted : omitted.filter((each) => follow([each]));
  return emptied.map(({ field }) => field);
}
