// Finds the groups that hold up a client's line without a reason from the server, as when `decide` never answers.
import type { Group } from "../../../core/directory/group.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { Entry } from "./line.ts";

/** How long the front of the line may stand still: on an idle link, and while an answer is under way. */
const IDLE_MS = 10_000;
const BUSY_MS = 300_000;

export interface StallsEnvironment {
  /** Whether the server has not sent the group's level, or lacks events of it. */
  isUndecided(group: Group): boolean;
  /** Whether the answer to a run, or the state for a rebase, is expected. A slow line shows no progress until it arrives. */
  isBusy(entry: Entry): boolean;
  isLoggedIn(): boolean;
}

export class Stalls {
  readonly groups: Set<Group> = new Set();
  readonly #environment: StallsEnvironment;
  /** The run or group at the front, and since when it is there. */
  #front: object | undefined;
  #since = 0;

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
    if (front !== this.#front || server.isBlocked || server.isReceiving(now) || !environment.isLoggedIn())
      [this.#front, this.#since] = [front, now];
    if (!first || now - this.#since < (environment.isBusy(first) ? BUSY_MS : IDLE_MS)) return;
    // These groups have waited side by side, so each has had its time.
    for (const { group } of waiting)
      if (group === first.group || environment.isUndecided(group)) this.groups.add(group);
  }
}
