import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { zstdCompressSync } from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { writePrivate } from "../platform/private-file.ts";
import { explainDiskError } from "./disk-error.ts";
import { DiskSpace, type SpaceEnvironment } from "./disk-space.ts";

const MIB = 2 ** 20;
const QUOTA = Object.assign(new Error("Unknown system error -122, write"), { code: "Unknown system error -122" });

/** The reserve is as large as the data. Only writes show the quota. */
async function underQuota(quotaBytes: number) {
  const location = mkdtempSync(join(tmpdir(), "coppice-space-"));
  const [path, disk] = [join(location, "reserve"), { quotaBytes, usedBytes: 0 }];
  const reserved = (): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  await using any = await open(import.meta.filename);
  const prototype = Object.getPrototypeOf(any) as FileHandle;
  const { appendFile } = prototype;
  const spy = vi.spyOn(prototype, "appendFile").mockImplementation(async function (this: FileHandle, bytes) {
    if (disk.usedBytes + reserved() + (bytes as Uint8Array).length > disk.quotaBytes) throw QUOTA;
    await appendFile.call(this, bytes);
  });
  onTestFinished(() => {
    spy.mockRestore();
    rmSync(location, { recursive: true });
  });
  const measure = async ({ usedBytes } = disk) => ({ usedBytes, reserveFor: (added: number) => usedBytes + added });
  const start = (own: Partial<SpaceEnvironment> = {}) => new DiskSpace({ name: "test", location, measure, ...own });
  return { disk, path, reserved, spy, start };
}

test("the reserve grows and shrinks with the data, and cannot be compressed", async () => {
  const { disk, path, reserved, start } = await underQuota(Infinity);
  const space = start();
  await space.admit(3 * MIB);
  expect(zstdCompressSync(readFileSync(path)).length).toBeGreaterThan(3 * MIB);
  disk.usedBytes = 1000;
  await space.look();
  expect(reserved()).toBeLessThan(50_000);
});

test("a storage that release 0.6.0 has stopped at its reserve stays stopped, until there is room", async () => {
  const { disk, path, start } = await underQuota(3 * MIB);
  disk.usedBytes = 2 * MIB;
  writeFileSync(path, "");
  for (const space of [start(), start()]) {
    await space.open(async () => {});
    await expect(space.admit(100)).rejects.toMatchObject({ code: "FULL" });
  }
  disk.usedBytes = MIB;
  await expect(start().admit(100)).resolves.toBeUndefined();
});

test("a small file beside the storage releases the reserve if it finds the quota full", async () => {
  const { path, reserved, start } = await underQuota(3 * MIB);
  await start().admit(MIB);
  await using any = await open(path);
  const prototype = Object.getPrototypeOf(any) as FileHandle;
  const { writeFile } = prototype;
  const spy = vi.spyOn(prototype, "writeFile").mockImplementation(async function (this: FileHandle, bytes) {
    if (reserved() > 0) throw QUOTA;
    await writeFile.call(this, bytes);
  });
  onTestFinished(() => spy.mockRestore());
  await writePrivate(join(path, "../storage.json"), "{}");
  expect(readFileSync(join(path, "../storage.json"), "utf8")).toBe("{}");
});

test("a failed write releases the reserve, which stops commits until it is taken again, also after a restart", async () => {
  const { disk, path, reserved, start } = await underQuota(3 * MIB);
  const first = start();
  await first.admit(MIB);
  disk.usedBytes = 2 * MIB;
  await first.run(async () => (existsSync(path) ? Promise.reject(QUOTA) : undefined));
  const second = start();
  for (const space of [first, second]) {
    await expect(space.admit(10)).rejects.toMatchObject({ code: "FULL" });
    expect([space.isFull, space.shortage, reserved()]).toEqual([true, expect.stringContaining("quota"), 0]);
  }
  disk.usedBytes = MIB / 2;
  await second.admit(10);
  expect([second.isFull, second.shortage]).toEqual([false, undefined]);
  expect(reserved()).toBeGreaterThan(MIB / 2);
});

test("a look does not take the released space from a write that is being repeated", async () => {
  const { reserved, start } = await underQuota(Infinity);
  const space = start();
  await space.admit(MIB);
  let look: Promise<void> | undefined;
  await space.run(async () => {
    if (reserved() > 0) throw QUOTA;
    look = space.look();
    await Promise.race([look, sleep(300)]);
    expect(reserved()).toBe(0);
  });
  await look;
  expect(reserved()).toBeGreaterThan(0);
});

test("a look at a tight disk takes no space from a running compaction", async () => {
  const { reserved, start } = await underQuota(3 * MIB);
  let endCompaction: (() => void) | undefined;
  const space = start({ compacted: () => new Promise((resolve) => (endCompaction = resolve)) });
  await expect(space.run(() => Promise.reject(QUOTA), MIB)).rejects.toBe(QUOTA);
  const look = space.look();
  await expect.poll(() => endCompaction !== undefined || reserved() > 0).toBe(true);
  expect(reserved()).toBe(0);
  endCompaction?.();
  await look;
  expect(reserved()).toBeGreaterThan(0);
});

test("a write that fails while the reserve grows leaves the disk low", async () => {
  const { spy, start } = await underQuota(3 * MIB);
  const space = start();
  let write: Promise<unknown> | undefined;
  const append = spy.getMockImplementation();
  spy.mockImplementationOnce(async function (this: FileHandle, bytes) {
    write = space.run(() => Promise.reject(QUOTA), MIB).catch((error: unknown) => error);
    await append?.call(this, bytes);
  });
  await space.look();
  expect([await write, space.shortage]).toEqual([QUOTA, expect.stringContaining("little free space")]);
});

test("a slow attempt to take the reserve does not delay the next one", async () => {
  const { disk, start } = await underQuota(3 * MIB);
  const space = start();
  await space.admit(MIB);
  disk.usedBytes = 2 * MIB;
  // As on a busy machine, each step takes seconds.
  let now = performance.now();
  const clock = vi.spyOn(performance, "now").mockImplementation(() => (now += 5000));
  onTestFinished(() => clock.mockRestore());
  await expect(space.admit(2 * MIB)).rejects.toMatchObject({ code: "FULL" });
  disk.quotaBytes = Infinity;
  await expect(space.admit(2 * MIB)).resolves.toBeUndefined();
});

test("a step that frees overwritten pages may use the reserve", async () => {
  const { disk, reserved, start } = await underQuota(Infinity);
  const space = start();
  await space.admit(MIB);
  disk.quotaBytes = reserved() + 300_000;
  expect(await space.rewriteStep(async () => true)).toBe(true);
});

test.for([
  "Unknown system error -122, write",
  "Unknown system error -69, write",
  "IO error: 000003.log: Disk quota exceeded",
  "IO error: 000003.log: Disc quota exceeded",
  "IO error: 000003.log: Quota exceeded",
])("%s is a full disk", (text) => {
  expect(explainDiskError("test", new Error(text))?.code).toBe("FULL");
});

test.for(["IO error: 000003.log: Es steht nicht genug Speicherplatz zur Verfügung.", "disk I/O error"])(
  "%s is a full disk only if that has no room",
  async (text) => {
    const { disk, start } = await underQuota(9 * MIB);
    const error = new Error(text);
    const write = (): Promise<unknown> =>
      start()
        .run(() => Promise.reject(error))
        .catch((thrown: unknown) => thrown);
    expect(await write()).toBe(error);
    disk.usedBytes = 9 * MIB;
    expect(explainDiskError("test", await write())?.code).toBe("FULL");
  },
);
