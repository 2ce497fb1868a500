// Power cuts of real processes on LevelDB: after a kill, each log of the engine loses what was never synced.
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, truncateSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";

const SOURCE = fileURLToPath(new URL("../../../checkers/members/synced-lengths.c", import.meta.url));

export class PowerCuts {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Undefined except on Linux with `cc`. */
  static build(folder: string): PowerCuts | undefined {
    if (process.platform !== "linux") return undefined;
    mkdirSync(folder, { recursive: true });
    const { status } = spawnSync("cc", ["-shared", "-fPIC", "-o", join(folder, "synced-lengths.so"), SOURCE, "-ldl"]);
    return status === 0 ? new PowerCuts(folder) : undefined;
  }

  /** The environment of a process that is about to start on a data directory. */
  variables(data: string): NodeJS.ProcessEnv {
    writeFileSync(this.#recordOf(data), "");
    return { LD_PRELOAD: join(this.#folder, "synced-lengths.so"), SYNCED_LENGTHS: this.#recordOf(data) };
  }

  /** The process must have opened its storage. LevelDB has then replaced the logs of earlier processes. */
  cut(data: string): void {
    const lines = readFileSync(this.#recordOf(data), "utf8").split("\n");
    for (const name of readdirSync(join(data, "db")).filter((each) => each.endsWith(".log"))) {
      const synced = lines.findLast((line) => line.endsWith(`/db/${name}`));
      truncateSync(join(data, "db", name), Number.parseInt(synced ?? "0", 10));
    }
  }

  #recordOf(data: string): string {
    return join(this.#folder, `${basename(data)}.synced`);
  }
}
