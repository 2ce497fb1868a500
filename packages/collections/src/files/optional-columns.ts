/**
 * Finds the fields that the option `row` leaves out because their cells are empty. Its calls cannot tell that from a field
 * which it leaves out to keep the stored value, so its source decides. A doubt removes nothing.
 */
import type { ReadLine } from "./cell-values.ts";
import { followCell } from "./field-trace.ts";
import { FunctionSource, wordOf } from "./function-source.ts";

/** A field that follows the cell of a column. */
interface Follower {
  readonly field: string;
  /** What else is set only if that cell is filled. */
  readonly others: readonly string[];
}

export class OptionalColumns {
  readonly #source: FunctionSource;
  readonly #words: ReadonlySet<string>;
  readonly #fields: readonly string[];
  /** The fields that follow the cell of each column. */
  readonly #byColumn = new Map<string, readonly Follower[]>();

  /** @param source of the option `row` */
  constructor(fields: readonly string[], source: string) {
    this.#source = new FunctionSource(source);
    this.#words = new Set(this.#source.unfolded(this.#source.text).match(/\w+/g));
    this.#fields = fields.filter((field) => this.#words.has(wordOf(field)));
  }

  /**
   * Called before `row`. Returns a function that gives, for the result of `row`, the fields whose cells are empty. A cell
   * that a short line lacks is not empty, and neither is one that `row` assigns or deletes through another function.
   */
  watch({ row: cells, missing = [] }: ReadLine): (made: object) => string[] {
    const empty = Object.keys(cells).filter(
      (column) => isEmpty(cells[column]) && !missing.includes(column) && this.#followersOf(column).length > 0,
    );
    const isIntact = empty.map((column) => watched(cells, column));
    return (made) => {
      const followers = empty.flatMap((column, at) => (isIntact[at]?.() === true ? this.#followersOf(column) : []));
      // Fields that are set under one test belong together, so none is removed if another would stay.
      const isSet = (other: string): boolean => Object.keys(made).some((field) => wordOf(field) === other);
      return followers.filter(({ others }) => others.every(isSet)).map(({ field }) => field);
    };
  }

  #followersOf(column: string): readonly Follower[] {
    let followers = this.#byColumn.get(column);
    if (followers === undefined) {
      followers = (this.#words.has(wordOf(column)) ? this.#fields : []).flatMap((field) => {
        const others = followCell(this.#source, field, column);
        return others === undefined ? [] : [{ field, others }];
      });
      this.#byColumn.set(column, followers);
    }
    return followers;
  }
}

/** Returns a test that a cell has not been assigned or deleted. Comparing values would miss a function that blanks it. */
function watched(cells: Readonly<Record<string, unknown>>, column: string): () => boolean {
  const cell = cells[column];
  const get = (): unknown => cell;
  const set = (value: unknown): void => void Object.defineProperty(cells, column, { value, writable: true });
  Object.defineProperty(cells, column, { get, set });
  return () => Object.getOwnPropertyDescriptor(cells, column)?.get === get;
}

function isEmpty(cell: unknown): boolean {
  return cell === null || (typeof cell === "string" && cell.trim() === "");
}
