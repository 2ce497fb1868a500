// The backend in LevelDB.
import {
  bytesToOpen,
  findDamagedClosed,
  findDamagedTables,
  forgetLosses,
  forgetUntold,
  lockLocation,
  mendTables,
  prepareDirectory,
  readLosses,
  type SecretFiles,
  secretFiles,
  sideText,
} from "../../platform/platform-node.ts";
import {
  type Capabilities,
  type Discarded,
  type Entry,
  type LogEntry,
  type LogRange,
  NO_VALUE,
  type Op,
  PAGE_BYTES,
  PAGE_ENTRIES_MAX,
  type RottenFile,
  type SideText,
  type Space,
  type ScanRange,
  StorageBackend,
} from "../../backend.ts";
import { CommitQueue } from "../commit-queue.ts";
import { explainDiskError } from "../disk-error.ts";
import { DiskSpace } from "../disk-space.ts";
import { StorageError } from "../../error.ts";
import {
  groupLogKeys,
  LOG_SPACE,
  type KeyRange,
  logEntry,
  logRange,
  logsRange,
  valueRange,
  isLongRange,
  readLogsByKey,
} from "../flat-keys.ts";
import type { Erasable } from "../../erasable.ts";
import { eraseDirectory } from "./erase-directory.ts";
import { findHidden } from "./missing-keys.ts";
import type { LostRange } from "../../platform/level-logs/table-file.ts";
import { type Database, LevelDatabase, repairLevel } from "./level-database.ts";
import { Reclaimer } from "./reclaimer.ts";

/** Above every character of a key. */
const KEYS_END = "\u007f";

interface Sizes {
  readonly writeBufferBytes: number;
  readonly cacheBytes: number;
}

export function createBackend(location: string, sizes: Sizes): StorageBackend {
  checkBytes("writeBufferBytes", sizes.writeBufferBytes);
  checkBytes("cacheBytes", sizes.cacheBytes);
  return new LevelBackend(location, sizes);
}

function checkBytes(name: string, value: number): void {
  if (Number.isSafeInteger(value) && value >= 64 << 10 && value <= 1 << 30) return;
  throw new StorageError("INVALID_OPTIONS", `${name} must be an integer from 64 KiB to 1 GiB, not ${value}`);
}

class LevelBackend extends StorageBackend implements Erasable {
  override readonly name: string;
  override readonly capabilities: Capabilities;
  readonly #location: string;
  readonly #options: Sizes;
  readonly #files: SecretFiles;
  #database: LevelDatabase | undefined;
  #unlock: (() => void) | undefined;
  #rottenFiles: readonly RottenFile[] = [];
  #lost: readonly LostRange[] = [];
  /** A check found no damaged table, and nothing was written since. */
  #areTablesWhole = false;
  #isErasing = false;
  #reclaimer: Reclaimer | undefined;
  #space: DiskSpace | undefined;
  readonly #scans = new Set<object>();
  readonly #writes = new CommitQueue<LevelWrite>((writes) => this.#write(writes));

  constructor(location: string, options: Sizes) {
    super();
    this.name = `level:${location}`;
    this.#location = location;
    this.#options = options;
    // Only pages have no files, and they get `indexed-db.ts`.
    this.#files = secretFiles(location) as SecretFiles;
    this.capabilities = {
      durable: true,
      sync: true,
      shared: false,
      snapshotScan: true,
      cheapKeyScan: false,
      lock: "os",
      atomicOpsMax: Number.MAX_SAFE_INTEGER,
      valueBytesMax: 2 ** 30,
    };
  }

  override get rottenFiles(): readonly RottenFile[] {
    return this.#rottenFiles;
  }

  override async toldOfRot(): Promise<void> {
    await forgetUntold(`${this.#location}/rotten`);
  }

  override get inventory(): SideText | undefined {
    return sideText(this.#location, "groups");
  }

  override get space(): Space | undefined {
    return this.#space;
  }

  protected override async doOpen(): Promise<void> {
    const path = await prepareDirectory(this.#location, "db");
    const unlock = await lockLocation(this.#location, path);
    const { writeBufferBytes: writeBufferSize, cacheBytes: cacheSize } = this.#options;
    const space: DiskSpace = new DiskSpace({
      name: this.name,
      location: this.#location,
      measure: () => database.measure(),
      settle: async () => {
        await this.#reclaimer?.idle();
        await database.settle(() => this.doWrite([], false));
      },
      compacted: async () => await this.#reclaimer?.idle(),
      reclaimed: async () => await this.#reclaimer?.hurry(),
      measured: (freeBytes) => {
        // Reopening would end the one moment that a scan shows.
        if (this.#scans.size === 0) database.fitBuffer(freeBytes);
        this.#reclaimer?.resume();
      },
    });
    const database = new LevelDatabase(path, { writeBufferSize, cacheSize }, space);
    try {
      this.#lost = await readLosses(path);
      this.#rottenFiles = await space.open(() => database.open());
    } catch (error) {
      await database.close();
      unlock?.();
      throw error;
    }
    this.#database = database;
    this.#unlock = unlock;
    this.#space = space;
  }

  override async reclaimSpace(discarded: readonly Discarded[], spaces: readonly string[]): Promise<void> {
    if (this.status !== "open") return;
    this.#reclaimer ??= new Reclaimer({
      database: this.#open(),
      spaces,
      scans: this.#scans,
      disk: this.#disk(),
      write: (ops) => this.doWrite(ops, false),
      entries: () => this.#entries({ from: LOG_SPACE, inclusive: true, upto: KEYS_END }),
    });
    await this.#reclaimer.add(discarded);
  }

  eraseOnClose(): void {
    this.#isErasing = true;
  }

  protected override async doClose(): Promise<void> {
    const space = this.#disk();
    await this.#reclaimer?.close();
    await space.end();
    this.#reclaimer = this.#space = undefined;
    this.#scans.clear();
    const isErasing = this.#isErasing;
    this.#isErasing = false;
    this.#areTablesWhole = false;
    const database = this.#open();
    try {
      // Without this a power cut after a clean close could still lose the last writes.
      if (!isErasing) await space.run(() => database.finish());
    } finally {
      this.#database = undefined;
      await database
        .close()
        .then(() => (isErasing ? eraseDirectory(this.#location) : undefined))
        .finally(() => this.#unlock?.());
      this.#unlock = undefined;
    }
  }

  protected override async doCheck(signal: AbortSignal | undefined): Promise<void> {
    // Of many tables, looking twice in a row would take long.
    if (this.#areTablesWhole) return;
    const find = this.status === "open" ? findDamagedTables : findDamagedClosed;
    const damaged = await find(`${this.#location}/db`, signal);
    this.#areTablesWhole = damaged.length === 0;
    if (this.#areTablesWhole) return;
    const advice = "`coppice repair`, or `repairEngine`, keeps their intact blocks";
    throw new StorageError("CORRUPT", `${this.name}: damaged tables of LevelDB (${damaged.join(", ")}): ${advice}`);
  }

  protected override async doRepair(): Promise<boolean> {
    const path = await prepareDirectory(this.#location, "db");
    const unlock = await lockLocation(this.#location, path);
    try {
      // LevelDB does not check what it reads, and an assertion of its own can end the process.
      const { tables, needsManifest } = await mendTables(path);
      return tables > 0 && !needsManifest ? true : await repairLevel(path);
    } finally {
      unlock?.();
    }
  }

  override mayHaveLost(place: { readonly key: string } | { readonly log: string }): boolean {
    const start = "key" in place ? place.key : LOG_SPACE + place.log;
    return this.#lost.some(({ from = "", upto }) => from < start + KEYS_END && (upto === undefined || upto >= start));
  }

  override async foundLosses(): Promise<void> {
    await forgetLosses(`${this.#location}/db`);
    this.#lost = [];
  }

  protected override doWrite(ops: readonly Op[], sync: boolean): Promise<void> {
    return this.#writes.add({ ops, sync });
  }

  /** An empty batch syncs nothing; LevelDB's log is sequential, so one synced write covers all before it. */
  protected override async doSync(): Promise<void> {
    await this.#writes.add({ ops: [], sync: true });
  }

  /** Writes that came while another was under way go together. */
  async #write(writes: readonly LevelWrite[]): Promise<readonly unknown[]> {
    this.#areTablesWhole = false;
    const ops = writes.length === 1 ? (writes[0] as LevelWrite).ops : writes.flatMap((write) => write.ops);
    const isSynced = writes.some(({ sync }) => sync);
    const changing = this.#open().changeBuffer();
    if (changing !== undefined) await changing;
    await this.#disk().write(ops, () => this.#open().write(ops, isSynced));
    return [];
  }

  protected override async doGetMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    const values = await this.#open().read((database) => this.#look(database, keys));
    return values.map(plainIfAny);
  }

  /** Every absence is confirmed by an iterator anyway, so a lookup before that is one more trip to the engine's thread. */
  protected override async doGetMostlyAbsent(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    const values = keys.map((): Uint8Array | undefined => undefined);
    await this.#open().read((database) => findHidden(database, keys, values));
    return values.map(plainIfAny);
  }

  async #look(database: Database, keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    const [first] = keys;
    const values: (Uint8Array | undefined)[] =
      first !== undefined && keys.length === 1 ? [await database.get(first)] : await database.getMany([...keys]);
    if (values.includes(undefined)) await findHidden(database, keys, values);
    return values;
  }

  protected override async *doScan({ prefix, after, values, limit }: ScanRange): AsyncGenerator<readonly Entry[]> {
    const range = valueRange(prefix, after);
    if (values) for await (const page of this.#entries(range, limit)) yield page.map(entryOf);
    else for await (const page of this.#keys(range, limit)) yield page.map((key) => ({ key, value: NO_VALUE }));
  }

  protected override async *doReadLog(log: string, from: number): AsyncGenerator<readonly LogEntry[]> {
    for await (const page of this.#entries(logRange(log, from))) {
      yield page.flatMap(([key, value]) => logEntry(log, key, plain(value)));
    }
  }

  /** By their keys: an iterator for each log takes three trips to the engine's thread. */
  protected override async doReadLogs(ranges: readonly LogRange[]): Promise<LogEntry[][]> {
    if (ranges.some(isLongRange)) return await super.doReadLogs(ranges);
    return await readLogsByKey(ranges, (keys) => this.doGetMany(keys));
  }

  protected override doListLogs(prefix: string): AsyncIterable<readonly LogRange[]> {
    return groupLogKeys(this.#keys(logsRange(prefix)));
  }

  #entries(range: KeyRange, limit = Number.MAX_SAFE_INTEGER): AsyncGenerator<LevelEntry[]> {
    return this.#pages<LevelEntry>(range, limit, {
      iterate: (database, options) => database.iterator(options),
      keyOf: ([key]) => key,
    });
  }

  #keys(range: KeyRange, limit = Number.MAX_SAFE_INTEGER): AsyncGenerator<string[]> {
    return this.#pages<string>(range, limit, {
      iterate: (database, options) => database.keys({ ...options, fillCache: false }),
      keyOf: (key) => key,
    });
  }

  async *#pages<Item>(range: KeyRange, limit: number, items: LevelItems<Item>): AsyncGenerator<Item[]> {
    let { from, inclusive } = range;
    let left = limit;
    while (left > 0) {
      const database = await this.#open().current();
      const bounds = { ...(inclusive ? { gte: from } : { gt: from }), lt: range.upto };
      const most = left === Number.MAX_SAFE_INTEGER ? -1 : left;
      // LevelDB hands out no more bytes than this at a time.
      const iterator = items.iterate(database, { ...bounds, limit: most, highWaterMarkBytes: PAGE_BYTES });
      this.#scans.add(iterator);
      try {
        let next = iterator.nextv(PAGE_ENTRIES_MAX);
        for (;;) {
          const page = await next;
          const last = page.at(-1);
          if (last === undefined) return;
          // Read ahead: the engine works on another thread.
          next = iterator.nextv(PAGE_ENTRIES_MAX);
          next.catch(() => undefined);
          from = items.keyOf(last);
          inclusive = false;
          if (most >= 0) left -= page.length;
          yield page;
        }
      } catch (error) {
        // When the database was opened anew, which ends its iterators, it goes on behind the last key.
        if (!(await this.#open().isRenewed(database))) throw error;
      } finally {
        await iterator.close().finally(() => this.#scans.delete(iterator));
      }
    }
  }

  protected override async doReadSecret(name: string): Promise<Uint8Array | undefined> {
    return await this.#files.read(name);
  }

  protected override async doWriteSecret(name: string, bytes: Uint8Array): Promise<void> {
    await this.#disk().run(() => this.#files.write(name, bytes));
  }

  #disk(): DiskSpace {
    if (this.#space === undefined) throw new StorageError("NOT_OPEN", `${this.name} is not open`);
    return this.#space;
  }

  #open(): LevelDatabase {
    if (this.#database === undefined) throw new StorageError("NOT_OPEN", `${this.name} is not open`);
    return this.#database;
  }

  protected override explain(cause: unknown): StorageError | undefined {
    return explainDiskError(this.name, cause, {
      bytesToGoOn: () => bytesToOpen(`${this.#location}/db`),
      canRepair: true,
    });
  }
}

type LevelEntry = [key: string, value: Uint8Array];

/** Keys, or entries, of a range. */
interface LevelItems<Item> {
  iterate(database: Database, options: IteratorOptions): LevelIterator<Item>;
  keyOf(item: Item): string;
}

interface IteratorOptions {
  readonly gte?: string;
  readonly gt?: string;
  readonly lt: string;
  readonly limit: number;
  readonly highWaterMarkBytes: number;
}

interface LevelIterator<Item> {
  nextv(size: number): Promise<Item[]>;
  close(): Promise<void>;
}

interface LevelWrite {
  readonly ops: readonly Op[];
  readonly sync: boolean;
}

function entryOf({ 0: key, 1: value }: LevelEntry): Entry {
  return { key, value: plain(value) };
}

/** LevelDB hands out Buffers, whose `slice` shares memory where that of a Uint8Array copies. */
function plain(value: Uint8Array): Uint8Array {
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
}

function plainIfAny(value: Uint8Array | undefined): Uint8Array | undefined {
  return value && plain(value);
}
