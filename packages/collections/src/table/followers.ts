// Shows each changed row of a table only to the live queries whose range has it.
import { type IndexedRange, RangeIndex } from "../order/range-index.ts";
import type { Bounds } from "../order/range.ts";
import type { AnyRow, Order } from "./table-index.ts";

/** What follows the rows of a table, such as the result of a live query. */
export interface Follower {
  /** The places of the rows that it must see. Only `settle` may change them. */
  reach(): Bounds;
  /** A row has moved on. Order and indexes are as they are after all that moved together. */
  move(key: string, before: AnyRow | undefined, after: AnyRow | undefined): void;
  /** Nothing more moves now. */
  settle(): void;
  /** Calls the subscribers if the result has changed. */
  tell(): void;
}

interface Entry {
  readonly follower: Follower;
  readonly serial: number;
  readonly ranges: RangeIndex<Entry>;
  /** Undefined once it has stopped. */
  range: IndexedRange<Entry> | undefined;
}

/** The followers of one table. */
export class Followers {
  /** Has no empty index. */
  readonly #byOrder = new Map<Order, RangeIndex<Entry>>();
  /** Those that have seen rows since the last `tell`. */
  #untold = new Set<Entry>();
  #added = 0;
  readonly #guard: (fn: () => void) => void;

  /** @param guard runs code that calls a filter or a reducer, which may throw for a row that a peer wrote */
  constructor(guard: (fn: () => void) => void) {
    this.#guard = guard;
  }

  get isEmpty(): boolean {
    return this.#byOrder.size === 0;
  }

  get hasUntold(): boolean {
    return this.#untold.size > 0;
  }

  /** Returns how to stop. */
  add(order: Order, follower: Follower): () => void {
    const ranges = this.#byOrder.get(order) ?? new RangeIndex<Entry>();
    this.#byOrder.set(order, ranges);
    const entry: Entry = { follower, serial: this.#added++, ranges, range: undefined };
    entry.range = ranges.add(follower.reach(), entry);
    return () => {
      if (entry.range === undefined) return;
      ranges.delete(entry.range);
      entry.range = undefined;
      if (ranges.isEmpty) this.#byOrder.delete(order);
    };
  }

  /** @param moved the former row of each key that has moved */
  show(moved: ReadonlyMap<string, AnyRow | undefined>, rows: ReadonlyMap<string, AnyRow>): void {
    const shown = new Set<Entry>();
    for (const [key, before] of moved) {
      const after = rows.get(key);
      if (before === after) continue;
      for (const entry of this.#find(key, before, after)) {
        shown.add(entry);
        this.#guard(() => entry.follower.move(key, before, after));
      }
    }
    for (const entry of shown) this.#settle(entry);
  }

  #find(key: string, before: AnyRow | undefined, after: AnyRow | undefined): Set<Entry> {
    const found = new Set<Entry>();
    for (const [order, ranges] of this.#byOrder) {
      if (before !== undefined) for (const place of order.placesOf(before, key)) ranges.find(place, found);
      if (after === undefined || (before !== undefined && order.isUnmoved(before, after))) continue;
      for (const place of order.placesOf(after, key)) ranges.find(place, found);
    }
    return found;
  }

  #settle(entry: Entry): void {
    this.#untold.add(entry);
    this.#guard(() => entry.follower.settle());
    const { follower, ranges, range } = entry;
    const reach = follower.reach();
    if (range === undefined || (range.low === reach.low && range.high === reach.high)) return;
    ranges.delete(range);
    entry.range = ranges.add(reach, entry);
  }

  /** Lets those that have seen rows tell their subscribers, in the order in which they began to follow. */
  tell(): void {
    const untold = [...this.#untold].sort((a, b) => a.serial - b.serial);
    this.#untold = new Set();
    for (const { follower } of untold) follower.tell();
  }
}
