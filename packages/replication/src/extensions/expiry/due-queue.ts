interface Entry {
  readonly at: number;
  readonly key: string;
}

/** Keys in the order of their times, as a binary heap. */
export class DueQueue {
  readonly #heap: Entry[] = [];

  add(key: string, at: number): void {
    let index = this.#heap.length;
    while (index > 0 && this.#timeAt((index - 1) >> 1) > at) index = this.#move((index - 1) >> 1, index);
    this.#heap[index] = { at, key };
  }

  /** Removes and returns the earliest key, if its time has come. */
  take(now: number): string | undefined {
    const [first] = this.#heap;
    if (first === undefined || first.at > now) return undefined;
    const last = this.#heap.pop() as Entry;
    if (last === first) return first.key;
    let index = 0;
    while (this.#timeAt(this.#earlierChild(index)) < last.at) index = this.#move(this.#earlierChild(index), index);
    this.#heap[index] = last;
    return first.key;
  }

  #earlierChild(index: number): number {
    const left = 2 * index + 1;
    return this.#timeAt(left + 1) < this.#timeAt(left) ? left + 1 : left;
  }

  #timeAt(index: number): number {
    return this.#heap[index]?.at ?? Infinity;
  }

  /** Returns the place that has become free. */
  #move(from: number, to: number): number {
    this.#heap[to] = this.#heap[from] as Entry;
    return from;
  }
}
