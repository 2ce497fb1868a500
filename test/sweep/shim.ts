// Builds `shim.c`, and tells it which call to fail.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const SOURCE = fileURLToPath(new URL("../../sweep/shim.c", import.meta.url));
const CONTROL_BYTES = 256;
const COUNT_AT = 16;
const FAILED_AT = 20;
const NEVER = 2 ** 31 - 1;

/** For each error, the kind of the calls that it concerns, as in `shim.c`, and its number. `KILL` ends the process instead. */
const ERRORS = {
  EIO: [1, constants.errno.EIO],
  ENOSPC: [2, constants.errno.ENOSPC],
  EMFILE: [4, constants.errno.EMFILE],
  KILL: [8, 0],
} as const;

export type ErrorName = keyof typeof ERRORS;
export const ERROR_NAMES = Object.keys(ERRORS) as readonly ErrorName[];

export interface Fault {
  readonly error: ErrorName;
  /** Whether all later calls fail too. */
  readonly isPermanent: boolean;
  /** Counted from 1. With 0 the calls are only counted. */
  readonly call: number;
}

/** Returns the path of the library. */
export function buildShim(folder: string): string {
  const library = join(folder, "shim.so");
  execFileSync("cc", ["-shared", "-fPIC", "-O1", "-U_FORTIFY_SOURCE", "-w", "-o", library, SOURCE, "-ldl"]);
  return library;
}

/** The file that one process shares with its shim. It outlasts a crash of that process. */
export class ShimControl {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    writeFileSync(path, new Uint8Array(CONTROL_BYTES));
  }

  start({ error, isPermanent, call }: Fault): void {
    const fields = new Int32Array(CONTROL_BYTES / 4);
    fields.set([...ERRORS[error], call === 0 ? NEVER : call, isPermanent ? NEVER : call]);
    writeFileSync(this.path, fields, { flag: "r+" });
  }

  /** Lets all calls succeed again. Returns how many were counted, and the first that failed. */
  stop(): { readonly calls: number; readonly failed: string } {
    writeFileSync(this.path, new Int32Array(1), { flag: "r+" });
    const bytes = readFileSync(this.path);
    const failed = bytes.toString("latin1", FAILED_AT, bytes.indexOf(0, FAILED_AT));
    return { calls: new Int32Array(bytes.buffer, bytes.byteOffset + COUNT_AT, 1)[0] ?? 0, failed };
  }
}
