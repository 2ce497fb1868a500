/** Most changed groups remembered. A reader that is further behind starts over. */
const CHANGED_MAX = 100_000;

/** A part of what has changed. */
export interface ChangedPage {
  /** The key of each group once, in the order of their latest changes. */
  readonly keys: readonly string[];
  /** Where to go on. */
  readonly next: number;
  readonly hasMore: boolean;
}

/**
 * Which groups changed since the start of the process, in the order of their latest changes. A change costs O(1), a look
 * back O(groups), and the memory is bounded: the groups that have not changed for the longest are forgotten, and the
 * floor rises.
 */
export class ChangeLog {
  /**
   * The number of each group's latest change. Not kept in order: to delete and set one key again and again takes time in
   * proportion to the size of a `Map`.
   */
  readonly #latest = new Map<string, number>();
  #last = 0;
  #floor = 0;

  /** The number of the latest change. */
  get last(): number {
    return this.#last;
  }

  /** The group of this key has changed. */
  note(key: string): void {
    this.#latest.set(key, ++this.#last);
    if (this.#latest.size > CHANGED_MAX) this.#forget(0.1 * CHANGED_MAX);
  }

  /** A server of a fleet has evicted the group, and reports only on those that it holds. */
  drop(key: string): void {
    this.#latest.delete(key);
  }

  /** Many at once, since it looks at all. */
  #forget(count: number): void {
    for (const [key, seq] of this.#oldest(this.#floor, count)) {
      this.#latest.delete(key);
      this.#floor = seq;
    }
  }

  /** Up to `count` groups whose latest change follows change `seq`, the oldest first. */
  #oldest(seq: number, count: number): (readonly [key: string, latest: number])[] {
    const numbers = new Float64Array([...this.#latest.values()].filter((latest) => latest > seq));
    const end = numbers.sort()[count - 1] ?? this.#last;
    const found: (readonly [string, number])[] = [];
    for (const [key, latest] of this.#latest) if (latest > seq && latest <= end) found.push([key, latest]);
    return found.sort((a, b) => a[1] - b[1]).slice(0, count);
  }

  /** At most `limit` groups that changed after change `seq`; undefined when that is not remembered any more. */
  since(seq: number, limit: number): ChangedPage | undefined {
    if (seq < this.#floor || seq > this.#last) return undefined;
    const page = seq === this.#last ? [] : this.#oldest(seq, limit);
    const next = page.at(-1)?.[1] ?? seq;
    return { keys: page.map(([key]) => key), next, hasMore: next < this.#last };
  }
}
