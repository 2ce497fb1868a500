// Lets output to users wait for a poll, which tells whether their rights were revoked at another server.
import { type FleetEnvironment, isFatal, pause } from "./environment.ts";
import type { Polls } from "./polls.ts";
import type { Rounds } from "./rounds.ts";

const RETRY_MS = 100;
/** Callers that can wait get a poll of their own only this long after the last one for users. On a busy server, a commit comes sooner. */
const PATIENT_MS = 15;

type Caller = (isApplied: boolean) => void;

export class RevocationWaits {
  readonly #environment: FleetEnvironment;
  readonly #polls: Polls;
  readonly #rounds: Rounds;
  /** The callers whose poll has not been requested yet, and those of each requested poll. */
  readonly #waiting: Caller[] = [];
  readonly #polling = new Set<readonly Caller[]>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #polledAt = Number.NEGATIVE_INFINITY;

  constructor(environment: FleetEnvironment, polls: Polls, rounds: Rounds) {
    this.#environment = environment;
    this.#polls = polls;
    this.#rounds = rounds;
    environment.ended.addEventListener("abort", () => this.giveUp());
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** See `Fleet.applyRevocations`. */
  apply(canWait = false): Promise<boolean> {
    const { health, ended } = this.#environment;
    if (health.stall !== undefined || ended.aborted) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (!canWait) return this.pollNow();
      const waitMs = Math.max(0, Math.ceil(this.#polledAt + PATIENT_MS - performance.now()));
      this.#timer ??= setTimeout(() => this.pollNow(), waitMs);
    });
  }

  /** Polls for all who wait, as a part of a round if one can begin. */
  pollNow(): void {
    this.#rounds.hasten();
    this.begin();
  }

  /** Call before the poll of each round. */
  begin(): void {
    if (this.hasWaiting) void this.#pollFor(this.#takeWaiting());
  }

  /** All users were disconnected. */
  giveUp(): void {
    for (const callers of [...this.#polling, this.#takeWaiting()]) for (const resolve of callers) resolve(false);
    this.#polling.clear();
  }

  #takeWaiting(): Caller[] {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    return this.#waiting.splice(0);
  }

  async #pollFor(callers: readonly Caller[]): Promise<void> {
    const { ended } = this.#environment;
    this.#polledAt = performance.now();
    this.#polling.add(callers);
    for (let retries = 0; this.#polling.has(callers); retries++) {
      try {
        await this.#polls.next();
        this.#polling.delete(callers);
        for (const resolve of callers) resolve(true);
      } catch (error) {
        if (isFatal(error)) this.#environment.lose(error);
        // The first failure is often a connection that was closed while it was idle.
        if (retries > 0) await pause(RETRY_MS, ended);
      }
      // Rounds take what the poll has found, and notice an outage.
      this.#rounds.resume();
    }
  }
}
