// The groups that wait for delivery. Resends and those that have failed wait apart, so that they do not hold back the others.
import { backoffMs } from "@coppice/storage/basics";
import type { FeedOrigin } from "../../node/feed.ts";
import type { Rest } from "./records.ts";

const [RETRY_MS, RETRY_MS_MAX] = [100, 30_000];
/** A change may correct a failed group, or add rows that the sink accepts. */
const CHANGED_RETRY_MS = 1000;

/** What makes a repeated request equal to the first. It is valid for one version of a group, until there is a new doubt. */
export interface Stamp extends FeedOrigin {
  readonly position: number;
  readonly version: string;
  readonly doubts: readonly string[];
}

export interface Pending {
  readonly key: string;
  /** When it began to wait, and when it first changed after it was taken; by `performance.now()`. */
  since: number;
  changedAt?: number | undefined;
  /** Failed attempts. `isFailing` also covers an attempt that is repeating a request. */
  failures: number;
  isFailing: boolean;
  retryAt: number;
  /** The queue in which it waits, or from which it was taken. */
  queue: Queue;
  /** The batch that has taken it last. */
  batch?: readonly Pending[];
  /** Whether its next attempt has no other group: it needs several calls, or was in a call that hangs. */
  isAlone: boolean;
  /** Whether it exceeded one call when it was last read. */
  isLarge?: boolean;
  /** Whether the sink gave no answer when the group last failed. */
  isSilent?: boolean;
  /** The tags of the notes that the last delivery has left for the next. */
  postponed?: ReadonlySet<string>;
  stamp?: Stamp | undefined;
  /** As in the ledger, which does not store every rest. */
  rest?: Rest | undefined;
  /** When its refused rows are tried again. */
  rowsRetryAt: number;
  /** Whether a prune would take no live row of it from the sink. */
  isSafe?: boolean;
  /** How many calls of the term had succeeded at its first failure, and at its last. */
  successes?: readonly [first: number, last: number] | undefined;
}

/** First in, first out. Groups that a batch has returned go first. */
export class Queue {
  readonly #returned = new Set<Pending>();
  readonly #others = new Set<Pending>();

  get size(): number {
    return this.#returned.size + this.#others.size;
  }

  add(pending: Pending, isReturned = false): void {
    pending.queue = this;
    (isReturned ? this.#returned : this.#others).add(pending);
  }

  delete(pending: Pending): boolean {
    return this.#returned.delete(pending) || this.#others.delete(pending);
  }

  *[Symbol.iterator](): Generator<Pending> {
    yield* this.#returned;
    yield* this.#others;
  }
}

export class Backlog {
  readonly all: Map<string, Pending> = new Map();
  readonly fresh: Queue = new Queue();
  /** Those that have not changed during this term. */
  readonly resends: Queue = new Queue();
  /** Those that have shared a failed or hanging batch, and may not be the cause. */
  readonly suspects: Queue = new Queue();
  /** Those that have failed by themselves. */
  readonly failed: Queue = new Queue();
  /** Those whose notes may have grown since they were folded. */
  readonly unfolded: Set<Pending> = new Set();

  add(key: string, isResend = false, since: number = performance.now()): void {
    let pending = this.all.get(key);
    if (pending === undefined) {
      const queue = isResend ? this.resends : this.fresh;
      pending = { key, since, queue, failures: 0, isFailing: false, retryAt: 0, rowsRetryAt: 0, isAlone: false };
      this.all.set(key, pending);
      queue.add(pending);
    } else {
      pending.since = Math.min(pending.since, since);
      pending.changedAt ??= performance.now();
      if (!isResend) this.#hasten(pending);
    }
    this.unfolded.add(pending);
  }

  #hasten(pending: Pending): void {
    const now = performance.now();
    pending.retryAt = Math.min(pending.retryAt, now + CHANGED_RETRY_MS);
    if (this.resends.delete(pending) || (pending.rowsRetryAt > 0 && this.failed.delete(pending))) {
      pending.retryAt = 0;
      this.fresh.add(pending);
    }
  }

  /** Takes groups that are due. */
  take(queue: Queue, count: number): Pending[] {
    const [batch, now] = [[] as Pending[], performance.now()];
    for (const pending of queue) {
      const { retryAt, isAlone } = pending;
      if (retryAt > now) continue;
      if (isAlone && batch.length > 0) break;
      queue.delete(pending);
      pending.changedAt = undefined;
      pending.batch = batch;
      pending.isAlone = false;
      if (batch.push(pending) === count || isAlone) break;
    }
    return batch;
  }

  /** For a group that was taken, but has neither failed nor been completed. */
  putBack(pending: Pending, isFirst: boolean): void {
    const isChanged = pending.changedAt !== undefined && pending.queue === this.resends;
    (isChanged ? this.fresh : pending.queue).add(pending, isFirst);
  }

  /** Lets other calls take the groups of a call that has not ended. */
  offer(groups: Iterable<Pending>): void {
    for (const pending of groups) {
      pending.isAlone = true;
      this.suspects.add(pending);
    }
  }

  /** Ends an offer. Returns false if another call has taken the group. */
  reclaim(pending: Pending, batch: readonly Pending[]): boolean {
    if (pending.batch !== batch) return false;
    pending.isAlone = false;
    this.suspects.delete(pending);
    return true;
  }

  /** Takes failed groups without counting an attempt. The result returns them, and makes those due that the sink has accepted. */
  borrow(groups: readonly Pending[]): (accepted: ReadonlySet<Pending>) => void {
    for (const pending of groups) this.failed.delete(pending);
    return (accepted) => {
      for (const pending of groups) {
        if (accepted.has(pending)) pending.retryAt = pending.rowsRetryAt = 0;
        this.#retry(pending, pending.retryAt);
      }
    };
  }

  done(pending: Pending): void {
    pending.failures = pending.retryAt = pending.rowsRetryAt = 0;
    pending.isFailing = pending.isLarge = false;
    pending.stamp = pending.rest = pending.successes = undefined;
    if (pending.changedAt !== undefined) {
      pending.since = pending.changedAt;
      this.fresh.add(pending);
      return;
    }
    this.all.delete(pending.key);
    this.unfolded.delete(pending);
  }

  fail(pending: Pending, wasAlone: boolean): void {
    pending.rowsRetryAt = 0;
    const retryAt = nextRetry(pending);
    if (wasAlone) return this.#retry(pending, retryAt);
    pending.retryAt = 0;
    pending.isFailing = true;
    this.suspects.add(pending);
  }

  /** The sink has all but some refused rows. Those wait for their retry, and further changes do not. */
  keepRefused(pending: Pending, wereTried: boolean): void {
    if (wereTried) pending.rowsRetryAt = nextRetry(pending);
    pending.isAlone = true;
    this.#retry(pending, pending.rowsRetryAt);
  }

  #retry(pending: Pending, at: number): void {
    pending.retryAt = at;
    pending.isFailing = true;
    this.failed.add(pending);
    if (pending.changedAt !== undefined) this.#hasten(pending);
  }
}

function nextRetry(pending: Pending): number {
  return performance.now() + backoffMs(pending.failures++, RETRY_MS, RETRY_MS_MAX);
}
