/**
 * Finds the fields that the option `row` leaves out because their cells are empty. Such a field has a column of its name, in
 * any letter case. The function reads that cell by name, and returns the field for exactly those lines that fill it.
 */
import type { AnyRow } from "../table/table-index.ts";

export class OptionalColumns {
  /** The fields of the schema, by their names in lower case. */
  readonly #fields: ReadonlyMap<string, string>;
  /** Fields for which a line has shown that something other than their cell decides. */
  readonly #independent = new Set<string>();
  readonly #omitted = new Map<number, readonly string[]>();

  constructor(fields: readonly string[]) {
    this.#fields = new Map(fields.map((field) => [field.toLowerCase(), field]));
  }

  /**
   * Calls `make` once, and notes what it does with the cells of a line.
   *
   * @param missing the columns after the end of a short line
   */
  watch(
    { line, cells, missing = [] }: { line: number; cells: AnyRow; missing: readonly string[] | undefined },
    make: (cells: AnyRow) => AnyRow | undefined,
  ): AnyRow | undefined {
    const columns = Object.keys(cells).flatMap((name) => {
      const field = this.#fields.get(name.toLowerCase());
      const isEmpty = cells[name] === "" || cells[name] === null;
      return field === undefined || missing.includes(name) ? [] : [{ name, field, isEmpty }];
    });
    const read = new Set<PropertyKey>();
    let isCopied = false;
    const watcher: ProxyHandler<AnyRow> = {
      get: (target, name) => (read.add(name), Reflect.get(target, name) as unknown),
      // `({ note, ...rest }) => rest` reads a cell only to drop it.
      ownKeys: (target) => ((isCopied = true), Reflect.ownKeys(target)),
    };
    const row = make(columns.some(({ isEmpty }) => isEmpty) ? new Proxy(cells, watcher) : cells);
    if (row === undefined) return undefined;
    for (const { field, isEmpty } of columns) if (Object.hasOwn(row, field) === isEmpty) this.#independent.add(field);
    const omitted = columns.filter(({ name, isEmpty }) => isEmpty && read.has(name) && !isCopied);
    if (omitted.length > 0)
      this.#omitted.set(
        line,
        omitted.map(({ field }) => field),
      );
    return row;
  }

  /** The fields that a line empties. Known only when the whole file has been read. */
  emptied(line: number): string[] {
    return this.#omitted.get(line)?.filter((field) => !this.#independent.has(field)) ?? [];
  }
}
