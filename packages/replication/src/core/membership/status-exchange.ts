// Keeps the linked members informed of this member's status.
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import { SECTIONS_MAX } from "../peers/peer-progress.ts";
import { isQuiet } from "../peers/quiet-links.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import type { Status } from "../wire/messages.ts";

type OwnStatus = Omit<Status, "kind" | "isQuestion" | "domains">;

/** A status follows each hello. */
export class StatusExchange {
  readonly #core: CoreEnvironment;
  readonly #own: () => OwnStatus;
  readonly #told = new WeakMap<Peer, string>();

  constructor(core: CoreEnvironment, own: () => OwnStatus) {
    this.#core = core;
    this.#own = own;
  }

  tell(peer: Peer, isQuestion = false): void {
    const own = this.#own();
    const indexes = [...(this.#core.groups.sums?.indexes.values() ?? [])].slice(0, SECTIONS_MAX);
    const domains = indexes.map((index) => [index.name, index.sum().groups] as const);
    this.#told.set(peer, JSON.stringify(own));
    // A node stays new while all its peers select groups, and those have no better source to wait for.
    const phase = own.phase === "new" && peer.isPartial ? "member" : own.phase;
    peer.post(encodeAnyMessage({ kind: "status", isQuestion, ...own, phase, domains }));
  }

  tellChange(): void {
    const { members } = this.#core.peers;
    const text = members.size === 0 ? "" : JSON.stringify(this.#own());
    for (const peer of members.values())
      if (peer.status !== undefined && this.#told.get(peer) !== text) this.tell(peer);
  }

  /** A change may have been lost, so the two sides repeat themselves for as long as one may be waiting for the other. */
  beat(): void {
    const own = this.#own();
    for (const peer of this.#core.peers.members.values()) {
      if (peer.status === undefined || peer.isPartial || peer.isBlocked || isQuiet(peer)) continue;
      if (!isSettled(own) || !isSettled(peer.status)) this.tell(peer, true);
    }
  }
}

function isSettled({ phase, storage }: OwnStatus): boolean {
  return phase === "member" && storage === "sound";
}
