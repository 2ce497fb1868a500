/**
 * Finds the fields that the option `row` leaves out because their cells are empty. Its calls cannot tell that from a field
 * which it leaves out to keep the stored value, so its source decides. A doubt removes nothing.
 */
import type { ReadLine } from "./cell-values.ts";
import { followsCell } from "./field-trace.ts";
import { FunctionSource, wordOf } from "./function-source.ts";

export class OptionalColumns {
  readonly #source: FunctionSource;
  readonly #words: ReadonlySet<string>;
  readonly #fields: readonly string[];
  /** The fields that follow the cell of each column. */
  readonly #byColumn = new Map<string, readonly string[]>();

  /** @param source of the option `row` */
  constructor(fields: readonly string[], source: string) {
    this.#source = new FunctionSource(source);
    this.#words = new Set(this.#source.unfolded(this.#source.text).match(/\w+/g));
    this.#fields = fields.filter((field) => this.#words.has(wordOf(field)));
  }

  /** The fields whose cells are empty in a line. A cell that a short line lacks is not empty. */
  emptiedBy({ row, missing = [] }: ReadLine): string[] {
    const empty = Object.keys(row).filter((column) => isEmpty(row[column]) && !missing.includes(column));
    return empty.flatMap((column) => this.#fieldsOf(column));
  }

  #fieldsOf(column: string): readonly string[] {
    let fields = this.#byColumn.get(column);
    if (fields === undefined) {
      const candidates = this.#words.has(wordOf(column)) ? this.#fields : [];
      this.#byColumn.set(column, (fields = candidates.filter((field) => followsCell(this.#source, field, column))));
    }
    return fields;
  }
}

function isEmpty(cell: unknown): boolean {
  return cell === null || (typeof cell === "string" && cell.trim() === "");
}
