import type { PeerId } from "../transport.ts";
import type { Group } from "../core/directory/group.ts";
import type { CoreEnvironment } from "../core/peers/core-environment.ts";
import type { Peer } from "../core/peers/peer.ts";
import type { WaitingRequest } from "../core/peers/peer-responses.ts";
import type { Steps } from "../core/steps.ts";
import { type FragmentStart, RESUMABLE_ID_MIN, RESUMED_MAX } from "../core/wire/frames.ts";
import type { Resume } from "../core/wire/messages.ts";
import type { ResumableResponses } from "../core/sync/responder.ts";
import type { SentResponse } from "../core/sync/sent-responses.ts";
import { BudgetMap } from "./budget-map.ts";

/** How long a message is kept after the link that carried it has ended. */
export const KEPT_MS: number = 5 * 60_000;
/** A transport holds about this much. A message that is followed by more has arrived. */
const WINDOW_BYTES = 1024 * 1024;
const HASH_STEP_BYTES = 4 * 1024 * 1024;
/** The memory of a kept message, apart from its bytes: a fixed part, and a part for each entry of its two vectors. */
const ENTRY_BYTES = 1024;
const ACTOR_BYTES = 100;

/** An incremental cryptographic hash. */
export interface Hash {
  update(bytes: Uint8Array): unknown;
  digest(): Uint8Array;
}

/** One message of a response that travels in fragments. */
export interface Download extends SentResponse {
  readonly id: number;
  readonly message: Uint8Array;
}

interface LinkDownloads {
  /** How many fragments the client has of each message id, from earlier links. */
  readonly held: Map<number, number>;
  readonly starts: WeakMap<Uint8Array, FragmentStart>;
  /** The messages that may not have arrived yet, oldest first. */
  sent: Download[];
}

/**
 * Lets a client continue a large message on its next link. The id of such a message is a hash of its bytes, so any server
 * that encodes the same bytes can omit the fragments that the client has. A group that is being edited encodes
 * differently each time, so the message of a broken link is also kept for a while; the client requests the newer events
 * afterwards. A kept message is only ever sent in response to a request, which has passed the new link's permission check.
 */
export class Downloads implements ResumableResponses {
  readonly #core: CoreEnvironment;
  readonly #createHash: () => Hash;
  readonly #links = new WeakMap<Peer, LinkDownloads>();
  readonly #ids = new WeakMap<Uint8Array, number>();
  /** By client and message id. */
  readonly kept: BudgetMap<Download> = new BudgetMap();

  constructor(core: CoreEnvironment, createHash: () => Hash) {
    this.#core = core;
    this.#createHash = createHash;
  }

  /** The memory that the messages of broken links use. */
  get keptBytes(): number {
    return this.kept.bytes;
  }

  #of(client: Peer): LinkDownloads {
    const known = this.#links.get(client);
    if (known !== undefined) return known;
    const link: LinkDownloads = { held: new Map(), starts: new WeakMap(), sent: [] };
    this.#links.set(client, link);
    client.fragmentStarts = link.starts;
    return link;
  }

  onResume(client: Peer, { id, fragments }: Resume): void {
    const { held } = this.#of(client);
    if (held.size < RESUMED_MAX) held.set(id, fragments);
  }

  find(client: Peer, group: Group, request: WaitingRequest): Download | undefined {
    // A client that replaces its state needs the current one.
    if (request.needsState === true) return undefined;
    for (const id of this.#links.get(client)?.held.keys() ?? []) {
      const kept = this.kept.get(nameOf(client.id, id));
      if (kept?.key !== group.key || kept.request.epoch !== group.epoch) continue;
      const isUseful = request.vector.includes(kept.request.vector) && !request.vector.includes(kept.vector);
      if (isUseful && group.vector.includes(kept.vector)) return kept;
    }
    return undefined;
  }

  #isResumable(peer: Peer, message: Uint8Array): boolean {
    const isClient = !this.#core.peers.members.has(peer.id);
    return message.length > peer.fragmentBytes && isClient && peer.features.has("resume");
  }

  *hash(peer: Peer, message: Uint8Array): Steps {
    if (!this.#isResumable(peer, message) || this.#ids.has(message)) return;
    const hash = this.#createHash();
    // Fragments of another size would not fit the client's.
    hash.update(new TextEncoder().encode(`${peer.fragmentBytes} `));
    for (let at = 0; at < message.length; at += HASH_STEP_BYTES) {
      if (at > 0) yield;
      hash.update(message.subarray(at, at + HASH_STEP_BYTES));
    }
    const digest = hash.digest();
    const bits = Number(new DataView(digest.buffer, digest.byteOffset).getBigUint64(0) % BigInt(RESUMABLE_ID_MIN));
    this.#ids.set(message, RESUMABLE_ID_MIN + bits);
  }

  add(peer: Peer, messages: readonly Uint8Array[], response: SentResponse): void {
    for (const message of messages) if (this.#isResumable(peer, message)) this.#add(peer, message, response);
  }

  #add(client: Peer, message: Uint8Array, response: SentResponse): void {
    Array.from(this.hash(client, message));
    const id = this.#ids.get(message) as number;
    const { held, starts, sent } = this.#of(client);
    starts.set(message, { id, index: held.get(id) ?? 0 });
    held.delete(id);
    // Earlier messages are with the transport, or about to be: a response starts only when the queue is empty.
    let bytes = 0;
    const arrived = sent.findLastIndex((earlier) => (bytes += earlier.message.length) >= WINDOW_BYTES);
    sent.splice(0, Math.max(0, arrived));
    sent.push({ ...response, id, message });
  }

  arrived(client: Peer, key: string): void {
    const link = this.#links.get(client);
    if (link === undefined) return;
    for (const download of link.sent) if (download.key === key) this.kept.take(nameOf(client.id, download.id));
    link.sent = link.sent.filter((download) => download.key !== key);
  }

  /** The client's link has ended: keeps the messages that may not have arrived. */
  left(client: Peer): void {
    for (const download of this.#links.get(client)?.sent ?? []) {
      if (memoryOf(download) > this.#core.limits.resumeBytesMax) continue;
      this.kept.set(nameOf(client.id, download.id), download, memoryOf(download), this.#core.now() + KEPT_MS);
    }
    this.#links.delete(client);
  }
}

function nameOf(client: PeerId, id: number): string {
  return `${client} ${id}`;
}

function memoryOf({ message, request, vector }: Download): number {
  return message.length + ENTRY_BYTES + ACTOR_BYTES * (request.vector.size + vector.size);
}
