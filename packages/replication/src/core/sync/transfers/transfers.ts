// Lets the large messages between a member and its peers or clients continue on the next link.
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import { KeptFragments } from "./kept-fragments.ts";
import { KeptMessages } from "./kept-messages.ts";

/**
 * When a link breaks, the receiver keeps the fragments that it has, and the sender keeps the message. On the next link, the
 * receiver names its fragments in the message `resume`, and the sender omits them.
 */
export class Transfers {
  readonly outgoing: KeptMessages;
  readonly incoming: KeptFragments = new KeptFragments();
  readonly #core: CoreEnvironment;

  constructor(core: CoreEnvironment, random: () => number) {
    this.#core = core;
    this.outgoing = new KeptMessages(core, random);
  }

  /** A link has ended. */
  left(peer: Peer): void {
    this.outgoing.left(peer);
    this.incoming.left(peer, this.#core.now());
    this.expire();
  }

  /** Both directions share one limit. An outgoing message has priority, since it may never be encoded in the same way again. */
  expire(): void {
    const [{ resumeBytesMax }, now] = [this.#core.limits, this.#core.now()];
    this.outgoing.kept.trim(resumeBytesMax, now);
    this.incoming.kept.trim(resumeBytesMax - this.outgoing.keptBytes, now);
  }
}
