// The copy of a bucket that serves reads.
import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { LogRange, Op, StorageBackend } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { findDamagedTables } from "../../platform/level-logs/mend-tables.ts";
import { levelStorage } from "../level/index.ts";
import { MemoryBackend } from "../memory.ts";
import type { Mark } from "./shared-log.ts";

/** What an entry is taken to add to a part of a checkpoint, beside its value. */
const ENTRY_BYTES = 100;

/**
 * What the bucket holds, for reading: in memory, or in a directory with a mark of how far it goes. The mark is the one entry
 * of a hidden log, so that it is written, and lost, together with the data.
 */
export class LocalCopy {
  /** Names the directory within the cache, and the log of the mark. */
  readonly #id: string;
  readonly #directory: string | undefined;
  #backend: StorageBackend;

  /** @param cache may hold other files: only a directory of the copy's own in it is ever written or removed */
  constructor(name: string, cache: string | undefined) {
    this.#id = `s3-${createHash("sha256").update(name).digest("hex").slice(0, 16)}`;
    this.#directory = cache === undefined ? undefined : join(cache, this.#id);
    this.#backend = this.#newBackend();
  }

  #newBackend(): StorageBackend {
    return this.#directory === undefined ? new MemoryBackend() : levelStorage(this.#directory);
  }

  get backend(): StorageBackend {
    return this.#backend;
  }

  /** Opens it; empty, where it is damaged. */
  async open(): Promise<void> {
    try {
      await this.#backend.checkEngine();
      await this.#backend.open();
      if (this.#backend.rottenFiles.length === 0) return;
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
    await this.clear();
  }

  /** Never fails: what could not be written is read from the bucket next time. */
  async close(): Promise<void> {
    await this.#backend.close().catch(() => undefined);
  }

  /** Begins anew, with nothing. Scans under way fail. */
  async clear(): Promise<void> {
    await this.close();
    if (this.#directory !== undefined) await rm(this.#directory, { recursive: true, force: true });
    this.#backend = this.#newBackend();
    await this.#backend.open();
  }

  /** @param mark how far the copy goes with these; without one it counts as incomplete */
  async write(ops: readonly Op[], mark?: Mark): Promise<void> {
    if (this.#directory === undefined) return await this.#backend.write(ops);
    const log = this.#id;
    if (mark === undefined) return await this.#backend.write([...ops, { op: "truncate", log, from: 0, upto: 1 }]);
    const value = new TextEncoder().encode(JSON.stringify(mark));
    // Synced, or a power cut could keep the mark and lose an earlier write.
    await this.#backend.write([...ops, { op: "append", log, seq: 0, value }], { sync: true });
  }

  /** Up to where everything is here; undefined when that is not known. */
  async mark(): Promise<Mark | undefined> {
    for await (const [entry] of this.#backend.readLog(this.#id, 0)) {
      return JSON.parse(new TextDecoder().decode(entry?.value)) as Mark;
    }
    return undefined;
  }

  async *listLogs(prefix: string): AsyncGenerator<readonly LogRange[]> {
    for await (const page of this.#backend.listLogs({ prefix })) yield page.filter(({ log }) => log !== this.#id);
  }

  /** Whether its files are whole: LevelDB does not check what it reads. */
  async isWhole(signal: AbortSignal): Promise<boolean> {
    if (this.#directory === undefined) return true;
    return (await findDamagedTables(join(this.#directory, "db"), signal)).length === 0;
  }

  /** Throws `FULL` when the values would not fit into memory any more. */
  checkRoom(ops: readonly Op[], bytesMax: number, name: string): void {
    if (!(this.#backend instanceof MemoryBackend)) return;
    const added = ops.reduce((sum, op) => sum + ("value" in op ? op.value.length : 0), 0);
    if (this.#backend.bytes + added <= bytesMax || added === 0) return;
    const advice = "give it a directory (cache=./dir), or more memoryBytes";
    throw new StorageError(
      "FULL",
      `${name} holds ${this.#backend.bytes} bytes, at most ${bytesMax} in memory: ${advice}`,
    );
  }

  /** All entries as operations, in parts of about so many bytes. Entries that change meanwhile may be as before or after. */
  parts(bytesMax: number, signal: AbortSignal): AsyncGenerator<readonly Op[]> {
    return partsOf(this.#backend, this.#id, bytesMax, signal);
  }
}

/** Whether a failure of the copy is mended by building it anew. */
export function isDamage(error: unknown): boolean {
  return error instanceof StorageError && (error.code === "CORRUPT" || error.code === "IO");
}

async function* partsOf(
  backend: StorageBackend,
  hiddenLog: string,
  bytesMax: number,
  signal: AbortSignal,
): AsyncGenerator<readonly Op[]> {
  let part: Op[] = [];
  let bytes = 0;
  const add = (op: Op & { readonly value: Uint8Array }): boolean => {
    part.push(op);
    bytes += op.value.length + ENTRY_BYTES;
    return bytes >= bytesMax;
  };
  const take = (): readonly Op[] => {
    const ops = part;
    [part, bytes] = [[], 0];
    return ops;
  };
  for await (const page of backend.scan({ signal })) {
    for (const { key, value } of page) if (add({ op: "put", key, value })) yield take();
  }
  for await (const logs of backend.listLogs({ signal })) {
    for (const { log } of logs) {
      if (log === hiddenLog) continue;
      for await (const page of backend.readLog(log, 0, { signal })) {
        for (const { seq, value } of page) if (add({ op: "append", log, seq, value })) yield take();
      }
    }
  }
  if (part.length > 0) yield take();
}
