// `levelStorage`: LevelDB in Node.js, IndexedDB in a page.
import { createBackend } from "#level";
import type { StorageBackend } from "../../backend.ts";
import { checkOptions } from "../../check-options.ts";
import { StorageError } from "../../error.ts";

export interface LevelOptions {
  /** The bytes that LevelDB buffers in memory before it writes a table. More means fewer stalls. Default 32 MiB. */
  readonly writeBufferBytes?: number;
  /** Bytes of LevelDB's cache of uncompressed blocks. Default 8 MiB. */
  readonly cacheBytes?: number;
}

/**
 * Returns the default durable backend: LevelDB in the directory `location`, or in a browser the IndexedDB database of
 * that name, which cannot guarantee `sync`.
 *
 * Throws `INVALID_OPTIONS`. `open` fails with `LOCKED` if another process has the directory open.
 *
 * @example
 * ```ts
 * import { createNode, gCounter } from "coppice";
 * import { levelStorage } from "coppice/level";
 *
 * const first = await createNode({ storage: levelStorage("data") });
 * await (await first.open("starts", gCounter)).mutate((counter) => counter.increment(1));
 * await first.close();
 *
 * const second = await createNode({ storage: levelStorage("data") });
 * console.log((await second.open("starts", gCounter)).value()); // 1
 * await second.close();
 * ```
 */
export function levelStorage(location: string, options: LevelOptions = {}): StorageBackend {
  if (typeof location !== "string" || location === "") {
    throw new StorageError("INVALID_OPTIONS", "levelStorage needs a directory");
  }
  checkOptions("levelStorage", options, ["writeBufferBytes", "cacheBytes"]);
  const { writeBufferBytes = 32 << 20, cacheBytes = 8 << 20 } = options;
  return createBackend(location, { writeBufferBytes, cacheBytes });
}
