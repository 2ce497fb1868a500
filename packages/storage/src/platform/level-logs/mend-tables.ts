/** Checks and mends the files in a LevelDB's directory that nobody writes to. */
import { link, mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { throwIfAborted } from "../../error.ts";
import { unlessMissing, writePrivate } from "../private-file.ts";
import { readReadable, readWhole } from "../read-errors.ts";
import { asideOf, keepRotten } from "../rotten-files.ts";
import { withLevelLock } from "./level-lock.ts";
import { logsIn, notesOf } from "./log-directory.ts";
import { type Manifest, parseManifest } from "./manifest-file.ts";
import { isWholeTable, type LostRange, salvageTable } from "./table-file.ts";
import { nextTurn } from "../../waiting.ts";

/** The same of a LevelDB that is not open. A running one writes tables that are not whole yet, so it takes the lock. */
export async function findDamagedClosed(path: string, signal?: AbortSignal): Promise<readonly string[]> {
  if ((await tablesIn(path)).length === 0) return [];
  const find = (): Promise<readonly string[]> => findDamagedTables(path, signal);
  return await withLevelLock(path, find, find);
}

/** Names of the tables that are damaged. */
export async function findDamagedTables(path: string, signal?: AbortSignal): Promise<readonly string[]> {
  const damaged: string[] = [];
  for (const name of await neededTables(path, await parseManifest(path))) {
    throwIfAborted(signal);
    await nextTurn();
    // LevelDB may remove a table at any time, once others have its contents.
    const table = await readWhole(join(path, name));
    if (table !== undefined && !isWholeTable(table)) damaged.push(name);
  }
  return damaged;
}

/** A table that the manifest does not list is unfinished or obsolete, and LevelDB removes it. */
async function neededTables(path: string, manifest: Manifest | undefined): Promise<readonly string[]> {
  const names = await tablesIn(path);
  return manifest?.isDamaged === false ? names.filter((name) => manifest.tables.has(Number.parseInt(name))) : names;
}

/**
 * Throws where opening would delete tables that hold data. Without `CURRENT` LevelDB begins a new database, and it takes a
 * `MANIFEST` that was cut short for an older one; either way it removes the tables that are not listed.
 */
export async function checkTablesListed(path: string): Promise<void> {
  const look = (): Promise<boolean> => hasForgottenTables(path);
  // A LevelDB that runs in another process changes its files meanwhile.
  if (!(await look()) || !(await withLevelLock(path, look, look))) return;
  throw new Error("Corruption: CURRENT or MANIFEST is missing, or lacks tables that are there");
}

async function hasForgottenTables(path: string): Promise<boolean> {
  const tables = await tablesIn(path);
  if (tables.length === 0) return false;
  const names = await readdir(path);
  if (!names.includes("CURRENT")) return true;
  const manifest = await parseManifest(path);
  if (manifest === undefined || manifest.firstLog === 0) return false;
  // A crash leaves unlisted tables, too, but then their log is still there.
  const hasLog = names.some((name) => name.endsWith(".log") && Number.parseInt(name) === manifest.firstLog);
  return !hasLog && tables.some((name) => !manifest.tables.has(Number.parseInt(name)));
}

/** What {@link mendTables} did. */
export interface MendedTables {
  /** How many files it has replaced. */
  readonly tables: number;
  /** Whether LevelDB must make a new `MANIFEST`. */
  readonly needsManifest: boolean;
}

/** In `lost/`: the ranges of keys of which something was lost, until somebody has looked for it. */
const RANGES = "ranges.json";

/**
 * Makes tables of what is whole in those that are damaged or missing. The damaged ones are kept in `lost/`, and what they held
 * is told by {@link readLosses}. Fails while somebody has the LevelDB open.
 */
export async function mendTables(path: string): Promise<MendedTables> {
  const mend = (): Promise<MendedTables> => mendClosed(path);
  return await withLevelLock(path, mend, mend);
}

async function mendClosed(path: string): Promise<MendedTables> {
  await mkdir(join(path, "lost"), { recursive: true, mode: 0o700 });
  let tables = await mendUnreadable(path);
  const manifest = (await hasForgottenTables(path)) ? undefined : await parseManifest(path);
  const ranges = manifest?.isDamaged === false ? manifest.tables : undefined;
  const there = new Set((await tablesIn(path)).map((name) => Number.parseInt(name)));
  const missing = [...(ranges ?? [])].filter(([number]) => !there.has(number)).map(([number]) => nameOf(number));
  const lost = [...(await readLosses(path))];
  // A manifest that was cut short may lack the compaction that has moved the missing tables into others.
  let needsManifest = ranges === undefined || (missing.length > 0 && [...there].some((number) => !ranges.has(number)));
  for (const name of [...(await neededTables(path, manifest)), ...missing]) {
    await nextTurn();
    const place = join(path, name);
    const { bytes: old, unreadableAt } = await readReadable(place);
    if (unreadableAt === undefined && isWholeTable(old)) continue;
    const range = ranges?.get(Number.parseInt(name));
    const { table, lost: gone } = salvageTable(old, range?.bytes ?? old.length);
    for (const { from, upto } of gone) lost.push({ from: from ?? range?.from, upto: upto ?? range?.upto });
    if (range !== undefined && table.length !== range.bytes) needsManifest = true;
    // Before the table is whole again: whoever ends this process must not make a secret of it.
    await writePrivate(join(path, "lost", RANGES), JSON.stringify(lost));
    if (old.length > 0) await keeping(old)(place, join(path, "lost", name));
    await writePrivate(place, table);
    tables++;
  }
  return { tables, needsManifest };
}

/** Replaces each unreadable log with what can be read of it, and moves aside what LevelDB can rebuild. Returns how many it found. */
async function mendUnreadable(path: string): Promise<number> {
  let files = 0;
  const rebuilt = (await readdir(path)).filter((name) => /^(CURRENT|MANIFEST-\d+)$/.test(name));
  for (const place of [notesOf(path), ...rebuilt.map((name) => join(path, name))]) {
    if ((await readReadable(place)).unreadableAt === undefined) continue;
    await rename(place, join(path, "lost", basename(place)));
    files++;
  }
  const { firstLog = 0 } = (await parseManifest(path)) ?? {};
  for (const name of await logsIn(path)) {
    const { bytes, unreadableAt } = await readReadable(join(path, name));
    if (unreadableAt === undefined || Number.parseInt(name) < firstLog) continue;
    await keepRotten(join(path, name), unreadableAt, asideOf(path), keeping(bytes));
    await writePrivate(join(path, name), bytes);
    files++;
  }
  return files;
}

/** Keeps a file by a link, which needs no reading, and keeps a bad sector from being used again. Otherwise it keeps these bytes. */
function keeping(bytes: Uint8Array): (from: string, to: string) => Promise<void> {
  return (from, to) => link(from, to).catch(() => writeFile(to, bytes, { mode: 0o600 }));
}

/** What was lost with damaged tables, and was not looked for yet. */
export async function readLosses(path: string): Promise<readonly LostRange[]> {
  const text = await readFile(join(path, "lost", RANGES), "utf8").catch(unlessMissing);
  try {
    return text === undefined ? [] : (JSON.parse(text) as LostRange[]);
  } catch {
    // Of what is damaged here, too, nothing is known.
    return [{ from: undefined, upto: undefined }];
  }
}

/** It was looked for. */
export async function forgetLosses(path: string): Promise<void> {
  await rm(join(path, "lost", RANGES), { force: true });
}

function nameOf(table: number): string {
  return `${`${table}`.padStart(6, "0")}.ldb`;
}

async function tablesIn(path: string): Promise<readonly string[]> {
  const names = (await readdir(path).catch(unlessMissing)) ?? [];
  return names.filter((name) => /^\d+\.(ldb|sst)$/.test(name)).toSorted();
}
