// How much space a LevelDB needs beside its data: for its write buffer, for a compaction, and for what a failed one has left.
import { rmSync, statSync } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { parseManifest } from "../../platform/level-logs/manifest-file.ts";
import { unlessMissing } from "../../platform/private-file.ts";

const BUFFER_BYTES_MIN = 1 << 20;
/** What the first two levels can hold with that buffer. */
const SMALL_BYTES = 20 << 20;
/** LevelDB ends a table where it overlaps so many tables in the next level. One more may lie at each end. */
const OVERLAPS = 10;
/** For the writes that come during a compaction. */
const MARGIN_BYTES = 512 << 10;

/** One compaction can rewrite all of a small database. */
export function reserveFor(totalBytes: number): number {
  return Math.max(SMALL_BYTES, totalBytes / 3);
}

/** LevelDB rewrites four buffers and its first level at once, whether they fit or not. */
export function bufferFor(freeBytes: number, bytesMax: number): number {
  return Math.min(
    bytesMax,
    Math.max(BUFFER_BYTES_MIN, 2 ** Math.floor(Math.log2(Math.max(0, freeBytes - SMALL_BYTES) / 8))),
  );
}

/** LevelDB's default, or on a low disk its minimum. With larger tables, one step of a compaction would not fit into the reserve. */
export function tableFor(freeBytes: number): number {
  return bufferFor(freeBytes, Infinity) < 8 << 20 ? 1 << 20 : 2 << 20;
}

/** The most that one step of a compaction writes before it frees anything. `listing` is the property `leveldb.sstables`. */
export function bytesToCompact(listing: string, tableBytes: number, logBytes: number, liveBytes: number): number {
  let [level, upper, largest, total] = [0, logBytes, 0, logBytes];
  for (const [, number, size] of listing.matchAll(/^(?:--- level (\d+)| \d+:(\d+)\[)/gm)) {
    const bytes = Number(size ?? 0);
    level = Number(number ?? level);
    if (level <= 1) upper += bytes;
    else largest = Math.max(largest, bytes);
    total += bytes;
  }
  // Only what is alive is written.
  const step = Math.min(Math.max(upper, 2 * largest + OVERLAPS * tableBytes), total, liveBytes);
  // The log is removed once it is a table.
  return Math.max(logBytes, step) + MARGIN_BYTES;
}

/** The tables that the manifest does not list: those of a compaction that runs or has failed, and replaced ones that a scan still reads. */
async function leftoversIn(path: string): Promise<string[]> {
  const manifest = await parseManifest(path);
  if (manifest === undefined || manifest.isDamaged) return [];
  const names = (await readdir(path)).filter((name) => /^\d+\.ldb$/.test(name));
  return names.filter((name) => !manifest.tables.has(Number.parseInt(name))).map((name) => join(path, name));
}

export async function leftoverBytes(path: string): Promise<number> {
  const files = await Promise.all((await leftoversIn(path)).map((file) => stat(file).catch(unlessMissing)));
  return files.reduce((sum, file) => sum + (file?.size ?? 0), 0);
}

/**
 * LevelDB removes them only once it has opened, for which it needs their space. Call this after an open that has got the lock, and has
 * then found the disk full. Returns whether there were any.
 *
 * @param triedAt when that open began. A later file is of another process that has opened the database since.
 */
export async function removeLeftovers(path: string, triedAt: number): Promise<boolean> {
  const isOld = (file: string): boolean => statSync(file).mtimeMs <= triedAt;
  const files = (await leftoversIn(path)).filter(isOld);
  for (const file of files) rmSync(file);
  return files.length > 0;
}
