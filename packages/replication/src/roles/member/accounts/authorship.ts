// Which writes in one group are of one account.
import type { Overlap } from "@coppice/crdt";

/** A writer with more ranges has the closest ones joined. The writes of others between them then seem to be the account's. */
const RANGES_MAX = 4096;

/** Ascending bounds: each range is its first number, and the number after its last. */
type Ranges = number[];

/** Each bound is stored as its distance from the one before. */
export type StoredAuthorship = readonly [
  unknownBytes: number,
  isExact: boolean,
  writers: readonly (readonly [writer: string, steps: readonly number[]])[],
];

/** A *writer* numbers its writes: an actor its events, or a client of Yjs its items. */
export class Authorship {
  /** The part of the share whose writes were not recorded, as by an older release. */
  unknownBytes: number;
  /** False once ranges were joined. */
  isExact = true;
  /** The number of ranges, now and after the last {@link sift}. */
  count = 0;
  siftedCount = 0;
  readonly #writers = new Map<string, Ranges>();

  constructor(unknownBytes: number) {
    this.unknownBytes = unknownBytes;
  }

  static decode([unknownBytes, isExact, writers]: StoredAuthorship): Authorship {
    const authorship = new Authorship(unknownBytes);
    authorship.isExact = isExact;
    for (const [writer, steps] of writers) {
      let bound = 0;
      authorship.#set(
        writer,
        steps.map((step) => (bound += step)),
      );
    }
    authorship.siftedCount = authorship.count;
    return authorship;
  }

  encode(): StoredAuthorship {
    return [
      this.unknownBytes,
      this.isExact,
      Array.from(this.#writers, ([writer, ranges]) => [writer, stepsOf(ranges)]),
    ];
  }

  writers(): Iterable<string> {
    return this.#writers.keys();
  }

  add(writer: string, from: number, to: number): void {
    if (from >= to) return;
    const ranges = this.#writers.get(writer);
    if (ranges === undefined) return this.#set(writer, [from, to]);
    const start = firstEndingAfter(ranges, from - 1);
    let end = start;
    while ((ranges[end] ?? Infinity) <= to) end += 2;
    const last = end > start ? (ranges[end - 1] as number) : to;
    ranges.splice(start, end - start, Math.min(from, ranges[start] ?? from), Math.max(to, last));
    this.count += 1 - (end - start) / 2;
  }

  /** Adds what another server has recorded since `base`, from which this one stems too. */
  merge(theirs: Authorship, base: Authorship | undefined): void {
    this.unknownBytes = Math.max(0, this.unknownBytes + theirs.unknownBytes - (base?.unknownBytes ?? 0));
    this.isExact &&= theirs.isExact || base?.isExact === false;
    for (const [writer, ranges] of theirs.#writers) {
      for (let at = 0; at < ranges.length; at += 2) {
        const [from, to] = [ranges[at] as number, ranges[at + 1] as number];
        if (base?.overlap(writer, from, to) !== to - from) this.add(writer, from, to);
      }
    }
  }

  /** How many of the numbers from `from` to before `to` it has. `met` gets the index of each range among them. */
  overlap(writer: string, from: number, to: number, met?: Set<number>): number {
    const ranges = this.#writers.get(writer);
    if (ranges === undefined) return 0;
    let count = 0;
    for (let at = firstEndingAfter(ranges, from); (ranges[at] ?? Infinity) < to; at += 2) {
      count += Math.min(to, ranges[at + 1] as number) - Math.max(from, ranges[at] as number);
      met?.add(at);
    }
    return count;
  }

  /** Forgets the ranges that `search` does not meet. */
  sift<Result>(search: (overlap: Overlap) => Result): Result {
    const met = new Map(Array.from(this.writers(), (writer) => [writer, new Set<number>()]));
    const result = search((writer, from, to) => this.overlap(writer, from, to, met.get(writer)));
    for (const [writer, ranges] of this.#writers) {
      const left = ranges.filter((_, at) => met.get(writer)?.has(at - (at % 2)));
      this.isExact &&= left.length <= 2 * RANGES_MAX;
      this.#set(writer, joinClosest(left));
    }
    this.siftedCount = this.count;
    this.isExact ||= this.count === 0;
    return result;
  }

  #set(writer: string, ranges: Ranges): void {
    this.count += (ranges.length - (this.#writers.get(writer)?.length ?? 0)) / 2;
    if (ranges.length > 0) this.#writers.set(writer, ranges);
    else this.#writers.delete(writer);
  }
}

function stepsOf(ranges: Ranges): number[] {
  return ranges.map((bound, at) => bound - (ranges[at - 1] ?? 0));
}

/** The index of the first range that has `number` or a greater one. */
function firstEndingAfter(ranges: Ranges, number: number): number {
  let [low, high] = [0, ranges.length / 2];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ranges[2 * middle + 1] as number) > number) high = middle;
    else low = middle + 1;
  }
  return 2 * low;
}

function joinClosest(ranges: Ranges): Ranges {
  const excess = ranges.length / 2 - RANGES_MAX;
  if (excess <= 0) return ranges;
  const gaps = [...stepsOf(ranges).entries()].filter(([at]) => at > 0 && at % 2 === 0).sort(([, a], [, b]) => a - b);
  const closed = new Set(gaps.slice(0, excess).map(([at]) => at));
  return ranges.filter((_, at) => !closed.has(at + (at % 2)));
}

/** May also throw for what is not. */
export function isWellFormed([unknownBytes, , writers]: StoredAuthorship): boolean {
  return unknownBytes >= 0 && writers.every(([, steps]) => steps.length % 2 === 0 && steps.every(Number.isFinite));
}
