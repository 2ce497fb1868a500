import { checkFunction } from "@coppice/replication/internal";
import type { Bounds } from "../order/range.ts";
import type { Follower } from "./followers.ts";
import type { Selection, TableRows } from "./table-rows.ts";
import type { AnyRow } from "./table-index.ts";

/** A live query, in the form that React's `useSyncExternalStore` accepts. */
export interface Query<Result> {
  /**
   * Calls `onChange` whenever the result or `isLoading` changes, and returns a function that unsubscribes. A query
   * without subscribers costs nothing and needs no closing.
   */
  readonly subscribe: (onChange: () => void) => () => void;
  /** Returns the current result, which is the same object until it changes. */
  readonly getSnapshot: () => Result;
  /** True until the table has been compared with a peer, or no peer is connected. */
  readonly isLoading: boolean;
}

/** An aggregate that is updated incrementally as rows change, such as {@link count}. */
export interface Reducer<Row, Result> {
  readonly initial: Result;
  readonly add: (result: Result, row: Row) => Result;
  /** Reverses `add` for the same row. */
  readonly remove: (result: Result, row: Row) => Result;
}

/** A reducer that counts rows. */
export const count: Reducer<unknown, number> = {
  initial: 0,
  add: (result) => result + 1,
  remove: (result) => result - 1,
};

/** Returns a reducer that sums a number from each row. It is exact for integers, so count money in cents. */
export function sum<Row>(amountOf: (row: Row) => number): Reducer<Row, number> {
  return {
    initial: 0,
    add: (result, row) => result + amountOf(row),
    remove: (result, row) => result - amountOf(row),
  };
}

/** Tells queries whether their table is still loading. */
export interface Loading {
  readonly isLoading: boolean;
  /** Calls back once it is not any more; returns how to stop. */
  onLoaded(fn: () => void): () => void;
}

/** What both kinds of queries have: subscribers, and a result that is patched only while there are some. */
abstract class LiveResult<Result> implements Query<Result>, Follower {
  protected readonly table: TableRows;
  protected readonly selection: Selection;
  readonly #loading: Loading;
  readonly #subscribers = new Set<{ readonly onChange: () => void }>();
  #stops: readonly (() => void)[] = [];
  /** The version of the table that the result is of. */
  #version = -1;
  protected hasChanged = false;

  constructor(table: TableRows, selection: Selection, loading: Loading) {
    this.table = table;
    this.selection = selection;
    this.#loading = loading;
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "Query";
  }

  get isLoading(): boolean {
    return this.#loading.isLoading;
  }

  readonly subscribe = (onChange: () => void): (() => void) => {
    checkFunction(onChange, "subscribe");
    if (this.#subscribers.size === 0) this.#begin();
    const subscriber = { onChange };
    this.#subscribers.add(subscriber);
    return () => {
      if (this.#subscribers.delete(subscriber) && this.#subscribers.size === 0) this.#end();
    };
  };

  #begin(): void {
    this.#refresh();
    this.#stops = [this.table.follow(this.selection.order, this), this.#loading.onLoaded(() => this.#tellAll())];
  }

  #end(): void {
    this.table.settle();
    for (const stop of this.#stops) stop();
    this.#stops = [];
    this.hasChanged = false;
    this.#version = this.table.version;
  }

  /** Makes the result anew, unless the table is as it was. */
  #refresh(): void {
    if (this.#version === this.table.version) return;
    this.build();
    this.#version = this.table.version;
  }

  readonly getSnapshot = (): Result => {
    if (this.#subscribers.size === 0) this.#refresh();
    else this.table.settle();
    return this.result();
  };

  reach(): Bounds {
    return this.selection.bounds;
  }

  tell(): void {
    if (!this.hasChanged) return;
    this.hasChanged = false;
    this.#tellAll();
  }

  #tellAll(): void {
    for (const { onChange } of this.#subscribers) this.table.guard(onChange);
  }

  /** Works out the result from the rows as they are. */
  protected abstract build(): void;
  protected abstract result(): Result;
  abstract move(key: string, before: AnyRow | undefined, after: AnyRow | undefined): void;
  abstract settle(): void;

  /** Where a row is in the result; undefined when it is not part of it. */
  protected placeOf(row: AnyRow | undefined, key: string): string | undefined {
    const { order, bounds, reverse } = this.selection;
    return this.filtered(row, row && order.placeOf(row, key, bounds, reverse));
  }

  /** The place of a row in the range, unless the filter leaves the row out. */
  protected filtered(row: AnyRow | undefined, place: string | undefined): string | undefined {
    const { filter } = this.selection;
    return row !== undefined && place !== undefined && (filter === undefined || filter(row)) ? place : undefined;
  }
}

/** Up to so many changes are spliced into a result. Each shifts the rows behind it, so more are merged in one pass. */
const SPLICED_MAX = 32;

/** A place in a result, and the row that comes there; undefined if one leaves it. */
type Placement = readonly [place: string, row: AnyRow | undefined];

/** The rows of a range, in their order. */
export class RowsQuery extends LiveResult<readonly AnyRow[]> {
  /** Where each row of the result stands, in the same order. */
  #places: string[] = [];
  #rows: AnyRow[] = [];
  /** Whether somebody has the array of rows, so that a change needs another. */
  #isShared = false;
  /** With a limit: the last place of which it is known what is up to there; undefined when all is known. */
  #edge: string | undefined;
  /** What `settle` has to apply. No place occurs twice, because each includes the key of its row. */
  #placements: Placement[] = [];

  protected override build(): void {
    const found = [...this.table.scan(this.selection)];
    this.#edge = found.length < this.selection.limit ? undefined : (found.at(-1)?.place ?? "");
    this.#places = found.map(({ place }) => place);
    const rows = found.map(({ row }) => row);
    // Whoever compares results by identity is not woken for nothing.
    if (rows.length === this.#rows.length && rows.every((row, index) => row === this.#rows[index])) return;
    this.#rows = rows;
    this.#isShared = false;
  }

  protected override result(): readonly AnyRow[] {
    this.#isShared = true;
    return this.#rows;
  }

  override reach(): Bounds {
    const { bounds, reverse, limit } = this.selection;
    if (this.#edge === undefined) return bounds;
    if (limit === 0) return { low: "", high: "" };
    return reverse ? { low: this.#edge, high: bounds.high } : { low: bounds.low, high: `${this.#edge}\0` };
  }

  override move(key: string, before: AnyRow | undefined, after: AnyRow | undefined): void {
    const { order, bounds, reverse } = this.selection;
    const was = before && order.placeOf(before, key, bounds, reverse);
    const is = after && (before && order.isUnmoved(before, after) ? was : order.placeOf(after, key, bounds, reverse));
    const from = this.filtered(before, was);
    const to = this.filtered(after, is);
    if (from !== undefined && from !== to) this.#place(from, undefined);
    if (to !== undefined) this.#place(to, after);
  }

  #place(place: string, row: AnyRow | undefined): void {
    // What lies behind the edge comes when there is room for it, with all that is there.
    if (this.#edge === undefined || !this.#isBefore(this.#edge, place)) this.#placements.push([place, row]);
  }

  #isBefore(a: string, b: string): boolean {
    return this.selection.reverse ? a > b : a < b;
  }

  /** The index of the first row that is not before a place. */
  #find(place: string): number {
    let low = 0;
    let high = this.#places.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#isBefore(this.#places[middle] as string, place)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #splice([place, row]: Placement): void {
    const index = this.#find(place);
    if (this.#places[index] !== place) {
      if (row === undefined) return;
      this.#places.splice(index, 0, place);
      this.#own().splice(index, 0, row);
    } else if (row === undefined) {
      this.#places.splice(index, 1);
      this.#own().splice(index, 1);
    } else if (this.#rows[index] !== row) this.#own()[index] = row;
  }

  #merge(placements: Placement[]): void {
    const [places, rows]: [string[], AnyRow[]] = [[], []];
    let next = 0;
    const keepBelow = (end: number): void => {
      for (; next < end; next++) {
        places.push(this.#places[next] as string);
        rows.push(this.#rows[next] as AnyRow);
      }
    };
    for (const [place, row] of placements.sort(([a], [b]) => (this.#isBefore(a, b) ? -1 : 1))) {
      keepBelow(this.#find(place));
      if (this.#places[next] === place) next++;
      if (row === undefined) continue;
      places.push(place);
      rows.push(row);
    }
    keepBelow(this.#places.length);
    [this.#places, this.#rows, this.#isShared, this.hasChanged] = [places, rows, false, true];
  }

  /** The array of rows, to be changed. */
  #own(): AnyRow[] {
    if (this.#isShared) this.#rows = this.#rows.slice();
    this.#isShared = false;
    this.hasChanged = true;
    return this.#rows;
  }

  override settle(): void {
    const { limit } = this.selection;
    const placements = this.#placements;
    this.#placements = [];
    if (placements.length > SPLICED_MAX) this.#merge(placements);
    else for (const placement of placements) this.#splice(placement);
    if (this.#places.length > limit) {
      this.#places.length = limit;
      this.#own().length = limit;
    }
    if (this.#places.length === limit) this.#edge = this.#places.at(-1) ?? "";
    else if (this.#edge !== undefined) this.#refill(this.#edge);
  }

  #refill(edge: string): void {
    const { bounds, reverse, limit } = this.selection;
    // The least text behind another is that one and a zero.
    const rest = reverse ? { low: bounds.low, high: edge } : { low: `${edge}\0`, high: bounds.high };
    const seen = new Set(this.selection.order.isRepeated ? this.#rows : []);
    this.#edge = undefined;
    for (const { row, place } of this.table.scan({
      ...this.selection,
      bounds: rest,
      limit: Number.POSITIVE_INFINITY,
    })) {
      if (seen.has(row)) continue;
      this.#places.push(place);
      this.#own().push(row);
      if (this.#places.length < limit) continue;
      this.#edge = place;
      return;
    }
  }
}

/** What a reducer makes of the rows of a range. */
export class ReducedQuery<Result> extends LiveResult<Result> {
  readonly #reducer: Reducer<AnyRow, Result>;
  #result: Result;
  /** The result before the rows that are moving now. Their changes may cancel each other. */
  #settled: Result;
  #isLost = false;

  constructor(table: TableRows, selection: Selection, loading: Loading, reducer: Reducer<AnyRow, Result>) {
    super(table, selection, loading);
    this.#reducer = reducer;
    this.#result = this.#settled = reducer.initial;
  }

  protected override build(): void {
    this.#result = this.#reducer.initial;
    for (const { row } of this.table.scan(this.selection)) this.#result = this.#reducer.add(this.#result, row);
    this.#settled = this.#result;
  }

  protected override result(): Result {
    return this.#result;
  }

  override move(key: string, before: AnyRow | undefined, after: AnyRow | undefined): void {
    if (before !== undefined && this.placeOf(before, key) !== undefined) {
      this.#result = this.#reducer.remove(this.#result, before);
      // No subtraction takes back a NaN or an infinity that this row brought in.
      this.#isLost ||= isNonFinite(this.#result) && isNonFinite(this.#reducer.add(this.#reducer.initial, before));
    }
    if (after !== undefined && this.placeOf(after, key) !== undefined) {
      this.#result = this.#reducer.add(this.#result, after);
    }
  }

  override settle(): void {
    this.hasChanged ||= this.#isLost || !Object.is(this.#settled, this.#result);
    this.#settled = this.#result;
    if (!this.#isLost) return;
    this.#isLost = false;
    this.build();
  }
}

function isNonFinite(value: unknown): boolean {
  return typeof value === "number" && !Number.isFinite(value);
}
