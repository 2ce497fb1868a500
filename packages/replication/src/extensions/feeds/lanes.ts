// Decides when the groups of a backlog are attempted, and in which batches, so that no group holds back the others.
import { backoffMs, nextTurn } from "@coppice/storage/basics";
import { pause } from "../../roles/fleet/environment.ts";
import type { Backlog, Pending, Queue } from "./backlog.ts";

/** The longest pause between calls while all of them fail. */
const PAUSE_MS_MAX = 1000;
/** How long a lane waits for an attempt before it begins the next beside it. */
const PATIENCE_MS = 1000;
const SUSPECT_PATIENCE_MS = 200;
/** For each lane. */
const ATTEMPTS_MAX = 8;
/** Resends leave the other attempts of their lane to new changes. */
const RESEND_ATTEMPTS_MAX = 4;
/** While new changes keep waiting, one batch in this many is a resend. */
const RESEND_SHARE = 8;
const SLOWNESS_HALF_LIFE_MS = 60_000;

export interface LanesEnvironment {
  readonly backlog: Backlog;
  readonly batchSize: number;
  readonly batchMs: number;
  readonly ended: AbortSignal;
  /** Resolves to whether it has succeeded. Never rejects. */
  attempt(batch: readonly Pending[]): Promise<boolean>;
}

interface Lane {
  readonly groups: Queue;
  readonly patienceMs: number;
  readonly attempts: Set<Promise<unknown>>;
  isRunning: boolean;
}

export class Lanes {
  readonly #environment: LanesEnvironment;
  readonly #lanes: readonly [fresh: Lane, suspects: Lane, failed: Lane];
  /** Failed batches since the last that succeeded. */
  #failures = 0;
  /** 1 after a failure, which isolates its cause. It doubles with each success, which clears the backlog of an outage. */
  #retrySize = 1;
  #freshAt = 0;
  /** Batches of new changes since the last resend. */
  #freshBatches = 0;
  #slowest = { ms: 0, at: 0 };

  constructor(environment: LanesEnvironment) {
    this.#environment = environment;
    const { fresh, suspects, failed } = environment.backlog;
    this.#lanes = [laneOf(fresh, PATIENCE_MS), laneOf(suspects, SUSPECT_PATIENCE_MS), laneOf(failed, PATIENCE_MS)];
  }

  wake(): void {
    for (const lane of this.#lanes) if (this.#hasWork(lane) && !lane.isRunning) void this.#run(lane);
  }

  /** If a call takes much longer than recent ones, its groups are offered to calls of their own until it ends. */
  async watch(groups: readonly Pending[], call: Promise<unknown>): Promise<void> {
    if (groups.length === 1) return void (await call);
    const offer = (): void => {
      // Then the whole sink hangs, and batches will be needed to catch up.
      if (this.#lanes[1].attempts.size >= ATTEMPTS_MAX) return;
      this.#environment.backlog.offer(groups);
      this.wake();
    };
    const startedAt = performance.now();
    const timer = setTimeout(offer, Math.max(PATIENCE_MS, 2 * this.#slownessMs()));
    try {
      await call;
      const at = performance.now();
      this.#slowest = { ms: Math.max(at - startedAt, this.#slownessMs()), at };
    } finally {
      clearTimeout(timer);
    }
  }

  #slownessMs(): number {
    return this.#slowest.ms / 2 ** ((performance.now() - this.#slowest.at) / SLOWNESS_HALF_LIFE_MS);
  }

  async #run(lane: Lane): Promise<void> {
    const { backlog, batchMs, ended } = this.#environment;
    const { groups, attempts } = lane;
    const isFresh = groups === backlog.fresh;
    lane.isRunning = true;
    // The caller is within the core.
    await nextTurn();
    while (this.#hasWork(lane) && !ended.aborted) {
      const startedAt = performance.now();
      const batch = isFresh ? this.#takeFirst(lane) : backlog.take(groups, this.#retrySize);
      const hasFailed = batch.length > 0 && (await this.#attempt(lane, batch)) === false;
      if (hasFailed) await pause(backoffMs(this.#failures++, 10, PAUSE_MS_MAX), ended);
      else if (batch.length === 0) {
        const dueInMs = isFresh ? this.#freshAt + batchMs - startedAt : 0;
        await pause(dueInMs > 0 ? dueInMs : batchMs, ended);
      } else await nextTurn();
      if (attempts.size >= ATTEMPTS_MAX) await Promise.race(attempts);
    }
    lane.isRunning = false;
  }

  /** Undefined if the attempt is still running. */
  #attempt({ groups, attempts, patienceMs }: Lane, batch: readonly Pending[]): Promise<boolean | undefined> {
    const { backlog, batchSize } = this.#environment;
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(undefined), patienceMs);
      const attempt = this.#environment.attempt(batch).then((hasSucceeded) => {
        clearTimeout(timer);
        attempts.delete(attempt);
        if (hasSucceeded) this.#failures = 0;
        if (!hasSucceeded) this.#retrySize = 1;
        else if (groups !== backlog.fresh) this.#retrySize = Math.min(2 * this.#retrySize, batchSize);
        this.wake();
        resolve(hasSucceeded);
      });
      attempts.add(attempt);
    });
  }

  #hasWork({ groups }: Lane): boolean {
    const { fresh, resends } = this.#environment.backlog;
    return groups.size > 0 || (groups === fresh && resends.size > 0);
  }

  /** New changes go before resends. Both share a lane, so that the calls of a fast sink do not overlap. */
  #takeFirst({ attempts }: Lane): Pending[] {
    const { backlog, batchSize, batchMs } = this.#environment;
    const [[oldest], now] = [backlog.fresh, performance.now()];
    const mayResend = attempts.size < RESEND_ATTEMPTS_MAX && backlog.resends.size > 0;
    // What has changed since the last batch began waits for more changes to join it.
    const isDue = (oldest?.since ?? now) < this.#freshAt || now >= this.#freshAt + batchMs;
    const batch =
      isDue && !(mayResend && this.#freshBatches >= RESEND_SHARE - 1) ? backlog.take(backlog.fresh, batchSize) : [];
    if (batch.length > 0) [this.#freshAt, this.#freshBatches] = [now, this.#freshBatches + 1];
    if (batch.length > 0 || !mayResend) return batch;
    this.#freshBatches = 0;
    return backlog.take(backlog.resends, batchSize);
  }
}

function laneOf(groups: Queue, patienceMs: number): Lane {
  return { groups, patienceMs, attempts: new Set(), isRunning: false };
}
