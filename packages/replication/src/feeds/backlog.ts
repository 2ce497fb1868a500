// The groups that wait for delivery. Those that have failed wait apart, so that they do not hold back the others.
import { backoffMs } from "@coppice/storage/basics";

const [RETRY_MS, RETRY_MS_MAX] = [100, 30_000];
/** How many failed groups are compared to choose the next. */
const LOOKS_MAX = 1000;

export interface Pending {
  readonly key: string;
  /** When it began to wait, and when it first changed after it was taken; by `performance.now()`. */
  since: number;
  changedAt: number | undefined;
  failures: number;
  retryAt: number;
  /** The tags of the notes that the last delivery has left for the next. */
  postponed: ReadonlySet<string> | undefined;
}

export class Backlog {
  readonly all: Map<string, Pending> = new Map();
  readonly fresh: Set<Pending> = new Set();
  readonly failed: Set<Pending> = new Set();
  /** Those whose notes may have grown since they were folded. */
  readonly unfolded: Set<Pending> = new Set();

  add(key: string): void {
    let pending = this.all.get(key);
    if (pending === undefined) {
      pending = { key, since: performance.now(), changedAt: undefined, failures: 0, retryAt: 0, postponed: undefined };
      this.all.set(key, pending);
      this.fresh.add(pending);
    } else pending.changedAt ??= performance.now();
    this.unfolded.add(pending);
  }

  takeFresh(count: number): Pending[] {
    const taken: Pending[] = [];
    for (const pending of this.fresh) {
      this.fresh.delete(pending);
      pending.changedAt = undefined;
      if (taken.push(pending) === count) break;
    }
    return taken;
  }

  /** Prefers a group that has failed once: it may only have shared a batch with the cause. */
  takeFailed(): Pending[] {
    const now = performance.now();
    let [chosen, looks] = [undefined as Pending | undefined, 0];
    for (const pending of this.failed) {
      if (pending.retryAt > now) continue;
      if (chosen === undefined || pending.failures === 1) chosen = pending;
      if (pending.failures === 1 || ++looks === LOOKS_MAX) break;
    }
    if (chosen === undefined) return [];
    this.failed.delete(chosen);
    chosen.changedAt = undefined;
    return [chosen];
  }

  done(pending: Pending): void {
    pending.failures = 0;
    if (pending.changedAt !== undefined) {
      pending.since = pending.changedAt;
      this.fresh.add(pending);
      return;
    }
    this.all.delete(pending.key);
    this.unfolded.delete(pending);
  }

  fail(pending: Pending): void {
    pending.retryAt = performance.now() + backoffMs(pending.failures++, RETRY_MS, RETRY_MS_MAX);
    this.failed.add(pending);
  }
}
