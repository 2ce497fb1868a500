import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { codeOf } from "../../harness/command.ts";

const MEBIBYTES = 256;

/** A file system in memory that is small enough to be filled. */
export class SmallDisk {
  readonly path: string;
  /** Lazily, because a process that was just killed may still have files open. */
  readonly #detach = (): void => void spawnSync("umount", ["--lazy", this.path]);

  private constructor(path: string) {
    this.path = path;
    // A second Ctrl-C exits without closing the cluster.
    process.once("exit", this.#detach);
  }

  /** Mounts one at a new directory. Undefined without the right to mount. */
  static mount(path: string, mebibytes: number = MEBIBYTES): SmallDisk | undefined {
    mkdirSync(path);
    const { status } = spawnSync("mount", ["-t", "tmpfs", "-o", `size=${mebibytes}m`, "tmpfs", path]);
    return status === 0 ? new SmallDisk(path) : undefined;
  }

  /** Takes all the space that is free now. */
  async fill(): Promise<void> {
    const chunk = new Uint8Array(2 ** 20);
    try {
      for (let count = 0; count <= MEBIBYTES; count++) await appendFile(join(this.path, "filler"), chunk);
    } catch (error) {
      if (codeOf(error) !== "ENOSPC") throw error;
    }
  }

  free(): void {
    rmSync(join(this.path, "filler"), { force: true });
  }

  /** Unmounts it with its files. */
  discard(): void {
    this.#detach();
    process.off("exit", this.#detach);
  }

  /** Leaves the files at their paths, because a round with a violation keeps them. */
  unmount(): void {
    const kept = `${this.path}-kept`;
    try {
      this.free();
      cpSync(this.path, kept, { recursive: true });
    } finally {
      this.discard();
    }
    renameSync(kept, this.path);
  }
}
