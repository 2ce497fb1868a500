// Finds the fields that the option `row` takes from a CSV file, although it leaves them out of some rows.
import type { AnyRow } from "../table/table-index.ts";

export class OptionalColumns {
  /** The fields that the function has returned for any line. */
  readonly fields: Set<string> = new Set();
  readonly #filled = new Set<string>();
  #first: { readonly cells: AnyRow; readonly make: (cells: AnyRow) => AnyRow | undefined } | undefined;

  /** Notes a line, and the row that `make` has returned for it. */
  add(cells: AnyRow, row: AnyRow, make: (cells: AnyRow) => AnyRow | undefined): void {
    this.#first ??= { cells, make };
    for (const field in row) this.fields.add(field);
    for (const column in cells) if (cells[column] !== "" && cells[column] !== null) this.#filled.add(column);
  }

  /** No line shows which field belongs to a column that is empty in all of them, so the function gets a made-up cell. */
  tryEmptyColumns(): void {
    if (this.#first === undefined) return;
    const { cells, make } = this.#first;
    for (const column of Object.keys(cells).filter((name) => !this.#filled.has(name))) {
      try {
        for (const field in make({ ...cells, [column]: "1" })) this.fields.add(field);
      } catch {
        // The function wants another kind of cell, and the stored values stay.
      }
    }
  }
}
