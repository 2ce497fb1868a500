import { lowerBound } from "../../basics/lower-bound.ts";
import type { RowNumber } from "./group-rows.ts";

/** Rows in the order of their keys, so that those below an id are found without looking at all: 4 bytes each. */
export class KeyOrder {
  readonly #keyOf: (row: RowNumber) => string;
  #rows: Uint32Array;
  /** Rows that are still to be put in their places, all at once. */
  #added: RowNumber[];
  #removals = 0;

  /** @param sorted how many of the first rows are known to be in order */
  constructor(rows: Iterable<RowNumber>, keyOf: (row: RowNumber) => string, sorted: number = 0) {
    this.#keyOf = keyOf;
    this.#added = [...rows];
    this.#rows = new Uint32Array(this.#added.splice(0, sorted));
  }

  add(row: RowNumber): void {
    this.#added.push(row);
  }

  /** Call while the row still has its key. */
  remove(row: RowNumber): void {
    const key = this.#keyOf(row);
    this.#settle();
    const at = lowerBound(this.#rows, (other) => this.#keyOf(other) < key);
    this.#removals++;
    this.#rows.copyWithin(at, at + 1);
    this.#rows = this.#rows.subarray(0, -1);
  }

  /** The rows whose keys begin with a text. */
  below(prefix: string): Uint32Array {
    this.#settle();
    const from = lowerBound(this.#rows, (row) => this.#keyOf(row) < prefix);
    const length = lowerBound(this.#rows.subarray(from), (row) => this.#keyOf(row).startsWith(prefix));
    return this.#rows.subarray(from, from + length);
  }

  /** The keys behind `after` that begin with `prefix`. Additions do not prolong it, so a loop that adds rows ends. */
  keysAfter(prefix: string, after: string): Generator<string> {
    return this.mapAfter(prefix, after, (_row, key) => key);
  }

  /** What `read` returns for each of those rows, unless that is undefined. */
  *mapAfter<Item>(
    prefix: string,
    after: string,
    read: (row: RowNumber, key: string) => Item | undefined,
  ): Generator<Item> {
    let last = after;
    // A removal shifts the rows and frees a number, so the place is looked up again.
    for (let removals = -1; removals !== this.#removals;) {
      removals = this.#removals;
      const rows = this.below(prefix);
      for (let at = lowerBound(rows, (other) => this.#keyOf(other) <= last); at < rows.length; at++) {
        const row = rows[at] as number;
        const item = read(row, (last = this.#keyOf(row)));
        if (item !== undefined) yield item;
        if (removals !== this.#removals) break;
      }
    }
  }

  #settle(): void {
    if (this.#added.length === 0) return;
    const added = this.#added.map((row) => ({ row, key: this.#keyOf(row) })).sort((a, b) => (a.key < b.key ? -1 : 1));
    const rows = new Uint32Array(this.#rows.length + added.length);
    let [read, written] = [0, 0];
    for (const { row, key } of added) {
      const rest = this.#rows.subarray(read);
      const before = rest.subarray(
        0,
        lowerBound(rest, (other) => this.#keyOf(other) < key),
      );
      rows.set(before, written);
      read += before.length;
      written += before.length;
      rows[written++] = row;
    }
    rows.set(this.#rows.subarray(read), written);
    this.#rows = rows;
    this.#added = [];
  }
}
