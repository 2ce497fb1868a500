// The loop that polls the shared journal and serves all who wait for it.
import { backoffMs, nextTurn } from "@coppice/storage/basics";
import { closed } from "../../error.ts";
import { type FleetEnvironment, isFatal, unreachable } from "./environment.ts";
import type { Follower } from "./follower.ts";
import type { Polls } from "./polls.ts";

const SWEEP_MS = 1000;
/** Sweeps become rarer with more groups. */
const SWEPT_PER_MS = 20;
const RETRY_MS_MAX = 500;
const LIVELY_MS = 100;

export interface Waiter {
  /** The key of a group, or a prefix; undefined to wait for the round alone. */
  readonly selection?: string | undefined;
  readonly isPrefix?: boolean;
  readonly resolve: () => void;
  /** Without it, the waiter stays until a round succeeds. */
  readonly reject?: (reason: unknown) => void;
}

/** What takes part in rounds beside the follower. */
export interface RoundParts {
  readonly pollMs: number;
  /** Whether something other than a followed group needs polling. */
  isBusy(): boolean;
  /** Called before the poll of each round. */
  begin(): void;
  clientPrefixes(): ReadonlySet<string>;
}

export class Rounds {
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #parts: RoundParts;
  readonly #polls: Polls;
  /** Those whose round has not begun, and those that a round has not satisfied. */
  #waiting: Waiter[] = [];
  #carried: Waiter[] = [];
  #sweptAt = 0;
  #failures = 0;
  #isRunning = false;
  /** Whether a round begins in the next turn. */
  #isDue = false;
  #startedAt = Number.NEGATIVE_INFINITY;
  #changedAt = Number.NEGATIVE_INFINITY;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(environment: FleetEnvironment, follower: Follower, polls: Polls, parts: RoundParts) {
    this.#polls = polls;
    this.#environment = environment;
    this.#follower = follower;
    this.#parts = parts;
    environment.ended.addEventListener("abort", () => {
      clearTimeout(this.#timer);
      this.#reject(closed());
    });
  }

  /** Calls back after a round that begins after this call. */
  wait(waiter: Waiter): void {
    if (this.#environment.ended.aborted) return waiter.reject?.(closed());
    this.#waiting.push(waiter);
    this.wake();
  }

  /** Begins a round in the next turn, so that it serves all callers of this one. */
  wake(): void {
    if (this.#isRunning || this.#isDue) return;
    this.#isDue = true;
    void nextTurn().then(() => (this.#isDue ? this.#run() : undefined));
  }

  /** Begins the next round at once, so that it shares the caller's poll or append. Does nothing right after a round, or in an outage. */
  hasten(): void {
    const isNear = this.#isDue || performance.now() - this.#startedAt >= this.#parts.pollMs / 4;
    if (isNear && !this.#isRunning && this.#failures === 0) void this.#run();
  }

  /** Whether other servers have just written to the followed groups. */
  get isLively(): boolean {
    return performance.now() - this.#changedAt < LIVELY_MS;
  }

  /** Polling may have stopped, and something needs it again. */
  resume(): void {
    if (this.#timer === undefined) this.wake();
  }

  async #run(): Promise<void> {
    const { ended, journal, eras, health } = this.#environment;
    if (ended.aborted) return;
    const [startedAt, era] = [performance.now(), eras.count];
    clearTimeout(this.#timer);
    [this.#timer, this.#isDue, this.#isRunning, this.#startedAt] = [undefined, false, true, startedAt];
    health.begin("rounds");
    try {
      await this.#round();
      this.#failures = 0;
      health.succeed("rounds");
    } catch (error) {
      if (isFatal(error)) this.#environment.lose(error);
      // The database answers again, so nobody need be turned away.
      else if (era !== eras.count && era === this.#polls.era) this.#failures = 1;
      // The first failure is often a connection that was closed while it was idle.
      else if (++this.#failures > 1 && !ended.aborted) {
        this.#follower.failLoads(error);
        this.#reject(unreachable(journal, error));
      }
    }
    this.#isRunning = false;
    if (!ended.aborted) this.#schedule(performance.now() - startedAt);
  }

  #schedule(tookMs: number): void {
    const isUrgent = this.#failures === 0 ? this.#waiting.length > 0 || this.#follower.isBehind : this.#failures === 1;
    if (isUrgent) return this.wake();
    if (
      this.#follower.isEmpty &&
      this.#failures + this.#carried.length + this.#waiting.length === 0 &&
      !this.#parts.isBusy()
    )
      return;
    const { pollMs } = this.#parts;
    const delayMs =
      this.#failures === 0 ? Math.max(1, pollMs - tookMs) : backoffMs(this.#failures, pollMs, RETRY_MS_MAX);
    this.#timer = setTimeout(() => void this.#run(), Math.ceil(delayMs));
  }

  async #round(): Promise<void> {
    const { journal, ended, eras } = this.#environment;
    const follower = this.#follower;
    this.#carried = this.#carried.concat(this.#waiting);
    this.#waiting = [];
    for (const { selection, isPrefix = false } of this.#carried)
      if (selection !== undefined) follower.use(selection, isPrefix);
    this.#parts.begin();
    const era = eras.count;
    await this.#polls.next();
    const { polledAt } = this.#polls;
    const changes = this.#polls.take();
    if (changes.keys.length > 0) this.#changedAt = polledAt;
    follower.note(changes);
    await follower.catchUp(changes.tails);
    ended.throwIfAborted();
    if (era !== eras.count) throw unreachable(journal, "another era has begun");
    this.#resolve();
    if (polledAt - this.#sweptAt < Math.max(SWEEP_MS, follower.size / SWEPT_PER_MS)) return;
    this.#sweptAt = polledAt;
    follower.sweep(this.#parts.clientPrefixes());
  }

  #resolve(): void {
    for (const waiter of this.#carried.splice(0)) {
      const { selection, isPrefix = false } = waiter;
      // The round may have taken longer than a look-up keeps a group.
      if (selection !== undefined) this.#follower.use(selection, isPrefix);
      const failure = selection === undefined ? undefined : this.#follower.failureOf(selection, isPrefix);
      if (failure !== undefined && waiter.reject !== undefined) waiter.reject(failure);
      else if (this.#follower.isCurrent(selection, isPrefix)) waiter.resolve();
      else this.#carried.push(waiter);
    }
  }

  #reject(reason: unknown): void {
    for (const waiter of this.#carried.splice(0).concat(this.#waiting.splice(0))) {
      if (waiter.reject === undefined) this.#carried.push(waiter);
      else waiter.reject(reason);
    }
  }
}
