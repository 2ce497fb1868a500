import type { IndexSource } from "./definition.ts";
import { OrderedKeys } from "../order/ordered-keys.ts";
import { behind } from "../order/ordered-text.ts";
import { type Bounds, entryText, isWithin } from "../order/range.ts";

/** A row whatever its fields. */
export type AnyRow = Readonly<Record<string, unknown>>;

const NOWHERE: readonly string[] = [];

/** Values of which one is missing: rows may share them. */
// oxlint-disable-next-line no-control-regex -- how a missing value is written
const MISSING = /(^|\0)\x02\0/;

/** The order of a table's rows by one index, or by their keys. */
export interface Order {
  readonly keys: OrderedKeys;
  /** The text of a row in a range: of several its first one, or in `reverse` its last. Undefined when it is not in it. */
  placeOf(row: AnyRow, key: string, bounds: Bounds, reverse: boolean): string | undefined;
  /** All texts of a row. */
  placesOf(row: AnyRow, key: string): readonly string[];
  /** True only if two versions of a row have the same places. */
  isUnmoved(before: AnyRow, after: AnyRow): boolean;
  /** Whether a row may stand in it more than once. */
  readonly isRepeated: boolean;
}

/** Rows by the texts of their keys. */
export class KeyOrder implements Order {
  readonly keys: OrderedKeys = new OrderedKeys();
  readonly isRepeated = false;

  constructor(keys: Iterable<string>) {
    this.keys.gather();
    for (const key of keys) this.keys.add(key, key);
  }

  isUnmoved(): boolean {
    return true;
  }

  placesOf(_row: AnyRow, key: string): readonly string[] {
    return [key];
  }

  placeOf(_row: AnyRow, key: string, bounds: Bounds): string | undefined {
    return isWithin(key, bounds) ? key : undefined;
  }
}

function textOf(row: AnyRow, fields: readonly string[]): string {
  let text = "";
  for (const field of fields) text += entryText(row[field]);
  return text;
}

/** Each write copies the lists and dates of its row. */
function isSamePart(a: unknown, b: unknown): boolean {
  return a === b || (typeof a === "object" && entryText(a) === entryText(b));
}

/** Rows by the values of an index. An entry is the texts of the values, each with its end, and that of the key. */
export class TableIndex implements Order {
  readonly keys: OrderedKeys = new OrderedKeys();
  readonly isRepeated: boolean;
  readonly #fields: readonly string[] | undefined;
  readonly #valuesOf: (row: AnyRow) => readonly unknown[];

  /** @param source a function may throw for a row of a peer, which then has no values */
  constructor(source: IndexSource<AnyRow>) {
    this.isRepeated = typeof source === "function";
    this.#fields = typeof source === "function" ? undefined : typeof source === "string" ? [source] : source;
    this.#valuesOf = typeof source === "function" ? source : () => NOWHERE;
  }

  /** Takes note of a row that came, changed or went. */
  move(key: string, before: AnyRow | undefined, after: AnyRow | undefined): void {
    if (before !== undefined && after !== undefined && this.isUnmoved(before, after)) return;
    if (this.#fields !== undefined) {
      if (before !== undefined) this.keys.delete(textOf(before, this.#fields) + key);
      if (after !== undefined) this.keys.add(textOf(after, this.#fields) + key, key);
      return;
    }
    const [from, to] = [this.#texts(before), this.#texts(after)];
    for (const text of from) if (!to.includes(text)) this.keys.delete(text + key);
    for (const text of to) if (!from.includes(text)) this.keys.add(text + key, key);
  }

  isUnmoved(before: AnyRow, after: AnyRow): boolean {
    if (this.#fields === undefined) return false;
    for (const field of this.#fields) if (!isSamePart(before[field], after[field])) return false;
    return true;
  }

  /** The values of a row, each as text with its end. */
  #texts(row: AnyRow | undefined): readonly string[] {
    if (row === undefined) return NOWHERE;
    return this.#fields === undefined ? this.#values(row).map(entryText) : [textOf(row, this.#fields)];
  }

  #values(row: AnyRow): readonly unknown[] {
    try {
      const values: unknown = this.#valuesOf(row);
      return Array.isArray(values) ? values : NOWHERE;
    } catch {
      return NOWHERE;
    }
  }

  placesOf(row: AnyRow, key: string): readonly string[] {
    return this.#texts(row).map((text) => text + key);
  }

  placeOf(row: AnyRow, key: string, bounds: Bounds, reverse: boolean): string | undefined {
    let place: string | undefined;
    for (const text of this.#texts(row)) {
      const entry = text + key;
      if (!isWithin(entry, bounds)) continue;
      if (place === undefined || (reverse ? entry > place : entry < place)) place = entry;
    }
    return place;
  }

  /** The values of a row that a unique index reserves for it. */
  uniqueTexts(row: AnyRow | undefined): readonly string[] {
    return this.#texts(row).filter((text) => !MISSING.test(text));
  }

  /** The keys of the other rows that have a value of this one which `former` had not, and none of it missing. */
  *sharing(row: AnyRow, key: string, former?: AnyRow): Generator<string, void, undefined> {
    const had = this.#texts(former);
    for (const value of this.#texts(row)) {
      if (MISSING.test(value) || had.includes(value)) continue;
      for (const [, other] of this.keys.scan({ low: value, high: behind(value) }, false))
        if (other !== key) yield other;
    }
  }

  /** The keys of rows that share a value, those of each value together. */
  *conflicts(): Generator<readonly string[], void, undefined> {
    let [value, keys]: [string, string[]] = ["", []];
    for (const [entry, key] of this.keys.scan({ low: "", high: undefined }, false)) {
      const next = entry.slice(0, entry.length - key.length);
      if (next !== value) {
        if (keys.length > 1) yield keys;
        [value, keys] = [next, []];
      }
      if (!MISSING.test(next)) keys.push(key);
    }
    if (keys.length > 1) yield keys;
  }
}
