// Observes how the option `row` reads the cells of a line.
import type { AnyRow } from "../table/table-index.ts";

export type MakeRow = (cells: AnyRow) => AnyRow | undefined;

/** A copy of a line that adds the given columns to `read` when they are read. */
export function watchedLine(cells: AnyRow, columns: readonly string[], read: Set<string>): AnyRow {
  const line = { ...cells };
  for (const name of columns) {
    let cell = cells[name];
    Object.defineProperty(line, name, {
      get: () => (read.add(name), cell),
      set: (value: unknown) => {
        cell = value;
      },
    });
  }
  return line;
}

/** Syntax that reads cells without naming them: a rest or spread of a variable, a loop over keys, and functions that copy. */
const COPYING = /\.\.\.\s*[\w$]+\s*[,}]|\bfor\s*\([^)]*\bin\b|\b(?:entries|keys|values|assign|stringify)\s*\(|clone/i;

/**
 * Whether the function with this source may copy a line, as `({ note, ...rest }) => rest` does, instead of reading these columns by name. At run time
 * only a proxy could tell, and a proxy cannot be cloned. So the source decides, and a doubt counts as a copy, which removes nothing.
 */
export function mayCopy(source: string, columns: readonly string[]): boolean {
  return COPYING.test(source) || !columns.some((column) => source.includes(column));
}
