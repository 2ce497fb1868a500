/// <reference lib="esnext.disposable" preserve="true" />
import "@coppice/storage/dispose-symbols";
import type { StoredRow, Value } from "@coppice/crdt";
import { isBytes } from "@coppice/crdt/realm";
import type { BaseNode } from "@coppice/replication";
import { type OptionNames, checkNames, checkNoOptions } from "@coppice/storage/basics";
import type { StorageTarget } from "@coppice/storage/registry";
import { copyOf } from "../copy-of.ts";
import { CollectionError } from "../error.ts";
import { CallOrder } from "./call-order.ts";
import type { MapEntry } from "./map-table.ts";
import { mapName } from "./map-table.ts";
import { scanRows } from "./scan.ts";
import { SharedRows, type StoreOptions } from "./shared-rows.ts";

/** Options of {@link openMap}. */
export interface OpenMapOptions extends StoreOptions {
  /** Distinguishes several maps in one storage or node. It is the domain of the map's groups. Default `map`. */
  readonly name?: string;
  /**
   * Whether to accept every kind of value. With `false`, anything but a string or bytes is a `TypeError`. Default true.
   */
  readonly autoEncode?: boolean;
}

/** Selects the entries of a map, in key order. */
export interface EntryRange {
  /** Selects only keys with this prefix. */
  readonly prefix?: string;
  readonly gt?: string;
  readonly gte?: string;
  readonly lt?: string;
  readonly lte?: string;
  readonly reverse?: boolean;
  readonly limit?: number;
}

const RANGE_OPTIONS: OptionNames<EntryRange> = {
  prefix: true,
  gt: true,
  gte: true,
  lt: true,
  lte: true,
  reverse: true,
  limit: true,
};

/** Concurrent deletions share a commit. */
const CLEARED_AT_ONCE = 256;

/** An asynchronous, stored map from strings to values; the result of {@link openMap}. */
export class PersistentMap implements AsyncDisposable, AsyncIterable<[key: string, value: Value]> {
  readonly #rows: SharedRows;
  readonly #order: CallOrder;
  readonly #table: string;
  readonly #takesAll: boolean;

  /** Used by {@link openMap}. */
  constructor(rows: SharedRows, name: string, takesAll: boolean) {
    this.#rows = rows;
    this.#order = new CallOrder(rows);
    this.#table = mapName(name);
    this.#takesAll = takesAll;
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "PersistentMap";
  }

  /** Resolves to the value of a key, or to undefined. */
  async get(key: string): Promise<Value | undefined> {
    return copyOf((await this.#entry(key))?.value);
  }

  async #entry(key: string): Promise<MapEntry | undefined> {
    const [row] = await this.#order.send(checkKey(key), () => this.#rows.call(this.#table, "get", [key]));
    return row as unknown as MapEntry | undefined;
  }

  /** Resolves to whether a key exists. */
  async has(key: string): Promise<boolean> {
    return (await this.#entry(key)) !== undefined;
  }

  /** Resolves once the value is stored. Rejects with `TypeError` for a value that cannot be stored. */
  async set(key: string, value: Value): Promise<void> {
    checkNoOptions("set", arguments[2]);
    const entry = { key: checkKey(key), value: copyOf(this.#check(value)) };
    await this.#order.send(key, () => this.#rows.call(this.#table, "put", [entry]));
  }

  /** Deletes a key, and resolves to whether it existed. */
  async delete(key: string): Promise<boolean> {
    checkNoOptions("delete", arguments[1]);
    const [wasThere] = await this.#order.send(checkKey(key), () => this.#rows.call(this.#table, "delete", [key]));
    return wasThere === true;
  }

  /**
   * Sets a key to the result of `fn`, or deletes it for `undefined`, and resolves to that result. If the value has changed
   * meanwhile, `fn` is called again. While `fn` waits for I/O or a timer, later calls proceed.
   *
   * Rejects with `OUTCOME_UNKNOWN` if the process that owns the storage exited before it responded.
   */
  async update<Result extends Value | undefined>(
    key: string,
    fn: (value: Value | undefined) => Result | Promise<Result>,
  ): Promise<Result> {
    checkNoOptions("update", arguments[2]);
    return await this.#order.update<Value, Result, Result>(checkKey(key), {
      read: async () => (await this.#rows.call(this.#table, "get", [key]))[0] ?? null,
      change: (before) => fn(copyOf((before as unknown as MapEntry | null)?.value)),
      write: async (before, result) => {
        const after = result === undefined ? null : { key, value: this.#check(result) };
        const [isDone] = await this.#rows.call(this.#table, "swap", [key, before, after]);
        return isDone === true ? { result } : undefined;
      },
    });
  }

  /**
   * Iterates over the entries of a range in key order. They are read in pages of a few hundred, each of which is
   * consistent.
   */
  async *entries(range: EntryRange = {}): AsyncGenerator<[key: string, value: Value], undefined, undefined> {
    for await (const row of this.#scan(range)) {
      const { key, value } = row as unknown as MapEntry;
      yield [key, copyOf(value)];
    }
    return undefined;
  }

  /** The keys of a range, in order. */
  async *keys(range: EntryRange = {}): AsyncGenerator<string, undefined, undefined> {
    for await (const row of this.#scan(range)) yield (row as unknown as MapEntry).key;
    return undefined;
  }

  #scan(range: EntryRange): AsyncGenerator<StoredRow, void, undefined> {
    return this.#order.scan(scanRows(this.#rows, this.#table, range));
  }

  /** The values of a range, in the order of their keys. */
  async *values(range: EntryRange = {}): AsyncGenerator<Value, undefined, undefined> {
    for await (const [, value] of this.entries(range)) yield value;
    return undefined;
  }

  [Symbol.asyncIterator](): AsyncGenerator<[key: string, value: Value], undefined, undefined> {
    return this.entries();
  }

  /** Deletes all entries, or those of a range. It is not atomic: a key that another process sets meanwhile may stay. */
  async clear(range: EntryRange = {}): Promise<void> {
    checkNames("clear", range, RANGE_OPTIONS);
    checkNoOptions("clear", arguments[1]);
    for (const [name, bound] of Object.entries(range)) {
      if (bound !== undefined || name === "reverse") continue;
      throw new CollectionError("INVALID_RANGE", `${name} is undefined; leave it out to delete without that limit`);
    }
    const fixed = { ...range };
    await this.#order.holdAll(() => this.#clear(fixed));
  }

  async #clear(range: EntryRange): Promise<void> {
    const batch: string[] = [];
    const flush = (): Promise<unknown> =>
      Promise.all(batch.splice(0).map((key) => this.#rows.call(this.#table, "delete", [key])));
    for await (const row of scanRows(this.#rows, this.#table, range))
      if (batch.push((row as unknown as MapEntry).key) === CLEARED_AT_ONCE) await flush();
    await flush();
    // The deletions of an earlier call, which the scan did not find, may not be in the journal yet.
    await this.#rows.call(this.#table, "sync", [true]);
  }

  /** Resolves to the number of entries. */
  async size(): Promise<number> {
    checkNoOptions("size", arguments[0]);
    const [size] = await this.#order.afterEarlier(() => this.#rows.call(this.#table, "size", []));
    return Number(size);
  }

  /** Resolves once all writes are on stable storage, and so survive a power cut. */
  async sync(): Promise<void> {
    await this.#order.afterEarlier(() => this.#rows.call(this.#table, "sync", []));
  }

  /** Waits for pending operations and closes the map; idempotent. Later calls reject with `CLOSED`. */
  async close(): Promise<void> {
    await this.#order.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #check(value: Value): Value {
    if (value === undefined) throw new TypeError("undefined cannot be stored: delete the key");
    if (this.#takesAll || typeof value === "string" || isBytes(value)) return value;
    throw new TypeError(`this map was opened with autoEncode: false, and takes strings and bytes, not ${typeof value}`);
  }
}

function checkKey(key: unknown): string {
  if (typeof key === "string" && key !== "") return key;
  throw new CollectionError("INVALID_KEY", `a key of a map must be a non-empty string, not ${JSON.stringify(key)}`);
}

/**
 * Opens a persistent map in a storage, given as a URI (`level:./data`, `memory:`), a directory or an options object, or
 * on a node that replicates it. Several processes of one machine can open the same directory.
 *
 * Rejects as `createNode` does, and with `LOCKED` if a process that serves no maps has the directory open.
 */
export async function openMap(
  target: string | StorageTarget | BaseNode,
  options: OpenMapOptions = {},
): Promise<PersistentMap> {
  checkNames("openMap", options, ["name", "autoEncode", "durability"]);
  const { name = "map", autoEncode = true } = options;
  if (typeof name !== "string" || name === "") throw new TypeError("the name of a map must be a non-empty string");
  const rows = new SharedRows(target, options);
  await rows.open();
  return new PersistentMap(rows, name, autoEncode);
}
