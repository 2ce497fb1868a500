// Bounds what the links of one account hold in memory together. The limits of a single link multiply by their number.
import type { Client, WaitingMessage } from "../../../clients/serving/client.ts";
import { reservedBytes } from "../../../core/wire/frames.ts";
import type { PeerId } from "../../../transport.ts";
import type { Account } from "./account.ts";
import { room } from "../../../node/heap/room.ts";
import type { Group } from "../../../core/directory/group.ts";

/** With the longest key, its level, and its entries in the indexes. */
const SELECTION_BYTES = 1024;
const PRESENCE_BYTES = 2048;
const MESSAGE_BYTES = 256;
/** Decoded version vectors and lists take this multiple of their bytes. */
const DECODED_FACTOR = 8;
/** A smaller state fits into the queue of a link. */
const LARGE_BYTES = 256 * 1024;
/** A snapshot is stored compressed, and its catalogue row has only that size. */
const COMPRESSION_MAX = 256;

/** A high estimate for a group that is not loaded. */
export function encodedBytes({ engine, stateBytes, journalBytes }: Group): number {
  return engine?.bytes ?? COMPRESSION_MAX * stateBytes + journalBytes;
}

export class LinkMemory {
  readonly #held = new Map<PeerId, { readonly account: Account; readonly bytes: number }>();
  readonly #sums = new WeakMap<Account, number>();
  readonly #downloads = new WeakMap<Account, Map<Client, number>>();
  readonly #isLinked: (client: Client) => boolean;

  constructor(isLinked: (client: Client) => boolean) {
    this.#isLinked = isLinked;
  }

  /** False if the link has grown beyond what the account's other links leave. */
  fits(account: Account, client: Client, held: readonly WaitingMessage[]): boolean {
    const counted = this.#held.get(client.id);
    const bytes = bytesOf(client, held);
    if (counted?.bytes === bytes && counted.account === account) return true;
    const former = counted?.bytes ?? 0;
    this.forget(client.id);
    if (!this.#isLinked(client)) return true;
    const others = this.#sums.get(account) ?? 0;
    this.#held.set(client.id, { account, bytes });
    this.#sums.set(account, others + bytes);
    // A single link has limits of its own, but these allow millions of presence states.
    const isAlone = others === 0 && presenceBytes(client) <= room.shareBytes;
    return bytes <= former || isAlone || others + bytes <= room.shareBytes;
  }

  forget(peer: PeerId): void {
    const held = this.#held.get(peer);
    this.#held.delete(peer);
    if (held !== undefined) this.#sums.set(held.account, (this.#sums.get(held.account) ?? 0) - held.bytes);
  }

  /** Whether a state of so many bytes may be encoded for a link now. It then counts until the link has taken it. */
  mayDownload(account: Account, client: Client, bytes: number): boolean {
    if (bytes < LARGE_BYTES) return true;
    const downloads = this.#downloads.get(account) ?? new Map<Client, number>();
    let others = 0;
    for (const [other, size] of downloads) {
      const isDone = other.hasRoom && other.responses.reading.size === 0;
      if (isDone || !this.#isLinked(other)) downloads.delete(other);
      else if (other !== client) others += size;
    }
    if (others > 0 && others + bytes > room.shareBytes) return false;
    this.#downloads.set(account, downloads.set(client, Math.max(bytes, downloads.get(client) ?? 0)));
    return true;
  }
}

function presenceBytes({ present }: Client): number {
  let sum = 0;
  if (present.size > 0) for (const origins of present.values()) sum += PRESENCE_BYTES * origins.size;
  return sum;
}

function bytesOf(client: Client, held: readonly WaitingMessage[]): number {
  const { selections, listed, responses, reassembly, waiting } = client;
  const selected = SELECTION_BYTES * Math.max(selections.size, listed.length, responses.waiting.size);
  const unhandled = held.reduce(addMessage, waiting.reduce(addMessage, 0));
  return reservedBytes(reassembly) + selected + presenceBytes(client) + unhandled;
}

function addMessage(sum: number, { message, bytes }: WaitingMessage): number {
  if (message.kind === "bundle") return sum + bytes + MESSAGE_BYTES * message.parts.length;
  return (
    sum + MESSAGE_BYTES + (message.kind === "events" || message.kind === "fragment" ? bytes : DECODED_FACTOR * bytes)
  );
}
