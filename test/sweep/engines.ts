// The engines of the sweep, and the directory with which each case begins.
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { type StorageBackend, createNode, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
import { lmdbStorage } from "coppice/lmdb";
import { sqliteStorage } from "coppice/sqlite";
import { until } from "../harness/waiting.ts";

/** LevelDB's smallest buffer, so that one write fills it. */
export const BUFFER_BYTES = 64 << 10;

interface Engine {
  open(path: string): StorageBackend;
  /** Bytes whose deletion makes the engine reclaim space. */
  readonly reclaimedBytes: number;
}

const sqlite: Engine = { open: (path) => sqliteStorage(path), reclaimedBytes: 2_200_000 };

export const ENGINES = {
  level: { open: (path) => levelStorage(path, { writeBufferBytes: BUFFER_BYTES }), reclaimedBytes: 2_200_000 },
  lmdb: { open: (path) => lmdbStorage(path), reclaimedBytes: 9_000_000 },
  sqlite,
  /** A file in the first format, which the scenario migrates. */
  "sqlite-1": { ...sqlite, reclaimedBytes: 20_000 },
} as const satisfies Record<string, Engine>;

export type EngineName = keyof typeof ENGINES;

export const map = lwwMap<Uint8Array>();
export const SEEDED_KEYS = ["in a table", "in the log", "last in the log"];

/** Leaves in `seed` what a killed node leaves: the group `orders` with {@link SEEDED_KEYS}, and the group `large`. */
export async function makeSeed(name: EngineName, scratch: string, seed: string): Promise<void> {
  const { open, reclaimedBytes } = ENGINES[name];
  const noise = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
  const [first = "", ...later] = SEEDED_KEYS;
  {
    await using node = await createNode({ types: [map], storage: open(scratch) });
    await (await node.open("orders", map)).mutate((it) => it.set(first, noise(2000)));
    const large = await node.open("large", map);
    for (let left = reclaimedBytes; left > 0; left -= 1e6)
      await large.mutate((it) => it.set(`${left}`, noise(Math.min(left, 1e6))));
  }
  await using node = await createNode({ types: [map], storage: open(scratch) });
  const orders = await node.open("orders", map);
  for (const key of later) await orders.mutate((it) => it.set(key, noise(2000)), { ack: "sync" });
  await until(() => copyAtRest(scratch, seed), 60_000);
  if (name === "sqlite-1") await toFirstFormat(seed);
}

/** Returns false if the engine has changed its files meanwhile. */
function copyAtRest(from: string, to: string): boolean {
  const state = (): string =>
    readdirSync(from, { recursive: true, encoding: "utf8" })
      .map((name) => `${name} ${statSync(join(from, name)).size}`)
      .join();
  rmSync(to, { recursive: true, force: true });
  try {
    const before = state();
    cpSync(from, to, { recursive: true });
    return state() === before;
  } catch {
    return false;
  }
}

interface Sqlite {
  readonly DatabaseSync: new (path: string) => {
    exec(sql: string): void;
    prepare(sql: string): { run(...values: unknown[]): unknown };
    close(): void;
  };
}

async function toFirstFormat(path: string): Promise<void> {
  const source = `${path}-source`;
  cpSync(path, source, { recursive: true });
  rmSync(path, { recursive: true });
  mkdirSync(path);
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite") as Sqlite;
  const database = new DatabaseSync(join(path, "data.sqlite"));
  database.exec(`
    PRAGMA auto_vacuum = INCREMENTAL;
    PRAGMA journal_mode = WAL;
    CREATE TABLE entries (key TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
    CREATE TABLE logs (log TEXT, seq INTEGER, value BLOB NOT NULL, PRIMARY KEY (log, seq)) WITHOUT ROWID;
  `);
  await using backend = sqliteStorage(source);
  await backend.open();
  const put = database.prepare("INSERT INTO entries VALUES (?, ifnull(?, x''))");
  const append = database.prepare("INSERT INTO logs VALUES (?, ?, ifnull(?, x''))");
  for await (const page of backend.scan()) for (const { key, value } of page) put.run(key, value);
  for await (const logs of backend.listLogs()) {
    for (const { log } of logs)
      for await (const page of backend.readLog(log, 0)) for (const { seq, value } of page) append.run(log, seq, value);
  }
  database.close();
}
