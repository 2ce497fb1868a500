/**
 * SQLite after a full disk, and with a damaged write-ahead log.
 *
 * @module-tag deep
 */
import { randomBytes } from "node:crypto";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Op } from "../../backend.ts";
import { openStore } from "../../store/group-store.test-support.ts";
import { SmallDisk } from "../small-disk.test-support.ts";
import { sqliteStorage } from "./index.ts";

const put = (key: string, bytes: number): Op => ({ op: "put", key, value: randomBytes(bytes) });

describe("SQLite", () => {
  it.for([
    ["400k", 500],
    ["4m", 100_000],
    ["12m", 3_000_000],
  ] as const)(
    "on a disk of %s that it has filled with values of %i bytes, deletes and writes again",
    async ([size, bytes], { skip }) => {
      using disk = SmallDisk.mount(size);
      if (disk === undefined) return skip("mounting a file system is not permitted");
      await using backend = sqliteStorage(disk.directory);
      await backend.open();
      let count = 0;
      const fill = async (): Promise<void> => {
        for (; count < 10_000; count++) await backend.write([put(`k${count}`, bytes)]);
      };
      await expect(fill()).rejects.toMatchObject({ code: "FULL" });
      while (count > 0) await backend.write([{ op: "del", key: `k${--count}` }]);
      await backend.write([put("again", bytes)], { sync: true });
    },
  );

  it("can empty its log after another program has filled the disk", async ({ skip }) => {
    using disk = SmallDisk.mount("20m");
    if (disk === undefined) return skip("mounting a file system is not permitted");
    await using backend = sqliteStorage(disk.directory);
    await backend.open();
    await backend.write([put("a", 1_000_000)]);
    for (let n = 0; n < 100; n++) await backend.write([put(`k${n}`, 500)]);
    disk.leave(0);
    await backend.write([{ op: "del", key: "a" }], { sync: true });
    await backend.write([put("b", 500_000)], { sync: true });
  });

  it.for([undefined, 0, 0.5, 0.99])(
    "after a kill, reports damage at %s of its log once, and keeps that",
    async (part) => {
      const directory = mkdtempSync(join(tmpdir(), "coppice-wal-"));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      const [running, killed] = [join(directory, "running"), join(directory, "killed")];
      await using backend = sqliteStorage(running);
      await backend.open();
      for (let n = 0; n < 20; n++) await backend.write([put(`z${n}`, 1000)], { sync: true });
      cpSync(running, killed, { recursive: true });
      const log = readFileSync(join(killed, "data.sqlite-wal"));
      const at = Math.floor((part ?? 0) * log.length);
      if (part !== undefined) log.writeUint8(log.readUint8(at) ^ 1, at);
      writeFileSync(join(killed, "data.sqlite-wal"), log);
      await using restarted = sqliteStorage(killed);
      // Nobody listens to the first open.
      await restarted.open();
      expect((await restarted.get("z19")) === undefined).toBe(part !== undefined);
      expect(restarted.rottenFiles.map(({ place }) => readFileSync(place).equals(log))).toEqual(
        part === undefined ? [] : [true],
      );
      await restarted.close();
      for (const reports of [part === undefined ? 0 : 1, 0]) {
        const { store, damage } = await openStore(restarted);
        await store.close();
        expect(damage).toHaveLength(reports);
      }
    },
  );
});
