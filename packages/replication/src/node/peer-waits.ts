// Waits for what the peers have. One watcher of the links serves all callers, since thousands may wait at once.
import { abortable } from "@coppice/storage/basics";
import type { Group } from "../core/directory/group.ts";
import type { Peer } from "../core/peers/peer.ts";
import { waitFor } from "../basics/waiting.ts";
import { Watchers } from "../basics/watchers.ts";
import type { Driver } from "./driver.ts";

/** A node without a link to a peer with the same interest counts as alone this long after its start, unless it is connecting. */
export const ALONE_AFTER_MS = 2000;
/** A device that has just accepted a code is reachable, but a link through a relay takes several round trips. */
const AFTER_PAIRING_MS = 10_000;
/** How long a member whose storage fails waits for the end of a response that may be under way. */
const UNSTORED_MS = 1000;

/** What a role knows about its links beyond the core's peers. */
export interface LinkConditions {
  /** Whether a link is expected although none exists. */
  expectsLink(): boolean;
  /** Whether the access level of a group is unknown, and has been requested. */
  expectsLevel(key: string): boolean;
  /** Throws if the peer will not send a group, or the groups below an id. `key` is the group's key, or the id's prefix. */
  checkServed(what: Pick<Group, "id" | "key">): void;
  /** Changes whenever `checkServed` may have another result, except for a change of a group's level. */
  servingState(): unknown;
}

export class PeerWaits {
  readonly #driver: Driver;
  readonly #conditions: LinkConditions;
  readonly #startedAt = performance.now();
  readonly #waiting = new Watchers<() => void>();
  #pairedAt = -Infinity;
  #stopWatching = (): void => {};

  constructor(driver: Driver, conditions: LinkConditions) {
    this.#driver = driver;
    this.#conditions = conditions;
  }

  /** Resolves once a group was compared with a peer and its access level is known, or there is no peer. */
  async synced(group: Group, signal: AbortSignal | undefined): Promise<void> {
    const driver = this.#driver;
    if (driver.options.transport === undefined) return;
    const hasSource = (): boolean => this.expectsLink() || this.peers((peer) => peer.replicates(group)).length > 0;
    const [{ pipeline }, { subscriptions }] = [driver.core, driver];
    const isWithheld = (): boolean => !group.isCompared && pipeline.withholds(group);
    // A group below a selected prefix arrives before its level.
    while (group.isCompared ? this.#conditions.expectsLevel(group.key) : hasSource()) {
      driver.checkOpen();
      // Its replicas were closed, so no peer sends it any more.
      if (group.handles === 0 && !driver.core.selection.replicates(group.key)) return;
      this.#conditions.checkServed(group);
      if (!group.isCompared) driver.core.prioritize(group);
      if (isWithheld()) await this.#awaitStorage(group, signal);
      else
        await this.wait(signal, (wake) => [
          subscriptions.watchMoves(group, wake),
          subscriptions.watchAccess(group, wake),
          ...(pipeline.failure === undefined ? [] : [subscriptions.ticks.add(() => isWithheld() && wake())]),
        ]);
    }
  }

  /**
   * A member cannot ask about a group with events that it has failed to store, because its request would confirm them. Rejects
   * with `STORAGE_FAILED`, unless an earlier request completes the comparison, or one more commit succeeds.
   */
  async #awaitStorage(group: Group, signal: AbortSignal | undefined): Promise<void> {
    const driver = this.#driver;
    const begin = (done: () => void): (() => void) => driver.subscriptions.watchMoves(group, () => done());
    await waitFor({ environment: driver, timeoutMs: UNSTORED_MS, signal, begin });
    if (!group.isCompared) await abortable(driver.settled(), signal);
  }

  /** The linked peers that pass a test, and those that have not said yet what they replicate. */
  peers(test: (peer: Peer) => boolean): Peer[] {
    return [...this.#driver.core.peers.values()].filter((peer) => peer.hello === undefined || test(peer));
  }

  /** A pairing has succeeded, and its link is yet to come. */
  paired(): void {
    if (this.#driver.core.peers.size > 0) return;
    this.#pairedAt = performance.now();
    const stop = this.#driver.subscriptions.peers.add(() => {
      this.#pairedAt = -Infinity;
      stop();
    });
  }

  expectsLink(): boolean {
    const now = performance.now();
    const isStarting = now - this.#startedAt < ALONE_AFTER_MS || now - this.#pairedAt < AFTER_PAIRING_MS;
    const { options, interruptions } = this.#driver;
    return (
      isStarting || options.transport?.isConnecting === true || interruptions.isRecent || this.#conditions.expectsLink()
    );
  }

  /** Resolves at a change of the links, or at an event that `subscribe` has subscribed to. */
  wait(signal: AbortSignal | undefined, subscribe: (wake: () => void) => (() => void)[]): Promise<void> {
    const begin = (done: () => void): (() => void) => {
      const wake = (): void => done();
      if (this.#waiting.size === 0) this.#watchLinks();
      const stops = [this.#waiting.add(wake), ...subscribe(wake)];
      return () => {
        for (const stop of stops) stop();
        if (this.#waiting.size === 0) this.#stopWatching();
      };
    };
    return waitFor({ environment: this.#driver, signal, begin });
  }

  #watchLinks(): void {
    const driver = this.#driver;
    const stateOfLinks = (): string => {
      const peers = [...driver.core.peers.values()].map((peer) => [peer.id, !peer.hello, peer.selections.size]);
      const isFailing = driver.core.pipeline.failure !== undefined;
      return [this.expectsLink(), this.#conditions.servingState(), peers, isFailing].join();
    };
    let state = stateOfLinks();
    const stop = driver.subscriptions.ticks.add(() => {
      const former = state;
      state = stateOfLinks();
      if (state !== former) for (const wake of this.#waiting) wake();
    });
    driver.keepAlive(true);
    this.#stopWatching = () => {
      stop();
      driver.keepAlive(false);
    };
  }
}
