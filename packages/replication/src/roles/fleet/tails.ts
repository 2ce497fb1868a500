// Keeps the entries that polls have brought, so that a round need not read them.
import type { SharedChanges, SharedGroup, SharedRead } from "@coppice/storage/fleet";

/** Bounds the memory while a long round leaves the results of polls waiting. */
const BYTES_MAX = 4 * 1024 * 1024;

/** A *tail* is the last entries of a group; see `SharedChanges.tails`. */
export class Tails {
  readonly #tails = new Map<string, SharedGroup>();
  #bytes = 0;

  /** Call with the result of each poll, in order. */
  add({ keys, tails = [], hasGap }: SharedChanges): void {
    for (const { entries } of tails) for (const { length } of entries) this.#bytes += length;
    if (hasGap || this.#bytes > BYTES_MAX) return this.#tails.clear();
    const longer = tails.map((tail) => joined(this.#tails.get(tail.key), tail));
    for (const key of keys) this.#tails.delete(key);
    for (const tail of longer) this.#tails.set(tail.key, tail);
  }

  /**
   * Returns what the journal would return for some reads. `head` is the highest position that the reader knows to exist.
   * Returns undefined unless the tails answer all reads, because the parts of a transaction must be applied together.
   */
  read(reads: readonly (SharedRead & { readonly head: number })[]): SharedGroup[] | undefined {
    const groups: SharedGroup[] = [];
    for (const { key, after, head } of reads) {
      const tail = this.#tails.get(key);
      if (tail === undefined || tail.head < head || after < Math.max(tail.cut, startOf(tail))) return undefined;
      groups.push({ ...tail, entries: tail.entries.slice(after - startOf(tail)) });
    }
    return groups;
  }
}

/** The position before the first entry. */
function startOf({ head, entries }: SharedGroup): number {
  return head - entries.length;
}

function joined(former: SharedGroup | undefined, tail: SharedGroup): SharedGroup {
  if (former?.epoch !== tail.epoch || former.head < startOf(tail) || startOf(tail) <= startOf(former)) return tail;
  return { ...tail, entries: [...former.entries.slice(0, startOf(tail) - startOf(former)), ...tail.entries] };
}
