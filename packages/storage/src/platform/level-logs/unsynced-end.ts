/**
 * The end of LevelDB's logs that was never synced, after a power cut. Any of its pages may be missing, and LevelDB would
 * drop what the missing ones held and go on behind them. Nobody was promised any of it, but what follows a gap is of no use
 * without what was there: the logs are cut off at the first gap, as if the power had gone then.
 *
 * A kill or a full disk can tear the last write, which looks the same. Every whole write before it was acknowledged, and stays.
 */
import { type FileHandle, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "../private-file.ts";
import { withFile } from "../read-errors.ts";
import { withLevelLock } from "./level-lock.ts";
import { logsIn, readSynced } from "./log-directory.ts";
import {
  BLOCK_BYTES,
  blocksOf,
  endOfRecord,
  HEAD_BYTES,
  isRecord,
  MIDDLE,
  WRITE_HEAD_BYTES,
  wholeWrites,
  writeNumbers,
} from "./log-file.ts";

/** What disks write at once. */
const SECTOR_BYTES = 512;

/** Cuts the logs of a LevelDB that nobody has open, where the last run told how much of them was synced. */
export async function cutUnsyncedEnd(path: string): Promise<void> {
  // A log that vanishes was removed by a process that has opened the database.
  if ((await findGap(path).catch(unlessMissing)) === undefined) return;
  const cut = async (): Promise<void> => {
    const gap = await findGap(path);
    if (gap === undefined) return;
    await truncate(join(path, gap.name), gap.at);
    for (const later of gap.later) await truncate(join(path, later), 0);
  };
  // A process that runs may have been writing there: look again with its lock. Without it all stays as it is, and LevelDB
  // tells of what is missing.
  await withLevelLock(path, cut, async () => undefined);
}

interface Gap {
  readonly name: string;
  readonly at: number;
  /** The logs behind it. */
  readonly later: readonly string[];
}

async function findGap(path: string): Promise<Gap | undefined> {
  const synced = await readSynced(path);
  if (synced === undefined) return undefined;
  const logs = (await logsIn(path)).filter((name) => Number.parseInt(name) >= Number.parseInt(synced.name));
  // The last write may be as large as the log, and nothing can be missing behind it.
  const isLast = logs.length === 1 && logs[0] === synced.name;
  if (isLast && (await stat(join(path, synced.name))).size <= synced.bytes) return undefined;
  const chain = new WriteChain();
  for (const [index, name] of logs.entries()) {
    const at = await withFile(join(path, name), (file) => chain.follow(file, name === synced.name ? synced.bytes : 0));
    if (at === "rot") return undefined;
    if (at !== undefined) return { name, at, later: logs.slice(index + 1) };
  }
  return undefined;
}

/** Follows writes from log to log by their numbers. */
class WriteChain {
  /** Number of the next operation, once one is known. */
  #next: number | undefined;

  /** Where the last whole write before a gap ends, at least `synced`; "rot" where something is wrong that no power cut does. */
  async follow(file: FileHandle, synced: number): Promise<number | "rot" | undefined> {
    let start = await blockBefore(file, synced);
    let wholeEnd = 0;
    let gap: number | undefined;
    const onRecord = wholeWrites(WRITE_HEAD_BYTES, (head, end) => {
      if (!this.#continues(head) && wholeEnd >= synced) gap = wholeEnd;
      wholeEnd = end;
    });
    for await (const block of blocksOf(file, start)) {
      for (let at = 0; at + HEAD_BYTES <= block.length && gap === undefined; at = endOfRecord(block, at)) {
        // Turbopack miscompiles the update of a loop whose body ends with `return`.
        if (!isRecord(block, at)) {
          if (start + at < synced || !isMissing(block, at)) return "rot";
          return Math.max(synced, wholeEnd);
        }
        onRecord(block, at, start);
      }
      start += block.length;
    }
    return gap;
  }

  /** Counts a write that is whole. Returns whether it continues the one before it. */
  #continues(head: readonly number[]): boolean {
    if (head.length < WRITE_HEAD_BYTES) return true;
    const { first, next } = writeNumbers(head);
    const isNext = this.#next === undefined || first === this.#next;
    this.#next = next;
    return isNext;
  }
}

/** An earlier block in which a write begins, for the number of a write before `synced`. */
async function blockBefore(file: FileHandle, synced: number): Promise<number> {
  const type = new Uint8Array(1);
  for (let start = (Math.floor(synced / BLOCK_BYTES) - 1) * BLOCK_BYTES; start > 0; start -= BLOCK_BYTES) {
    await file.read(type, 0, 1, start + HEAD_BYTES - 1);
    if (type[0] !== MIDDLE) return start;
  }
  return 0;
}

/** Whether what is wrong from `at` on comes from what never reached the disk: the file's end, or a sector. */
function isMissing(block: Uint8Array, at: number): boolean {
  if (block.length < BLOCK_BYTES && endOfRecord(block, at) > block.length) return true;
  for (let sector = Math.floor(at / SECTOR_BYTES) * SECTOR_BYTES; sector < block.length; sector += SECTOR_BYTES) {
    const rest = block.subarray(Math.max(at, sector), sector + SECTOR_BYTES);
    if (rest.length > 0 && rest.every((byte) => byte === 0)) return true;
  }
  return false;
}
