// Sends one captured group in as many calls as it needs, and sets aside the rows that the sink refuses.
import { backoffMs, pause } from "@coppice/storage/basics";
import type { FeedChange, FeedSink, FeedSweep, FeedUser } from "../../node/feed.ts";
import type { Pending, Stamp } from "./backlog.ts";
import { type Caller, newOrigin } from "./caller.ts";
import type { Captured } from "./capture.ts";
import type { Ledger } from "./ledger.ts";
import type { Rest } from "./records.ts";
import { rowSets } from "./row-sets.ts";
import { kindOf, reasonOf } from "./sink-failure.ts";

/** After this many failed attempts, a failure without a known cause is taken to be lasting. */
export const LASTING_FAILURES = 2;
/** An attempt ends when this many rows in succession have failed, since the sink may be down. */
const STREAK_MAX = 1000;
/** The same for rows that were refused before. */
const RETRY_STREAK_MAX = 16;
const NAMED_MAX = 10;
/** A resend runs at least this long before a new change of its group interrupts it. Reading the group again costs time for each row. */
const [TURN_MS, TURN_MS_PER_ROW] = [1000, 0.02];

export interface TransferEnvironment {
  readonly sink: FeedSink;
  readonly ledger: Ledger;
  readonly caller: Caller;
  readonly ended: AbortSignal;
  /** Records what the sink still lacks. */
  advance(rest: Rest): Promise<void>;
}

/**
 * - `complete`: the sink has the captured state.
 * - `refused`: the sink has all but the refused rows.
 * - `interrupted`: a new change of the group goes first.
 * - `unswept`: the sink has all rows, but only a replacement can remove its stale ones.
 */
export type Outcome = "complete" | "refused" | "interrupted" | "unswept";

type Piece = Partial<Pick<FeedChange, "version" | "users" | "sweep">>;

/** Only a webhook repeats a position. Each call of a handler has a higher one. */
export function stampOf(sink: FeedSink, ledger: Ledger, pending: Pending, { change, doubts }: Captured): Stamp {
  const [{ stamp }, { version }, tags] = [pending, change, doubts.map(({ tag }) => tag)];
  if (sink.isWebhook && stamp?.version === version && tags.every((tag) => stamp.doubts.includes(tag))) return stamp;
  return (pending.stamp = { ...newOrigin(), position: ledger.nextPosition(), version, doubts: tags });
}

export class Transfer {
  /** Names the last row that was refused in this attempt. */
  refusal: Error | undefined;
  readonly #environment: TransferEnvironment;
  readonly #pending: Pending;
  readonly #captured: Captured;
  readonly #users: FeedUser[];
  readonly #room: number;
  /** The keys that are due by name, and then the sorted keys of a resend, which begin at `#namedCount`. */
  #keys: readonly string[] = [];
  #namedCount = 0;
  #sent = 0;
  readonly #refused: Set<string>;
  #sweepBelow: number | undefined;
  /** Whether the next call removes all that the sink has of the group. */
  #replaces = false;
  /** Whether the sink is known to accept the group, so that a failure points to a row. */
  #isDividing = false;
  #rowsMax = Infinity;
  /** One of this many next rows has made a call fail. */
  #suspects = 0;
  #streak = 0;
  /** Of the last call that has succeeded. */
  #position: number;

  constructor(environment: TransferEnvironment, pending: Pending, captured: Captured, users: readonly FeedUser[]) {
    const { sink } = environment;
    this.#environment = environment;
    this.#pending = pending;
    this.#captured = captured;
    this.#users = [...users];
    // Without a sweep, only one call can replace a group without a gap.
    this.#room = sink.isWebhook || sink.sweeps ? sink.bytesMax - captured.rows.baseBytes : Infinity;
    this.#refused = new Set(captured.due.refused);
    this.#sweepBelow = captured.due.sweepBelow;
    this.#position = captured.due.position;
  }

  /** Rejects if the sink fails for the whole group. The next attempt continues from the last `advance`. */
  async run(): Promise<Outcome> {
    const { sink, ledger } = this.#environment;
    const { change, bytes, rows, due, isNew } = this.#captured;
    const isWhole = change.keys === undefined;
    if (isWhole) this.#sweepBelow = stampOf(sink, ledger, this.#pending, this.#captured).position;
    const isPlain = isWhole ? this.#refused.size === 0 : !this.#captured.isUnfinished;
    if (isPlain && bytes - rows.baseBytes + this.#userBytes() <= this.#room) {
      try {
        await this.#call(rows.keys, { version: change.version, users: this.#users }, isWhole);
        return "complete";
      } catch (error) {
        await this.#beginDividing(error, rows.keys.length);
      }
    }
    const spares = sink.sweeps || (!isNew && (this.#isDividing || this.#refused.size > 0));
    this.#replaces = isWhole && (rows.keys.length === 0 || !spares);
    const { from } = due;
    const named = new Set(due.keys);
    const others = rows.keys.filter((key) => from !== undefined && key >= from && !named.has(key));
    this.#keys = [...named, ...others.filter((key) => !this.#refused.has(key)).toSorted()];
    this.#namedCount = named.size;
    return await this.#sendPieces();
  }

  async #sendPieces(): Promise<Outcome> {
    const { sink } = this.#environment;
    const turnEnd = performance.now() + TURN_MS + TURN_MS_PER_ROW * this.#keys.length;
    const retries = performance.now() >= this.#pending.rowsRetryAt ? [...this.#refused] : [];
    while (this.#sent < this.#keys.length) {
      const keys = this.#fitting(this.#keys, this.#sent);
      const isLast = this.#sent + keys.length === this.#keys.length && this.#canEndWith(keys);
      const ending = isLast ? { version: this.#captured.change.version, users: this.#users } : {};
      if (!(await this.#tryRows(keys, ending))) continue;
      if (isLast) return "complete";
      this.#sent += keys.length;
      await this.#advance();
      if (this.#streak >= STREAK_MAX) throw this.refusal as Error;
      const isOvertaken = this.#pending.changedAt !== undefined && performance.now() > turnEnd;
      // A receiver without `sweep` expects one position for the pieces of a change, as long as it accepts them.
      const mayStop = this.#isDividing || (sink.sweeps && this.#sent > this.#namedCount);
      if (mayStop && isOvertaken && this.#sent < this.#keys.length && this.#captured.canContinue())
        return "interrupted";
    }
    if (retries.length > 0 || this.refusal !== undefined) await this.#retryTogether(retries.length > 0);
    await this.#retry(retries.filter((key) => this.#refused.has(key)));
    return await this.#end();
  }

  /** Rows that exchange a unique value are accepted only in one call. */
  async #retryTogether(triesSets: boolean): Promise<void> {
    [this.#rowsMax, this.#suspects, this.#isDividing] = [Infinity, 0, true];
    while (await this.#tryTogether([...this.#refused]));
    if (!triesSets || this.#refused.size > RETRY_STREAK_MAX) return;
    for (const keys of rowSets([...this.#refused], Math.max(0, this.#pending.failures - LASTING_FAILURES - 1))) {
      await this.#tryTogether(keys.filter((key) => this.#refused.has(key)));
      if (this.#pending.changedAt !== undefined) break;
    }
  }

  /** Sends as many as fit into a call. A failure says nothing about any one of them. */
  async #tryTogether(refused: readonly string[]): Promise<boolean> {
    const keys = this.#fitting(refused, 0);
    if (keys.length < 2) return false;
    try {
      await this.#call(keys, {}, this.#replaces);
    } catch (error) {
      if (this.#environment.ended.aborted) throw error;
      return false;
    }
    for (const key of keys) this.#refused.delete(key);
    if (this.#refused.size === 0) this.refusal = undefined;
    this.#streak = 0;
    await this.#advance();
    return true;
  }

  /** A row that fails again moves to the end of the list, so each gets its turn. */
  async #retry(refused: readonly string[]): Promise<void> {
    this.#rowsMax = 1;
    for (let at = 0; at < refused.length && this.#streak < RETRY_STREAK_MAX;) {
      this.#isDividing = true;
      const keys = this.#fitting(refused, at);
      if (!(await this.#tryRows(keys, {}))) continue;
      at += keys.length;
      await this.#advance();
      if (this.#streak > 0 && this.#pending.changedAt !== undefined) break;
    }
    this.#isDividing = false;
  }

  /** Sends the users, and then the sweep and the version. */
  async #end(): Promise<Outcome> {
    const { rows, change } = this.#captured;
    while (this.#users.length > 0 || this.#replaces) {
      let room = this.#room;
      const over = this.#users.findIndex((user) => (room -= rows.bytesOfUser(user)) < 0);
      // A value without keys may fill the replacing call by itself.
      const count = over < 0 ? Infinity : Math.max(over, this.#replaces ? 0 : 1);
      await this.#call([], { users: this.#users.splice(0, count) }, this.#replaces);
    }
    const sweep = this.#sweep();
    const isComplete = this.#refused.size === 0 && (sweep !== undefined || this.#sweepBelow === undefined);
    if (isComplete || sweep)
      await this.#call([], { ...(sweep && { sweep }), version: isComplete ? change.version : "" });
    if (isComplete) return "complete";
    await this.#advance();
    return this.#refused.size > 0 ? "refused" : "unswept";
  }

  /** A sweep whose exceptions exceed one call waits until they are fewer. */
  #sweep(): FeedSweep | undefined {
    const [below, except] = [this.#sweepBelow, [...this.#refused]];
    if (below === undefined || !this.#environment.sink.sweeps) return undefined;
    const bytes = except.reduce((sum, key) => sum + this.#captured.rows.bytesOfKey(key), 0);
    return bytes <= this.#room ? { below, except } : undefined;
  }

  /** Returns true if the rows were accepted or set aside, and false if they must be tried again in smaller calls. */
  async #tryRows(keys: readonly string[], piece: Piece): Promise<boolean> {
    try {
      await this.#call(keys, piece, this.#replaces);
      for (const key of keys) this.#refused.delete(key);
      this.#suspects -= keys.length;
      this.#rowsMax = this.#suspects > 0 ? Math.ceil(this.#suspects / 2) : 2 * this.#rowsMax;
      this.#streak = 0;
      return true;
    } catch (error) {
      const { ended } = this.#environment;
      if (ended.aborted) throw error;
      if (!this.#isDividing) {
        await this.#beginDividing(error, Infinity);
        return false;
      }
      if (kindOf(error) !== "refused") await pause(backoffMs(this.#streak, 5, 100), ended);
      this.#suspects = keys.length;
      this.#rowsMax = Math.ceil(keys.length / 2);
      if (keys.length === 1) this.#setAside(keys[0] as string, error);
      return keys.length === 1;
    }
  }

  /** An empty change tells a refused row from a sink that is down. Throws `error` unless a row is the likely cause. */
  async #beginDividing(error: unknown, rowCount: number): Promise<void> {
    const { rows, isNew } = this.#captured;
    const isRefused = kindOf(error) === "refused";
    if (rowCount === 1 && isRefused) throw this.#named(rows.keys[0] as string, error);
    if (rowCount < 2 || !(isRefused || this.#pending.failures >= LASTING_FAILURES)) throw error;
    await this.#call([], {}).catch(() => Promise.reject(error as Error));
    this.#isDividing = true;
    this.#replaces &&= isNew;
  }

  #setAside(key: string, error: unknown): void {
    this.#refused.delete(key);
    this.refusal = this.#named(key, error);
    this.#refused.add(key);
    this.#streak++;
  }

  #named(key: string, error: unknown): Error {
    const { rows, isSealed } = this.#captured;
    if (isSealed) return new Error(`a row: ${reasonOf(error)}`, { cause: error });
    const others = [...this.#refused].slice(0, NAMED_MAX).map((each) => rows.nameOf(each));
    const more = others.length === 0 ? "" : `; ${this.#refused.size} more refused, including ${others.join(", ")}`;
    return new Error(`row ${rows.nameOf(key)}: ${reasonOf(error)}${more}`, { cause: error });
  }

  /** At least one. */
  #fitting(keys: readonly string[], start: number): string[] {
    const limit = Math.min(keys.length, start + this.#rowsMax);
    let [end, room] = [start, this.#room];
    while (end < limit && (room -= this.#captured.rows.bytesOf(keys[end] as string)) >= 0) end++;
    return keys.slice(start, Math.max(end, start + 1));
  }

  #canEndWith(keys: readonly string[]): boolean {
    if (this.#isDividing || this.#refused.size > 0 || this.#sweepBelow !== undefined) return false;
    return keys.reduce((sum, key) => sum + this.#captured.rows.bytesOf(key), this.#userBytes()) <= this.#room;
  }

  #userBytes(): number {
    return this.#users.reduce((sum, user) => sum + this.#captured.rows.bytesOfUser(user), 0);
  }

  async #call(keys: readonly string[], piece: Piece, replaces = false): Promise<void> {
    const { sink, ledger, caller } = this.#environment;
    const [pending, { change, rows }] = [this.#pending, this.#captured];
    // A late duplicate of this piece would remove the later ones, if they had its position.
    const isRepeatable = !replaces || piece.version !== undefined;
    if (!isRepeatable) pending.stamp = undefined;
    const stamp = stampOf(sink, ledger, pending, this.#captured);
    const { position } = stamp;
    const own = { ...change, version: "", users: [], ...piece, position, keys: replaces ? undefined : keys };
    const changes = [rows.write(own, keys)];
    if (!isRepeatable) pending.stamp = undefined;
    await ledger.reserve();
    const isEmpty = keys.length === 0 && piece.version !== change.version;
    await caller.deliver({
      groups: [pending],
      changes,
      origin: stamp,
      isRepeatable,
      isSuspect: this.#isDividing,
      isEmpty,
    });
    pending.stamp = stamp;
    pending.isSafe = true;
    this.#position = position;
    if (replaces || piece.sweep) [this.#replaces, this.#sweepBelow] = [false, undefined];
  }

  #advance(): Promise<void> {
    return this.#environment.advance({
      version: this.#captured.change.version,
      position: this.#position,
      keys: this.#keys.slice(this.#sent, this.#namedCount),
      from: this.#keys[Math.max(this.#sent, this.#namedCount)],
      refused: [...this.#refused],
      sweepBelow: this.#sweepBelow,
    });
  }
}
