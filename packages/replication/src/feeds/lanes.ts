// Decides when the groups of a backlog are attempted, and in which batches, so that no group holds back the others.
import { backoffMs, nextTurn } from "@coppice/storage/basics";
import { pause } from "../fleet/environment.ts";
import type { Backlog, Pending } from "./backlog.ts";

/** The longest pause between calls while all of them fail. */
const PAUSE_MS_MAX = 1000;
/** How long a lane waits for an attempt before it begins the next beside it. */
const PATIENCE_MS = 1000;
const SUSPECT_PATIENCE_MS = 200;
/** For each lane. */
const ATTEMPTS_MAX = 8;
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
  readonly groups: Set<Pending>;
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
  #slowest = { ms: 0, at: 0 };

  constructor(environment: LanesEnvironment) {
    this.#environment = environment;
    const { fresh, suspects, failed } = environment.backlog;
    this.#lanes = [laneOf(fresh, PATIENCE_MS), laneOf(suspects, SUSPECT_PATIENCE_MS), laneOf(failed, PATIENCE_MS)];
  }

  wake(): void {
    for (const lane of this.#lanes) if (lane.groups.size > 0 && !lane.isRunning) void this.#run(lane);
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
    const { backlog, batchSize, batchMs, ended } = this.#environment;
    const { groups, attempts } = lane;
    const isFresh = groups === backlog.fresh;
    lane.isRunning = true;
    // The caller is within the core.
    await nextTurn();
    while (groups.size > 0 && !ended.aborted) {
      const startedAt = performance.now();
      const batch = backlog.take(groups, isFresh ? batchSize : this.#retrySize);
      const hasFailed = batch.length > 0 && (await this.#attempt(lane, batch)) === false;
      if (hasFailed) await pause(backoffMs(this.#failures++, 10, PAUSE_MS_MAX), ended);
      else if (isFresh ? batch.length < batchSize || this.#repeats(startedAt) : batch.length === 0)
        await pause(Math.max(0, startedAt + batchMs - performance.now()), ended);
      else await nextTurn();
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

  /** Whether all that waits has changed since a batch began. */
  #repeats(startedAt: number): boolean {
    return (this.#environment.backlog.fresh.values().next().value?.since ?? Infinity) >= startedAt;
  }
}

function laneOf(groups: Set<Pending>, patienceMs: number): Lane {
  return { groups, patienceMs, attempts: new Set(), isRunning: false };
}
