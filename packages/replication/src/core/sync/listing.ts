// Finds out which groups the peers have in a domain, or of what this node has selected.
import { encodeGroupId } from "@coppice/storage";
import { backoffMs } from "@coppice/storage/basics";
import { ReplicationError } from "../../error.ts";
import type { Peer } from "../peers/peer.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import type { MemberLists } from "./consistency/member-lists.ts";
import { NO_POINT } from "./consistency/member-reads.ts";
import { SELECTION } from "./sections.ts";

const RETRY_MS = [2000, 30_000] as const;
/** After so many repeated lists, the peer is taken to be unable to read the groups that are still missing. */
const RETRIES_MAX = 3;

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

  /**
   * Whether a peer's list has arrived, and the groups in it are known here. Otherwise queues the request, if it is due. Groups
   * that the peer does not send are left out, or with `needsAll` throw `NOT_REPLICATED`.
   */
  advance(peer: Peer, now: number, needsAll: boolean, lists: MemberLists | undefined): boolean {
    if (this.#listed.has(peer)) return true;
    if (!peer.hello || peer.unanswered.has(this.#prefix)) return false;
    const request = this.#requests.get(peer);
    const { progress } = peer;
    const section = peer.isPartial ? SELECTION : this.#section;
    const isFenced = request && !progress.fences.has(request.fence);
    if (isFenced) lists?.fenced(peer, section);
    if (isFenced && !progress.open.some(([name]) => name === section)) {
      if (isFetchingFrom(peer)) {
        // A request for a listed group may still time out, and then the list is needed again.
        if (request.retries < RETRIES_MAX) return false;
        if (needsAll) throw new ReplicationError("NOT_REPLICATED", `${peer.id} does not send a group that it lists`);
      }
      this.#listed.add(peer);
      return true;
    }
    if (request && now < request.retryAt) return false;
    const retries = (request?.retries ?? -1) + 1;
    // An id that is a string is below no selected prefix.
    const fence = request?.fence ?? encodeGroupId(`~fence${++progress.lastFence}`);
    this.#requests.set(peer, { retries, retryAt: now + backoffMs(retries, ...RETRY_MS, 1), fence });
    progress.of(section).isCompared = false;
    peer.post(encodeMessage({ kind: "more", domain: section, version: 0, from: 0, upto: 0 }));
    if (isFenced) return false;
    progress.fences.add(fence);
    peer.post(encodeMessage({ ...NO_POINT, key: fence }));
    return false;
  }
}

/** Whether groups that a peer has listed, and that are not known here, are still on their way. */
export function isFetchingFrom({ requests }: Peer): boolean {
  return requests.listed.size + requests.wanted.size > 0;
}
