// @module-tag deep
// What can happen to the cache and to the bucket, other than through the backend.
import { mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import type { StorageBackend } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { S3Backend } from "./index.ts";
import { LocalCopy } from "./local-copy.ts";
import { MemoryObjects } from "./memory-objects.test-support.ts";
import type { S3Settings } from "./options.ts";

const SETTINGS = { memoryBytes: 1 << 28, commitMs: 0, leaseMs: 60_000, keepMs: 0 };

async function subject() {
  const cache = await mkdtemp(join(tmpdir(), "coppice-s3-"));
  onTestFinished(() => rm(cache, { recursive: true, force: true }));
  const bucket = new MemoryObjects();
  const requested: string[] = [];
  const open = async (settings: Partial<S3Settings> = { cache }): Promise<StorageBackend> => {
    const client = bucket.client(async (_, name) => void requested.push(name));
    const backend = new S3Backend("s3://memory/", client, { ...SETTINGS, ...settings }, async () => {});
    await backend.open();
    return backend;
  };
  /** Opens, writes, closes; returns all keys. */
  const session = async (keys: string, settings?: Partial<S3Settings>): Promise<string> => {
    await using backend = await open(settings);
    await write(backend, keys);
    return await keysOf(backend);
  };
  const files = async (ending: string): Promise<string[]> =>
    (await readdir(cache, { recursive: true }))
      .filter((name) => name.endsWith(ending))
      .map((name) => join(cache, name));
  return { cache, bucket, requested, open, session, files };
}

/** One commit for each letter. */
async function write(backend: StorageBackend, keys: string): Promise<void> {
  for (const key of keys) await backend.write([{ op: "put", key, value: Uint8Array.of(1) }]);
}

async function keysOf(backend: StorageBackend): Promise<string> {
  let keys = "";
  for await (const page of backend.scan()) keys += page.map(({ key }) => key).join("");
  return keys;
}

async function rot(file: string): Promise<void> {
  await writeFile(file, (await readFile(file)).fill(0x7a, 8, 15));
}

it("leaves other files in the directory of its cache alone", async () => {
  const { cache, session } = await subject();
  await writeFile(join(cache, "notes.txt"), "mine");
  await session("a");
  expect(await readFile(join(cache, "notes.txt"), "utf8")).toBe("mine");
});

it("reads only what is newer than its cache", async () => {
  const { session, requested } = await subject();
  await session("ab");
  await session("c", {});
  requested.length = 0;
  expect(await session("")).toBe("abc");
  expect(new Set(requested.filter((name) => /^log\/./.test(name)))).toEqual(new Set(["log/2-0"]));
});

it("does not use the cache of a bucket that was emptied and filled again", async () => {
  const { session, bucket } = await subject();
  await session("ab");
  bucket.objects.clear();
  await session("xyz", {});
  expect(await session("")).toBe("xyz");
});

it("does not use a cache that is ahead of a restored bucket", async () => {
  const { open, session, bucket } = await subject();
  const backend = await open();
  await write(backend, "a");
  const backup = [...bucket.objects];
  await write(backend, "bc");
  await backend.close();
  bucket.objects.clear();
  for (const [name, object] of backup) bucket.objects.set(name, object);
  expect(await session("d")).toBe("ad");
  expect(await session("", {})).toBe("ad");
});

it.each([".ldb", ".log", "CURRENT"])("builds a cache anew whose %s is damaged or gone", async (ending) => {
  for (const damage of [rot, rm]) {
    const { session, files } = await subject();
    await session("ab");
    await session("cd");
    expect(await files(ending)).not.toEqual([]);
    for (const file of await files(ending)) await damage(file);
    expect(await session("e")).toBe("abcde");
  }
});

it.each(["FULL", "IO"] as const)("has every write after the cache failed with %s", async (code) => {
  const { open, session } = await subject();
  const backend = await open();
  await write(backend, "a");
  const failure = new StorageError(code, "the disk of the cache");
  const spy = vi.spyOn(LocalCopy.prototype, "write").mockRejectedValueOnce(failure).mockRejectedValueOnce(failure);
  onTestFinished(() => spy.mockRestore());
  await write(backend, "b");
  expect(await backend.get("b").catch((error: unknown) => error)).toEqual(code === "FULL" ? failure : Uint8Array.of(1));
  await write(backend, "c");
  await backend.close();
  expect([await session(""), await session("", {})]).toEqual(["abc", "abc"]);
});

it.each(["manifest", "log/1-1", "log/1-2"])("refuses a bucket that has lost %s", async (name) => {
  const { session, bucket } = await subject();
  await session("abc", {});
  bucket.objects.delete(name);
  await expect(session("")).rejects.toMatchObject({ code: "CORRUPT", message: expect.stringContaining(name) });
});

it("does not take a hole for the end of a crashed owner's log", async () => {
  const { open, bucket } = await subject();
  await using crashed = await open({});
  await write(crashed, "abc");
  bucket.objects.delete("log/1-1");
  bucket.now += SETTINGS.leaseMs;
  await expect(open()).rejects.toMatchObject({ code: "CORRUPT" });
});

it("checks the bucket, not the cache", async () => {
  const { open, bucket } = await subject();
  await using backend = await open();
  await write(backend, "ab");
  await backend.checkEngine();
  bucket.objects.get("log/1-0")?.bytes.fill(7, 2, 4);
  await expect(backend.checkEngine()).rejects.toMatchObject({ code: "CORRUPT" });
});

it(
  "replaces a long log by a checkpoint, also over many starts, and never by a damaged cache",
  { tags: "deep" },
  async () => {
    const { open, session, bucket, files } = await subject();
    await session("a".repeat(500), {});
    await session("b");
    await session("c");
    const backend = await open();
    for (const file of await files(".ldb")) await rot(file);
    while (bucket.objects.has("log/1-0")) await write(backend, "d");
    await backend.close();
    expect(await session("", {})).toBe("abcd");
  },
);
