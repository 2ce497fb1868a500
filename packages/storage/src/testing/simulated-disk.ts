import {
  type Capabilities,
  type Entry,
  type LogEntry,
  type LogRange,
  type Op,
  type ScanRange,
  StorageBackend,
} from "../backend.ts";
import { StorageError } from "../error.ts";
import { type LogFiles, LogSync } from "../platform/level-logs/log-sync.ts";
import { MemoryContents } from "../backends/memory-contents.ts";

/** What reached the disk, in order. */
export interface DiskWrite {
  readonly ops: readonly Op[];
  /** Number of the engine's log that holds it. */
  readonly log: number;
  /** Whether it and all before it were on stable storage when it was acknowledged. */
  readonly synced: boolean;
}

/** What a power cut leaves. */
export interface PowerCut {
  /** Writes that had reached the disk, synced or not. Default: all. */
  readonly writes?: number;
  /** Of the unsynced ones among them, whether each survives. Default: none does. */
  readonly survives?: (index: number) => boolean;
  /** The first write that does not survive leaves so many of its operations, and of the next only half the value. */
  readonly tornOps?: number;
}

export interface DiskFaults {
  /** Asked before each operation; the error to fail with. A failed sync leaves the writes before it unsynced. */
  fail?: ((operation: "open" | "write" | "read" | "sync") => Error | undefined) | undefined;
  /** Writes that would take the contents above this fail with `FULL`. */
  bytesMax?: number;
}

/** A log that the engine has not removed yet. */
interface SimulatedLog {
  readonly log: number;
  writes: number;
  isSynced: boolean;
}

/** Writes in a log before the engine begins another. */
const LOG_WRITES = 3;

/**
 * A disk in memory that can lose power. A backend on it passes `backendSuite`. Between calls, a test can cut the power,
 * corrupt values, clone the disk, or make operations fail.
 *
 * It behaves as LevelDB and IndexedDB do: a synced write syncs only the current log, and a multi-key lookup reports a
 * failed read as missing. The backend compensates for both with the code of `levelStorage`.
 */
export class SimulatedDisk implements LogFiles {
  readonly faults: DiskFaults = {};
  /** The number of corrupted values. */
  rots = 0;
  readonly #history: DiskWrite[] = [];
  /** By log: how many writes the history had when it was last synced. */
  readonly #syncs: { readonly log: number; readonly writes: number }[] = [];
  #logs: SimulatedLog[] = [{ log: 0, writes: 0, isSynced: true }];
  #base = new MemoryContents();
  #contents = new MemoryContents();
  readonly #secrets: Map<string, Uint8Array>;
  #holder: object | undefined;

  constructor(secrets: Map<string, Uint8Array> = new Map()) {
    this.#secrets = secrets;
  }

  /** A closed backend on this disk. Only one of them can be open. */
  backend(): StorageBackend {
    return new SimulatedBackend(this);
  }

  /** All writes since the disk was made. */
  get history(): readonly DiskWrite[] {
    return this.#history;
  }

  /** Returns a new disk with what a power cut at a point in the history would have left. This disk is unchanged. */
  afterPowerCut(cut: PowerCut = {}): SimulatedDisk {
    const upto = cut.writes ?? this.#history.length;
    const past = this.#history.slice(0, upto);
    const synced = new Map<number, number>();
    for (const { log, writes } of this.#syncs) if (writes <= upto) synced.set(log, writes);
    const disk = new SimulatedDisk(new Map(this.#secrets));
    const contents = this.#base.clone();
    let torn = false;
    for (const [index, { ops, log }] of past.entries()) {
      if (index < (synced.get(log) ?? 0) || cut.survives?.(index) === true) for (const op of ops) contents.apply(op);
      else if (!torn) {
        torn = true;
        tear(contents, ops, cut.tornOps ?? 0);
      }
    }
    disk.#base = contents;
    disk.#contents = contents.clone();
    return disk;
  }

  /** A copy of all there is: a cloned machine, or a backup. */
  clone(): SimulatedDisk {
    const disk = new SimulatedDisk(new Map(this.#secrets));
    disk.#base = this.#contents.clone();
    disk.#contents = this.#contents.clone();
    return disk;
  }

  /** Silently corrupts the value of a key or log entry. */
  rot(place: { readonly key: string } | { readonly log: string; readonly seq: number }, value: Uint8Array): void {
    const op: Op = "key" in place ? { op: "put", ...place, value } : { op: "append", ...place, value };
    this.#contents.apply(op);
    this.#base.apply(op);
    this.rots++;
  }

  /** For the backend: takes the lock, once. */
  take(holder: object): void {
    this.check("open");
    if (this.#holder !== undefined && this.#holder !== holder) {
      throw new StorageError("LOCKED", "simulated: is in use by another backend: close it first");
    }
    this.#holder = holder;
  }

  /** Releases the lock. */
  release(): void {
    this.#holder = undefined;
  }

  /** Throws the error that `faults` specify for an operation. */
  check(operation: "open" | "write" | "read" | "sync"): void {
    const error = this.faults.fail?.(operation);
    if (error !== undefined) throw error;
  }

  /** For the backend. A failed sync leaves the write applied and unsynced, as a failed fdatasync does. */
  write(ops: readonly Op[], sync: boolean): void {
    this.check("write");
    const { bytesMax = Number.POSITIVE_INFINITY } = this.faults;
    if (bytesMax < Number.POSITIVE_INFINITY) {
      const added = ops.reduce((sum, op) => sum + ("value" in op ? op.value.length : 0), 0);
      const error = Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
      if (added > 0 && this.#contents.bytes() + added > bytesMax) throw error;
    }
    const copies = ops.map((op) => ("value" in op ? { ...op, value: op.value.slice() } : op));
    for (const op of copies) this.#contents.apply(op);
    const present = this.#presentLog();
    present.writes++;
    present.isSynced = false;
    this.#history.push({ ops: copies, log: present.log, synced: false });
    if (sync) this.#syncLog(present.log);
  }

  /** The log to write to: another one when the last is full, which is closed as it is. */
  #presentLog(): SimulatedLog {
    const last = this.#logs.at(-1) as SimulatedLog;
    if (last.writes < LOG_WRITES) return last;
    const next = { log: last.log + 1, writes: 0, isSynced: true };
    // The engine removes logs once a synced table has their contents.
    this.#logs = [...this.#logs.filter(({ isSynced }) => !isSynced), next];
    return next;
  }

  #syncLog(log: number): void {
    this.check("sync");
    this.#syncs.push({ log, writes: this.#history.length });
    for (const one of this.#logs) if (one.log === log) one.isSynced = true;
    if (this.#logs.some(({ isSynced }) => !isSynced)) return;
    const last = this.#history.pop();
    if (last !== undefined) this.#history.push({ ...last, synced: true });
  }

  async list(): Promise<readonly string[]> {
    return this.#logs.map(({ log }) => `${log}`);
  }

  size(name: string): number | undefined {
    return this.#logs.find(({ log }) => `${log}` === name)?.writes;
  }

  async sync(name: string): Promise<void> {
    this.#syncLog(Number(name));
  }

  async syncNames(): Promise<void> {}

  note(): void {}

  /** For the backend: the values of many keys, and none of them when the read fails. */
  getMany(keys: readonly string[]): (Uint8Array | undefined)[] {
    const hasFailed = this.faults.fail?.("read") !== undefined;
    return keys.map((key) => (hasFailed ? undefined : this.#contents.get(key)));
  }

  /** For the backend: the value of one key. */
  async get(key: string): Promise<Uint8Array | undefined> {
    this.check("read");
    return this.#contents.get(key);
  }

  /** The stored keys and logs. */
  get contents(): MemoryContents {
    return this.#contents;
  }

  /** The stored secrets. */
  get secrets(): Map<string, Uint8Array> {
    return this.#secrets;
  }
}

function tear(contents: MemoryContents, ops: readonly Op[], count: number): void {
  for (const [index, op] of ops.entries()) {
    if (index < count) contents.apply(op);
    else if (index === count && count > 0 && "value" in op) {
      contents.apply({ ...op, value: op.value.subarray(0, op.value.length >> 1) });
    }
  }
}

class SimulatedBackend extends StorageBackend {
  override readonly name = "simulated:";
  override readonly capabilities: Capabilities = {
    durable: true,
    sync: true,
    shared: false,
    snapshotScan: false,
    cheapKeyScan: true,
    lock: "os",
    atomicOpsMax: Number.MAX_SAFE_INTEGER,
    valueBytesMax: 2 ** 31 - 1,
  };
  readonly #disk: SimulatedDisk;
  readonly #logs: LogSync;

  constructor(disk: SimulatedDisk) {
    super();
    this.#disk = disk;
    this.#logs = new LogSync(disk);
  }

  protected override async doOpen(): Promise<void> {
    this.#disk.take(this);
    this.#logs.opened();
  }

  protected override async doClose(): Promise<void> {
    try {
      await this.#logs.syncAll();
    } finally {
      this.#disk.release();
    }
  }

  protected override async doSync(): Promise<void> {
    await this.#logs.syncAll();
  }

  protected override async doWrite(ops: readonly Op[], sync: boolean): Promise<void> {
    await this.#logs.cover(async () => this.#disk.write(ops, sync), sync);
  }

  protected override async doGetMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    const values = this.#disk.getMany(keys);
    const readAgain = async (key: string, index: number): Promise<void> => {
      values[index] ??= await this.#disk.get(key);
    };
    // The disk says of a failed read among many that there is no such key.
    if (values.includes(undefined)) await Promise.all(keys.map(readAgain));
    return values;
  }

  protected override async *doScan(range: ScanRange): AsyncGenerator<readonly Entry[]> {
    this.#disk.check("read");
    yield* this.#disk.contents.scan(range);
  }

  protected override async *doReadLog(log: string, from: number): AsyncGenerator<readonly LogEntry[]> {
    this.#disk.check("read");
    yield* this.#disk.contents.readLog(log, from);
  }

  protected override async *doListLogs(prefix: string): AsyncGenerator<readonly LogRange[]> {
    this.#disk.check("read");
    yield* this.#disk.contents.listLogs(prefix);
  }

  protected override async doReadSecret(name: string): Promise<Uint8Array | undefined> {
    this.#disk.check("read");
    return this.#disk.secrets.get(name)?.slice();
  }

  protected override async doWriteSecret(name: string, bytes: Uint8Array): Promise<void> {
    this.#disk.check("write");
    this.#disk.secrets.set(name, bytes.slice());
  }
}
