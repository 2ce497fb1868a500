/**
 * The tables of the SQLite backend, in version 2 (`user_version`).
 *
 * | table          | row                                                                                |
 * |----------------|------------------------------------------------------------------------------------|
 * | `keyed`        | key, value                                                                         |
 * | `logged`       | log, seq, value                                                                    |
 * | `large_values` | id, bytes                                                                          |
 * | `state`        | name, value: `commits`, and for a table that is being migrated, its last known key |
 *
 * The first two are trees of their keys, and SQLite loads a whole row to compare its key. So their `value` is either a small blob, or
 * the id of a large one.
 *
 * Version 1 (`user_version` 0) has only these two, as `entries` and `logs`, with blobs of any size. The first write renames them. Their
 * large values then move in small transactions, and reads accept both forms, so the migration may stop anywhere.
 */
import type { SqliteDatabase } from "./database.ts";

const VERSION = 2;
/** With a usual key, such a row needs no overflow page. */
const INLINE_BYTES_MAX = 900;
/** A step of the migration ends after so many rows or bytes. */
const STEP_ROWS = 1000;
const STEP_BYTES = 512 << 10;

/** The bytes of a row's value. A large one that damage has removed is empty, and so fails its checksum. */
export const VALUE =
  "iif(typeof(value) = 'integer', ifnull((SELECT bytes FROM large_values WHERE id = value), x''), value) AS value";

const ENTRIES = "entries (key TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID";
const LOGS = "logs (log TEXT, seq INTEGER, value BLOB NOT NULL, PRIMARY KEY (log, seq)) WITHOUT ROWID";
const LARGE_VALUES = "large_values (id INTEGER PRIMARY KEY, bytes BLOB NOT NULL)";
const STATE = "state (name TEXT PRIMARY KEY, value) WITHOUT ROWID";

/** The index has no rows. Its name makes a release that knows only version 1 fail to open the file, which would otherwise look empty. */
const UPGRADE = `
  DROP VIEW temp.keyed;
  DROP VIEW temp.logged;
  DROP TABLE IF EXISTS temp.entries;
  DROP TABLE IF EXISTS temp.logs;
  DROP TABLE temp.large_values;
  DROP TABLE temp.state;
  CREATE TABLE IF NOT EXISTS ${ENTRIES};
  CREATE TABLE IF NOT EXISTS ${LOGS};
  CREATE TABLE ${LARGE_VALUES};
  CREATE TABLE ${STATE};
  ALTER TABLE entries RENAME TO keyed;
  ALTER TABLE logs RENAME TO logged;
  CREATE INDEX entries ON large_values (id) WHERE 0;
  INSERT INTO state VALUES ('commits', 0);
  INSERT INTO state SELECT 'keyed', '[""]' WHERE EXISTS (SELECT 1 FROM keyed);
  INSERT INTO state SELECT 'logged', '["",0]' WHERE EXISTS (SELECT 1 FROM logged);
  PRAGMA user_version = ${VERSION};
`;

/**
 * Makes a file readable without writing to it, which a full disk would refuse. Returns whether it needs {@link upgrade} before a
 * write. Until then, temporary tables and views stand in for what it lacks.
 */
export function prepareReading(database: SqliteDatabase): boolean {
  const version = database.pragma("user_version");
  if (version === VERSION) return false;
  if (version !== 0) throw new Error(`tables of format ${version}, written by a newer version`);
  const names = database
    .statement("SELECT name FROM sqlite_schema")
    .all()
    .map(({ name }) => `${name as string} `);
  for (const table of [ENTRIES, LOGS, LARGE_VALUES, STATE])
    if (!names.some((name) => table.startsWith(name))) database.exec(`CREATE TEMP TABLE ${table}`);
  database.exec("CREATE TEMP VIEW keyed AS SELECT * FROM entries; CREATE TEMP VIEW logged AS SELECT * FROM logs");
  return true;
}

export function upgrade(database: SqliteDatabase): void {
  database.transact(false, () => database.exec(UPGRADE));
}

const IS_SMALL = "typeof(value) <> 'integer'";

/** The statements that remove the rows of a table that meet a condition. */
type Removal = Readonly<Record<"small" | "list" | "all", string>>;

function removalOf(table: string, condition: string): Removal {
  const rows = `FROM ${table} WHERE ${condition}`;
  return { small: `DELETE ${rows} AND ${IS_SMALL}`, list: `SELECT value ${rows}`, all: `DELETE ${rows}` };
}

/** `keyed` or `logged`. A change of small values takes one statement; triggers would slow down all of them. */
export class ValueTable {
  readonly #database: SqliteDatabase;
  readonly #name: string;
  readonly #columns: readonly string[];
  readonly #sql: Readonly<Record<"setSmall" | "setLarge" | "read" | "list", string>>;
  readonly #ofKey: Removal;
  readonly #ofRange: Removal;

  /** @param columns those of its key */
  constructor(database: SqliteDatabase, name: string, columns: readonly string[]) {
    this.#database = database;
    this.#name = name;
    this.#columns = columns;
    const [key, given] = [columns.join(), columns.map(() => "?").join()];
    const isKey = `(${key}) = (${given})`;
    this.#sql = {
      // `node:sqlite` may make NULL of an empty value that has no memory of its own.
      setSmall: `INSERT INTO ${name} VALUES (${given}, ifnull(?, x'')) ON CONFLICT DO UPDATE SET value = excluded.value WHERE ${IS_SMALL}`,
      setLarge: `INSERT OR REPLACE INTO ${name} VALUES (${given}, last_insert_rowid())`,
      read: `SELECT value FROM ${name} WHERE ${isKey}`,
      list: `SELECT ${key}, length(value) AS bytes FROM ${name} WHERE (${key}) > (${given}) ORDER BY ${key} LIMIT ${STEP_ROWS}`,
    };
    this.#ofKey = removalOf(name, isKey);
    this.#ofRange = removalOf(name, "log = ? AND seq >= ? AND seq < ?");
  }

  set(key: readonly unknown[], value: Uint8Array): void {
    if (value.length > INLINE_BYTES_MAX) {
      const former = this.#read(key);
      if (typeof former === "number" && this.#run("UPDATE large_values SET bytes = ? WHERE id = ?", value, former) > 0)
        return;
      this.#run("INSERT INTO large_values (bytes) VALUES (?)", value);
      this.#run(this.#sql.setLarge, ...key);
    } else if (this.#run(this.#sql.setSmall, ...key, value) === 0) {
      this.remove(key);
      this.#run(this.#sql.setSmall, ...key, value);
    }
  }

  remove(key: readonly unknown[]): void {
    this.#remove(this.#ofKey, key, 1);
  }

  /** Only for `logged`. */
  truncate(log: string, from: number, upto: number): void {
    this.#remove(this.#ofRange, [log, from, upto], upto - from);
  }

  #remove({ small, list, all }: Removal, values: readonly unknown[], rowsMax: number): void {
    if (this.#run(small, ...values) >= rowsMax) return;
    const large = this.#database.statement(list).all(...values);
    for (const { value } of large) this.#run("DELETE FROM large_values WHERE id = ?", value);
    if (large.length > 0) this.#run(all, ...values);
  }

  #read(key: readonly unknown[]): unknown {
    return this.#database.statement(this.#sql.read).get(...key)?.["value"];
  }

  /** Returns how many rows it has changed. */
  #run(sql: string, ...values: unknown[]): number {
    return Number(this.#database.statement(sql).run(...values).changes);
  }

  /** Does one step of the migration, and returns whether there was one. */
  moveLargeValues(): boolean {
    const database = this.#database;
    const after = database.statement("SELECT value FROM state WHERE name = ?").get(this.#name)?.["value"];
    if (typeof after !== "string") return false;
    const large: unknown[][] = [];
    let last: unknown[] | undefined;
    let bytes = 0;
    for (const row of database.statement(this.#sql.list).iterate(...(JSON.parse(after) as unknown[]))) {
      last = this.#columns.map((column) => row[column]);
      if ((row["bytes"] as number) <= INLINE_BYTES_MAX) continue;
      large.push(last);
      bytes += row["bytes"] as number;
      if (bytes >= STEP_BYTES) break;
    }
    database.transact(false, () => {
      for (const key of large) {
        const value = this.#read(key) as Uint8Array;
        // This frees the pages of the value first, so the file does not grow.
        this.remove(key);
        this.set(key, value);
      }
      if (last === undefined) this.#run("DELETE FROM state WHERE name = ?", this.#name);
      else this.#run("UPDATE state SET value = ? WHERE name = ?", JSON.stringify(last), this.#name);
    });
    // On a small disk, the node's own writes need that space.
    if (large.length > 0) database.emptyLog();
    return true;
  }
}
