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

/**
 * Tells whether `make` copies a line, as `({ note, ...rest }) => rest` does. Only a proxy can tell that from reading each
 * cell by name. A function that fails to clone the proxy is called again with the line itself.
 */
export function watchCopying(line: AnyRow, make: MakeRow): { row: AnyRow | undefined; isCopied: boolean } {
  let isCopied = false;
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(line));
  try {
    const row = make(new Proxy(copy, { ownKeys: (target) => ((isCopied = true), Reflect.ownKeys(target)) }));
    return { row, isCopied };
  } catch (error) {
    if (!/clone/i.test(String(error))) throw error;
    return { row: make(line), isCopied: true };
  }
}
