import type { Digest } from "@coppice/storage";
import { copied, roomFor } from "./columns.ts";
import { PackedRecords } from "./packed-records.ts";
import type { RestingGroup, RowNumber } from "./resting-group.ts";

export type { RowNumber } from "./resting-group.ts";

/** What is noted of a group beside its record. */
export const COUNTED = 1;
export const JOURNAL_TAIL = 2;
export const COMPARED = 4;
export const DEGRADED = 8;
export const DELETED = 16;
/** See `unseen-writes.ts`. */
export const UNSEEN = 32;
export const SEEN = 64;
/** See the fields of `Group`. */
export const STORED = 128;
export const PAUSED = 256;
/** See `GroupDirectory.leave`. */
export const VACANT = 512;
/** The row was removed, and waits for another group. */
const FREE = 1024;
export type RowFlag =
  | typeof COUNTED
  | typeof JOURNAL_TAIL
  | typeof COMPARED
  | typeof DEGRADED
  | typeof DELETED
  | typeof UNSEEN
  | typeof SEEN
  | typeof STORED
  | typeof PAUSED
  | typeof VACANT;

/** One row for each group that a node knows, in columns: domain, digest and flags, beside its record. */
export class GroupRows {
  readonly #records = new PackedRecords();
  /** Rows are added, removed and trimmed only through this class. */
  readonly records: Omit<PackedRecords, "add" | "remove" | "trim"> = this.#records;
  #size = 0;
  #domains: Uint32Array = new Uint32Array(16);
  #digests: Uint32Array = new Uint32Array(32);
  #flags: Uint16Array = new Uint16Array(16);
  #journalTails = 0;
  #tombstones = 0;
  /** Rows that were removed. */
  #free: RowNumber[] = [];

  get size(): number {
    return this.#size - this.#free.length;
  }

  /** Every row that was not removed. */
  *all(): Generator<RowNumber> {
    for (let row = 0; row < this.#size; row++) if (((this.#flags[row] as number) & FREE) === 0) yield row;
  }

  /** Every row that is not flagged `VACANT`. */
  *taken(): Generator<RowNumber> {
    for (let row = 0; row < this.#size; row++) if (!this.has(row, VACANT)) yield row;
  }

  /** Rows flagged `JOURNAL_TAIL`. */
  get journalTails(): number {
    return this.#journalTails;
  }

  /** Rows flagged `DELETED` and not `VACANT`. */
  get tombstones(): number {
    return this.#tombstones;
  }

  add(resting: RestingGroup, domain: number): RowNumber {
    const free = this.#free.pop();
    if (free === undefined && this.#size === this.#flags.length) this.#resize();
    const row = free ?? this.#size++;
    this.#flags[row] = 0;
    this.#domains[row] = domain;
    this.#records.add(row, resting);
    this.setDigest(row, resting.meta.digest);
    return row;
  }

  /** A row flagged `VACANT`, and no other, is there no more: the next group may get it. */
  remove(row: RowNumber): void {
    this.#records.remove(row);
    this.#flags[row] = (this.#flags[row] as number) | FREE;
    this.#free.push(row);
  }

  /** Frees the memory of removed rows once they are the majority, as they are after a peak of open groups. */
  trim(): void {
    if (2 * this.#free.length <= this.#size) return;
    // Rows cannot move. New groups take the lowest ones, so that the highest become free in time.
    this.#free.sort((a, b) => b - a);
    let size = this.#size;
    while (this.#free[this.#size - size] === size - 1) size--;
    if (2 * size > this.#size) return;
    this.#free = this.#free.slice(this.#size - size);
    this.#size = size;
    this.#resize();
    this.#records.trim(size);
  }

  domain(row: RowNumber): number {
    return this.#domains[row] as number;
  }

  digest(row: RowNumber): Digest {
    return [this.#digests[2 * row] as number, this.#digests[2 * row + 1] as number];
  }

  setDigest(row: RowNumber, digest: Digest): void {
    this.#digests[2 * row] = digest[0] >>> 0;
    this.#digests[2 * row + 1] = digest[1] >>> 0;
  }

  has(row: RowNumber, flag: RowFlag): boolean {
    return ((this.#flags[row] as number) & flag) !== 0;
  }

  set(row: RowNumber, flag: RowFlag, isSet: boolean): void {
    if (flag === JOURNAL_TAIL && this.has(row, flag) !== isSet) this.#journalTails += isSet ? 1 : -1;
    const flags = this.#flags[row] as number;
    this.#flags[row] = isSet ? flags | flag : flags & ~flag;
    this.#tombstones += isTombstone(this.#flags[row]) - isTombstone(flags);
  }

  #resize(): void {
    const length = roomFor(this.#size);
    this.#domains = copied(this.#domains, new Uint32Array(length));
    this.#digests = copied(this.#digests, new Uint32Array(2 * length));
    this.#flags = copied(this.#flags, new Uint16Array(length));
  }
}

function isTombstone(flags: number = 0): number {
  return Number((flags & (DELETED | VACANT)) === DELETED);
}
