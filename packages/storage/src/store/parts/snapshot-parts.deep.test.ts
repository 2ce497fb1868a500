// A group of 12 MB on the backends that have servers. `npm run explore` starts and names them; without one its tests are skipped.
import { createHash, randomUUID } from "node:crypto";
import { Client } from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { StorageBackend } from "../../backend.ts";
import { postgresStorage } from "../../backends/postgres/index.ts";
import { s3Storage } from "../../backends/s3/index.ts";
import { checkStorage } from "../../maintenance/check.ts";
import { exportGroups } from "../../transfer/export.ts";
import { importGroups } from "../../transfer/import.ts";
import { collect, meta, type Opened, openStore, record, snapshot } from "../group-store.test-support.ts";
import type { GroupCommit } from "../storage-types.ts";

const G = "g";
const PARTS = 12;
const BYTES = 12_000_000;
const NOISE = new Uint8Array(createHash("shake128", { outputLength: BYTES + 10 }).digest());

function bodyOf(seq: number): Uint8Array {
  return NOISE.subarray(seq, seq + BYTES);
}

function next(seq: number): GroupCommit {
  return { created: [meta(G)], records: [record(G, seq - 1)], snapshots: [{ ...snapshot(G, seq), body: bodyOf(seq) }] };
}

function postgres(address: string): StorageBackend {
  const schema = `test_${randomUUID().slice(0, 8)}`;
  onTestFinished(async () => {
    const client = new Client(address);
    await client.connect();
    await client.query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
    await client.end();
  });
  return postgresStorage(address, { schema });
}

function s3(address: string): StorageBackend {
  const { origin, pathname } = new URL(address);
  const credentials = () => ({ accessKeyId: "test", secretAccessKey: "test-secret" });
  return s3Storage(`${pathname.slice(1)}/${randomUUID()}`, { endpoint: origin, commitMs: 0, credentials });
}

/** After a restart the group has this snapshot, and only the parts of so many generations are stored. */
async function expectStored({ store, backend, damage }: Opened, seq: number | undefined, generations: number) {
  await store.close();
  await store.open();
  const body = (await store.load(G))?.snapshot?.body;
  expect(body && Buffer.compare(body, bodyOf(seq ?? 0))).toBe(seq === undefined ? undefined : 0);
  const keys = await collect(backend.scan({ values: false }));
  expect(keys.filter(({ key }) => /^[pu]/.test(key))).toHaveLength(generations * PARTS);
  expect(damage).toEqual([]);
}

/** Fails the write of the next records, before or after it has reached the server. */
function failCommit(backend: StorageBackend, isWritten: boolean): void {
  const write = backend.write.bind(backend);
  const spy = vi.spyOn(backend, "write").mockImplementation(async (ops, options) => {
    if (!ops.some(({ op }) => op === "append")) return await write(ops, options);
    spy.mockRestore();
    if (isWritten) await write(ops, options);
    throw new Error("no answer");
  });
}

describe.each([
  { name: "PostgreSQL", address: process.env["COPPICE_POSTGRES"] ?? "", create: postgres },
  { name: "S3", address: process.env["COPPICE_S3"] ?? "", create: s3 },
])("a large group in $name", ({ address, create }) => {
  it.runIf(address !== "")("stays whole through failed commits and a restore, and leaves no parts", async () => {
    const opened = await openStore(create(address));
    await using store = opened.store;
    for (const seq of [1, 2]) await store.commit(next(seq));
    for (const isWritten of [false, true]) {
      failCommit(opened.backend, isWritten);
      await expect(store.commit(next(3))).rejects.toThrow("no answer");
      await expectStored(opened, isWritten ? 3 : 2, 2);
    }
    expect((await checkStorage(opened.backend)).findings).toEqual([]);
    const other = await openStore(create(address));
    await using restored = other.store;
    await importGroups(restored, exportGroups(store));
    await expectStored(other, 3, 1);
    await store.commit({ deletions: [meta(G, 3, 2)] });
    await restored.commit({ forgotten: [G] });
    for (const each of [opened, other]) await expectStored(each, undefined, 0);
  });
});
