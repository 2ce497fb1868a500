import type { Peer } from "../core/peers/peer.ts";
import type { LinkEnd } from "../transport.ts";

const RESUMES_WITHIN_MS = 15_000;

/** After a link has broken during a download, a node does not count as alone for a while: its copy is likely to be incomplete. */
export class Interruptions {
  #until = 0;

  get isRecent(): boolean {
    return performance.now() < this.#until;
  }

  /** Call when the link to a peer has ended. */
  add(peer: Peer, reason: LinkEnd): void {
    // This client is not offline: that server, or another, is yet to answer.
    if (peer.lacksData === true) this.#until = performance.now() + RESUMES_WITHIN_MS;
    if (reason !== "reset") return;
    // Links that break before they deliver anything must not extend the wait for ever.
    const hasDelivered = Number.isFinite(peer.requests.progressAt);
    if (peer.isAwaited && (hasDelivered || !this.isRecent)) this.#until = performance.now() + RESUMES_WITHIN_MS;
  }
}
