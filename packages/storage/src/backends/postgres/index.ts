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
import type { StorageError } from "../../error.ts";
import { backoffMs } from "../../waiting.ts";
import { CommitQueue } from "../commit-queue.ts";
import type { Connection } from "./connection.ts";
import { Connector, sharedSessions } from "./connector.ts";
import { explainError } from "./errors.ts";
import { type PostgresOptions, type PostgresPlace, postgresPlace } from "./options.ts";
import { Owner } from "./owner.ts";
import { getMany, listLogs, type Read, readLog, readLogs, scan } from "./reads.ts";

export type { PostgresOptions };

/**
 * Returns a backend that stores one node in a PostgreSQL schema. It needs the package `pg`. `address` is a connection
 * string as for `psql`, such as `postgres://user@host/database?schema=coppice`; missing values come from libpq's
 * variables, such as `PGHOST`.
 *
 * Every write is on the server's stable storage before it is acknowledged. If a connection is lost, operations in
 * flight fail with `IO` and may have been written, and the backend reconnects.
 *
 * Throws `INVALID_OPTIONS`. `open` fails with `LOCKED`, which names the owner, or with `INVALID_OPTIONS` behind a
 * pooler that shares sessions. A write fails with `LOCKED` once another process has taken over.
 */
export function postgresStorage(address: string, options: PostgresOptions = {}): StorageBackend {
  return new PostgresBackend(postgresPlace(address, options));
}

/** Most bytes and operations that go into one commit beside others. */
const COMMIT_BYTES = 16 << 20;
const COMMIT_OPS = 20_000;
/** The first and the longest delay between attempts to get a lost lock back. */
const RECONNECT_MS = [50, 1000] as const;

class PostgresBackend extends StorageBackend {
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
  readonly #place: PostgresPlace;
  readonly #files: SecretFiles | undefined;
  readonly #writes = new CommitQueue<readonly Op[]>((writes) => this.#commit(writes));
  #connector: Connector;
  #owner: Owner | undefined;
  #reader: Connection | undefined;
  #settling: Promise<void> | undefined;
  #checking: Promise<void> | undefined;
  #connecting: Promise<Connection> | undefined;

  constructor(place: PostgresPlace) {
    super();
    this.name = place.name;
    this.#place = place;
    this.#connector = new Connector(place);
    this.#files = place.secrets === undefined ? undefined : secretFiles(place.secrets);
  }

  protected override async doOpen(): Promise<void> {
    const holder = this.#place.holder ?? `${hostname()}, process ${process.pid}`;
    const connector = (this.#connector = new Connector(this.#place));
    const owner = (this.#owner = new Owner(this.#place, connector, holder, (error) => this.reportLost(error)));
    try {
      await owner.open();
      if (!(await owner.excludes(await this.#live()))) throw sharedSessions(this.#place);
    } catch (error) {
      await this.#release();
      throw error;
    }
    void this.#keepLock(owner, connector.signal);
  }

  /** The lock ends with its session. Without this, an idle backend would leave the schema to any other process. */
  async #keepLock(owner: Owner, signal: AbortSignal): Promise<void> {
    for (let retries = 0; !signal.aborted && !owner.hasEnded; retries++) {
      if (owner.session !== undefined) retries = 0;
      await owner.session?.ended;
      await sleep(backoffMs(retries, ...RECONNECT_MS), undefined, { ref: false });
      if (!signal.aborted) await this.#check(owner).catch(() => undefined);
    }
  }

  /** Callers share one check, so that they do not pile up while the server does not respond. */
  #check(owner: Owner): Promise<void> {
    return (this.#checking ??= this.#writes.alone(() => owner.check()).finally(() => (this.#checking = undefined)));
  }

  protected override async doClose(): Promise<void> {
    // All writes have finished; this ends a reconnect in the background.
    this.#connector.stop();
    await this.#release();
    await this.#writes.add([]).catch(() => undefined);
  }

  async #release(): Promise<void> {
    const [owner, reader] = [this.#owner, this.#reader];
    this.#owner = undefined;
    this.#reader = undefined;
    await Promise.all([owner?.close(), reader?.close()]);
  }

  protected override async doWrite(ops: readonly Op[]): Promise<void> {
    await this.#writes.add(ops);
  }

  /** Writes that came while another was under way go together, as one statement. */
  async #commit(writes: readonly (readonly Op[])[]): Promise<readonly unknown[]> {
    const refusals: unknown[] = [];
    let first = 0;
    let size = { ops: 0, bytes: 0 };
    for (const [index, ops] of writes.entries()) {
      size = { ops: size.ops + ops.length, bytes: size.bytes + bytesOf(ops) };
      if (index + 1 < writes.length && size.ops < COMMIT_OPS && size.bytes < COMMIT_BYTES) continue;
      const together = writes.slice(first, index + 1).flat();
      try {
        if (together.length > 0) await this.#owner?.write(together);
      } catch (error) {
        for (; first <= index; first++) refusals[first] = error;
      }
      first = index + 1;
      size = { ops: 0, bytes: 0 };
    }
    return refusals;
  }

  protected override async doGetMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    return await getMany(this.#read, this.#place.schema, keys);
  }

  protected override doScan(range: ScanRange): AsyncIterable<readonly Entry[]> {
    return scan(this.#read, this.#place.schema, range);
  }

  protected override doReadLog(log: string, from: number): AsyncIterable<readonly LogEntry[]> {
    return readLog(this.#read, this.#place.schema, log, from);
  }

  protected override async doReadLogs(ranges: readonly LogRange[]): Promise<LogEntry[][]> {
    return await readLogs(this.#read, this.#place.schema, ranges);
  }

  protected override doListLogs(prefix: string): AsyncIterable<readonly LogRange[]> {
    return listLogs(this.#read, this.#place.schema, prefix);
  }

  /** Every commit is durable, so this only waits for running ones. It fails while the server is down: readiness relies on that. */
  protected override async doSync(): Promise<void> {
    await this.#writes.add([]);
    if (this.#owner?.isFresh === false) await this.#check(this.#owner);
  }

  protected override async doReadSecret(name: string): Promise<Uint8Array | undefined> {
    if (this.#files !== undefined) return await this.#files.read(name);
    const text = `SELECT value FROM ${this.#place.schema}.secrets WHERE name = $1`;
    const [[value] = []] = await this.#read({ name: "coppice read secret", text, values: [name] });
    return value === undefined ? undefined : new Uint8Array(value as Uint8Array);
  }

  protected override async doWriteSecret(name: string, bytes: Uint8Array): Promise<void> {
    if (this.#files !== undefined) return await this.#files.write(name, bytes);
    await this.#writes.alone(async () => await this.#owner?.writeSecret(name, bytes));
  }

  /** A read that a lost connection broke is done once more. */
  readonly #read: Read = async (statement) => {
    if (this.#owner?.isInDoubt === true) await this.#settle(this.#owner);
    const connection = await this.#live();
    try {
      return await connection.run(statement);
    } catch (error) {
      if (!connection.isLost) throw error;
      return await (await this.#live()).run(statement);
    }
  };

  /** Reads that wait for the outcome of a failed write share one attempt to connect. */
  #settle(owner: Owner): Promise<void> {
    return (this.#settling ??= this.#writes.alone(() => owner.settle()).finally(() => (this.#settling = undefined)));
  }

  /** The connection for reading; another one when it was lost. */
  async #live(): Promise<Connection> {
    if (this.#reader !== undefined && !this.#reader.isLost) return this.#reader;
    this.#connecting ??= this.#connector.open({ pipeline: true }).finally(() => {
      this.#connecting = undefined;
    });
    this.#reader = await this.#connecting;
    return this.#reader;
  }

  protected override explain(cause: unknown): StorageError | undefined {
    return explainError(this.name, cause);
  }
}

function bytesOf(ops: readonly Op[]): number {
  return ops.reduce((sum, op) => sum + ("value" in op ? op.value.length : 0), 0);
}
