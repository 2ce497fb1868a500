import type { WholeRecords } from "./record-slots.ts";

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
  /** The present records of groups that are about to be loaded, until then or until they are written to. */
  readonly listed: Map<string, WholeRecords> = new Map();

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
    this.listed.delete(key);
    const reading = this.#readings.get(key);
    if (reading !== undefined) reading.isOverlapped = true;
  }

  wrote(): void {
    this.#written.clear();
  }
}
