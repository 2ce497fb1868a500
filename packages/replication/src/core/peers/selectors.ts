import { groupKeyPrefixes } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import type { Group } from "../directory/group.ts";
import type { Peer } from "./peer.ts";

/** Which members and clients have selected which groups. */
export class Selectors {
  readonly #selecting = new Map<string, Set<Peer>>();
  /** How many selections of all peers are prefixes. */
  #prefixes = 0;

  /** Adds those whose selections cover a group: those of `among`, or else all that may hear of it. */
  addTo(peers: Peer[], group: Pick<Group, "key" | "domain">, among?: ReadonlyMap<PeerId, Peer>): void {
    if (this.#selecting.size === 0) return;
    const { key } = group;
    const counts = (peer: Peer): boolean =>
      among === undefined ? peer.replicates(group) : among.get(peer.id) === peer;
    if (this.#prefixes === 0) return this.#selecting.get(key)?.forEach((peer) => counts(peer) && peers.push(peer));
    const selecting = new Set<Peer>();
    for (const selection of groupKeyPrefixes(key)) {
      for (const peer of this.#selecting.get(selection) ?? []) if (counts(peer)) selecting.add(peer);
    }
    for (const peer of selecting) peers.push(peer);
  }

  /** Whether some peer has selected this very group. */
  isSelected(key: string): boolean {
    return this.#selecting.has(key);
  }

  /** Ends all selections of a member or a client. */
  deselect(peer: Peer | undefined): void {
    if (peer === undefined) return;
    for (const selection of peer.selections) this.select(peer, selection, false);
  }

  /** A peer replicates the groups of a selection, or does not any more. Throws `StorageError` for what is no selection. */
  select(peer: Peer, selection: string, isSelected: boolean): void {
    const others = this.#selecting.get(selection) ?? new Set();
    const before = peer.selections.prefixes.size;
    if (isSelected) {
      peer.selections.add(selection);
      this.#selecting.set(selection, others.add(peer));
    } else if (peer.selections.delete(selection) && others.delete(peer) && others.size === 0) {
      this.#selecting.delete(selection);
    }
    this.#prefixes += peer.selections.prefixes.size - before;
  }
}
