/**
 * LevelDB's logs in a directory. Beside it, the file `synced` tells how much of them had reached stable storage, so that
 * after a power cut the end that nobody was promised is told from rot. One line, padded with spaces:
 *
 *     MANIFEST-000007 000009.log 12345
 *
 * the manifest of the run that wrote it, its last synced log, and the bytes of that log. It is written in place, without
 * a sync of its own: an older line claims less, and one of another run claims nothing.
 */
import { closeSync, fsyncSync, openSync, statSync, writeSync } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { dirname, join, sep } from "node:path";
import { syncDirectory, unlessMissing } from "../private-file.ts";
import { readWhole } from "../read-errors.ts";
import type { LogFiles } from "./log-sync.ts";

const LINE_BYTES = 96;

/** What of the logs had reached stable storage. */
export interface SyncedLogs {
  readonly name: string;
  readonly bytes: number;
}

export class LogDirectory implements LogFiles {
  readonly #path: string;
  #manifest = "";
  #file: number | undefined;

  /** @param path the directory of a LevelDB */
  constructor(path: string) {
    this.#path = path;
  }

  async list(): Promise<readonly string[]> {
    return await logsIn(this.#path);
  }

  size(name: string): number | undefined {
    return statSync(this.#path + sep + name, { throwIfNoEntry: false })?.size;
  }

  async sync(name: string): Promise<void> {
    // Windows syncs only what was opened for writing.
    const file = await open(join(this.#path, name), "r+").catch(unlessMissing);
    try {
      await file?.datasync();
    } finally {
      await file?.close();
    }
  }

  async syncNames(): Promise<void> {
    await syncDirectory(this.#path);
  }

  note(name: string, bytes: number): void {
    if (this.#file === undefined) return;
    const line = `${this.#manifest} ${name} ${bytes}`.padEnd(LINE_BYTES - 1);
    try {
      writeSync(this.#file, `${line}\n`, 0);
    } catch {
      // Without the note, more is reported as lost than was.
      this.end();
    }
  }

  /** Begins to take notes for a LevelDB that was just opened; on stable storage once this resolves. */
  async begin(): Promise<void> {
    this.end();
    try {
      this.#manifest = await manifestOf(this.#path);
      this.#file = openSync(notesOf(this.#path), "w", 0o600);
      const name = (await this.list()).at(-1) ?? "";
      this.note(name, this.size(name) ?? 0);
      if (this.#file !== undefined) fsyncSync(this.#file);
      await syncDirectory(dirname(this.#path));
    } catch {
      this.end();
    }
  }

  end(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }
}

/** What the last run noted; undefined where nothing was, or by another run than the last. */
export async function readSynced(path: string): Promise<SyncedLogs | undefined> {
  const line = (await readWhole(notesOf(path)))?.toString("latin1") ?? "";
  const [, manifest, name = "", bytes] = /^(MANIFEST-\d+) (\d+\.log) (\d+) *\n$/.exec(line) ?? [];
  if (manifest === undefined || manifest !== (await manifestOf(path))) return undefined;
  return { name, bytes: Number(bytes) };
}

/** Names of the logs in a directory, the oldest first; their numbers get more digits some day. */
export async function logsIn(path: string): Promise<readonly string[]> {
  const names = (await readdir(path).catch(unlessMissing)) ?? [];
  return names.filter((name) => /^\d+\.log$/.test(name)).toSorted((a, b) => Number.parseInt(a) - Number.parseInt(b));
}

export function notesOf(path: string): string {
  return join(dirname(path), "synced");
}

/** What `CURRENT` says; empty if it is missing. */
export async function manifestOf(path: string): Promise<string> {
  return (await readWhole(join(path, "CURRENT")))?.toString("latin1").trim() ?? "";
}
