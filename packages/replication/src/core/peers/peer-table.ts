import { groupKeyPrefixes } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import type { Group } from "../directory/group.ts";
import type { Broadcast, Presence } from "../wire/messages.ts";
import type { Peer } from "./peer.ts";

/** The linked peers, and which of them replicate a group: every sender asks here. */
export class PeerTable {
  readonly #members = new Map<PeerId, Peer>();
  /** Who selected what. */
  readonly #selecting = new Map<string, Set<Peer>>();
  /** How many selections of all peers are prefixes. */
  #prefixes = 0;
  /** Gets each presence and broadcast message that is passed on, for the other servers of a fleet. */
  declare onRelay?: (message: Presence | Broadcast, from: Peer | undefined) => void;

  /** Nodes that replicate as this one does. */
  get members(): ReadonlyMap<PeerId, Peer> {
    return this.#members;
  }

  /** The members that replicate a group: only they count as replicas, and are asked for anything. */
  of(group: Pick<Group, "key" | "domain">): Peer[] {
    return this.#find(group, (peer) => this.#members.get(peer.id) === peer);
  }

  /** All who hear of a group: these members, and the clients that have selected it and may read it. */
  audience(group: Pick<Group, "key" | "domain">): Peer[] {
    return this.#find(group, (peer) => peer.replicates(group));
  }

  #find({ key, domain }: Pick<Group, "key" | "domain">, counts: (selecting: Peer) => boolean): Peer[] {
    const peers: Peer[] = [];
    for (const peer of this.#members.values()) if (peer.isInterestedIn(domain)) peers.push(peer);
    if (this.#selecting.size === 0) return peers;
    if (this.#prefixes === 0) {
      this.#selecting.get(key)?.forEach((peer) => counts(peer) && peers.push(peer));
      return peers;
    }
    const selecting = new Set<Peer>();
    for (const selection of groupKeyPrefixes(key)) {
      for (const peer of this.#selecting.get(selection) ?? []) if (counts(peer)) selecting.add(peer);
    }
    return [...peers, ...selecting];
  }

  /** Whether some peer has selected this very group. */
  isSelected(key: string): boolean {
    return this.#selecting.has(key);
  }

  /** Another link to the same peer takes the place of the one before. */
  add(peer: Peer): void {
    const former = this.#members.get(peer.id);
    if (former !== undefined) this.deselect(former);
    this.#members.set(peer.id, peer);
  }

  remove(peer: Peer): void {
    this.deselect(peer);
    this.#members.delete(peer.id);
  }

  /** Ends all selections of a member or a client. */
  deselect(peer: Peer): void {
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
