// Keeps one account from taking the event loop while others need it.
import type { User } from "../../../clients/access/permissions/rules.ts";
import type { Account } from "./account.ts";

/** Storage and the encoding of large states are not measured, and can take twice as long again. */
const SHARE_MAX = 1 / 8;
/** An import of a thousand documents takes less. */
const BURST_MS = 500;
/** The wait for it to be repaid stays below the default timeout of a write. */
const DEBT_MS_MAX = 1000;
/** Time that nobody else has wanted is not owed, except for this much, which lets the next other request go first. */
const UNCONTESTED_DEBT_MS = 10;
/**
 * A request reserves the server until the event loop has been idle for this long. That covers its commit, and the pause
 * before a request that follows from its answer. A period on the wall clock would either end while the request still waits
 * behind other work, or keep an idle server from working.
 */
const RESERVED_MS = 25;
/** The reservations of frequent requests add up to this, so that one slow commit does not end them. */
const RESERVED_MS_MAX = 250;
/** A request adds at most this multiple of the time since the last one, so those that arrive together count once. */
const RESERVED_GROWTH = 4;
/** A reservation ends after this time even if the event loop is never idle. */
const BUSY_MS_MAX = 2000;
/** For so long after another account's request, a busy account begins only one request in each turn of the event loop. */
const ACTIVE_MS = 10_000;
/** Shorter work is not checked against the CPU time, which takes a system call. */
const BRIEF_MS = 1;
/** One reading of the CPU time serves the brief work that begins within this time, and the first longer work. */
const READING_MS = 20;
const SPEED_WINDOW_MS = 1000;
const SPEED_MIN = 1 / 32;
const LOOK_MS = 50;
const LOOK_MS_MIN = 5;

interface Credit {
  ms: number;
  at: number;
  /** Requests in order of arrival. */
  readonly waiting: (() => void)[];
}

interface Reservation {
  readonly account: Account;
  readonly at: number;
  /** By {@link idleMs}. */
  readonly until: number;
}

interface Reading {
  readonly at: number;
  readonly usage: NodeJS.CpuUsage;
  /** The brief work since, which is paid for. */
  paidMs: number;
}

interface Work {
  readonly user: User;
  readonly account: Account;
  readonly startedAt: number;
  readonly reading: Reading;
}

/** An account is held to its share only while another, which has most of its credit, waits for the server. */
export class TimeShares {
  readonly #credits = new WeakMap<Account, Credit>();
  /** The last two accounts that have made a request with most of their credit left. */
  #latest: Reservation | undefined;
  #before: Reservation | undefined;
  #work: Work | undefined;
  /** The part of a core that the process has got lately. Credit is CPU time, so a busy machine does not shorten the burst. */
  #speed = 1;
  #reading: Reading | undefined;
  readonly #onFree: () => void;
  #freeing: NodeJS.Timeout | undefined;

  /** @param onFree called when a reservation has ended for which an account had to wait */
  constructor(onFree: () => void) {
    this.#onFree = onFree;
  }

  #creditOf(user: User, account: Account): Credit {
    const now = performance.now();
    let credit = this.#credits.get(account);
    if (credit === undefined) this.#credits.set(account, (credit = { ms: BURST_MS, at: now, waiting: [] }));
    const share = Math.min(1, user.budget?.timeShareMax ?? SHARE_MAX);
    credit.ms = Math.min(BURST_MS, credit.ms + share * this.#speed * (now - credit.at));
    credit.at = now;
    return credit;
  }

  /** Notes a request or message whose sender waits for its effect. */
  request(user: User, account: Account): void {
    // The messages of one frame have arrived together, and count once.
    if (this.#work?.account === account && this.#latest?.account === account && this.#latest.at > this.#work.startedAt)
      return;
    const { ms: creditMs, at } = this.#creditOf(user, account);
    if (creditMs < BURST_MS / 2) return;
    const idle = idleMs();
    const latest = this.#latest;
    const added = Math.min(RESERVED_MS, RESERVED_GROWTH * (at - (latest?.at ?? 0)));
    const ms = Math.max(RESERVED_MS, (latest?.until ?? 0) - idle + added);
    if (latest?.account !== account) this.#before = latest;
    this.#latest = { account, at, until: idle + Math.min(ms, RESERVED_MS_MAX) };
  }

  #otherThan(account: Account): Reservation | undefined {
    return this.#latest?.account === account ? this.#before : this.#latest;
  }

  /** How much longer the server is reserved for other accounts. */
  #reservedMs(account: Account): number {
    const other = this.#otherThan(account);
    return other === undefined || performance.now() - other.at > BUSY_MS_MAX ? 0 : other.until - idleMs();
  }

  mustWait(user: User, account: Account): boolean {
    // Credit only grows with time, so one that was not negative needs no reading of the clock.
    if ((this.#credits.get(account)?.ms ?? 0) >= 0) return false;
    if (this.#creditOf(user, account).ms >= 0 || this.#reservedMs(account) <= 0) return false;
    const look = (): void => {
      this.#freeing = undefined;
      if (this.#reservedMs(account) <= 0) this.#onFree();
      else this.mustWait(user, account);
    };
    if (this.#freeing === undefined) this.#freeing = this.#later(account, look);
    return true;
  }

  #later(account: Account, look: () => void): NodeJS.Timeout {
    return setTimeout(look, Math.max(LOOK_MS_MIN, Math.min(LOOK_MS, Math.ceil(this.#reservedMs(account))))).unref();
  }

  /** Charges an account for the running callback and the promises that continue it, or until other work begins. */
  beginTask(user: User, account: Account): void {
    if (this.#work?.account === account) return;
    this.end();
    const startedAt = performance.now();
    if (this.#reading === undefined || startedAt - this.#reading.at > READING_MS)
      this.#reading = { at: startedAt, usage: process.cpuUsage(), paidMs: 0 };
    const work = (this.#work = { user, account, startedAt, reading: this.#reading });
    // Node.js makes an `AsyncResource` for each `queueMicrotask`.
    void Promise.resolve().then(() => process.nextTick(() => this.#work === work && this.end()));
  }

  end(): void {
    if (this.#work === undefined) return;
    const { user, account, startedAt, reading } = this.#work;
    this.#work = undefined;
    const ms = performance.now() - startedAt;
    if (ms <= BRIEF_MS) {
      reading.paidMs += ms * this.#speed;
      return this.#charge(user, account, ms * this.#speed);
    }
    this.#reading = undefined;
    const cpuMs = Math.min(ms, Math.max(0, millisecondsOf(process.cpuUsage(reading.usage)) - reading.paidMs));
    this.#speed += (Math.max(SPEED_MIN, cpuMs / ms) - this.#speed) * Math.min(1, ms / SPEED_WINDOW_MS);
    this.#charge(user, account, cpuMs);
  }

  #charge(user: User, account: Account, ms: number): void {
    const credit = this.#creditOf(user, account);
    const isOwed = credit.ms < ms && this.#reservedMs(account) > 0;
    const least = isOwed ? -DEBT_MS_MAX * this.#speed : Math.min(credit.ms, -UNCONTESTED_DEBT_MS * this.#speed);
    credit.ms = Math.max(credit.ms - ms, least);
  }

  /** How many requests wait in {@link turn}. */
  waiting(account: Account): number {
    return this.#credits.get(account)?.waiting.length ?? 0;
  }

  /** Undefined if a request may begin now. Those that wait go one in each turn of the event loop, which is then charged. */
  turn(user: User, account: Account): Promise<void> | undefined {
    this.request(user, account);
    const isAlone = performance.now() - (this.#otherThan(account)?.at ?? -Infinity) > ACTIVE_MS;
    if (this.waiting(account) === 0 && (isAlone || this.#creditOf(user, account).ms >= 0)) return undefined;
    const { waiting } = this.#creditOf(user, account);
    const next = (): void => {
      if (this.mustWait(user, account)) return void this.#later(account, next);
      waiting.shift()?.();
      if (waiting.length > 0) setImmediate(next);
    };
    if (waiting.length === 0) setImmediate(next);
    return new Promise((resolve) => waiting.push(resolve));
  }
}

/** How long the event loop has had nothing to do. Where a runtime does not measure that, all time counts. */
function idleMs(): number {
  // Fake timers replace `performance` by an object without the timing.
  return performance.nodeTiming?.idleTime || performance.now();
}

function millisecondsOf({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
