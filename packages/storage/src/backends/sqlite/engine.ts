import { fdatasyncSync } from "node:fs";
import {
  type Entry,
  type LogEntry,
  type LogRange,
  NO_VALUE,
  type Op,
  PAGE_BYTES,
  PAGE_ENTRIES_MAX,
  type ScanRange,
} from "../../backend.ts";
import { rewrite } from "../copy-on-write.ts";
import { mayBeFull, SqliteDatabase, type SqliteModule, type Statement } from "./database.ts";
import { SyncedCommits } from "./synced-commits.ts";
import { prepareReading, upgrade, VALUE, ValueTable } from "./tables.ts";

/** One operation; instead of its value, how many bytes of those that come with the write are its own. */
export type PackedOp =
  | { readonly op: "put"; readonly key: string; readonly bytes: number }
  | { readonly op: "append"; readonly log: string; readonly seq: number; readonly bytes: number }
  | Exclude<Op, { readonly value: Uint8Array }>;

/** Above every character of a key. */
const END = "\u007f";

/** Fewer free pages are left for the next writes. */
const SHRINK_BYTES = 2 << 20;
/** Writes go on between the steps of shrinking. A larger step would overflow SQLite's cache, and write free pages to the log. */
const SHRINK_PAGES = 256;
/** A step needs its size in the write-ahead log, which a full disk has only for a small one. */
const SHRINK_PAGES_MIN = 4;
/** A file of an earlier release lacks `auto_vacuum`. Rewriting it blocks, so it must hold little. */
const VACUUM_BYTES_MAX = 32 << 20;

/** The database itself, for a thread that may block. */
export class SqliteEngine {
  readonly #database: SqliteDatabase;
  readonly #commits: SyncedCommits;
  readonly #keyed: ValueTable;
  readonly #logged: ValueTable;
  #needsUpgrade: boolean;
  #isShrinking = false;

  constructor(sqlite: SqliteModule, path: string) {
    const database = new SqliteDatabase(sqlite, path);
    try {
      this.#needsUpgrade = prepareReading(database);
      this.#commits = new SyncedCommits(database, path);
    } catch (error) {
      database.close();
      throw error;
    }
    this.#database = database;
    this.#keyed = new ValueTable(database, "keyed", ["key"]);
    this.#logged = new ValueTable(database, "logged", ["log", "seq"]);
  }

  close(): void {
    this.#commits.close();
    this.#database.close();
  }

  get descriptor(): number {
    return this.#database.descriptor;
  }

  forgetStatements(): void {
    this.#database.forgetStatements();
  }

  lacksCommits(): boolean {
    return this.#commits.areLost();
  }

  usedAndSpareBytes(): [used: number, spare: number] {
    const database = this.#database;
    const free = database.pragma("freelist_count");
    return [(database.pragma("page_count") - free) * database.pageBytes, free * database.pageBytes];
  }

  emptyLog(): void {
    this.#database.emptyLog();
  }

  /** A step of `Rewriter`. A checkpoint gets the room first, because it frees space at once. */
  rewrite(at: number): boolean {
    const database = this.#database;
    database.emptyLog();
    if (!rewrite(database.descriptor, at, database.pragma("page_count") * database.pageBytes)) return false;
    fdatasyncSync(database.descriptor);
    return true;
  }

  /**
   * Does one step of the work in the background, and returns whether it should be called again.
   *
   * @param isCopyOnWrite if so, a checkpoint needs as much space again as the write-ahead log has, so that is kept short
   */
  tidy(isCopyOnWrite: boolean = false): boolean {
    this.#upgrade();
    return this.#shrink(isCopyOnWrite) || this.#keyed.moveLargeValues() || this.#logged.moveLargeValues();
  }

  /** Returns some free pages to the file system, and whether it has. */
  #shrink(emptiesLog: boolean): boolean {
    const database = this.#database;
    const { pageBytes } = database;
    const free = database.pragma("freelist_count");
    if (!this.#isShrinking && free * pageBytes < SHRINK_BYTES) return false;
    if (database.pragma("auto_vacuum") !== 0) this.#release(SHRINK_PAGES);
    else if ((database.pragma("page_count") - free) * pageBytes > VACUUM_BYTES_MAX) return false;
    else {
      try {
        database.exec("VACUUM");
      } finally {
        database.emptyLog();
      }
    }
    this.#isShrinking = database.pragma("freelist_count") > 0;
    if (emptiesLog || !this.#isShrinking) database.emptyLog();
    return true;
  }

  #release(pages: number): void {
    try {
      this.#database.transact(false, () => this.#database.exec(`PRAGMA incremental_vacuum(${pages})`));
    } catch (error) {
      if (!mayBeFull(error) || pages <= SHRINK_PAGES_MIN) throw error;
      this.#release(Math.ceil(pages / 4));
      this.#database.emptyLog();
    }
  }

  /** All of `ops`, or nothing. With `sync`, what was written before is synced too. */
  write(ops: readonly PackedOp[], values: Uint8Array, sync: boolean): void {
    this.#upgrade();
    const apply = (): void => {
      let at = 0;
      for (const op of ops) {
        const length = "bytes" in op ? op.bytes : 0;
        this.#apply(op, values.subarray(at, at + length));
        at += length;
      }
    };
    // An operation may split a page.
    const growthMax = 2 * values.length + ops.length * this.#database.pageBytes;
    if (sync) this.#commits.transact(apply, growthMax);
    else this.#database.transact(false, apply, growthMax);
  }

  #upgrade(): void {
    if (this.#needsUpgrade) upgrade(this.#database);
    this.#needsUpgrade = false;
  }

  #apply(op: PackedOp, value: Uint8Array): void {
    if (op.op === "put") this.#keyed.set([op.key], value);
    else if (op.op === "del") this.#keyed.remove([op.key]);
    else if (op.op === "append") this.#logged.set([op.log, op.seq], value);
    else this.#logged.truncate(op.log, op.from, op.upto);
  }

  getMany(keys: readonly string[]): (Uint8Array | undefined)[] {
    const select = this.#statement(`SELECT ${VALUE} FROM keyed WHERE key = ?`);
    return keys.map((key) => select.get(key)?.["value"] as Uint8Array | undefined);
  }

  /** The first page of a range; empty when there is none. */
  scanPage({ prefix, after, limit, values }: ScanRange): Entry[] {
    const from = after !== undefined && after >= prefix ? after : undefined;
    const sql =
      `SELECT ${values ? `key, ${VALUE}` : "key"} FROM keyed ` +
      `WHERE key ${from === undefined ? ">=" : ">"} ? AND key < ? ORDER BY key LIMIT ?`;
    const rows = this.#statement(sql).iterate(from ?? prefix, prefix + END, Math.min(limit, PAGE_ENTRIES_MAX));
    return page(rows, (row) => ({
      key: row["key"] as string,
      value: values ? (row["value"] as Uint8Array) : NO_VALUE,
    }));
  }

  logPage(log: string, from: number): LogEntry[] {
    const sql = `SELECT seq, ${VALUE} FROM logged WHERE log = ? AND seq >= ? ORDER BY seq LIMIT ?`;
    const rows = this.#statement(sql).iterate(log, from, PAGE_ENTRIES_MAX);
    return page(rows, (row) => ({ seq: row["seq"] as number, value: row["value"] as Uint8Array }));
  }

  logRanges(ranges: readonly LogRange[]): LogEntry[][] {
    const statement = this.#statement(
      `SELECT seq, ${VALUE} FROM logged WHERE log = ? AND seq BETWEEN ? AND ? ORDER BY seq`,
    );
    return ranges.map(({ log, first, last }) =>
      statement.all(log, first, last).map((row) => ({ seq: row["seq"] as number, value: row["value"] as Uint8Array })),
    );
  }

  /** The first logs behind `after`. */
  logsPage(prefix: string, after: string): LogRange[] {
    const sql =
      "SELECT log, min(seq) AS first, max(seq) AS last FROM logged " +
      "WHERE log > ? AND log >= ? AND log < ? GROUP BY log ORDER BY log LIMIT ?";
    return this.#statement(sql)
      .all(after, prefix, prefix + END, PAGE_ENTRIES_MAX)
      .map((row) => ({ log: row["log"] as string, first: row["first"] as number, last: row["last"] as number }));
  }

  #statement(sql: string): Statement {
    return this.#database.statement(sql);
  }
}

function page<Row, Made extends { readonly value: Uint8Array }>(rows: Iterable<Row>, make: (row: Row) => Made): Made[] {
  const made: Made[] = [];
  let bytes = 0;
  for (const row of rows) {
    const item = make(row);
    made.push(item);
    bytes += item.value.length;
    if (bytes >= PAGE_BYTES) break;
  }
  return made;
}
