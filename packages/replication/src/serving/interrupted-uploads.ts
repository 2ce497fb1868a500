import type { Peer } from "../core/peers/peer.ts";
import { BudgetMap } from "./budget-map.ts";
import { KEPT_MS } from "./downloads.ts";
import { reservedBytes } from "../core/wire/frames.ts";
import { PartialMessages } from "../client/common/partial-messages.ts";

/**
 * A server's part of the large writes whose link broke. Nothing of a write is decoded before its last fragment, so it is
 * checked against the permissions of the link that completes it.
 */
export class InterruptedUploads {
  /** By client. */
  readonly kept: BudgetMap<PartialMessages> = new BudgetMap();

  get keptBytes(): number {
    return this.kept.bytes;
  }

  /** The client has announced its features. It sends no write before the answer to its credential, which comes later. */
  offer(client: Peer, now: number): void {
    this.kept.get(client.id)?.linkUp(client, now);
  }

  /** Call before a fragment is added. */
  onFragment(client: Peer, id: number): void {
    const parts = this.kept.get(client.id);
    if (parts === undefined) return;
    parts.onFragment(client, id);
    this.kept.resize(client.id, bytesOf(parts));
  }

  /** The client's link has ended. */
  left(client: Peer, now: number): void {
    if (client.reassembly.fragments === 0) return;
    const parts = this.kept.take(client.id) ?? new PartialMessages();
    parts.linkDown(client);
    const bytes = bytesOf(parts);
    if (bytes > 0) this.kept.set(client.id, parts, bytes, now + KEPT_MS);
  }
}

/** The memory that the messages may use. */
function bytesOf({ parts }: PartialMessages): number {
  let bytes = 0;
  for (const part of parts.values()) bytes += reservedBytes(part);
  return bytes;
}
