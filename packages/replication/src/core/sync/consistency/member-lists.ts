// What a member must know of its peers when it waits for their lists. A client's server has every domain, and always answers.
import type { Peer } from "../../peers/peer.ts";
import { SELECTION } from "../sections.ts";

export interface MemberLists {
  /** Whether a peer has no groups of a domain. `asksAll`: one that selects groups is asked, too. */
  lacks(peer: Peer, domain: string, asksAll: boolean): boolean;
  /** Whether a peer may never answer what this node has selected. */
  mayIgnore(peer: Peer): boolean;
  /** A peer has answered the fence behind a request for its list of a section. */
  fenced(peer: Peer, section: string): void;
}

/** @param isPartial whether this node selects groups */
export function memberLists(isPartial: boolean): MemberLists {
  return {
    lacks: (peer, domain, asksAll) => !(asksAll && peer.isPartial) && !peer.isInterestedIn(domain),
    // A peer of the first release never answers a selection. One that announces features does, however late.
    mayIgnore: (peer) => isPartial && !peer.knowsSelections && peer.features.size === 0,
    fenced({ isPartial: selects, selections, features, progress }, section) {
      // A peer that has selected nothing sends no list, nor does a released member while it has no group of the domain.
      const mayPassOver = selects ? selections.size === 0 : section !== SELECTION && !features.has("vouching");
      if (mayPassOver && !progress.of(section).isListed) progress.compared(section);
    },
  };
}
