// Holds a reserve of real space, so that a full storage can still delete, free the space of that, and start again.
import { existsSync } from "node:fs";
import { statfs, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Op, Space } from "../backend.ts";
import { isDiskFull, noSpace } from "../disk-full.ts";
import { StorageError } from "../error.ts";
import { MARK, RESERVE, adoptMark } from "../platform/reserve-files.ts";
import { Ballast } from "./ballast.ts";
import { STEP_BYTES } from "./copy-on-write.ts";
import { mayHideFullDisk } from "./disk-error.ts";

/** Smaller commits may use an eighth of the reserve, because deleting a row or a file is a small write. */
const SMALL_BYTES = 64 << 10;
const SMALL_PART = 7 / 8;
/** The reserve is taken for so much more data than there is: an eighth, within these bounds. */
const AHEAD_BYTES_MIN = 32 << 10;
const AHEAD_BYTES_MAX = 32 << 20;
/** A low disk must have this much room beside the reserve and a commit, for the small files of the node. */
const SLACK_BYTES = 128 << 10;
/** No more is written only to learn whether there is room. */
const PROBE_BYTES_MAX = 64 << 20;
/** After a failed write, SQLite frees its write-ahead log, so a disk with less room may just have been full. */
const FREED_BYTES = 8 << 20;
const LOOK_MS = 1000;
/** An attempt that fails fills the disk for a moment. So such attempts write no more than this on average. */
const ATTEMPT_BYTES_PER_MS = 10_000;

export interface Usage {
  readonly usedBytes: number;
  /** Bytes of the engine's files that it will reuse. */
  readonly spareBytes?: number;
  /** The reserve that the engine needs with so many more bytes of data, if it suits itself to a disk with so many free bytes. */
  reserveFor(addedBytes: number, freeBytes: number): number;
}

export interface SpaceEnvironment {
  readonly name: string;
  readonly location: string;
  measure(): Promise<Usage>;
  /** Resolves when the engine has freed the space that it takes only for a while. */
  settle?(): Promise<void>;
  /** Resolves when the running compaction has ended. Unlike `settle`, it starts no work. Never rejects. */
  compacted?(): Promise<void>;
  /** See `Space.reclaimed`. */
  reclaimed?(): Promise<void>;
  /** Called after each measurement, with the free bytes that the engine should suit itself to. */
  measured?(freeBytes: number): void;
}

/** An attempt to take space that has failed. */
interface Lack {
  readonly bytes: number;
  readonly usedBytes: number;
  readonly freeBytes: number;
  readonly at: number;
  readonly pauseMs: number;
}

/**
 * The reserve is the file `reserve`. It grows ahead of the data, and is released when a write finds the disk full. A commit that adds
 * data is admitted only while the file has its size, so the released space serves deletions, compactions and starts.
 *
 * Only a write that fails proves a disk full. `statfs` knows nothing of quotas, and lags on btrfs, so it only gives the early warning.
 * A storage whose disk has never had room for the reserve keeps none, because it would stop at once.
 */
export class DiskSpace implements Space {
  shortage: string | undefined;
  isFull = false;
  /** All that the engine was given to write since it was opened. */
  totalBytes = 0;
  readonly #environment: SpaceEnvironment;
  readonly #ballast: Ballast;
  #usage: Usage = { usedBytes: 0, reserveFor: () => 0 };
  /** What `statfs` has told. */
  #diskBytes = Infinity;
  /** Whether space was lacking, and no attempt has found plenty since. */
  #isTight = false;
  #lack: Lack | undefined;
  /** Since the last look. */
  #writtenBytes = 0;
  /** So much may be written before the next look has ended. */
  #allowedBytes = 0;
  #lookedAt = -Infinity;
  #looks = 0;
  /** How often the reserve was released. */
  #releases = 0;
  #turn: Promise<unknown> = Promise.resolve();
  /** The tasks that are being repeated. The released space is theirs, so the reserve does not grow until they have ended. */
  readonly #repeats = new Set<Promise<unknown>>();
  #isKept: boolean;
  #isClosing = false;
  #hasEnded = false;

  constructor(environment: SpaceEnvironment) {
    this.#environment = environment;
    this.#ballast = new Ballast(join(environment.location, RESERVE));
    this.#isKept = existsSync(join(environment.location, MARK));
  }

  get freeBytes(): number {
    return this.#diskBytes + this.#ballast.bytes + (this.#usage.spareBytes ?? 0) - this.#writtenBytes;
  }

  /** Runs the opening of the engine. A start also needs a little room for the files beside the storage. */
  async open<Result>(task: () => Promise<Result>): Promise<Result> {
    this.#isKept = await adoptMark(this.#environment.location);
    const result = await this.run(task);
    await this.#ballast.refresh().catch(() => undefined);
    if (this.#ballast.bytes > 0 && !(await this.hasRoom(SLACK_BYTES).catch(() => true))) await this.#release();
    return result;
  }

  /** Runs a write of the engine. A large one is not repeated, because it would use up the reserve. */
  write(ops: readonly Op[], task: () => Promise<void>): Promise<void> {
    let bytes = 0;
    for (const op of ops) if ("value" in op) bytes += op.value.length + (op.op === "put" ? op.key : op.log).length;
    this.#writtenBytes += bytes;
    this.totalBytes += bytes;
    return this.run(task, bytes);
  }

  /** Runs a task that writes about so many bytes. If the disk is full, this releases the reserve, and repeats a small task. */
  async run<Result>(task: () => Promise<Result>, bytes: number = 0): Promise<Result> {
    try {
      return await task();
    } catch (error) {
      const failure = await this.identify(error, bytes);
      if (!isDiskFull(failure)) throw error;
      if (bytes >= SMALL_BYTES) return await this.#release().then(() => Promise.reject(failure));
    }
    const repeat = this.#release().then(task);
    this.#repeats.add(repeat);
    return await repeat
      .finally(() => this.#repeats.delete(repeat))
      .catch(async (error: unknown) => Promise.reject(await this.identify(error, bytes)));
  }

  /**
   * Returns `ENOSPC` for a failed write on a copy-on-write file system, unless the disk takes no write at all. A quota on btrfs counts
   * the space of overwritten pages until the next transaction, so the trial write of {@link identify} may fit a moment later.
   */
  async identifyOverwrite(error: unknown): Promise<unknown> {
    return await this.hasRoom(1).then(
      () => noSpace(error),
      () => error,
    );
  }

  /** Returns `ENOSPC` for an error whose text does not tell its reason, if the disk has no room. Otherwise it returns the error. */
  async identify(error: unknown, bytes: number = 0): Promise<unknown> {
    const probeBytes = Math.min(2 * bytes + FREED_BYTES, PROBE_BYTES_MAX);
    if (!mayHideFullDisk(error) || (await this.hasRoom(probeBytes).catch(() => true))) return error;
    return noSpace(error);
  }

  hasRoom(bytes: number): Promise<boolean> {
    return this.#ballast.hasRoom(bytes);
  }

  withRoom<Result>(bytes: number, task: () => Promise<Result>): Promise<Result> {
    return this.#ballast.withRoom(bytes, task);
  }

  /** Runs a step of a `Rewriter`. It may use the reserve, because it frees space. */
  rewriteStep(task: () => Promise<boolean>): Promise<boolean> {
    return this.run(() => this.withRoom(STEP_BYTES, task));
  }

  async #release(): Promise<void> {
    this.#releases++;
    this.#isTight = true;
    this.#allowedBytes = 0;
    this.#lack = undefined;
    await this.#ballast.release().catch(() => undefined);
    this.#describe();
  }

  admit(bytes: number): Promise<void> | undefined {
    const leftBytes = this.#allowedBytes - this.#writtenBytes - bytes;
    if (leftBytes < 0) return this.#admit(bytes);
    // The reserve grows beside the commits.
    const isDue = leftBytes < this.#allowedBytes / 2 || performance.now() - this.#lookedAt > LOOK_MS;
    if (isDue && this.#looks === 0 && this.shortage === undefined) void this.look();
    return undefined;
  }

  async #admit(bytes: number): Promise<void> {
    if (await this.#look(bytes)) return;
    const state = `${mebibytes(this.#reserveFor(bytes))} are kept for deletions and restarts; the commit has ${mebibytes(bytes)}`;
    const advice = "delete groups or free space; writes then resume, and nothing acknowledged is lost";
    const message = `${this.#environment.name}: the disk is full: ${advice}`;
    throw new StorageError("FULL", message, { cause: new Error(`the disk is full: ${state}`) });
  }

  async look(): Promise<void> {
    await this.#look(0);
  }

  async reclaimed(): Promise<void> {
    await this.#environment.reclaimed?.().catch(() => undefined);
  }

  /** Resolves when no look takes space. */
  async idle(): Promise<void> {
    await this.#turn;
  }

  /** Resolves to whether a commit of so many bytes may be written. After any other error than a full disk, the write finds out. */
  #look(bytes: number): Promise<boolean> {
    this.#looks++;
    const look = this.#turn.then(() => this.#hasEnded || this.#provide(bytes)).catch(() => true);
    this.#turn = look.then(() => this.#looks--);
    return look;
  }

  async #provide(bytes: number): Promise<boolean> {
    await this.#measure();
    if (!this.#isLow() && (await this.#takeAhead(bytes))) return true;
    this.#allowedBytes = 0;
    let fits = await this.#takeExactly(bytes);
    if (!fits) this.#isTight = true;
    fits ||= !this.#isKept;
    if (fits || bytes < SMALL_BYTES) this.isFull = !fits;
    if (fits) this.#allowedBytes = bytes + SLACK_BYTES / 4;
    this.#describe();
    this.#environment.measured?.(this.#suitedBytes);
    return fits;
  }

  async #measure(): Promise<void> {
    const writtenBytes = this.#writtenBytes;
    [this.#usage, this.#diskBytes] = await Promise.all([
      this.#environment.measure(),
      freeBytesOf(this.#environment.location).catch(() => Infinity),
      this.#ballast.refresh(),
    ]);
    this.#writtenBytes -= writtenBytes;
    this.#allowedBytes -= writtenBytes;
    this.#lookedAt = performance.now();
  }

  /** On a disk with plenty of room. A tight one must show that it has as much as `statfs` would have to tell. */
  async #takeAhead(bytes: number): Promise<boolean> {
    const { usedBytes, reserveFor } = this.#usage;
    const aheadBytes = Math.min(Math.max(usedBytes / 8, AHEAD_BYTES_MIN), AHEAD_BYTES_MAX);
    const wanted = reserveFor(bytes + aheadBytes, this.#diskBytes);
    const held = this.#ballast.bytes;
    const extraBytes = this.#isTight ? Math.min(this.#marginOf(wanted), PROBE_BYTES_MAX) + SLACK_BYTES : 0;
    // Under a quota this attempt often fills the disk, which would make a running compaction fail.
    if (this.#isTight && this.#isWorthTrying(wanted + extraBytes)) await this.#environment.compacted?.();
    const isRight = this.#isKept && extraBytes === 0 && held >= wanted && !isFarAbove(held, wanted);
    const releases = this.#releases;
    // A write that has met the full disk meanwhile has released what this attempt took.
    if (!isRight && (!(await this.#take(wanted, extraBytes)) || this.#releases > releases)) {
      this.#isTight = true;
      return false;
    }
    this.#isTight = this.isFull = false;
    this.#allowedBytes = bytes + Math.min(aheadBytes, this.#diskBytes / 4);
    this.#describe();
    this.#environment.measured?.(this.#diskBytes);
    return true;
  }

  /** On a low disk, the room for each commit is proved, so that the engine seldom meets the full disk. */
  async #takeExactly(bytes: number): Promise<boolean> {
    const isSmall = bytes < SMALL_BYTES || this.#isClosing;
    const wanted = (): number => this.#reserveFor(bytes) * (isSmall ? SMALL_PART : 1);
    const extraBytes = bytes + SLACK_BYTES;
    const mayWork = (): boolean => this.#isWorthTrying(wanted() + extraBytes);
    if (!mayWork()) return false;
    if (this.#isKept && this.#ballast.bytes > 0 && (await this.#resize(wanted(), extraBytes))) return true;
    this.#isTight = true;
    // What the engine has under way needs the space first.
    if (isSmall) await this.#ballast.release();
    await this.#environment.settle?.().catch(() => undefined);
    await this.#measure();
    return await this.#take(wanted(), extraBytes);
  }

  async #take(bytes: number, extraBytes: number): Promise<boolean> {
    if (!this.#isWorthTrying(bytes + extraBytes)) return false;
    if (await this.#resize(bytes, extraBytes)) {
      await this.#keep();
      return true;
    }
    const at = performance.now();
    const pauseMs = Math.max(LOOK_MS, this.#ballast.triedBytes / ATTEMPT_BYTES_PER_MS);
    this.#lack = {
      bytes: bytes + extraBytes,
      usedBytes: this.#usage.usedBytes,
      freeBytes: this.freeBytes,
      at,
      pauseMs,
    };
    return false;
  }

  async #resize(bytes: number, extraBytes: number): Promise<boolean> {
    while (this.#repeats.size > 0) await Promise.allSettled(this.#repeats);
    return await this.#ballast.resize(bytes, extraBytes);
  }

  async #keep(): Promise<void> {
    if (!this.#isKept) await writeFile(join(this.#environment.location, MARK), "", { mode: 0o600 });
    this.#isKept = true;
  }

  #isWorthTrying(bytes: number): boolean {
    const lack = this.#lack;
    if (lack === undefined || bytes < lack.bytes || this.#usage.usedBytes < lack.usedBytes) return true;
    return this.freeBytes > lack.freeBytes + SLACK_BYTES || performance.now() - lack.at > lack.pauseMs;
  }

  get #suitedBytes(): number {
    return this.#isTight ? 0 : this.#diskBytes;
  }

  #reserveFor(addedBytes: number): number {
    return this.#usage.reserveFor(addedBytes, this.#suitedBytes);
  }

  /** A disk with less room beside the reserve is low. */
  #marginOf(reserveBytes: number): number {
    return reserveBytes / 2 + this.#usage.usedBytes / 10;
  }

  /** By `statfs`. */
  #isLow(): boolean {
    const reserveBytes = this.#usage.reserveFor(0, this.#diskBytes);
    return this.freeBytes < reserveBytes + this.#marginOf(reserveBytes);
  }

  #describe(): void {
    const { name } = this.#environment;
    const stop = this.#isKept ? `, and writes stop at ${mebibytes(this.#reserveFor(0))}` : "";
    if (this.#isLow())
      this.shortage = `${name} has ${mebibytes(Math.max(0, this.freeBytes))} of free space with its reserve${stop}`;
    else this.shortage = this.#isTight ? `${name} has little free space on its disk or in its quota${stop}` : undefined;
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#lack = undefined;
    await this.look();
  }

  /** Call before the engine closes. No look follows, so this fits the reserve to data that has shrunk. */
  async end(): Promise<void> {
    this.#hasEnded = true;
    await this.idle();
    // A tool that only reads changes nothing.
    if (this.#lookedAt === -Infinity) return;
    const shrink = async (): Promise<void> => {
      await this.#measure();
      const wanted = this.#reserveFor(AHEAD_BYTES_MIN);
      if (isFarAbove(this.#ballast.bytes, wanted)) await this.#ballast.resize(wanted, 0);
    };
    await shrink().catch(() => undefined);
  }
}

/** A reserve that is a little too large stays, so that it is not rewritten with each compaction. */
function isFarAbove(heldBytes: number, wantedBytes: number): boolean {
  return heldBytes > 1.5 * wantedBytes + SLACK_BYTES;
}

/**
 * For an engine that deletes in place, and only needs room for its log or its copied pages. New data goes into its spare pages, so
 * those replace up to three quarters of the reserve.
 */
export function usageInPlace(usedBytes: number, spareBytes: number, bytesMin: number = 4 << 20): Usage {
  const reserveFor = (addedBytes: number): number => {
    const bytes = usedBytes + addedBytes;
    const wholeBytes = Math.min(bytes, Math.max(bytesMin, bytes / 7), 64 << 20);
    return wholeBytes - Math.min(0.75 * wholeBytes, Math.max(0, spareBytes - addedBytes));
  };
  return { usedBytes, spareBytes, reserveFor };
}

/** What `statfs` tells, which a quota may not allow. Some network file systems report a size of zero. */
export async function freeBytesOf(path: string): Promise<number> {
  const { blocks, bavail, frsize } = await statfs(path);
  return blocks === 0 ? Infinity : bavail * frsize;
}

function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}
