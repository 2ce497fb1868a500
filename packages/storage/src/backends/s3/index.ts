// The backend in an S3-compatible object store: a shared log in the bucket, and a local copy for reads.
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { type SecretFiles, secretFiles } from "#platform";
import {
  type Capabilities,
  type Entry,
  type LogEntry,
  type LogRange,
  type Op,
  type ScanRange,
  StorageBackend,
} from "../../backend.ts";
import { StorageError, throwIfAborted } from "../../error.ts";
import { CommitQueue } from "../commit-queue.ts";
import { S3Client } from "./client.ts";
import { LocalCopy, isDamage } from "./local-copy.ts";
import type { Holder } from "./manifest.ts";
import type { ObjectStore } from "./object-store.ts";
import { type Credentials, type S3Options, type S3Settings, s3Place } from "./options.ts";
import { SharedLog } from "./shared-log.ts";

export { S3Files } from "./files.ts";
export type { Credentials, S3Options };

/**
 * Returns a backend in an S3-compatible bucket. `location` is `bucket/prefix`, and one process at a time owns a prefix.
 * Reads use a disposable copy in memory or in the directory `cache`.
 *
 * Every write is in the bucket before it is acknowledged, and concurrent writes share an object. A write that fails
 * with `IO` may have been stored.
 *
 * Throws `INVALID_OPTIONS`. `open` fails with `LOCKED`, which names the owner, or with `INVALID_OPTIONS` if the server
 * ignores conditional requests. A write fails with `LOCKED` once another process has taken over.
 */
export function s3Storage(location: string, options: S3Options = {}): StorageBackend {
  const { place, settings } = s3Place(location, options);
  const client = new S3Client(place);
  return new S3Backend(place.name, client, settings, () => client.checkConditions());
}

/** A log is replaced by a checkpoint once it is as long as that; each segment counts for so many bytes more. */
const LOG_BYTES = 32 << 20;
const SEGMENT_BYTES = 64 << 10;
const PART_BYTES = 32 << 20;

/** The storages that this process has open. */
const instances = new Set<string>();

/** Whether it is certain that a holder has ended: a process of this host that is not there, or an instance of our own. */
function hasEnded(holder: Holder, host: string): boolean {
  if (holder.host !== host) return false;
  if (holder.process === process.pid) return !instances.has(holder.instance);
  try {
    process.kill(holder.process, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ESRCH";
  }
}

/** The backend over any {@link ObjectStore}. */
export class S3Backend extends StorageBackend {
  override readonly name: string;
  override readonly capabilities: Capabilities = {
    durable: true,
    sync: true,
    shared: true,
    snapshotScan: false,
    cheapKeyScan: true,
    lock: "lease",
    atomicOpsMax: Number.MAX_SAFE_INTEGER,
    valueBytesMax: 2 ** 28,
  };
  readonly #store: ObjectStore;
  readonly #settings: S3Settings;
  readonly #check: () => Promise<void>;
  readonly #files: SecretFiles | undefined;
  readonly #writes = new CommitQueue<readonly Op[]>((writes) => this.#commit(writes));
  #copy: LocalCopy;
  #log: SharedLog | undefined;
  #instance = "";
  #logBytes = 0;
  /** Keys and logs of the last write, while the copy may differ from the bucket in them. */
  #doubtful: ReadonlySet<string> | undefined;
  /** What is in the bucket and not yet in the copy. */
  #uncopied: readonly Op[] = [];
  #isCopyDamaged = false;
  #checkpoint: Promise<void> | undefined;
  #stop = new AbortController();

  constructor(name: string, store: ObjectStore, settings: S3Settings, check: () => Promise<void>) {
    super();
    this.name = name;
    this.#store = store;
    this.#settings = settings;
    this.#check = check;
    this.#files = settings.secrets === undefined ? undefined : secretFiles(settings.secrets);
    this.#copy = new LocalCopy(name, settings.cache);
  }

  protected override async doOpen(): Promise<void> {
    this.#copy = new LocalCopy(this.name, this.#settings.cache);
    this.#stop = new AbortController();
    [this.#doubtful, this.#uncopied, this.#isCopyDamaged] = [undefined, [], false];
    await this.#copy.open();
    this.#instance = randomUUID();
    instances.add(this.#instance);
    try {
      await this.#check();
      this.#log = this.#newLog();
      await this.#log.take();
      const segments = this.#log.replay(await this.#copy.mark(), () => this.#copy.clear());
      this.#logBytes = 0;
      for await (const { ops, bytes } of segments) {
        await this.#copy.write(ops);
        this.#logBytes += bytes;
      }
      this.#logBytes += this.#log.segments * SEGMENT_BYTES;
      await this.#copy.write([], this.#log.position);
    } catch (error) {
      await this.#release();
      throw error;
    }
    void this.#beat(this.#log, this.#stop.signal);
    this.#sweepLater(this.#log);
  }

  #newLog(): SharedLog {
    const host = this.#settings.holder ?? hostname();
    return new SharedLog({
      store: this.#store,
      name: this.name,
      holder: { host, process: process.pid, instance: this.#instance },
      hasEnded: (holder) => hasEnded(holder, host),
      leaseMs: this.#settings.leaseMs,
      newNonce: randomUUID,
      onLost: (error) => this.reportLost(error),
    });
  }

  protected override async doClose(): Promise<void> {
    this.#stop.abort();
    try {
      await this.#checkpoint;
      await this.#writes.alone(async () => await this.#log?.release());
    } catch (error) {
      // A process that lost the storage does not hand it over.
      if (!(error instanceof StorageError && error.code === "LOCKED")) throw error;
    } finally {
      await this.#release();
    }
  }

  async #release(): Promise<void> {
    instances.delete(this.#instance);
    this.#log = undefined;
    await this.#copy.close();
  }

  /** Renews the lease until the backend closes; a beat that fails is made up for by the next. */
  async #beat(log: SharedLog, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await sleep(this.#settings.leaseMs / 3, undefined, { signal, ref: false })
        .then(() => log.beat())
        .catch(() => undefined);
    }
  }

  /** What a sweep leaves, because it fails or the backend closes first, the next one deletes. */
  #sweepLater(log: SharedLog): void {
    log
      .sweep(sleep(this.#settings.keepMs, undefined, { signal: this.#stop.signal, ref: false }))
      .catch(() => undefined);
  }

  protected override async doWrite(ops: readonly Op[]): Promise<void> {
    await this.#writes.add(ops);
  }

  /** Writes that came while another was under way go together, as one object. */
  async #commit(writes: readonly (readonly Op[])[]): Promise<readonly unknown[]> {
    const ops = writes.flat();
    const log = this.#log;
    if (ops.length === 0 || log === undefined) return [];
    this.#pause();
    await this.#catchUp(log);
    this.#copy.checkRoom(ops, this.#settings.memoryBytes, this.name);
    await this.#append(log, ops);
    if (this.#checkpoint === undefined && this.#logBytes >= Math.max(LOG_BYTES, log.tableBytes)) {
      this.#checkpoint = this.#writeCheckpoint(log).finally(() => (this.#checkpoint = undefined));
    }
    return [];
  }

  async #append(log: SharedLog, ops: readonly Op[]): Promise<void> {
    let isStored = false;
    try {
      this.#logBytes += (await log.append(ops)) + SEGMENT_BYTES;
      isStored = true;
      await this.#copy.write(ops, log.position);
    } catch (error) {
      this.#doubtful = new Set(ops.map((op) => ("key" in op ? op.key : logMark(op.log))));
      if (!isStored) throw error;
      this.#uncopied = ops;
    }
  }

  /** Keeps the next commit from beginning too early; what is written until then goes into it. */
  #pause(): void {
    const { commitMs } = this.#settings;
    if (commitMs === 0) return;
    const { signal } = this.#stop;
    const pause = sleep(commitMs, undefined, { signal }).catch(() => undefined);
    this.#writes.alone(async () => await pause).catch(() => undefined);
  }

  /** Makes the copy equal to the bucket again, after a failure of either. Runs between commits. */
  async #catchUp(log: SharedLog): Promise<void> {
    if (this.#isCurrent()) return;
    for await (const { ops } of log.settle()) this.#uncopied = [...this.#uncopied, ...ops];
    try {
      if (!this.#isCopyDamaged) await this.#copy.write(this.#uncopied, log.position);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#isCopyDamaged = true;
    }
    if (this.#isCopyDamaged) {
      await this.#copy.clear();
      for await (const { ops } of log.readAll()) await this.#copy.write(ops);
      await this.#copy.write([], log.position);
    }
    [this.#doubtful, this.#uncopied, this.#isCopyDamaged] = [undefined, [], false];
  }

  /** Stores all entries anew while writes go on, and then lets go of the log before. A failed one is tried again later. */
  async #writeCheckpoint(log: SharedLog): Promise<void> {
    const { signal } = this.#stop;
    try {
      const { position, parts, source } = await this.#writes.alone(async () => {
        await this.#catchUp(log);
        this.#logBytes = 0;
        return { position: log.position, parts: this.#copy.parts(PART_BYTES, signal), source: this.#copy.backend };
      });
      const tables = await log.writeTables(position, this.#noteDamage(parts));
      if (!(await this.#copy.isWhole(signal))) this.#isCopyDamaged = true;
      await this.#writes.alone(async () => {
        // Damage of the copy must not replace what is whole in the bucket.
        if (this.#isCopyDamaged || this.#copy.backend !== source) return;
        await log.install(position, tables);
        this.#sweepLater(log);
      });
    } catch {
      // The log goes on as it is, and is only longer to replay.
    }
  }

  /** Whether the copy has what the bucket has, at `places` (default: everywhere). */
  #isCurrent(places?: readonly string[]): boolean {
    const doubtful = this.#doubtful;
    if (this.#isCopyDamaged) return false;
    return doubtful === undefined || (places !== undefined && !places.some((place) => doubtful.has(place)));
  }

  async #current(places?: readonly string[]): Promise<LocalCopy> {
    const log = this.#log;
    if (log !== undefined && !this.#isCurrent(places)) await this.#writes.alone(() => this.#catchUp(log));
    return this.#copy;
  }

  /** Pages of the copy. Where it is damaged the read fails with `IO`, since nothing is lost: the next one builds it anew. */
  async *#noteDamage<Page>(pages: AsyncIterable<Page>): AsyncGenerator<Page> {
    try {
      yield* pages;
    } catch (cause) {
      this.#readFailed(cause);
    }
  }

  #readFailed(cause: unknown): never {
    if (!isDamage(cause)) throw cause;
    this.#isCopyDamaged = true;
    throw new StorageError("IO", `${this.name}: its cache cannot be read and is being rebuilt: try again`, { cause });
  }

  protected override async doGetMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    if (!this.#isCurrent(keys)) await this.#current();
    try {
      return await this.#copy.backend.getMany(keys);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#isCopyDamaged = true;
      return await (await this.#current()).backend.getMany(keys);
    }
  }

  protected override async *doScan(range: ScanRange): AsyncGenerator<readonly Entry[]> {
    const { after, ...rest } = range;
    yield* this.#noteDamage((await this.#current()).backend.scan({ ...rest, ...(after !== undefined && { after }) }));
  }

  protected override async *doReadLog(log: string, from: number): AsyncGenerator<readonly LogEntry[]> {
    yield* this.#noteDamage((await this.#current([logMark(log)])).backend.readLog(log, from));
  }

  protected override async doReadLogs(ranges: readonly LogRange[]): Promise<LogEntry[][]> {
    const { backend } = await this.#current(ranges.map(({ log }) => logMark(log)));
    return await backend.readLogs(ranges).catch((cause: unknown) => this.#readFailed(cause));
  }

  protected override async *doListLogs(prefix: string): AsyncGenerator<readonly LogRange[]> {
    yield* this.#noteDamage((await this.#current()).listLogs(prefix));
  }

  /** Reads the bucket itself: a cache would hide its damage until the day when the cache is gone. */
  protected override async doCheck(signal: AbortSignal | undefined): Promise<void> {
    const log = this.#log;
    if (log === undefined || this.#settings.cache === undefined) return;
    await this.#writes.alone(async () => {
      await this.#catchUp(log);
      for await (const _ of log.readAll()) throwIfAborted(signal);
    });
  }

  /** Every commit is durable; what is under way is awaited. */
  protected override async doSync(): Promise<void> {
    await this.#writes.add([]);
  }

  protected override async doReadSecret(name: string): Promise<Uint8Array | undefined> {
    if (this.#files !== undefined) return await this.#files.read(name);
    return (await this.#store.get(`secret/${name}`))?.bytes;
  }

  protected override async doWriteSecret(name: string, bytes: Uint8Array): Promise<void> {
    if (this.#files !== undefined) return await this.#files.write(name, bytes);
    await this.#store.put(`secret/${name}`, bytes);
  }
}

/** A log beside keys: no key has a space. */
function logMark(log: string): string {
  return ` ${log}`;
}
