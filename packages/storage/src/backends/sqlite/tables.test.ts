/**
 * Large values outside the trees of keys, and the migration that moves them there. `npm run sweep` interrupts it at each call.
 *
 * @module-tag deep
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Op, StorageBackend } from "../../backend.ts";
import { SmallDisk } from "../small-disk.test-support.ts";
import { type Contents, differences, FIRST_SCHEMA, withFile, writeFirstFormat } from "./first-format.test-support.ts";
import { sqliteStorage } from "./index.ts";

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "coppice-tables-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

function apply(contents: Contents, op: Op): void {
  if (op.op === "put") contents.set(op.key, op.value);
  else if (op.op === "del") contents.delete(op.key);
  else if (op.op === "append") contents.set(`${op.log} ${op.seq}`, op.value);
  else for (let seq = op.from; seq < op.upto; seq++) contents.delete(`${op.log} ${seq}`);
}

/** Of a closed backend: large values in the trees, large values that no row refers to, and tables still to be migrated. */
function leftovers(path: string): unknown {
  const values = "(SELECT value FROM keyed UNION ALL SELECT value FROM logged)";
  const sql = `SELECT
    (SELECT count(*) FROM ${values} WHERE length(value) > 900) AS inline,
    (SELECT count(*) FROM large_values WHERE id NOT IN ${values}) AS unused,
    (SELECT count(*) FROM state WHERE name <> 'commits') AS pending,
    (SELECT * FROM pragma_integrity_check) AS integrity`;
  return withFile(path, (database) => ({ ...database.prepare(sql).get() }));
}

const MIGRATED = { inline: 0, unused: 0, pending: 0, integrity: "ok" };

/** Each read lets the migration do one step. */
async function migrate(backend: StorageBackend, steps: number): Promise<void> {
  await backend.reclaimSpace?.([], []);
  for (let step = 0; step < steps; step++) await backend.get("absent");
}

function largeContents(count: number, bytes: number): Contents {
  return new Map(
    Array.from({ length: count }, (_, n) => [n % 2 === 0 ? `k${n}` : `log${n % 3} ${n}`, randomBytes(bytes)]),
  );
}

describe("the tables of SQLite", () => {
  it("agree with a model under writes of any size, before, during and after the migration", async () => {
    const value = fc.constantFrom(0, 1, 900, 901, 5000, 300_000).map((bytes) => new Uint8Array(randomBytes(bytes)));
    const [key, log, seq] = [fc.constantFrom("a", "b", "c"), fc.constantFrom("x", "y"), fc.nat(3)];
    const op = fc.oneof<fc.Arbitrary<Op>[]>(
      fc.record({ op: fc.constant("put"), key, value }),
      fc.record({ op: fc.constant("append"), log, seq, value }),
      fc.record({ op: fc.constant("del"), key }),
      fc.record({ op: fc.constant("truncate"), log, from: seq, upto: seq }),
    );
    const ops = fc.array(op, { minLength: 10, maxLength: 30 });
    const property = fc.property(ops, ops, fc.nat(10), async (former, later, migrateAt) => {
      const path = folder();
      const contents: Contents = new Map();
      for (const each of former) apply(contents, each);
      writeFirstFormat(path, contents);
      await using backend = sqliteStorage(path);
      await backend.open();
      for (const [index, each] of later.entries()) {
        expect(await differences(backend, contents)).toEqual([]);
        if (index === Math.min(migrateAt, later.length - 1)) await migrate(backend, 0);
        await backend.write([each]);
        apply(contents, each);
      }
      await migrate(backend, 20);
      expect(await differences(backend, contents)).toEqual([]);
      await backend.close();
      expect(leftovers(path)).toEqual(MIGRATED);
    });
    await fc.assert(property, { numRuns: 8 });
  });

  it("are migrated by runs that each do a step or two, without a larger file", async () => {
    const path = folder();
    const contents = largeContents(12, 300_000);
    for (let n = 0; n < 2500; n++) contents.set(`a${n}`, Uint8Array.of(n));
    writeFirstFormat(path, contents);
    const { size } = statSync(join(path, "data.sqlite"));
    await using backend = sqliteStorage(path);
    let afterFirst: unknown;
    for (let run = 0; run < 11; run++) {
      await backend.open();
      expect(await differences(backend, contents)).toEqual([]);
      await migrate(backend, 1);
      await backend.close();
      afterFirst ??= leftovers(path);
    }
    expect([afterFirst, leftovers(path)]).toMatchObject([{ pending: 2 }, MIGRATED]);
    expect(statSync(join(path, "data.sqlite")).size).toBeLessThan(size + 50_000);
  });

  it("need no space to be read, little to be written, and one value's to be migrated", async ({ skip }) => {
    using disk = SmallDisk.mount("40m");
    if (disk === undefined) return skip("mounting a file system is not permitted");
    const contents = largeContents(10, 1_000_000);
    writeFirstFormat(disk.directory, contents);
    await using backend = sqliteStorage(disk.directory);
    for (const freeKb of [0, 200, 1500]) {
      disk.leave(freeKb);
      await backend.open();
      await migrate(backend, 20);
      const op = { op: "put", key: `at${freeKb}`, value: Uint8Array.of(1) } as const;
      if (freeKb > 0) await backend.write([op], { sync: true }).then(() => apply(contents, op));
      expect(await differences(backend, contents)).toEqual([]);
      await backend.close();
    }
    disk.remount("size=40m");
    expect(leftovers(disk.directory)).toEqual(MIGRATED);
  });

  it("stay in the first format while they are only read, and then keep its releases out", async () => {
    const path = folder();
    writeFirstFormat(path, largeContents(2, 5000));
    const bytes = readFileSync(join(path, "data.sqlite"));
    await using backend = sqliteStorage(path);
    await backend.open();
    await backend.close();
    expect(readFileSync(join(path, "data.sqlite")).equals(bytes)).toBe(true);
    await backend.open();
    await backend.write([{ op: "del", key: "a" }]);
    await backend.close();
    expect(() => withFile(path, (database) => database.exec(FIRST_SCHEMA))).toThrow("already an index named entries");
    withFile(path, (database) => database.exec("PRAGMA user_version = 3"));
    await expect(backend.open()).rejects.toMatchObject({ code: "UNSUPPORTED_FORMAT" });
  });
});
