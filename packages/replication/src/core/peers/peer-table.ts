import type { PeerId } from "../../transport.ts";
import type { Group } from "../directory/group.ts";
import type { Broadcast, Presence } from "../wire/messages.ts";
import type { Peer } from "./peer.ts";
import type { Topic } from "./relay.ts";
import type { Selectors } from "./selectors.ts";

/** The linked peers, and which of them replicate a group: every sender asks here. */
export class PeerTable {
  readonly #members = new Map<PeerId, Peer>();
  /** Of a member. A client's server selects nothing. */
  declare selectors?: Selectors;
  /** Of a member: whether it passes on presence and broadcasts of a group that it does not know. */
  declare passesOn?: (key: string) => boolean;
  /** Of a member, too: takes the place of the function `relay`. */
  declare relay?: (group: Topic, message: Presence | Broadcast, from?: Peer, isRepeat?: boolean) => number;
  /** Gets each presence and broadcast message that is passed on, for the other servers of a fleet. */
  declare onRelay?: (message: Presence | Broadcast, from: Peer | undefined) => void;

  /** Nodes that replicate as this one does. */
  get members(): ReadonlyMap<PeerId, Peer> {
    return this.#members;
  }

  /** The members that replicate a group: only they count as replicas, and are asked for anything. */
  of(group: Pick<Group, "key" | "domain">): Peer[] {
    return this.#find(group, this.#members);
  }

  /** All who hear of a group: these members, and the clients that have selected it and may read it. */
  audience(group: Pick<Group, "key" | "domain">): Peer[] {
    return this.#find(group);
  }

  #find(group: Pick<Group, "key" | "domain">, among?: ReadonlyMap<PeerId, Peer>): Peer[] {
    const peers: Peer[] = [];
    for (const peer of this.#members.values()) if (peer.isInterestedIn(group.domain)) peers.push(peer);
    this.selectors?.addTo(peers, group, among);
    return peers;
  }

  /** Another link to the same peer takes the place of the one before. */
  add(peer: Peer): void {
    this.selectors?.deselect(this.#members.get(peer.id));
    this.#members.set(peer.id, peer);
  }

  remove(peer: Peer): void {
    this.selectors?.deselect(peer);
    this.#members.delete(peer.id);
  }
}
