import { cpSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { codeOf } from "../../harness/command.ts";

const TRIES_MAX = 1000;

/**
 * Copies the directory of a running node as a crash at this instant would leave it, and returns the copy. No JavaScript
 * runs meanwhile, but the storage's threads do, so it tries until nothing has changed during a copy.
 */
export function crashImage(directory: string): string {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const copy = mkdtempSync(join(dirname(directory), "image-"));
    try {
      const before = listing(directory);
      cpSync(directory, copy, { recursive: true });
      if (listing(directory) === before) return copy;
    } catch (error) {
      if (codeOf(error) !== "ENOENT") throw error;
    }
    rmSync(copy, { recursive: true, force: true });
  }
  throw new Error(`${directory} keeps changing`);
}

function listing(directory: string): string {
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).map((name) => {
    const { size, mtimeMs, ino } = statSync(join(directory, name));
    return `${name} ${size} ${mtimeMs} ${ino}`;
  });
  return files.join("\n");
}
