// The data that every system gets, and its hashes.
import { createHash, hash, randomBytes } from "node:crypto";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { rowSource } from "../ageing/measure.ts";
import type { Entry } from "../ageing/system.ts";
import { Scratch } from "./scratch.ts";

/** The JSON of one map. */
export const MAP_BYTES = 100_000;
/** This makes a row about 500 bytes. */
const WORDS_EACH = 62;

export interface Files extends Disposable {
  readonly paths: readonly string[];
  readonly hashes: readonly string[];
}

/** Writes files of random bytes. */
export function writeFiles(count: number, bytes: number): Files {
  const scratch = new Scratch();
  const paths = Array.from({ length: count }, (_, index) => join(scratch.path, `file-${index}`));
  const hashes = paths.map((path) => {
    const sum = createHash("sha256");
    for (let left = bytes; left > 0; left -= 1e7) {
      const piece = randomBytes(Math.min(left, 1e7));
      sum.update(piece);
      // The kernel would otherwise write the large file during the first measurement.
      appendFileSync(path, piece, { flush: count === 1 });
    }
    return sum.digest("hex");
  });
  return { paths, hashes, [Symbol.dispose]: () => scratch[Symbol.dispose]() };
}

export async function hashOf(pieces: AsyncIterable<Uint8Array>): Promise<string> {
  const sum = createHash("sha256");
  for await (const piece of pieces) sum.update(piece);
  return sum.digest("hex");
}

/** Returns a function that gives the rows of the next map. Every source yields the same maps. */
export function mapSource(): () => Entry[] {
  const nextRows = rowSource();
  // Bytes beyond one map's size are taken off the next, so that the total is right.
  let room = 0;
  return () => {
    const rows: Entry[] = [];
    for (room += MAP_BYTES; room > 0; room -= JSON.stringify(rows.at(-1)).length) rows.push(...nextRows(1, WORDS_EACH));
    return rows;
  };
}

/** The order of rows and of fields has no effect. */
export function hashOfRows(rows: readonly Entry[]): string {
  const lines = rows.map(([key, row]) => key + JSON.stringify(row, Object.keys(row).sort()));
  return hash("sha256", lines.sort().join("\n"));
}
