// @module-tag deep
import "fake-indexeddb/auto";
import type { Level } from "level";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { StorageBackend } from "../../backend.ts";
import { meta, openStore, record, snapshot } from "../../store/group-store.test-support.ts";
import { levelStorage } from "./index.ts";

// As a bundler does for a page.
vi.mock("#level", async () => await import("./indexed-db.ts"));
vi.mock("#platform", async () => await import("../../platform/platform-browser.ts"));

// The compiler's library for Node.js lacks the names that only browsers have.
interface Store {
  readonly transaction: { abort(): void };
}
interface Database {
  transaction(name: string): { objectStore(name: string): { count(): { result: number; onsuccess: unknown } } };
}
type Request = (this: Store, ...args: unknown[]) => unknown;
declare const IDBObjectStore: { readonly prototype: { get: Request; getAll: Request } };
declare const indexedDB: { deleteDatabase(name: string): { onsuccess: unknown } };
declare const IDBDatabase: { readonly prototype: { transaction(this: unknown, ...args: unknown[]): unknown } };

let places = 0;
let place: string;
const lost = (): DOMException => new DOMException("Connection to Indexed Database server lost", "UnknownError");

beforeEach(() => {
  place = `page-${places++}`;
});

afterEach(() => {
  vi.restoreAllMocks();
});

async function opened(): Promise<StorageBackend> {
  const backend = levelStorage(place);
  await backend.open();
  return backend;
}

/** Has the next `count` requests of a method fail, and with them their transactions. */
function failing(method: "get" | "getAll", count: number): void {
  vi.restoreAllMocks();
  const real = IDBObjectStore.prototype[method];
  let left = count;
  vi.spyOn(IDBObjectStore.prototype, method).mockImplementation(function (this: Store, ...args) {
    const request = real.apply(this, args);
    if (left > 0) {
      left--;
      this.transaction.abort();
    }
    return request;
  });
}

it("reads once more when a read fails, and fails when that fails, too", async () => {
  await using backend = await opened();
  const keys = Array.from({ length: 40 }, (_, index) => `k${index + 10}`);
  await backend.write(keys.map((key, index) => ({ op: "put", key, value: Uint8Array.of(index) })));
  const values = keys.map((_, index) => Uint8Array.of(index));
  failing("get", 1);
  expect(await backend.getMany(keys)).toEqual(values);
  failing("getAll", 1);
  const pages = [];
  for await (const page of backend.scan({ prefix: "k" })) pages.push(...page);
  expect(pages.map(({ value }) => value)).toEqual(values);
  failing("get", 1000);
  await expect(backend.getMany(keys)).rejects.toMatchObject({ code: "IO" });
  await expect(backend.get("k10")).rejects.toMatchObject({ code: "IO" });
  failing("getAll", 1000);
  await expect(backend.scan()[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: "IO" });
});

it("a stored group is never taken for a new one because it could not be read", async () => {
  {
    const { store } = await openStore(levelStorage(place));
    await store.commit({ created: [meta("g")], records: [record("g", 0)] });
    await store.close();
  }
  const { store } = await openStore(levelStorage(place));
  failing("get", 1000);
  await expect(store.load("g")).rejects.toMatchObject({ code: "IO" });
  await expect(store.commit({ created: [meta("g")], records: [record("g", 0)] })).rejects.toMatchObject({ code: "IO" });
  vi.restoreAllMocks();
  expect(await store.load("g")).toMatchObject({ nextPosition: 1 });
  await store.close();
});

it("opens a connection that the browser has closed again, for every operation", async () => {
  await using backend = await opened();
  await backend.write([
    { op: "put", key: "a", value: Uint8Array.of(1) },
    { op: "append", log: "l", seq: 0, value: Uint8Array.of(2) },
  ]);
  await backend.writeSecret("key", Uint8Array.of(3));
  const first = async <Item>(pages: AsyncIterable<readonly Item[]>): Promise<Item | undefined> => {
    for await (const [item] of pages) return item;
    return undefined;
  };
  const operations: (() => Promise<unknown>)[] = [
    () => backend.get("a"),
    () => backend.getMany(["a", "b"]),
    () => first(backend.scan()),
    () => first(backend.readLog("l", 0)),
    () => first(backend.listLogs()),
    () => backend.readSecret("key"),
    () => backend.writeSecret("key", Uint8Array.of(3)),
    () => backend.write([{ op: "put", key: "a", value: Uint8Array.of(1) }], { sync: true }),
    () => backend.sync(),
  ];
  const expected = [];
  for (const operation of operations) expected.push(await operation());
  const real = IDBDatabase.prototype.transaction;
  for (const [index, operation] of operations.entries()) {
    for (const error of [lost(), new DOMException("The database connection is closing.", "InvalidStateError")]) {
      const closed = new Set<unknown>();
      vi.spyOn(IDBDatabase.prototype, "transaction").mockImplementation(function (this: unknown, ...args) {
        // The connection that is there now stays closed; one that is made anew works.
        if (closed.size === 0) closed.add(this);
        if (closed.has(this)) throw error;
        return real.apply(this, args);
      });
      expect(await operation()).toEqual(expected[index]);
      expect(closed.size).toBe(1);
      vi.restoreAllMocks();
    }
  }
});

it("reads what browser-level has stored, and the other way round", async () => {
  const browser = (await import("level/browser.js" as string)) as { Level: typeof Level };
  const former = new browser.Level<string, Uint8Array>(place, { keyEncoding: "utf8", valueEncoding: "view" });
  await former.put("a", Uint8Array.of(1, 2, 3).subarray(1));
  await former.put(" xkey", Uint8Array.of(4));
  await using backend = await opened();
  expect([await backend.get("a"), await backend.readSecret("key")]).toEqual([Uint8Array.of(2, 3), Uint8Array.of(4)]);
  await backend.write([{ op: "put", key: "b", value: Uint8Array.of(5) }]);
  expect(await former.get("b")).toEqual(Uint8Array.of(5));
  await former.close();
});

it("writes nothing into a storage that the browser has cleared, until it is opened again", async () => {
  await using backend = await opened();
  await new Promise((resolve) => (indexedDB.deleteDatabase(`level-js-${place}`).onsuccess = resolve));
  const write = (): Promise<void> => backend.write([{ op: "put", key: "a", value: Uint8Array.of(1) }]);
  await expect(write()).rejects.toThrow(/has cleared the storage.*reload/);
  await expect(write()).rejects.toThrow(/has cleared/);
  await backend.close();
  await backend.open();
  expect(await backend.get("a")).toBeUndefined();
});

it("a page that returns from the back/forward cache continues, unless another page has opened the storage", async ({
  onTestFinished,
}) => {
  const page = new EventTarget();
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  onTestFinished(() => void vi.unstubAllGlobals());
  const restore = (): boolean => page.dispatchEvent(Object.assign(new Event("pageshow"), { persisted: true }));
  // The browser has dropped the lock.
  vi.stubGlobal("navigator", {});
  await using backend = await opened();
  restore();
  await backend.write([{ op: "put", key: "k", value: Uint8Array.of(1) }]);
  await (await opened()).close();
  restore();
  await expect(backend.write([{ op: "del", key: "k" }])).rejects.toMatchObject({ code: "LOCKED" });
  await backend.close();
  await backend.open();
  expect(await backend.get("k")).toEqual(Uint8Array.of(1));
});

it("removes the mark of a clean stop, which a release would trust, and leaves none", async () => {
  const backend = await opened();
  await backend.write([{ op: "put", key: "j", value: Uint8Array.of(1) }]);
  await backend.close();
  const { store } = await openStore(backend);
  expect(await backend.get("j")).toBeUndefined();
  await store.close();
  await using again = await opened();
  expect(await again.get("j")).toBeUndefined();
});

it("loads the snapshots of many groups in one transaction", async () => {
  const ids = Array.from({ length: 100 }, (_, index) => `g${index}`);
  await using store = (await openStore(levelStorage(place))).store;
  await store.commit({ snapshots: ids.map((id) => snapshot(id, 1, 0)) });
  const transaction = vi.spyOn(IDBDatabase.prototype, "transaction");
  expect(await Promise.all(ids.map((id) => store.load(id)))).toMatchObject(ids.map((id) => ({ snapshot: { id } })));
  expect(transaction).toHaveBeenCalledTimes(1);
});

it("stores arrival times", async () => {
  await using store = (await openStore(levelStorage(place))).store;
  await store.commit({ created: [meta("a")], records: [{ ...record("a", 0), arrivedAt: 5 }] });
  expect((await store.load("a"))?.records).toEqual([{ ...record("a", 0), arrivedAt: 5 }]);
});

it("ignores the sizes of LevelDB", () => {
  expect(() => levelStorage(place, { cacheBytes: 0 })).not.toThrow();
});

it("makes a synced write strict, and gives a sync something to change", async () => {
  await using backend = await opened();
  const transaction = vi.spyOn(IDBDatabase.prototype, "transaction");
  const durability = () => transaction.mock.lastCall?.[2];
  const count = (): Promise<number> =>
    new Promise((resolve) => {
      const request = (transaction.mock.contexts[0] as Database).transaction(place).objectStore(place).count();
      request.onsuccess = () => resolve(request.result);
    });
  const put = [{ op: "put", key: "a", value: Uint8Array.of(1) }] as const;
  await backend.write(put, { sync: true });
  expect(durability()).toEqual({ durability: "strict" });
  const keys = await count();
  await backend.write(put);
  expect(durability()).toBeUndefined();
  expect(await count()).toBe(keys + 1);
  await backend.sync();
  expect(durability()).toEqual({ durability: "strict" });
  expect(await count()).toBe(keys);
});
