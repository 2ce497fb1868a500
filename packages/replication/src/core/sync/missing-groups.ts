import type { CoreEnvironment } from "../peers/core-environment.ts";
import { groupHash } from "../group/digest.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { Peer } from "../peers/peer.ts";
import type { PeerRequests } from "../peers/peer-requests.ts";
import { hasTimedOut, requestsMax } from "./requests.ts";
import type { Section } from "../directory/section.ts";

/** Fewer requests than this are not sent on their own while others are open. */
const REQUESTS_MIN = 64;
/** Most hashes remembered of one peer, some 50 bytes each. The next comparison finds the others. */
export const LISTED_MAX: number = 2 ** 18;

/**
 * Requests groups that peers have listed and this node does not know. Only their hashes are known, which is enough: the
 * peer sends small groups at once and the version vectors of larger ones, which `requests.ts` then requests. Each group
 * is requested from one peer at a time, and the number of open requests is bounded, so a new node receives its groups
 * from all peers in parallel.
 */
export class MissingGroups {
  /** Timed-out requests were sent again; see `work-stealing.ts`. */
  declare onTick: ((now: number) => void) | undefined;
  readonly #core: CoreEnvironment;
  readonly #compare: (peer: Peer) => void;

  /** @param compare begins another comparison with a peer */
  constructor(core: CoreEnvironment, compare: (peer: Peer) => void) {
    this.#core = core;
    this.#compare = compare;
  }

  /** A peer has groups of a section with these hashes, and this node has none. */
  listed(peer: Peer, { covers }: Pick<Section, "covers">, hashes: Iterable<number>): void {
    const { requests } = peer;
    for (const hash of hashes) {
      if (requests.probed.has(hash)) peer.progress.hasLeftToProbe = true;
      if (requests.wanted.has(hash) || requests.refused.has(hash) || requests.probed.has(hash)) continue;
      if (requests.listed.size < LISTED_MAX) requests.listed.set(hash, covers);
      else requests.hasSkipped = true;
    }
    this.#fill(peer);
  }

  /** A peer has sent its version vector of a group: if the group was requested, that completes the response. */
  answered(peer: Peer, key: string): void {
    const { wanted } = peer.requests;
    if (wanted.size > 0 && wanted.delete(groupHash(key))) this.#fillAll();
  }

  /** The link to a peer is lost: what it was asked for is requested from others. */
  left(): void {
    this.#fillAll();
  }

  /**
   * Drops requests that have timed out (the next comparison finds those groups again), and moves requests from slow
   * peers to idle ones.
   */
  tick(): void {
    const now = this.#core.now();
    for (const { requests, progress } of this.#core.peers.members.values()) {
      for (const [hash, at] of requests.wanted) {
        if (!hasTimedOut(requests, at, now)) continue;
        requests.wanted.delete(hash);
        progress.lost();
      }
    }
    this.#fillAll();
    this.onTick?.(now);
  }

  #fillAll(): void {
    for (const peer of this.#core.peers.members.values()) this.#fill(peer);
  }

  /**
   * Requests as many groups from a peer as its limit allows. Once all have arrived, compares the skipped ones again.
   */
  #fill(peer: Peer): void {
    const { requests } = peer;
    if (requests.listed.size > 0) this.want(peer, this.#next(requests));
    if (requests.listed.size > 0 || requests.wanted.size > 0 || !requests.hasSkipped) return;
    requests.hasSkipped = false;
    peer.progress.lost();
    this.#compare(peer);
  }

  /** The hashes to request from a peer now. */
  #next(requests: PeerRequests): number[] {
    const hashes: number[] = [];
    const room = this.#core.room();
    if (room === 0) {
      requests.listed.clear();
      requests.hasOverflowed = true;
    }
    const wantedOfAll = Array.from(this.#core.peers.members.values(), (peer) => peer.requests.wanted);
    const left = wantedOfAll.reduce((rest, { size }) => rest - size, room);
    const places = Math.min(requestsMax(wantedOfAll.length) - requests.open, left);
    if (places < REQUESTS_MIN && requests.wanted.size > 0) return hashes;
    for (let looks = requests.listed.size; looks > 0 && hashes.length < places; looks--) {
      const [hash, covers] = requests.nextListed() ?? [];
      if (hash === undefined || covers === undefined) break;
      if (this.#core.groups.withHash(hash).some(covers)) this.#skip(requests, hash);
      else if (!wantedOfAll.some((wanted) => wanted.has(hash)) && !requests.probed.has(hash)) hashes.push(hash);
    }
    return hashes;
  }

  /** Another peer has sent the group, but perhaps not everything that this one has. */
  #skip(requests: PeerRequests, hash: number): void {
    requests.listed.delete(hash);
    requests.hasSkipped = true;
  }

  want(peer: Peer, hashes: readonly number[]): void {
    if (hashes.length === 0) return;
    const now = this.#core.now();
    for (const hash of hashes) {
      peer.requests.listed.delete(hash);
      peer.requests.wanted.set(hash, now);
    }
    peer.post(encodeMessage({ kind: "want", hashes }));
  }
}
