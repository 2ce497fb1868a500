import { blockCopy } from "../sealed.ts";
import type { WholeRecords } from "./record-slots.ts";

/** Most groups whose records are kept from a listing, about 700 bytes each. */
const LISTED_MAX = 20_000;

/** A read of a group, or several at once. */
export interface Reading {
  count: number;
  /** Whether the group was written to since the first of them began. */
  isOverlapped: boolean;
}

/**
 * Tells whether a group was written to while it was read. Groups are read at all times, and mostly others are written to
 * meanwhile: that does not matter, and whoever reads must not wait for it.
 */
export class GroupReads {
  readonly #readings = new Map<string, Reading>();
  /** Groups of the write under way. */
  readonly #written = new Set<string>();
  readonly #listed = new Map<string, WholeRecords>();

  /** Keeps the present records of a group that is about to be loaded, until then or until it is written to. */
  keepListed(key: string, { newest, other, seed }: WholeRecords): void {
    if (this.#listed.size >= LISTED_MAX) return;
    // Each value of an engine has native memory of its own, which the process keeps once it was in use at the same time.
    newest.bytes = blockCopy(newest.bytes);
    this.#listed.set(key, { newest, other: other && blockCopy(other), seed });
  }

  takeListed(key: string): WholeRecords | undefined {
    const records = this.#listed.get(key);
    if (records !== undefined) this.#listed.delete(key);
    return records;
  }

  forgetListed(): void {
    this.#listed.clear();
  }

  begin(key: string): Reading {
    const known = this.#readings.get(key);
    const reading = known ?? { count: 0, isOverlapped: this.#written.has(key) };
    if (known === undefined) this.#readings.set(key, reading);
    reading.count++;
    return reading;
  }

  end(key: string, reading: Reading): void {
    if (--reading.count === 0) this.#readings.delete(key);
  }

  /** Whether any group is being read. */
  get isBusy(): boolean {
    return this.#readings.size > 0;
  }

  /** A group is about to be written to, until `wrote`. */
  writes(key: string): void {
    this.#written.add(key);
    this.#listed.delete(key);
    const reading = this.#readings.get(key);
    if (reading !== undefined) reading.isOverlapped = true;
  }

  wrote(): void {
    this.#written.clear();
  }
}
