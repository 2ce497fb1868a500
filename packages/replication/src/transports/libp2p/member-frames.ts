/**
 * The MEMBERS frames of a link. They share its stream with the data, so a node applies a removal before any data that was sent
 * after it, and cannot forward that data to the removed peer.
 *
 * | first byte  | then                                                     |
 * |-------------|----------------------------------------------------------|
 * | 1 decisions | a message of introductions.ts that has only a roll       |
 * | 2 addresses | uint n, n * (string peer, uint m, m * string address)    |
 * | 3 details   | a message of `Roll.encodeDetails`                        |
 * | 4 copied    | nothing: another process uses the receiver's identity    |
 * | 5 message   | bytes of the program, which are never forwarded          |
 * | 6 tokens    | a message of `Roll.tokens`                               |
 * | 7 tenant    | a message of `Tenancy.send`                              |
 *
 * A link begins with the whole roll; each later decision follows immediately. Frames with another first byte are ignored.
 */
import { Reader, Writer } from "@coppice/crdt";
import type { Link, PeerId } from "../../transport.ts";
import { parseHint, peerOf } from "./address.ts";
import type { PeerAddresses, Roll, RollEntry } from "./admission-types.ts";
import { decodeIntroductions, encodeIntroductions } from "./introductions.ts";
import type { LinkTable } from "./link-table.ts";
import { isLoopback } from "./reach.ts";
import { FrameType, WireError } from "./wire.ts";

const DECISIONS = 1;
const ADDRESSES = 2;
const DETAILS = 3;
const MESSAGE = 5;
const TOKENS = 6;
const TENANT = 7;
/** These limits keep a frame below 256 KiB. */
const DECISIONS_PER_FRAME = 200;
const PEERS_PER_FRAME = 5;
const ADDRESSES_MAX = 32;
const ADDRESS_LENGTH_MAX = 480;
/** Keeps early introductions within the number that a peer accepts in a minute. */
const EARLY_INTRODUCTION_MS = 2000;

export interface MemberFramesOptions {
  readonly self: PeerId;
  readonly roll: Roll;
  readonly table: LinkTable;
  admits(peer: PeerId): boolean;
  heard(link: Link, peers: readonly PeerAddresses[]): void;
  received(link: Link, message: Uint8Array): void;
  receivedForTenant?(link: Link, message: Uint8Array): void;
  /** Sends the roll without delay on a separate stream, for a peer whose link has no MEMBERS frames. */
  introduceTo(peer: PeerId): void;
}

/** Sends and receives the MEMBERS frames of all links. */
export class MemberFrames {
  readonly #options: MemberFramesOptions;
  /** The entries that all links have received. */
  #sent: ReadonlySet<RollEntry>;
  readonly #introducedAtMs = new WeakMap<Link, number>();

  constructor(options: MemberFramesOptions) {
    this.#options = options;
    this.#sent = new Set(this.#entries());
  }

  #entries(): readonly RollEntry[] {
    const { roll } = this.#options;
    const entries = roll.sharedEntries?.() ?? roll.entries();
    return roll.own === undefined ? entries : [roll.own, ...entries];
  }

  /** Must be called before any data is sent on the link. */
  greet(link: Link): void {
    const { roll, admits } = this.#options;
    if (!admits(link.peer)) return;
    this.#sendDecisions(link, this.#entries());
    if (roll.tokens !== undefined) this.#send(link, TOKENS, roll.tokens.greeting());
  }

  sendChanges(): void {
    const { table } = this.#options;
    const entries = this.#entries();
    const changed = entries.filter((entry) => !this.#sent.has(entry));
    this.#sent = new Set(entries);
    for (const link of table.peers().flatMap((peer) => table.linkTo(peer) ?? [])) this.#sendDecisions(link, changed);
  }

  share(link: Link, peers: readonly PeerAddresses[]): void {
    for (const part of partsOf(peers, PEERS_PER_FRAME)) this.#send(link, ADDRESSES, encodeAddresses(part));
  }

  send(link: Link, message: Uint8Array): void {
    this.#send(link, MESSAGE, message);
  }

  sendToTenant(link: Link, message: Uint8Array): void {
    this.#send(link, TENANT, message);
  }

  /** Throws `WireError` for a malformed frame. */
  receive(link: Link, body: Uint8Array): void {
    const { self, roll, admits, heard } = this.#options;
    if (!admits(link.peer)) return;
    const isOther = ({ peer }: { readonly peer: PeerId }): boolean => peer !== self && peer !== link.peer;
    if (body[0] === DECISIONS) roll.takeDecisions?.(link.peer, decoded(body, decodeIntroductions).roll.filter(isOther));
    if (body[0] === MESSAGE) this.#options.received(link, body.subarray(1));
    if (body[0] === TENANT) decoded(body, (bytes) => this.#options.receivedForTenant?.(link, bytes));
    if (body[0] === DETAILS) {
      decoded(body, (bytes) => roll.takeDetails?.(link.peer, bytes, (reply) => this.#send(link, DETAILS, reply)));
    }
    if (body[0] === TOKENS) {
      decoded(body, (bytes) => roll.tokens?.receive(link, bytes, (reply) => this.#send(link, TOKENS, reply)));
    }
    if (body[0] === ADDRESSES) {
      const peers = decoded(body, decodeAddresses).filter(isOther);
      heard(
        link,
        peers.map(({ peer, addresses }) => ({ peer, addresses: addresses.filter((at) => isUsable(at, peer, link)) })),
      );
    }
  }

  #sendDecisions(link: Link, entries: readonly RollEntry[]): void {
    if (entries.length === 0) return;
    if (this.#options.table.sessionOf(link)?.carriesMembers === true) {
      for (const bytes of this.#options.roll.encodeDetails?.(entries) ?? []) this.#send(link, DETAILS, bytes);
      for (const roll of partsOf(entries, DECISIONS_PER_FRAME)) {
        this.#send(link, DECISIONS, encodeIntroductions({ roll, members: [] }));
      }
      return;
    }
    const isTooSoon = performance.now() - (this.#introducedAtMs.get(link) ?? -Infinity) < EARLY_INTRODUCTION_MS;
    if (isTooSoon || !entries.some(({ isRemoved }) => isRemoved)) return;
    this.#introducedAtMs.set(link, performance.now());
    this.#options.introduceTo(link.peer);
  }

  #send(link: Link, kind: number, bytes: Uint8Array): void {
    const session = this.#options.table.sessionOf(link);
    if (session?.carriesMembers !== true) return;
    const body = new Uint8Array(1 + bytes.length);
    body[0] = kind;
    body.set(bytes, 1);
    session.channel.send(FrameType.members, body);
  }
}

function* partsOf<T>(items: readonly T[], size: number): Generator<readonly T[]> {
  for (let start = 0; start < items.length; start += size) yield items.slice(start, start + size);
}

function decoded<T>(body: Uint8Array, decode: (bytes: Uint8Array) => T): T {
  try {
    return decode(body.subarray(1));
  } catch (cause) {
    throw new WireError("a malformed MEMBERS frame", { cause });
  }
}

/** A loopback address from another machine leads to something else here. */
function isUsable(text: string, peer: PeerId, from: Link): boolean {
  if (text.length > ADDRESS_LENGTH_MAX || (from.localAddresses === undefined && isLoopback(text))) return false;
  const address = parseHint(text);
  return address !== undefined && peerOf(address) === peer;
}

function encodeAddresses(peers: readonly PeerAddresses[]): Uint8Array {
  const writer = new Writer();
  writer.uint(peers.length);
  for (const { peer, addresses } of peers) {
    const fitting = addresses.filter(({ length }) => length <= ADDRESS_LENGTH_MAX).slice(0, ADDRESSES_MAX);
    writer.string(peer);
    writer.uint(fitting.length);
    for (const address of fitting) writer.string(address);
  }
  return writer.take();
}

function decodeAddresses(bytes: Uint8Array): PeerAddresses[] {
  const reader = new Reader(bytes);
  const peers = Array.from({ length: reader.count(2) }, () => ({
    peer: reader.string(),
    addresses: Array.from({ length: reader.count(1) }, () => reader.string()).slice(0, ADDRESSES_MAX),
  }));
  reader.done();
  return peers;
}
