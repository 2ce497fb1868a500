// Keeps one account from taking the event loop while others need it.
import type { User } from "../../access/permissions/rules.ts";
import type { Account } from "./account.ts";

/** Storage and the encoding of large states are not measured, and can take twice as long again. */
const SHARE_MAX = 1 / 8;
/** An import of a thousand documents takes less. */
const BURST_MS = 500;
/** The wait for it to be repaid stays below the default timeout of a write. */
const DEBT_MS_MAX = 1000;
/** How long an account counts as active after its last work. */
const ACTIVE_MS = 10_000;
/** Shorter work is not checked against the CPU time, which takes a system call. */
const BRIEF_MS = 1;
/** One reading of the CPU time serves the brief work that begins within this time, and the first longer work. */
const READING_MS = 20;
const SPEED_WINDOW_MS = 1000;
const SPEED_MIN = 1 / 32;
const LOOK_MS = 50;

interface Credit {
  ms: number;
  at: number;
  /** Requests in order of arrival. */
  readonly waiting: (() => void)[];
}

interface Activity {
  readonly account: Account;
  readonly at: number;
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

/** An account is held to its share only while another is active that has most of its credit. */
export class TimeShares {
  readonly #credits = new WeakMap<Account, Credit>();
  /** The last two accounts that have worked with most of their credit left. */
  #latest: Activity | undefined;
  #before: Activity | undefined;
  #work: Work | undefined;
  /** The part of a core that the process has got lately. Credit is CPU time, so a busy machine does not shorten the burst. */
  #speed = 1;
  #reading: Reading | undefined;

  #creditOf(user: User, account: Account): Credit {
    const now = performance.now();
    let credit = this.#credits.get(account);
    if (credit === undefined) this.#credits.set(account, (credit = { ms: BURST_MS, at: now, waiting: [] }));
    const share = Math.min(1, user.budget?.timeShareMax ?? SHARE_MAX);
    credit.ms = Math.min(BURST_MS, credit.ms + share * this.#speed * (now - credit.at));
    credit.at = now;
    return credit;
  }

  #isContested(account: Account): boolean {
    const other = this.#latest?.account === account ? this.#before : this.#latest;
    return other !== undefined && performance.now() - other.at < ACTIVE_MS;
  }

  mustWait(user: User, account: Account): boolean {
    return this.#isContested(account) && this.#creditOf(user, account).ms < 0;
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
    // Time that nobody else has wanted is not owed.
    credit.ms = Math.max(credit.ms - ms, this.#isContested(account) ? -DEBT_MS_MAX * this.#speed : 0);
    if (credit.ms < BURST_MS / 2) return;
    if (this.#latest?.account !== account) this.#before = this.#latest;
    this.#latest = { account, at: credit.at };
  }

  /** How many requests wait in {@link turn}. */
  waiting(account: Account): number {
    return this.#credits.get(account)?.waiting.length ?? 0;
  }

  /** Undefined if a request may begin now. Those that wait go one in each turn of the event loop, which is then charged. */
  turn(user: User, account: Account): Promise<void> | undefined {
    if (this.waiting(account) === 0 && !this.mustWait(user, account)) return undefined;
    const { waiting } = this.#creditOf(user, account);
    const next = (): void => {
      if (this.mustWait(user, account)) return void setTimeout(next, LOOK_MS).unref();
      waiting.shift()?.();
      if (waiting.length > 0) setImmediate(next);
    };
    if (waiting.length === 0) setImmediate(next);
    return new Promise((resolve) => waiting.push(resolve));
  }
}

function millisecondsOf({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
