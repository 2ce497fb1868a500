/**
 * Checks and permissions read rows. If a user comments on an issue and then hands it over, the server must judge the comment while
 * the row still allows it. So a table's writes from before the login wait for the earlier writes of other domains. `doubts.ts` covers
 * the opposite case, in which a write arrives before the row that it needs.
 */
import type { Group } from "../../../core/directory/group.ts";
import type { Run } from "../../../core/events/run.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import { type DoubtsEnvironment, timeOf } from "./doubts.ts";

/** After this time without a confirmation, the rest of the backlog leaves in any order. */
const PATIENCE_MS = 10_000;
/** The same after so many waits, each of which takes a round trip. */
const WAITS_MAX = 1000;

export interface BacklogOrderEnvironment extends Pick<
  DoubtsEnvironment,
  "now" | "owing" | "isLoading" | "isStuck" | "partnersOf"
> {
  /** See `Doubts.awaits`. */
  awaits(group: Group, time: number): boolean;
  /** More of the group may be sent now. */
  resume(group: Group): void;
}

export class BacklogOrder {
  readonly #environment: BacklogOrderEnvironment;
  /** The Unix time at which the backlog ends. */
  #onlineFrom = 0;
  /** The first run of each group that waits. */
  readonly #held = new Map<Group, Run>();
  /** The groups with unconfirmed runs, until the next review. */
  #owing: Group[] | undefined;
  #waitsLeft = 0;
  #progressAt = 0;

  constructor(environment: BacklogOrderEnvironment) {
    this.#environment = environment;
  }

  /** The server takes writes again. `now` is the wall clock as writes see it. */
  loggedIn(now: number): void {
    this.#onlineFrom = now;
    this.#waitsLeft = WAITS_MAX;
    this.#progressAt = this.#environment.now();
  }

  confirmed(): void {
    if (this.#held.size > 0) this.#progressAt = this.#environment.now();
  }

  /** Whether nothing of a group is under way, because its oldest run waits. */
  isHeld(group: Group): boolean {
    return this.#held.has(group) && this.#held.get(group) === oldestOf(group);
  }

  /** Whether only the later events of a run must wait. A rebase joins the writes of a backlog into long runs. */
  splits(group: Group, run: Run): boolean {
    const last = run.count - 1;
    return (
      last > 0 && timeOf(run, last) > timeOf(run) && this.#mustWait(group, run, last) && !this.#mustWait(group, run)
    );
  }

  /** Returns whether a run must wait. Its group is resumed afterwards. */
  holds(group: Group, run: Run): boolean {
    if (!this.#mustWait(group, run)) return false;
    if (this.#held.size === 0) this.#progressAt = this.#environment.now();
    this.#held.set(group, run);
    return true;
  }

  #mustWait(group: Group, run: Run, index: number = 0): boolean {
    const environment = this.#environment;
    if (group.typeName !== "rowmap" || this.#waitsLeft <= 0) return false;
    const [time, isOldest] = [timeOf(run, index), index === 0 && run === oldestOf(group)];
    if (time >= this.#onlineFrom) return false;
    if (environment.isLoading()) return true;
    return (this.#owing ??= environment.owing()).some(
      (other) =>
        other.domain !== group.domain &&
        timeOf(oldestOf(other)) < time &&
        // The other group may be waiting for this very run.
        !(isOldest && environment.awaits(other, time)) &&
        !environment.isStuck(other) &&
        !environment.partnersOf(other).includes(group.key),
    );
  }

  /** Call in each tick, before runs are sent. */
  review(server: Peer): void {
    this.#owing = undefined;
    if (this.#held.size === 0) return;
    const now = this.#environment.now();
    // A large upload has no confirmation until its end.
    if (server.isBlocked) this.#progressAt = now;
    if (now - this.#progressAt >= PATIENCE_MS) this.#waitsLeft = 0;
    for (const [group, run] of this.#held) {
      // A rebase may have replaced the run.
      if (group.vector.covers(run.actor, run.lastSeq) && this.#mustWait(group, run)) continue;
      this.#held.delete(group);
      this.#waitsLeft--;
      this.#environment.resume(group);
    }
  }
}

function oldestOf({ engine }: Group): Run | undefined {
  return engine?.unacknowledged.runs[0];
}
