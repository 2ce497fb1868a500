// Announces the deletions that no comparison between two members would find, because one of them selects groups.
import type { Group } from "../../directory/group.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import type { AntiEntropy } from "../anti-entropy.ts";

export class UncomparedDeletions {
  readonly #core: CoreEnvironment;
  readonly #antiEntropy: AntiEntropy;

  constructor(core: CoreEnvironment, antiEntropy: AntiEntropy) {
    this.#core = core;
    this.#antiEntropy = antiEntropy;
  }

  /** A member that selects compares no closed groups, so nothing else would bring a deletion made without a link. */
  greet(peer: Peer): void {
    const { groups, selection } = this.#core;
    if (!selection.isPartial) return;
    for (const key of groups.keys()) {
      const isCompared = peer.features.has("tombstones") && selection.selections.isBelowPrefix(key);
      if (!isCompared) this.#tellIfDeleted(peer, key);
    }
  }

  /** A peer has selected a group or a prefix. Without the feature `tombstones`, it compares only living groups. */
  selected(peer: Peer, selection: string): void {
    if (peer.features.has("tombstones")) return;
    if (!peer.selections.prefixes.has(selection)) return this.#tellIfDeleted(peer, selection);
    const { groups } = this.#core;
    for (let key = groups.nextKey(selection, ""); key !== undefined; key = groups.nextKey(selection, key))
      this.#tellIfDeleted(peer, key);
  }

  /** A peer has named a group that was unknown here. */
  added(group: Group): void {
    if (group.phase !== "deleted") return;
    for (const peer of this.#core.peers.of(group)) {
      const isSelection = peer.isPartial || this.#core.selection.isPartial;
      if (isSelection && !peer.features.has("tombstones")) this.#antiEntropy.tell(peer, group, "tell");
    }
  }

  #tellIfDeleted(peer: Peer, key: string): void {
    const view = this.#core.groups.view(key);
    const group = view?.phase === "deleted" && peer.replicates(view) ? this.#core.groups.get(key) : undefined;
    if (group !== undefined) this.#antiEntropy.tell(peer, group, "tell");
  }
}
