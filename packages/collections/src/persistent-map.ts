/// <reference lib="esnext.disposable" preserve="true" />
import "@coppice/storage/dispose-symbols";
import type { StoredRow, Value } from "@coppice/crdt";
import type { BaseNode } from "@coppice/replication";
import { copyOf } from "./copy-of.ts";
import { CollectionError } from "./error.ts";
import type { MapEntry } from "./shared/map-table.ts";
import { mapName } from "./shared/map-table.ts";
import { SharedRows } from "./shared/shared-rows.ts";

/** Options of {@link openMap}. */
export interface OpenMapOptions {
  /** Several maps of different names share a storage, or a node. It is the domain of the map's groups. Default `map`. */
  readonly name?: string;
  /** Whether to take every kind of value. With `false` only strings and bytes are, and others a `TypeError`. Default true. */
  readonly autoEncode?: boolean;
}

/** Which entries of a map, in the order of their keys. */
export interface EntryRange {
  /** Only keys that begin so. */
  readonly prefix?: string;
  readonly gt?: string;
  readonly gte?: string;
  readonly lt?: string;
  readonly lte?: string;
  readonly reverse?: boolean;
  readonly limit?: number;
}

/** A map that is stored: strings to values, as `Map` has them, but asynchronous. Made by {@link openMap}. */
export class PersistentMap implements AsyncDisposable {
  readonly #rows: SharedRows;
  readonly #table: string;
  readonly #takesAll: boolean;

  /** Used by {@link openMap}. */
  constructor(rows: SharedRows, name: string, takesAll: boolean) {
    this.#rows = rows;
    this.#table = mapName(name);
    this.#takesAll = takesAll;
  }

  /** The value of a key; undefined when it is not there. */
  async get(key: string): Promise<Value | undefined> {
    return copyOf((await this.#entry(key))?.value);
  }

  async #entry(key: string): Promise<MapEntry | undefined> {
    const [row] = await this.#rows.call(this.#table, "get", [checkKey(key)]);
    return row as unknown as MapEntry | undefined;
  }

  async has(key: string): Promise<boolean> {
    return (await this.#entry(key)) !== undefined;
  }

  /** Resolves once the value is in the journal. Rejects with `TypeError` for what cannot be stored. */
  async set(key: string, value: Value): Promise<void> {
    await this.#rows.call(this.#table, "put", [{ key: checkKey(key), value: copyOf(this.#check(value)) }]);
  }

  /** Whether the key was there. */
  async delete(key: string): Promise<boolean> {
    const [wasThere] = await this.#rows.call(this.#table, "delete", [checkKey(key)]);
    return wasThere === true;
  }

  /**
   * Sets a key to what `fn` makes of its value, or deletes it for `undefined`; resolves to that. No update of another process
   * of this machine is lost: where the value has changed meanwhile, `fn` is called again.
   *
   * Rejects with `OUTCOME_UNKNOWN` when the process that has the data open ended before it answered.
   */
  async update<Result extends Value | undefined>(
    key: string,
    fn: (value: Value | undefined) => Result | Promise<Result>,
  ): Promise<Result> {
    for (;;) {
      const before = await this.#entry(key);
      const value = await fn(copyOf(before?.value));
      const after = value === undefined ? null : { key, value: this.#check(value) };
      const change = [key, (before ?? null) as StoredRow | null, after] as const;
      const [isDone] = await this.#rows.call(this.#table, "swap", change);
      if (isDone === true) return value;
    }
  }

  /** The entries of a range by key, some hundred at a time: each page is of one moment. */
  async *entries(range: EntryRange = {}): AsyncGenerator<[key: string, value: Value], undefined, undefined> {
    for await (const row of scanRows(this.#rows, this.#table, range)) {
      const { key, value } = row as unknown as MapEntry;
      yield [key, copyOf(value)];
    }
    return undefined;
  }

  async size(): Promise<number> {
    const [size] = await this.#rows.call(this.#table, "size", []);
    return Number(size);
  }

  /** Resolves once all that was written is on stable storage, and survives a power cut. */
  async sync(): Promise<void> {
    await this.#rows.call(this.#table, "sync", []);
  }

  /** Idempotent; everything else rejects with `CLOSED` afterwards. */
  async close(): Promise<void> {
    await this.#rows.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #check(value: Value): Value {
    if (value === undefined) throw new TypeError("undefined cannot be stored: delete the key");
    if (this.#takesAll || typeof value === "string" || value instanceof Uint8Array) return value;
    throw new TypeError(`this map was opened with autoEncode: false, and takes strings and bytes, not ${typeof value}`);
  }
}

function checkKey(key: unknown): string {
  if (typeof key === "string" && key !== "") return key;
  throw new CollectionError("INVALID_KEY", `a key of a map is a string that is not empty, not ${JSON.stringify(key)}`);
}

/** The rows of a range, page by page. */
export async function* scanRows(
  rows: SharedRows,
  table: string,
  range: object,
): AsyncGenerator<StoredRow, void, undefined> {
  const { limit = Number.POSITIVE_INFINITY } = range as { readonly limit?: number };
  let place: Value = null;
  for (let left = limit; left > 0;) {
    const asked = Number.isFinite(left) ? { ...range, limit: left } : range;
    const page = await rows.call(table, "scan", [asked as StoredRow, place]);
    if (page.length === 0) return;
    for (let index = 0; index < page.length; index += 2) yield page[index + 1] as StoredRow;
    place = page.at(-2) as Value;
    left -= page.length / 2;
  }
}

/**
 * Opens a persistent map: in a storage by its URI (`level:./data`, `memory:`) or directory, or on a node, which then
 * replicates it. Several processes of one machine may open the same directory.
 *
 * Rejects as `createNode` does; with `StorageError` `LOCKED` when a process has the directory open that serves no maps.
 */
export async function openMap(target: string | BaseNode, options: OpenMapOptions = {}): Promise<PersistentMap> {
  const stray = Object.keys(options).find((name) => name !== "name" && name !== "autoEncode");
  if (stray !== undefined) throw new TypeError(`openMap has no option ${stray}; there are name, autoEncode`);
  const { name = "map", autoEncode = true } = options;
  if (typeof name !== "string" || name === "") throw new TypeError("the name of a map is a string that is not empty");
  const rows = new SharedRows(target);
  await rows.open();
  return new PersistentMap(rows, name, autoEncode);
}
