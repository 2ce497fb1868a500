// Finds the groups that hold up a client's line without a reason from the server, as when `decide` never answers.
import type { Group } from "../../../core/directory/group.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { Entry } from "./line.ts";

/**
 * How long the front of the line may stand still. Later writes can get it refused, so the wait for the answer to a question outlasts
 * a frozen link, and a restart of the database behind `decide`.
 */
const IDLE_MS = 10_000;
const ASKING_MS = 60_000;
const BUSY_MS = 300_000;
/** A longer step of the clock means that the device has slept, or had no link. */
const STEP_MS_MAX = 2000;

export interface StallsEnvironment {
  /** Whether the server has not sent the group's level, or lacks events of it. */
  isUndecided(group: Group): boolean;
  /** Whether the answer to a run, or the state for a rebase, is expected. A slow line shows no progress until it arrives. */
  isBusy(entry: Entry): boolean;
  /** Whether the group's level, its vector, or the confirmation of its deletion is expected. */
  isAsking(entry: Entry): boolean;
  isLoggedIn(): boolean;
}

export class Stalls {
  readonly groups: Set<Group> = new Set();
  readonly #environment: StallsEnvironment;
  /** The run or group at the front, and for how long it has been there. */
  #front: object | undefined;
  #waitedMs = 0;
  #watchedAt = 0;

  constructor(environment: StallsEnvironment) {
    this.#environment = environment;
  }

  reset(): void {
    this.#front = undefined;
  }

  watch(server: Peer, entries: readonly Entry[], now: number): void {
    const environment = this.#environment;
    const waiting = entries.filter(({ isStuck }) => !isStuck);
    const [first] = waiting;
    const front = first?.run ?? first?.group;
    if (front !== this.#front || server.isBlocked || server.isReceiving(now))
      [this.#front, this.#waitedMs] = [front, 0];
    // The time adds up over links, since those of a phone are short.
    else if (environment.isLoggedIn()) this.#waitedMs += Math.min(now - this.#watchedAt, STEP_MS_MAX);
    this.#watchedAt = now;
    if (!first || this.#waitedMs < this.#patienceMs(first)) return;
    // These groups have waited side by side, so each has had its time.
    for (const entry of waiting) {
      const isOverdue =
        environment.isUndecided(entry.group) && (this.#waitedMs >= ASKING_MS || !environment.isAsking(entry));
      if (entry === first || isOverdue) this.groups.add(entry.group);
    }
  }

  #patienceMs(entry: Entry): number {
    if (this.#environment.isBusy(entry)) return BUSY_MS;
    return this.#environment.isAsking(entry) ? ASKING_MS : IDLE_MS;
  }
}
