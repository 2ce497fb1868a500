// The groups that wait for delivery. Those that have failed wait apart, so that they do not hold back the others.
import { backoffMs } from "@coppice/storage/basics";

const [RETRY_MS, RETRY_MS_MAX] = [100, 30_000];

export interface Pending {
  readonly key: string;
  /** When it began to wait, and when it first changed after it was taken; by `performance.now()`. */
  since: number;
  changedAt: number | undefined;
  failures: number;
  retryAt: number;
  /** The batch that has taken it last. */
  batch: readonly Pending[] | undefined;
  /** Whether it was in a call that hangs. Each further call with the cause would hang, too. */
  isAlone: boolean;
  /** The tags of the notes that the last delivery has left for the next. */
  postponed: ReadonlySet<string> | undefined;
}

export class Backlog {
  readonly all: Map<string, Pending> = new Map();
  readonly fresh: Set<Pending> = new Set();
  /** Those that have shared a failed or hanging batch, and may not be the cause. */
  readonly suspects: Set<Pending> = new Set();
  /** Those that have failed by themselves. */
  readonly failed: Set<Pending> = new Set();
  /** Those whose notes may have grown since they were folded. */
  readonly unfolded: Set<Pending> = new Set();

  add(key: string): void {
    let pending = this.all.get(key);
    if (pending === undefined) {
      const attempts = { failures: 0, retryAt: 0, batch: undefined, isAlone: false, postponed: undefined };
      pending = { key, since: performance.now(), changedAt: undefined, ...attempts };
      this.all.set(key, pending);
      this.fresh.add(pending);
    } else pending.changedAt ??= performance.now();
    this.unfolded.add(pending);
  }

  /** Takes groups that are due from `fresh`, `suspects` or `failed`. */
  take(lane: Set<Pending>, count: number): Pending[] {
    const [batch, now] = [[] as Pending[], performance.now()];
    for (const pending of lane) {
      const { retryAt, isAlone } = pending;
      if (retryAt > now) continue;
      if (isAlone && batch.length > 0) break;
      lane.delete(pending);
      pending.changedAt = undefined;
      pending.batch = batch;
      pending.isAlone = false;
      if (batch.push(pending) === count || isAlone) break;
    }
    return batch;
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

  done(pending: Pending): void {
    pending.failures = pending.retryAt = 0;
    if (pending.changedAt !== undefined) {
      pending.since = pending.changedAt;
      this.fresh.add(pending);
      return;
    }
    this.all.delete(pending.key);
    this.unfolded.delete(pending);
  }

  fail(pending: Pending, wasAlone: boolean): void {
    pending.retryAt = wasAlone ? performance.now() + backoffMs(pending.failures, RETRY_MS, RETRY_MS_MAX) : 0;
    pending.failures++;
    (wasAlone ? this.failed : this.suspects).add(pending);
  }
}
