import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { StorageBackend } from "../../backend.ts";
import type { SqliteModule } from "./database.ts";

/** The values by key, and by log and sequence number with a space between them. */
export type Contents = Map<string, Uint8Array>;

export type Connection = InstanceType<SqliteModule["DatabaseSync"]>;

/** Runs `use` on the file of a closed backend. */
export function withFile<Result>(directory: string, use: (database: Connection) => Result): Result {
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite") as SqliteModule;
  const database = new DatabaseSync(join(directory, "data.sqlite"));
  try {
    return use(database);
  } finally {
    database.close();
  }
}

/** What a release of the first format runs when it opens. */
export const FIRST_SCHEMA = `
  PRAGMA auto_vacuum = INCREMENTAL;
  PRAGMA journal_mode = WAL;
  CREATE TABLE IF NOT EXISTS entries (key TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS logs (log TEXT, seq INTEGER, value BLOB NOT NULL, PRIMARY KEY (log, seq)) WITHOUT ROWID;
`;

export function writeFirstFormat(directory: string, contents: Contents): void {
  mkdirSync(directory, { recursive: true });
  withFile(directory, (database) => {
    database.exec(`${FIRST_SCHEMA} BEGIN`);
    for (const [place, value] of contents) {
      const [name, seq] = place.split(" ");
      if (seq === undefined) database.prepare("INSERT INTO entries VALUES (?, ifnull(?, x''))").run(name, value);
      else database.prepare("INSERT INTO logs VALUES (?, ?, ifnull(?, x''))").run(name, Number(seq), value);
    }
    database.exec("COMMIT");
  });
}

/** The places at which a backend differs from `contents`. */
export async function differences(backend: StorageBackend, contents: Contents): Promise<string[]> {
  const found: Contents = new Map();
  for await (const page of backend.scan()) for (const { key, value } of page) found.set(key, value);
  for await (const logs of backend.listLogs()) {
    for (const { log } of logs)
      for await (const page of backend.readLog(log, 0))
        for (const { seq, value } of page) found.set(`${log} ${seq}`, value);
  }
  return [...new Set([...found.keys(), ...contents.keys()])].filter((place) => {
    const [own, expected] = [found.get(place), contents.get(place)];
    return own === undefined || expected === undefined || Buffer.compare(own, expected) !== 0;
  });
}
