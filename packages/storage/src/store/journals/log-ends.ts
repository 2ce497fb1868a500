import { hashText } from "../../hash-text.ts";
import type { Digest } from "../storage-types.ts";

/** Rows that are full before the table doubles. */
const LOAD_MAX = 0.75;

/**
 * The last sequence number of each log, and a position there, by name. A log takes 24 bytes in an open-addressed table, where a `Map` would
 * take ten times as much. Names are kept as 64 bits of their hash: two of a million logs share them with a chance of 3 in 10^8.
 */
export class LogEnds {
  #hashes = new Uint32Array(2 * 64);
  /** Last + 1 of the log at the same place; 0 is free. One that has ended again is 0.5. */
  #ends = new Float64Array(64);
  #positions = new Float64Array(64);
  #used = 0;
  /** A commit asks for one log several times in a row. */
  #latest = { log: "", hash: hashText("") };

  #hash(log: string): Digest {
    if (this.#latest.log !== log) this.#latest = { log, hash: hashText(log) };
    return this.#latest.hash;
  }

  /** -1 for a log that is not known. */
  get(log: string): number {
    const end = this.#ends[this.#place(this.#hash(log))] as number;
    return end < 1 ? -1 : end - 1;
  }

  /** What was set with the log's last entry; 0 when that is not known. */
  position(log: string): number {
    return this.#positions[this.#place(this.#hash(log))] as number;
  }

  /** @param last -1 when the log has no entries any more */
  set(log: string, last: number, position = 0): void {
    const hash = this.#hash(log);
    let at = this.#place(hash);
    if (this.#ends[at] === 0) {
      if (last < 0) return;
      if (++this.#used > LOAD_MAX * this.#ends.length) {
        this.#rehash();
        at = this.#place(hash);
      }
      this.#hashes[2 * at] = hash[0];
      this.#hashes[2 * at + 1] = hash[1];
    }
    this.#ends[at] = last < 0 ? ENDED : last + 1;
    this.#positions[at] = position;
  }

  /** Where a log is, or would be. */
  #place({ 0: high, 1: low }: Digest): number {
    const mask = this.#ends.length - 1;
    let at = low & mask;
    while (this.#ends[at] !== 0 && (this.#hashes[2 * at + 1] !== low || this.#hashes[2 * at] !== high)) {
      at = (at + 1) & mask;
    }
    return at;
  }

  #rehash(): void {
    const [hashes, ends, positions] = [this.#hashes, this.#ends, this.#positions];
    let living = 1;
    for (const end of ends) if (end >= 1) living++;
    let length = 64;
    while (living > LOAD_MAX * length) length *= 2;
    this.#hashes = new Uint32Array(2 * length);
    this.#ends = new Float64Array(length);
    this.#positions = new Float64Array(length);
    for (let from = 0; from < ends.length; from++) {
      const end = ends[from] as number;
      if (end < 1) continue;
      const high = hashes[2 * from] as number;
      const low = hashes[2 * from + 1] as number;
      const at = this.#place([high, low]);
      this.#hashes[2 * at] = high;
      this.#hashes[2 * at + 1] = low;
      this.#ends[at] = end;
      this.#positions[at] = positions[from] as number;
    }
    this.#used = living;
  }
}

const ENDED = 0.5;
