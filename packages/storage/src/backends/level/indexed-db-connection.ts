// Transactions on one object store of IndexedDB, over a connection that the browser may close at any time.
import { StorageError } from "../../error.ts";

// The compiler's library for Node.js lacks the names that only browsers have.
export interface Request<Result> {
  readonly result: Result;
}
export interface ObjectStore {
  get(key: Uint8Array): Request<Uint8Array | undefined>;
  getAll(range: unknown, count: number): Request<Uint8Array[]>;
  getAllKeys(range: unknown, count: number): Request<ArrayBuffer[]>;
  put(value: Uint8Array, key: Uint8Array): unknown;
  delete(keyOrRange: unknown): unknown;
}
interface Transaction {
  readonly error: Error | null;
  oncomplete: () => void;
  onabort: () => void;
  objectStore(name: string): ObjectStore;
  commit(): void;
  abort(): void;
}
interface Database {
  onversionchange: () => void;
  createObjectStore(name: string): unknown;
  transaction(name: string, mode: "readonly" | "readwrite", options?: { durability: "strict" }): Transaction;
  close(): void;
}
interface OpenRequest extends Request<Database> {
  readonly error: Error;
  readonly transaction: Transaction;
  onupgradeneeded: () => void;
  onsuccess: () => void;
  onerror: () => void;
}
/** A `strict` transaction writes, and completes only when the browser has synced it to the disk. */
type Mode = "readonly" | "readwrite" | "strict";
declare const indexedDB: {
  open(name: string, version: number): OpenRequest;
  deleteDatabase(name: string): OpenRequest;
};

export function isQuotaError(error: unknown): boolean {
  return error instanceof Error && error.name === "QuotaExceededError";
}

export class IndexedDbConnection {
  readonly #location: string;
  #database: Database | undefined;
  #reconnecting: Promise<void> | undefined;
  #check: Promise<void> | undefined;

  constructor(location: string) {
    this.#location = location;
  }

  async open(): Promise<void> {
    this.#check = undefined;
    await this.#connect(true);
  }

  close(): void {
    this.#database?.close();
    this.#database = undefined;
  }

  /** Deletes the database. Its connections, this one included, close on `versionchange`. */
  erase(): Promise<void> {
    return new Promise((resolve, reject) => {
      const request = indexedDB.deleteDatabase(`level-js-${this.#location}`);
      request.onerror = () => reject(request.error);
      request.onsuccess = () => resolve();
    });
  }

  /** Delays transactions until `check` resolves. If it rejects, they fail with its error until the next `open`. */
  waitFor(check: Promise<void>): void {
    this.#check = check;
    check.then(
      () => this.#check === check && (this.#check = undefined),
      () => undefined,
    );
  }

  /** Makes requests in one transaction, and resolves with them once it is complete. A failed one is tried once more. */
  run<Requests>(mode: Mode, request: (store: ObjectStore) => Requests): Promise<Requests> {
    const transact = (): Promise<Requests> => this.#transact(mode, request);
    return this.#withRetry(() => this.#check?.then(transact) ?? transact());
  }

  /** Like `run`, but does not wait for a check. */
  runNow<Requests>(mode: Mode, request: (store: ObjectStore) => Requests): Promise<Requests> {
    return this.#withRetry(() => this.#transact(mode, request));
  }

  async #withRetry<Result>(attempt: () => Promise<Result>): Promise<Result> {
    const database = this.#database;
    try {
      return await attempt();
    } catch (error) {
      if (isQuotaError(error) || error instanceof StorageError) throw error;
      if (this.#database === database) {
        await (this.#reconnecting ??= this.#connect(false).finally(() => (this.#reconnecting = undefined)));
      }
      return await attempt();
    }
  }

  #transact<Requests>(mode: Mode, request: (store: ObjectStore) => Requests): Promise<Requests> {
    return new Promise((resolve, reject) => {
      if (this.#database === undefined) throw new Error("the database is not open");
      const transaction =
        mode === "strict"
          ? this.#database.transaction(this.#location, "readwrite", { durability: "strict" })
          : this.#database.transaction(this.#location, mode);
      transaction.onabort = () => reject(transaction.error ?? new Error("the transaction was aborted"));
      try {
        const requests = request(transaction.objectStore(this.#location));
        transaction.oncomplete = () => resolve(requests);
      } catch (error) {
        reject(error);
        return transaction.abort();
      }
      // Otherwise the browser commits only after the page has seen the results, which a closing page never does.
      if (mode !== "readonly") transaction.commit();
    });
  }

  #connect(mayCreate: boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const request = indexedDB.open(`level-js-${this.#location}`, 1);
      request.onupgradeneeded = () => {
        if (mayCreate) return void request.result.createObjectStore(this.#location);
        // To go on in an empty database would store journals without their beginnings.
        reject(new StorageError("IO", `the browser has cleared the storage ${this.#location}: reload the page`));
        request.transaction.abort();
      };
      request.onerror = () => reject(request.error);
      request.onsuccess = () => {
        const database = request.result;
        database.onversionchange = () => database.close();
        this.close();
        this.#database = database;
        resolve();
      };
    });
  }
}
