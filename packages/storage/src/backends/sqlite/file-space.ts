/**
 * Extends SQLite's file before the commit that needs the space. SQLite extends it only at a later checkpoint. If the disk is full by
 * then, the write-ahead log can never be emptied, and not even a deletion fits into it.
 *
 * SQLite ignores what lies behind its last page, and a checkpoint cuts that off.
 */
import { closeSync, fstatSync, ftruncateSync, openSync, writeSync } from "node:fs";

/** The file is kept once or twice this far ahead, so that most small commits need no look at it. */
const AHEAD_BYTES = 128 << 10;
/** A commit that grows the database must leave this much, for the write-ahead log of a deletion. */
const DELETION_BYTES = 64 << 10;

export class FileSpace {
  readonly descriptor: number;
  readonly #zeros = new Uint8Array(2 * AHEAD_BYTES);
  #spareBytes = 0;

  /** Closing any descriptor of a file drops the locks on it, so this must live exactly while SQLite holds its lock. */
  constructor(path: string) {
    this.descriptor = openSync(path, "r+");
  }

  /** Whether the space that was taken ahead suffices for a commit that adds at most so many bytes. It then counts as used. */
  take(bytes: number): boolean {
    this.#spareBytes -= bytes;
    return this.#spareBytes >= 0;
  }

  /** Takes the space for a database that grows from `before` to `after` bytes, and runs `commit`. A failure gives the space back. */
  reserve(before: number, after: number, commit: () => void): void {
    const { size } = fstatSync(this.descriptor);
    this.#spareBytes = 0;
    if (after > before) this.#extend(size, after + DELETION_BYTES);
    try {
      commit();
    } catch (error) {
      if (after > before) ftruncateSync(this.descriptor, size);
      throw error;
    }
    this.#takeAhead(after);
  }

  #takeAhead(bytes: number): void {
    try {
      const { size } = fstatSync(this.descriptor);
      if (size < bytes + AHEAD_BYTES) this.#extend(size, bytes + 2 * AHEAD_BYTES);
      this.#spareBytes = AHEAD_BYTES;
    } catch {
      // The next commit takes exactly what it needs.
    }
  }

  #extend(from: number, to: number): void {
    try {
      for (let at = from; at < to;)
        at += writeSync(this.descriptor, this.#zeros, 0, Math.min(this.#zeros.length, to - at), at);
    } catch (error) {
      ftruncateSync(this.descriptor, from);
      // On Windows, SQLite's lock forbids writing the page at 1 GiB.
      if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
    }
  }

  close(): void {
    closeSync(this.descriptor);
  }
}
