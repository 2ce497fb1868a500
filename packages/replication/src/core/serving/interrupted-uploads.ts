import type { PeerId } from "../../transport.ts";
import type { Peer } from "../peers/peer.ts";
import { KEPT_MS } from "./downloads.ts";
import { PartialMessages } from "../wire/partial-messages.ts";

/**
 * A server's part of the large writes whose link broke. Nothing of a write is decoded before its last fragment, so it is
 * checked against the permissions of the link that completes it.
 */
export class InterruptedUploads {
  readonly #now: () => number;
  /** By client, oldest first. */
  readonly #kept = new Map<PeerId, { readonly parts: PartialMessages; readonly until: number }>();
  #keptBytes = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get keptBytes(): number {
    return this.#keptBytes;
  }

  /** The client has announced its features. It sends no write before the answer to its credential, which comes later. */
  offer(client: Peer): void {
    this.#kept.get(client.id)?.parts.linkUp(client, this.#now());
  }

  /** Call before a fragment is added. */
  onFragment(client: Peer, id: number): void {
    const parts = this.#kept.get(client.id)?.parts;
    if (parts === undefined) return;
    this.#keptBytes -= parts.bytes;
    parts.onFragment(client, id);
    this.#keptBytes += parts.bytes;
  }

  /** The client's link has ended. */
  left(client: Peer): void {
    if (client.reassembly.fragments === 0) return;
    const parts = this.#take(client.id) ?? new PartialMessages();
    parts.linkDown(client);
    if (parts.bytes === 0) return;
    this.#kept.set(client.id, { parts, until: this.#now() + KEPT_MS });
    this.#keptBytes += parts.bytes;
  }

  /** Drops the oldest while they are too old or exceed the limit. */
  expire(bytesMax: number): void {
    for (const [client, { until }] of this.#kept) {
      if (until > this.#now() && this.#keptBytes <= bytesMax) return;
      this.#take(client);
    }
  }

  #take(client: PeerId): PartialMessages | undefined {
    const parts = this.#kept.get(client)?.parts;
    this.#kept.delete(client);
    this.#keptBytes -= parts?.bytes ?? 0;
    return parts;
  }
}
