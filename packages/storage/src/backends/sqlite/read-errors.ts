// SQLite calls a file malformed both if it is damaged and if the disk fails to read a page. This file tells the two apart.
import { closeSync, existsSync, openSync, readSync } from "node:fs";
import type { SqliteEngine } from "./engine.ts";

const PIECE_BYTES = 1 << 20;

export class ReadErrors {
  readonly #path: string;
  /** The file was read whole, and SQLite still refused it. Reading it again for each group would take too long. */
  #isDamaged = false;
  /** Where the last attempt to read the file has failed. */
  #failedAt = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /**
   * Runs `task`, again if SQLite calls the file malformed. That error passes only if the disk returns the whole file.
   * Otherwise the disk's error is thrown.
   *
   * @param engine the engine that has the file open, if any
   */
  run<Result>(task: () => Result, engine?: SqliteEngine): Result {
    for (let attempt = 1; ; attempt++) {
      try {
        return task();
      } catch (error) {
        engine?.forgetStatements();
        if (!/malformed|not a database/.test(String(error))) throw error;
        this.#isDamaged ||= attempt === 3;
        if (this.#isDamaged && attempt > 1) throw error;
        if (attempt === 2) this.#readFiles(engine?.descriptor);
      }
    }
  }

  /** Closing a second descriptor of the database would drop SQLite's lock. */
  #readFiles(descriptor: number | undefined): void {
    const readAll = (file: number): void => {
      const piece = new Uint8Array(PIECE_BYTES);
      readSync(file, piece, 0, PIECE_BYTES, this.#failedAt);
      this.#failedAt = 0;
      while (readSync(file, piece, 0, PIECE_BYTES, this.#failedAt) > 0) this.#failedAt += PIECE_BYTES;
      this.#failedAt = 0;
    };
    if (descriptor === undefined) withFile(this.#path, readAll);
    else readAll(descriptor);
    if (existsSync(`${this.#path}-wal`)) withFile(`${this.#path}-wal`, readAll);
  }
}

function withFile(path: string, use: (file: number) => void): void {
  const file = openSync(path, "r");
  try {
    use(file);
  } finally {
    closeSync(file);
  }
}
