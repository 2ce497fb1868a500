// Keeps a part of a disk free, so that a full storage can still delete, free the space of that, and start again.
import { existsSync } from "node:fs";
import { statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Space } from "../backend.ts";
import { StorageError } from "../error.ts";

const RESERVE_BYTES_MAX = 64 << 20;
/** Smaller commits may use an eighth of the reserve, because deleting a row or a file is a small write. */
const SMALL_BYTES = 64 << 10;
const SMALL_PART = 7 / 8;
const LOOK_MS = 1000;
/** An empty file. It says that the disk once had room for the reserve. */
const MARK = "reserve";

export interface SpaceEnvironment {
  readonly name: string;
  readonly location: string;
  /** The reserve that the engine needs if it may have so many bytes in all. */
  reserveFor(totalBytes: number): number;
  usedBytes(): Promise<number>;
  /** Bytes of the engine's files that it will reuse or remove. Asked only while the disk is low. */
  spareBytes?(): Promise<number>;
  /** Called with each measurement. */
  measured?(freeBytes: number): void;
}

/**
 * The reserve is a number, and no file, so it occupies nothing. It is never more than the data. A storage whose disk has never had that
 * much room keeps none, because it would stop at once.
 */
export class DiskSpace implements Space {
  shortage: string | undefined;
  readonly #environment: SpaceEnvironment;
  #freeBytes = Infinity;
  #usedBytes = 0;
  #isKept = false;
  #isMarked = false;
  #isClosing = false;
  /** So much may be written before the next look. */
  #allowedBytes = 0;
  #admittedBytes = 0;
  #lookedAt = -Infinity;

  constructor(environment: SpaceEnvironment) {
    this.#environment = environment;
  }

  #reserveOf(used: number, free: number): number {
    return Math.min(RESERVE_BYTES_MAX, used, this.#environment.reserveFor(used + free));
  }

  get #reserveBytes(): number {
    return this.#reserveOf(this.#usedBytes, this.#freeBytes);
  }

  get freeBytes(): number {
    return this.#freeBytes - this.#admittedBytes;
  }

  get isFull(): boolean {
    return this.#isKept && this.#freeBytes < this.#reserveBytes * SMALL_PART;
  }

  async look(): Promise<void> {
    this.#lookedAt = performance.now();
    // Where the file system does not answer, the write itself finds out.
    await this.#measure().catch(() => ([this.#freeBytes, this.shortage] = [Infinity, undefined]));
    this.#admittedBytes = 0;
    this.#allowedBytes = (this.#freeBytes - this.#reserveBytes) / 4;
  }

  async #measure(): Promise<void> {
    const environment = this.#environment;
    const [disk, used] = await Promise.all([freeBytesOf(environment.location), environment.usedBytes()]);
    const isLow = (free: number): boolean => free < 1.5 * this.#reserveOf(used, free) + used / 10;
    // In this order, a file that is removed meanwhile is not missed by both.
    const spare = isLow(disk) ? await environment.spareBytes?.() : undefined;
    const free = spare === undefined ? disk : spare + (await freeBytesOf(environment.location));
    const mark = join(environment.location, MARK);
    [this.#freeBytes, this.#usedBytes] = [free, used];
    this.#isKept ||= free >= this.#reserveBytes || existsSync(mark);
    this.shortage = isLow(free) ? this.#describe() : undefined;
    environment.measured?.(free);
    if (!this.#isKept || this.#isMarked || this.shortage === undefined) return;
    this.#isMarked = await writeFile(mark, "", { mode: 0o600 }).then(
      () => true,
      () => false,
    );
  }

  #describe(): string {
    const stop = this.#isKept ? `, and writes stop at ${mebibytes(this.#reserveBytes)}` : "";
    return `${this.#environment.name} has ${mebibytes(this.#freeBytes)} of free space${stop}`;
  }

  admit(bytes: number): Promise<void> | undefined {
    this.#allowedBytes -= bytes;
    this.#admittedBytes += bytes;
    const isKnown = this.#allowedBytes >= 0 && performance.now() - this.#lookedAt < LOOK_MS;
    return isKnown ? undefined : this.look().then(() => this.#check(bytes));
  }

  #check(bytes: number): void {
    const kept =
      this.#reserveOf(this.#usedBytes + bytes, this.#freeBytes - bytes) *
      (this.#isClosing || bytes < SMALL_BYTES ? SMALL_PART : 1);
    this.#allowedBytes -= bytes;
    this.#admittedBytes = bytes;
    if (!this.#isKept || this.#freeBytes - bytes >= kept) return;
    const state = `${mebibytes(this.#freeBytes)} are free, of which ${mebibytes(kept)} are kept for deletions and restarts; the commit has ${mebibytes(bytes)}`;
    const advice = "delete groups or free space; writes then resume, and nothing acknowledged is lost";
    const message = `${this.#environment.name}: the disk is full: ${advice}`;
    throw new StorageError("FULL", message, { cause: new Error(`the disk is full: ${state}`) });
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.look();
  }
}

/** For an engine that deletes in place, and only needs room for its log or its copied pages. */
export function reserveInPlace(totalBytes: number): number {
  return totalBytes / 8;
}

/** Some network file systems report a size of zero. */
export async function freeBytesOf(path: string): Promise<number> {
  const { blocks, bavail, bsize } = await statfs(path);
  return blocks === 0 ? Infinity : bavail * bsize;
}

function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
