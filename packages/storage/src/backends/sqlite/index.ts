import { access, constants, copyFile, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { lockLocation, prepareDirectory, type SecretFiles, secretFiles, sideText } from "#platform";
import {
  type Capabilities,
  type Entry,
  type LogEntry,
  type LogRange,
  type Op,
  type RottenFile,
  type ScanRange,
  type SideText,
  type Space,
  StorageBackend,
} from "../../backend.ts";
import { checkOptions } from "../../check-options.ts";
import { CommitQueue } from "../commit-queue.ts";
import { Rewriter, STEP_BYTES, isCopyOnWrite } from "../copy-on-write.ts";
import { explainDiskError } from "../disk-error.ts";
import { DiskSpace, usageInPlace } from "../disk-space.ts";
import { StorageError } from "../../error.ts";
import { unlessMissing } from "../../platform/private-file.ts";
import { UNKNOWN_PLACE, asideOf, forgetUntold, keepRotten, listRotten } from "../../platform/rotten-files.ts";
import { mayBeFull } from "./database.ts";
import type { PackedOp } from "./engine.ts";
import { type SqliteConnection, connect } from "./connection.ts";
import { syncedFileOf } from "./synced-commits.ts";

/**
 * On a copy-on-write file system, a checkpoint of about 5 MB needs that much new space, and becomes one extent. Rewriting an extent
 * needs its size again, and frees nothing before its end. A smaller reserve could be used up in the middle of one.
 */
const RESERVE_BYTES_MIN = 12 << 20;

/**
 * Returns a SQLite backend in the directory `location`. It uses `node:sqlite`, and runs on a
 * worker thread. If that crashes, operations in flight fail with `IO`, and the next one restarts it. In a bundled
 * program, it runs on the calling thread.
 *
 * Throws `INVALID_OPTIONS`. `open` fails with `LOCKED` if another process has the file open.
 */
export function sqliteStorage(location: string, options: object = {}): StorageBackend {
  if (typeof location !== "string" || location === "") {
    throw new StorageError("INVALID_OPTIONS", "sqliteStorage needs a directory");
  }
  checkOptions("sqliteStorage", options, []);
  return new SqliteBackend(location);
}

interface SqliteWrite {
  readonly ops: readonly Op[];
  readonly sync: boolean;
}

class SqliteBackend extends StorageBackend {
  override readonly name: string;
  override readonly capabilities: Capabilities = {
    durable: true,
    sync: true,
    shared: false,
    snapshotScan: false,
    cheapKeyScan: true,
    lock: "os",
    atomicOpsMax: Number.MAX_SAFE_INTEGER,
    valueBytesMax: 1_000_000_000,
  };
  readonly #location: string;
  readonly #path: string;
  readonly #files: SecretFiles | undefined;
  readonly #writes = new CommitQueue<SqliteWrite>((writes) => this.#commit(writes));
  #unlock: (() => void) | undefined;
  #thread: SqliteConnection | undefined;
  #starting: Promise<SqliteConnection> | undefined;
  #tidying: Promise<void> | undefined;
  #rottenFiles: readonly RottenFile[] = [];
  #hasWritten = false;
  #space: DiskSpace | undefined;
  #rewriter: Rewriter | undefined;

  constructor(location: string) {
    super();
    this.name = `sqlite:${location}`;
    this.#location = location;
    this.#path = join(location, "data.sqlite");
    this.#files = secretFiles(location);
  }

  override get inventory(): SideText | undefined {
    return sideText(this.#location, "groups");
  }

  override get space(): Space | undefined {
    return this.#space;
  }

  override get rottenFiles(): readonly RottenFile[] {
    return this.#rottenFiles;
  }

  override async toldOfRot(): Promise<void> {
    await forgetUntold(asideOf(this.#path));
  }

  protected override async doOpen(): Promise<void> {
    const path = await prepareDirectory(this.#location, "data.sqlite");
    const step = (at: number): Promise<boolean> =>
      space.rewriteStep(async () => (await this.#live()).call("rewrite", at));
    this.#rewriter = (await isCopyOnWrite(this.#location)) ? new Rewriter(step) : undefined;
    const unlock = await lockLocation(this.#location);
    const space: DiskSpace = new DiskSpace({
      name: this.name,
      location: this.#location,
      measure: async () =>
        usageInPlace(...(await (await this.#live()).call("usedAndSpareBytes")), this.#rewriter && RESERVE_BYTES_MIN),
      reclaimed: async () => await this.#tidying,
      settle: () => this.#settle(),
    });
    try {
      // The count of a database that was removed says nothing of a new one.
      if (!(await checkWritable(path))) await rm(syncedFileOf(path), { force: true });
      this.#rottenFiles = await listRotten(asideOf(path), this.#location);
      await space.open(() => this.#start());
    } catch (error) {
      unlock?.();
      throw error;
    }
    this.#hasWritten = false;
    this.#unlock = unlock;
    this.#space = space;
  }

  async #settle(): Promise<void> {
    await (await this.#live()).call("emptyLog");
    await this.#rewriter?.run();
  }

  async #start(): Promise<SqliteConnection> {
    const thread = await connect(this.#path);
    try {
      if (await thread.call("lacksCommits")) await this.#recordLoss();
    } catch (error) {
      await thread.call("close").catch(() => undefined);
      await thread.terminate();
      throw error;
    }
    this.#thread = thread;
    return thread;
  }

  /** Keeps the write-ahead log before a write replaces it. */
  async #recordLoss(): Promise<void> {
    if (this.status !== "opening")
      throw new StorageError("CORRUPT", `${this.name} has lost writes since it was opened: restart the node`);
    const aside = asideOf(this.#path);
    await keepRotten(`${this.#path}-wal`, UNKNOWN_PLACE, aside, copyFile);
    await rm(syncedFileOf(this.#path));
    this.#rottenFiles = await listRotten(aside, this.#location);
  }

  /** The thread of the database; another one when it has crashed. */
  async #live(): Promise<SqliteConnection> {
    if (this.#thread !== undefined && !this.#thread.hasEnded) return this.#thread;
    this.#starting ??= this.#start().finally(() => (this.#starting = undefined));
    return await this.#starting;
  }

  /** The file itself says what there is to do. After a failure, the next deletion or start goes on. */
  override async reclaimSpace(): Promise<void> {
    const tidy = async (): Promise<void> => {
      for (let goesOn = true; goesOn && this.status === "open";) {
        const thread = await this.#live();
        goesOn = await (this.#space as DiskSpace).run(() => thread.call("tidy", this.#rewriter !== undefined));
        this.#rewriter?.written();
      }
    };
    this.#tidying ??= tidy()
      .catch(() => undefined)
      .finally(() => (this.#tidying = undefined));
  }

  protected override async doClose(): Promise<void> {
    const space = this.#space;
    await space?.end();
    this.#space = undefined;
    await this.#tidying;
    try {
      const thread = await this.#live();
      try {
        if (this.#hasWritten) await space?.run(() => thread.call("write", [], new Uint8Array(0), true));
      } finally {
        await thread.call("close");
      }
    } finally {
      await this.#thread?.terminate();
      this.#thread = undefined;
      this.#unlock?.();
      this.#unlock = undefined;
    }
  }

  protected override async doWrite(ops: readonly Op[], sync: boolean): Promise<void> {
    await this.#writes.add({ ops, sync });
  }

  protected override async doSync(): Promise<void> {
    await this.#writes.add({ ops: [], sync: true });
  }

  /** Writes that came while another was under way go together, as one transaction. */
  async #commit(writes: readonly SqliteWrite[]): Promise<readonly unknown[]> {
    const ops = writes.flatMap((write) => write.ops);
    const sync = writes.some((write) => write.sync);
    const thread = await this.#live();
    this.#hasWritten = true;
    let isRepeated = false;
    await this.#space?.write(ops, async () => {
      if (isRepeated) await this.#settle();
      isRepeated = true;
      await thread
        .call("write", ops.map(packed), valuesOf(ops), sync)
        .catch((error: unknown) => this.#throwWriteError(error));
    });
    this.#rewriter?.written();
    // A checkpoint needs as much space again as the write-ahead log has, where overwriting takes new space.
    if (this.#rewriter !== undefined && this.#space?.shortage !== undefined) {
      const log = await stat(`${this.#path}-wal`).catch(() => undefined);
      if ((log?.size ?? 0) > STEP_BYTES) await thread.call("emptyLog");
    }
    return [];
  }

  async #throwWriteError(error: unknown): Promise<never> {
    if (this.#rewriter === undefined || !mayBeFull(error)) throw error;
    throw await (this.#space as DiskSpace).identifyOverwrite(error);
  }

  protected override async doGetMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    return await (await this.#live()).call("getMany", keys);
  }

  protected override async *doScan(range: ScanRange): AsyncGenerator<readonly Entry[]> {
    let { after, limit } = range;
    while (limit > 0) {
      const page = await (await this.#live()).call("scanPage", { ...range, after, limit });
      const last = page.at(-1);
      if (last === undefined) return;
      yield page;
      limit -= page.length;
      after = last.key;
    }
  }

  protected override async *doReadLog(log: string, from: number): AsyncGenerator<readonly LogEntry[]> {
    for (let next = from; ;) {
      const page = await (await this.#live()).call("logPage", log, next);
      const last = page.at(-1);
      if (last === undefined) return;
      yield page;
      next = last.seq + 1;
    }
  }

  protected override async doReadLogs(ranges: readonly LogRange[]): Promise<LogEntry[][]> {
    return await (await this.#live()).call("logRanges", ranges);
  }

  protected override async *doListLogs(prefix: string): AsyncGenerator<readonly LogRange[]> {
    for (let after = ""; ;) {
      const page = await (await this.#live()).call("logsPage", prefix, after);
      const last = page.at(-1);
      if (last === undefined) return;
      yield page;
      after = last.log;
    }
  }

  protected override async doReadSecret(name: string): Promise<Uint8Array | undefined> {
    return await this.#files?.read(name);
  }

  protected override async doWriteSecret(name: string, bytes: Uint8Array): Promise<void> {
    await this.#space?.run(async () => await this.#files?.write(name, bytes));
  }

  protected override explain(cause: unknown): StorageError | undefined {
    const { message = "" } = cause as Partial<Error>;
    if (message.endsWith("by a newer version"))
      return new StorageError("UNSUPPORTED_FORMAT", `${this.name}: ${message}`);
    return explainDiskError(this.name, cause, { file: this.#path });
  }
}

/** Returns whether the file exists. SQLite says of what may not be written only that the disk failed. */
async function checkWritable(path: string): Promise<boolean> {
  await access(dirname(path), constants.W_OK);
  // Not by opening it: closing a second descriptor would drop SQLite's locks.
  return (await access(path, constants.W_OK).then(() => true, unlessMissing)) ?? false;
}

function packed(op: Op): PackedOp {
  if (op.op === "put") return { op: "put", key: op.key, bytes: op.value.length };
  if (op.op === "append") return { op: "append", log: op.log, seq: op.seq, bytes: op.value.length };
  return op;
}

/** All values in one piece: each alone would take the whole buffer with it of which it may be a small part. */
function valuesOf(ops: readonly Op[]): Uint8Array {
  const values = ops.map((op) => ("value" in op ? op.value : undefined));
  const joined = new Uint8Array(values.reduce((sum, value) => sum + (value?.length ?? 0), 0));
  let at = 0;
  for (const value of values) {
    if (value === undefined) continue;
    joined.set(value, at);
    at += value.length;
  }
  return joined;
}
