// Remembers which domains were equal on the members whose links have ended.
import type { Digest } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import { equalDigest } from "../group/digest.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import type { KnownMembers } from "./known-members.ts";

export class DepartedPeers {
  readonly #core: CoreEnvironment;
  readonly #known: KnownMembers;
  /** By member and domain, the last sum that was equal. A sum covers only stored events. */
  readonly #sums = new Map<PeerId, ReadonlyMap<string, Digest>>();

  constructor(core: CoreEnvironment, known: KnownMembers) {
    this.#core = core;
    this.#known = known;
  }

  add(peer: Peer): void {
    if (!peer.isPartial && !peer.isTransient) this.#sums.set(peer.id, this.#stableSums(peer));
    for (const id of this.#sums.keys()) if (!this.#known.ids.has(id)) this.#sums.delete(id);
  }

  /** The link may have ended with a power cut, and a peer that does not sync all has then lost what it has confirmed. */
  #stableSums(peer: Peer): ReadonlyMap<string, Digest> {
    const sums = peer.progress.equalSums();
    return peer.syncsAll === true ? sums : new Map([...sums].filter(([domain]) => !this.#core.canSync([domain])));
  }

  /** It may have returned with less. */
  returned({ id }: Peer): void {
    this.#sums.delete(id);
  }

  /** The members without a link that have confirmed a domain exactly as it is now. Those that are gone do not count. */
  holdersOf(domain: string): PeerId[] {
    const { groups } = this.#core;
    const index = groups.sums?.indexes.get(domain);
    if (index === undefined || !groups.knowsDigests(index)) return [];
    return [...this.#known.ids].filter((id) => {
      const sum = this.#sums.get(id)?.get(domain);
      return sum !== undefined && equalDigest(sum, index.sum().digest);
    });
  }
}
