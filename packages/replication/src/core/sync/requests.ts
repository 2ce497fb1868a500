import type { VersionVector } from "@coppice/crdt";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Group } from "../directory/group.ts";
import type { Peer } from "../peers/peer.ts";
import type { PeerRequests } from "../peers/peer-requests.ts";
import { groupKeyIn } from "../wire/subjects.ts";

/** Most open requests to one peer. Further groups that it offers wait, or are requested from another peer. */
export const REQUESTS_MAX = 256;
/** The same with a single peer: there is nobody to share the requests with, and waiting would cost round trips. */
const REQUESTS_MAX_ALONE = 4096;
/**
 * Retry timeout: a request is repeated when the peer sends no part of any response for this long. A request that
 * brought nothing is repeated after the same time.
 */
export const RETRY_TIMEOUT_MS = 1000;
/** A request is repeated after this time in any case, even while other responses arrive. */
const RESPONSE_TIMEOUT_MS = 60_000;
/** With more open requests than this, one that a reader waits for is sent again, to be answered first. */
const PRIORITIZE_ABOVE = 32;
/** Offers examined each time a request may be sent. */
const LOOKS_MAX = 32;

/** How many requests may be open to one peer, given the number of peers. */
export function requestsMax(peers: number): number {
  return peers > 1 ? REQUESTS_MAX : REQUESTS_MAX_ALONE;
}

/** Whether a request sent at `askedAt` has timed out. */
export function hasTimedOut({ progressAt }: PeerRequests, askedAt: number, now: number): boolean {
  const since = now - RETRY_TIMEOUT_MS;
  return askedAt <= since && (progressAt <= since || askedAt <= now - RESPONSE_TIMEOUT_MS);
}

/**
 * Chooses which peer to request missing content from. Often several peers offer the same group: it is requested from
 * one at a time, and from the next only what is still missing. The number of open requests to each peer is bounded, so
 * a new node receives its groups from all peers in parallel. A peer that learns that a group has arrived from elsewhere
 * cancels its own response.
 */
export class Requests {
  /** A peer has nothing to answer; see `work-stealing.ts`. */
  declare onIdle: ((peer: Peer, since: number) => void) | undefined;
  /** No response about a group is expected any more; see `work-stealing.ts`. */
  declare onEnded: ((key: string) => void) | undefined;
  /** A request got no response, and is not repeated unless a reader waits for it. */
  declare onTimedOut: ((key: string) => void) | undefined;
  readonly #core: CoreEnvironment;
  readonly #send: (peer: Peer, group: Group) => void;
  /** The peer whose response is expected, by group key. */
  readonly #sources = new Map<string, Peer>();
  /** Groups that a reader waits for. */
  readonly #awaited = new Set<Group>();

  /** @param send sends a peer the own version vector of a group, as a request for what is missing */
  constructor(core: CoreEnvironment, send: (peer: Peer, group: Group) => void) {
    this.#core = core;
    this.#send = send;
  }

  /** Sends a request at once, regardless of limits and other open requests. */
  ask(peer: Peer, group: Group): void {
    const { asked, rested, offers } = peer.requests;
    offers.delete(group.key);
    rested.delete(group.key);
    asked.set(group.key, this.#core.now());
    this.#sources.set(group.key, peer);
    this.#send(peer, group);
  }

  /**
   * A reader waits for a group: requests it if that has not been done. If it is one of many open requests, sends it
   * again, so that the peer answers it first.
   */
  prioritize(group: Group): void {
    this.#awaited.add(group);
    const source = this.#sources.get(group.key);
    if (source === undefined) return this.#askSomeone(group);
    const { asked, prioritized } = source.requests;
    if (asked.size <= PRIORITIZE_ABOVE || !asked.has(group.key) || prioritized.has(group.key)) return;
    prioritized.add(group.key);
    this.#send(source, group);
  }

  #askSomeone(group: Group): void {
    const { key } = group;
    for (const peer of this.#core.peers.of(group)) {
      if (peer.requests.deferred.has(key) || peer.requests.rested.has(key)) continue;
      return this.ask(peer, group);
    }
  }

  /** A peer has events of a group that are missing here: all of `vector`, if that is known. */
  offered(peer: Peer, group: Group, vector?: VersionVector): void {
    peer.requests.offers.set(group.key, vector);
    this.#take(peer, group);
  }

  /** A part of a response has arrived: the timeouts of the other requests start again. */
  progress(peer: Peer): void {
    peer.requests.progressAt = this.#core.now();
  }

  /** A response is complete. `isGood`: it brought something new, or this node now has everything that the peer has. */
  answered(peer: Peer, group: Pick<Group, "key">, isGood: boolean): void {
    peer.requests.prioritized.delete(group.key);
    if (peer.requests.asked.delete(group.key) && !isGood) peer.requests.rested.set(group.key, this.#core.now());
    this.#ended(peer, group.key);
    this.#fill(peer);
  }

  /** The link to a peer is lost: what it was asked for is requested from others. */
  left(peer: Peer): void {
    for (const key of peer.requests.asked.keys()) this.#ended(peer, key);
  }

  /** Ends requests that have timed out, moves requests from slow peers to idle ones, and repeats those that readers wait for. */
  tick(): void {
    const now = this.#core.now();
    const since = now - RETRY_TIMEOUT_MS;
    for (const peer of this.#core.peers.members.values()) {
      const { asked, prioritized, rested } = peer.requests;
      for (const [key, at] of rested) if (at <= since) rested.delete(key);
      for (const [key, at] of asked) {
        // Another peer would send the same large message over the same slow line.
        if (peer.isReceiving(now) || !hasTimedOut(peer.requests, at, now)) continue;
        peer.progress.lost();
        asked.delete(key);
        prioritized.delete(key);
        this.#ended(peer, key);
        this.onTimedOut?.(key);
      }
      this.#fill(peer);
      if (peer.requests.open === 0) this.onIdle?.(peer, since);
    }
    for (const group of this.#awaited) {
      if (group.isCompared || group.handles === 0) this.#awaited.delete(group);
      else this.prioritize(group);
    }
  }

  /** The peer from which a group was requested last. */
  sourceOf(key: string): Peer | undefined {
    return this.#sources.get(key);
  }

  /** No response is expected from a peer any more: the group may be requested from another one. */
  #ended(peer: Peer, key: string): void {
    if (this.#sources.get(key) !== peer) return;
    this.#sources.delete(key);
    this.onEnded?.(key);
  }

  /** Requests what a peer offers, as long as the number of open requests allows. */
  #fill(peer: Peer): void {
    const { offers } = peer.requests;
    let looks = 0;
    for (const [key, vector] of offers) {
      if (peer.requests.open >= requestsMax(this.#core.peers.members.size) || ++looks > LOOKS_MAX) return;
      const group = this.#core.groups.get(key);
      // An offer that must wait goes to the end, so that the others are examined too.
      offers.delete(key);
      if (group === undefined) continue;
      offers.set(key, vector);
      this.#take(peer, group);
    }
  }

  /** Requests what a peer offers, unless it has arrived meanwhile or must wait. */
  #take(peer: Peer, group: Group): void {
    const { key } = group;
    const { asked, rested, offers, deferred } = peer.requests;
    const vector = offers.get(key);
    const hasArrived = vector !== undefined && group.vector.includes(vector);
    // A deferred group exceeds the peer's rate limit, and is requested again later.
    if (hasArrived || deferred.has(key) || asked.has(key) || rested.has(key)) return void offers.delete(key);
    if (peer.requests.open < requestsMax(this.#core.peers.members.size) && !this.isExpected(key, peer))
      this.ask(peer, group);
  }

  /** Whether content of a group may be in transit, so that a request to `peer` would bring a second copy. */
  isExpected(key: string, peer: Peer): boolean {
    const source = this.#sources.get(key);
    return (source !== undefined && this.#core.peers.members.get(source.id) === source) || this.isArriving(key, peer);
  }

  /** Whether another peer is sending a large message of a group. A second copy would often share a slow line with the first. */
  isArriving(key: string, beside: Peer): boolean {
    for (const peer of this.#core.peers.members.values()) {
      const head = peer === beside ? undefined : peer.reassembly.whole?.peek();
      if (head !== undefined && peer.isReceiving(this.#core.now()) && groupKeyIn(head) === key) return true;
    }
    return false;
  }
}
