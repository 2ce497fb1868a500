// Finds out which groups the peers have in a domain, or of what this node has selected.
import { encodeGroupId } from "@coppice/storage";
import { backoffMs } from "@coppice/storage/basics";
import type { Peer } from "../peers/peer.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import { NO_POINT } from "./member-reads.ts";
import { SELECTION } from "./sections.ts";

const RETRY_MS = [2000, 30_000] as const;

/**
 * Requests each peer's list of groups. A comparison would not do: only one side learns its result, and no message marks
 * its end.
 *
 * A list does not say which request it answers, and an earlier one may lack a group. So a fence follows the request: a
 * `point` question about a group that nobody has, which a member answers with `point`, and a server with `access`.
 */
export class Listing {
  readonly #section: string;
  readonly #prefix: string;
  readonly #requests = new Map<Peer, { readonly retries: number; readonly retryAt: number; readonly fence: string }>();
  readonly #listed = new Set<Peer>();

  /** @param domain undefined for a node that selects groups; it must have selected `prefix` */
  constructor(domain: string | undefined, prefix: string) {
    this.#section = domain ?? SELECTION;
    this.#prefix = prefix;
  }

  /** Whether a peer's list has arrived. Otherwise queues the request, if it is due. */
  advance(peer: Peer, now: number): boolean {
    if (this.#listed.has(peer)) return true;
    if (peer.hello === undefined || peer.unanswered.has(this.#prefix)) return false;
    const request = this.#requests.get(peer);
    const { progress } = peer;
    const isFenced = request !== undefined && !progress.fences.has(request.fence);
    if (isFenced && !progress.open.some(([name]) => name === this.#section)) {
      this.#listed.add(peer);
      return true;
    }
    if (request !== undefined && now < request.retryAt) return false;
    const retries = (request?.retries ?? -1) + 1;
    // An id that is a string is below no selected prefix.
    const fence = request?.fence ?? encodeGroupId(`~fence${++progress.lastFence}`);
    this.#requests.set(peer, { retries, retryAt: now + backoffMs(retries, ...RETRY_MS, 1), fence });
    progress.requested(this.#section);
    peer.post(encodeMessage({ kind: "more", domain: this.#section, version: 0, from: 0, upto: 0 }));
    if (isFenced) return false;
    progress.fences.add(fence);
    peer.post(encodeMessage({ ...NO_POINT, key: fence }));
    return false;
  }
}
