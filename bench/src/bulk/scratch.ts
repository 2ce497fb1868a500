import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A temporary directory that is also removed if the run is interrupted, since it may hold gigabytes. */
export class Scratch implements Disposable {
  readonly path: string = mkdtempSync(join(tmpdir(), "coppice-bench-"));
  readonly #remove = (): void => rmSync(this.path, { recursive: true, force: true, maxRetries: 5 });

  constructor() {
    process.once("exit", this.#remove);
  }

  [Symbol.dispose](): void {
    process.off("exit", this.#remove);
    this.#remove();
  }
}
