// Calls the functions of a fleet's schema within one era, and knows which commits of that era are durable.
import { EraEnded } from "../failures.ts";
import type { SharedAppend } from "../shared-journal.ts";
import type { Database, Rows } from "./database.ts";
import { type RecordChanges, withRecords } from "./record-changes.ts";
import type { Joined } from "./schema.ts";

/** These have connections of their own, so that a burst of claims or a large snapshot does not delay replication. */
const URGENT: ReadonlySet<string> = new Set([
  "append",
  "confirm",
  "exchange",
  "follow",
  "poll",
  "poll_list",
  "poll_tails",
  "read_some",
  "tell",
]);
/** These may work for long before they send anything. */
const SLOW: ReadonlySet<string> = new Set(["count_by_domain", "list", "read", "sweep"]);
/** A commit keeps its locks while it waits for the disk and the standby. So these do not wait, and `confirm` follows them. */
const UNFLUSHED: ReadonlySet<string> = new Set([
  "append",
  "claim",
  "exchange",
  "keep",
  "remove_kept",
  "stage",
  "sweep",
]);
/** In a schema that release 0.3.0 to 0.6.0 has created or extended, these wait for the standby unless the caller has this setting. */
const MAY_CONFIRM: ReadonlySet<string> = new Set(["list", "read", "remove_kept"]);
const CONFIRMS_ITSELF = " || left(set_config('coppice.confirms', 'on', true), 0)";
const WITHOUT_WAIT = ", set_config('synchronous_commit', 'off', true)";
/** What `confirm` does, for a statement that writes to the log itself. */
const CONFIRMING = ", pg_current_snapshot(), set_config('client_min_messages', 'warning', true)";
/** With slower commits, a lock that is held through them could make its group look damaged to another server. */
const SLOW_COMMIT_MS = 500;
/** With faster commits, waiting for a lock costs less than a second statement. */
const FAST_COMMIT_MS = 20;
/** Strings that need no escaping between quotes, whatever the settings of the session are. */
const PLAIN = /^[\w:,{}-]+$/;
const SWEEP_MS = 60_000;
const SWEEP_CALLS_MAX = 1000;

interface CallOptions {
  readonly isSlow?: boolean;
  readonly confirms?: boolean;
  readonly lockMs?: number | undefined;
  readonly records?: RecordChanges | undefined;
  readonly required?: readonly string[] | undefined;
  /** The arguments of the function `exchange`, which then runs after the call. Its result is the last column. */
  readonly exchange?: readonly unknown[] | undefined;
}

export class Era {
  readonly name: string;
  readonly #database: Database;
  /** An expression that is NULL after a restart: files that were copied after a clean stop have the same row in `era`. */
  readonly #id: string;
  #sweptAt = performance.now();
  /** A standby that is promoted and demoted again must not bring the old era back. */
  #ended: EraEnded | undefined;
  /** The snapshot of the last confirmation, with ids of 32 bits, as rows have them. */
  #durable: { readonly next: number; readonly running: readonly number[] } | undefined;
  /** How often this handle has met something that may not be durable, and how many of those times are confirmed. */
  #met = 0;
  #confirmed = 0;
  #appendMs = FAST_COMMIT_MS;
  #confirming: { readonly met: number; readonly done: Promise<void> } | undefined;

  constructor(database: Database, { era, startedAt }: Joined) {
    this.#database = database;
    this.name = `${era} ${Date.parse(startedAt)}`;
    this.#id = `CASE WHEN pg_postmaster_start_time() = '${startedAt}' THEN '${era.replaceAll(/[^\w-]/g, "")}' END`;
  }

  call(name: string, ...values: unknown[]): Promise<Rows> {
    return this.run(name, values, { isSlow: SLOW.has(name) });
  }

  /** The database's clock, in Unix milliseconds. */
  async now(): Promise<number> {
    const rows = await this.#database.ask("SELECT (extract(epoch FROM clock_timestamp()) * 1000)::float8", [], {
      isUrgent: false,
      isSlow: false,
    });
    return rows[0]?.[0] as number;
  }

  async value(name: string, ...values: unknown[]): Promise<unknown> {
    return (await this.call(name, ...values))[0]?.[0];
  }

  async run(
    name: string,
    values: readonly unknown[],
    { isSlow = false, lockMs, confirms = false, records, required = [], exchange = [] }: CallOptions,
  ): Promise<Rows> {
    if (this.#ended !== undefined) throw this.#ended;
    // A statement without parameters is one message instead of five, and a server polls all the time.
    const isInline =
      name.startsWith("poll_") && values.every((value) => typeof value === "string" && PLAIN.test(value));
    const list = values.map((value, index) => (isInline ? `'${value as string}'` : `$${index + 1}`));
    // Arguments are evaluated before the function, and the select list after it.
    const limit = lockMs === undefined ? "" : ` || left(set_config('lock_timeout', '${Math.ceil(lockMs)}', true), 0)`;
    const before = MAY_CONFIRM.has(name) ? CONFIRMS_ITSELF : limit;
    const after = confirms ? CONFIRMING : UNFLUSHED.has(name) ? WITHOUT_WAIT : "";
    const { schema } = this.#database;
    const plain = `${schema}.${name}(${[this.#id + before, ...list].join(", ")})`;
    const all = required.length === 0 ? values : [...values, required];
    const call = required.length === 0 ? plain : `${schema}.require_parts(${plain}, $${all.length})`;
    const [clause, further = []] = records === undefined ? [] : withRecords(schema, call, all.length, records);
    const places = exchange.map((_, index) => `$${all.length + further.length + index + 1}`);
    const columns = places.length === 0 ? `*${after}` : `*${after}, ${schema}.exchange(${this.#id}, ${places.join()})`;
    const text = clause === undefined ? `SELECT ${columns} FROM ${call} r` : `${clause} SELECT ${columns} FROM r`;
    try {
      const rows = await this.#database.ask(text, isInline ? [] : [...all, ...further, ...exchange], {
        isUrgent: URGENT.has(name),
        isSlow,
      });
      if (performance.now() - this.#sweptAt > SWEEP_MS) void this.#sweep();
      return rows;
    } catch (error) {
      if (error instanceof EraEnded) this.#ended = error;
      throw error;
    }
  }

  /** Whether the last append was so quick that a poll can wait for the next. */
  get commitsQuickly(): boolean {
    return this.#appendMs < FAST_COMMIT_MS;
  }

  /** Returns the heads once the append is durable. That takes one statement, unless others would wait for its locks. */
  async append(
    values: readonly unknown[],
    { lockMs, isContended, records, required }: SharedAppend,
    exchange: CallOptions["exchange"],
  ): Promise<{ heads: unknown; polled: unknown }> {
    const [met, startedAt] = [this.#met, performance.now()];
    const confirms = this.#appendMs < (isContended === true ? FAST_COMMIT_MS : SLOW_COMMIT_MS);
    try {
      const [row = []] = await this.run("append", values, { lockMs, confirms, records, required, exchange });
      const [heads, polled] = [row[0], exchange && row.at(-1)];
      // The poll has the later snapshot, so the commit also confirms the tails.
      const snapshot = typeof polled === "string" ? polled.split("\t", 1)[0] : row[1];
      const hasWritten =
        heads !== null || records?.changes.some(({ body, part }) => body && part === undefined) === true;
      if (confirms && hasWritten) this.#note(met, snapshot as string);
      else await this.owe().confirm();
      return { heads, polled };
    } finally {
      this.#appendMs = performance.now() - startedAt;
    }
  }

  /** A commit with this snapshot is durable. */
  #note(met: number, snapshot: string): void {
    const [, next = 0, ...running] = (snapshot.match(/\d+/g) ?? []).map((id) => Number(BigInt(id) % 2n ** 32n));
    if (met >= this.#confirmed) [this.#confirmed, this.#durable] = [met, { next, running }];
  }

  /** Whether the transaction that wrote a row is known to be durable. Ids wrap around. */
  isDurable(xid: number): boolean {
    const durable = this.#durable;
    return durable !== undefined && ((xid - durable.next) | 0) < 0 && !durable.running.includes(xid);
  }

  /** This handle has written or read something that the next {@link confirm} must cover. */
  owe(): this {
    this.#met++;
    return this;
  }

  async confirm(): Promise<void> {
    const met = this.#met;
    if (this.#confirmed >= met) return;
    if (this.#confirming?.met !== met) this.#confirming = { met, done: this.#confirm(met) };
    await this.#confirming.done;
  }

  async #confirm(met: number): Promise<void> {
    try {
      this.#note(met, (await this.value("confirm")) as string);
    } finally {
      if (this.#confirming?.met === met) this.#confirming = undefined;
    }
  }

  /** Follows other calls instead of a timer, so that an idle server sends nothing. The next sweep makes up for a failed one. */
  async #sweep(): Promise<void> {
    for (let calls = 0; calls < SWEEP_CALLS_MAX; calls++) {
      this.#sweptAt = performance.now();
      if ((await this.value("sweep").catch(() => false)) !== true) return;
    }
  }
}
