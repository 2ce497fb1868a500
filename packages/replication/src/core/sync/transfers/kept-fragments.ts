import type { Peer } from "../../peers/peer.ts";
import { BudgetMap } from "../../budget-map.ts";
import { KEPT_MS } from "./kept-messages.ts";
import { reservedBytes } from "../../wire/frames.ts";
import { PartialMessages } from "./partial-messages.ts";

/**
 * What a member has received of the large messages whose link broke. Nothing of a write is decoded before its last fragment, so it is
 * checked against the permissions of the link that completes it.
 */
export class KeptFragments {
  /** By peer. */
  readonly kept: BudgetMap<PartialMessages> = new BudgetMap();

  get keptBytes(): number {
    return this.kept.bytes;
  }

  /** Call on a new link, before the peer has a reason to send one of the messages again. */
  offer(peer: Peer, now: number): void {
    this.kept.get(peer.id)?.linkUp(peer, now);
  }

  /** Call before a fragment is added. */
  onFragment(peer: Peer, id: number): void {
    const parts = this.kept.get(peer.id);
    if (parts === undefined) return;
    parts.onFragment(peer, id);
    this.kept.resize(peer.id, bytesOf(parts));
  }

  /** The peer's link has ended. */
  left(peer: Peer, now: number): void {
    if (peer.reassembly.fragments === 0) return;
    const parts = this.kept.take(peer.id) ?? new PartialMessages();
    parts.linkDown(peer);
    const bytes = bytesOf(parts);
    if (bytes > 0) this.kept.set(peer.id, parts, bytes, now + KEPT_MS);
  }
}

/** The memory that the messages may use. */
function bytesOf({ parts }: PartialMessages): number {
  let bytes = 0;
  for (const part of parts.values()) bytes += reservedBytes(part);
  return bytes;
}
