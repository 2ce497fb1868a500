/**
 * Counts the synced commits twice: in the database, and afterwards in a file beside it. SQLite drops its write-ahead log from the
 * first damaged page on, without a word. The file then has the higher number.
 *
 * The file is one line of digits. It is written in place and never synced: an older line only claims less.
 */
import { closeSync, constants, openSync, readFileSync, writeSync } from "node:fs";
import type { SqliteDatabase } from "./database.ts";

const DIGITS = 16;

export class SyncedCommits {
  readonly #database: SqliteDatabase;
  readonly #path: string;
  #file: number | undefined;
  #count: number;

  constructor(database: SqliteDatabase, path: string) {
    this.#database = database;
    this.#path = syncedFileOf(path);
    this.#count = Number(database.statement("SELECT value FROM state WHERE name = 'commits'").get()?.["value"] ?? 0);
  }

  /** Whether the database lacks a commit that was synced. */
  areLost(): boolean {
    try {
      return Number(/^(\d+)\n$/.exec(readFileSync(this.#path, "latin1"))?.[1]) > this.#count;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
      throw Object.assign(error as Error, { path: this.#path });
    }
  }

  /** Runs `work` as a synced transaction. The count also gives it a change, without which SQLite would sync nothing. */
  transact(work: () => void, growthMax: number): void {
    const counted = (): void => {
      work();
      this.#database.statement("UPDATE state SET value = ? WHERE name = 'commits'").run(this.#count + 1);
    };
    this.#database.transact(true, counted, growthMax);
    this.#count++;
    try {
      this.#file ??= openSync(this.#path, constants.O_WRONLY | constants.O_CREAT, 0o600);
      writeSync(this.#file, `${`${this.#count}`.padStart(DIGITS, "0")}\n`, 0);
    } catch {
      // The commit holds, and the next one writes the line again.
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
  }
}

export function syncedFileOf(path: string): string {
  return `${path}-synced`;
}
