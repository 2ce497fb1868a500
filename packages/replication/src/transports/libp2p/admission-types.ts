/** What a program gives the transport so that peers can be admitted while it runs. */
import type { Link, PeerId, TransportContext } from "../../transport.ts";

/** Which peers a transport dials and admits. */
export interface PeerOptions {
  /** Multiaddrs to dial from the start and whenever the link is lost. The node's own are skipped. None by default. */
  readonly peers?: readonly string[];
  /**
   * The peer ids that may dial this node; `"any"` admits everyone. Default: the ids in the `/p2p/` parts of `peers`. A
   * peer that this node dials through `peers` or `connect` is also admitted, and stays so in later runs unless a list omits it. Any
   * other peer is admitted only for as long as this option admits it.
   */
  readonly allow?: readonly string[] | "any";
  /** Admits peers that present an invite while the node runs. None by default. */
  readonly admission?: Admission;
  /**
   * An invite to present before any other dial. `start` fails with `NOT_ADMITTED` if its host refuses it, and with
   * `DIAL_FAILED` if the host is unreachable. Add its addresses to `peers` too. Default: none.
   */
  readonly invitation?: Invitation;
  /**
   * The heartbeat interval, in milliseconds. A connection is reset after three to four silent intervals. Default 5 000.
   */
  readonly heartbeatMs?: number;
}

/** Decides at runtime which peers a node admits in addition to those in its options. Its methods never throw. */
export interface Admission {
  /** Whether a peer was admitted before. Asked for each connection. */
  admits(peer: PeerId): boolean;
  /** Whether an invite is open, and the limit on failed attempts is not reached. */
  isOpen(): boolean;
  /**
   * Redeems the invite that an authenticated peer presents. Resolves to whether the peer is admitted, once that is
   * stored.
   */
  redeem(peer: PeerId, invite: Uint8Array): Promise<boolean>;
  /** Whether a peer that is not admitted may connect to get an answer although no invite is open. */
  isListening?(peer?: PeerId): boolean;
  /**
   * Replaces `redeem` for a peer that uses `AdmittingTransport.greet`. Resolves to the answer, which is not empty, or to
   * undefined for a refusal. If it rejects, the connection is reset.
   */
  answer?(peer: PeerId, invite: Uint8Array, greeting: Uint8Array): Promise<Uint8Array | undefined>;
  /** The admission decisions that members exchange. Without it, they exchange none. */
  readonly roll?: Roll | undefined;
  /** How to admit a refused peer, for notices. By default they refer to `allow`. */
  readonly advice?: string;
  /** Called when a transport starts, before anything else is used. If it rejects, the start fails. */
  attach?(transport: AdmittingTransport): Promise<Attachment>;
}

/** What a transport offers its {@link Admission}. The secrets are usable immediately, the rest after `started`. */
export interface AdmittingTransport extends Pick<TransportContext, "readSecret" | "writeSecret"> {
  readonly self: PeerId;
  /** The network key, in the format of a swarm key file. */
  readonly networkKey: string | undefined;
  /** Whether the libp2p node belongs to the program. Its network key is then unknown. */
  readonly isLent: boolean;
  /** Returns the addresses at which this node can be dialled. */
  addresses(): readonly string[];
  /** Returns the established links. */
  links(): readonly Link[];
  /** @internal When a link last carried something from its peer, in Unix milliseconds. Undefined once the transport stops. */
  heardAt?(link: Link): number | undefined;
  /** Presents an invite. Fails with `NOT_ADMITTED` or `DIAL_FAILED`. */
  present(invitation: Invitation, signal: AbortSignal): Promise<void>;
  /**
   * Like `present`, with a greeting of at most 256 KiB; the invite may be empty. Resolves to the result of the host's
   * `Admission.answer`, or to undefined if the host has only redeemed the invite.
   */
  greet?(invitation: Invitation, greeting: Uint8Array, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Stores a new private key for the next start. Undefined if the libp2p node belongs to the program. */
  readonly renewIdentity?: (() => Promise<unknown>) | undefined;
  /** Dials a peer whenever it has no link, for as long as it is admitted. Skips addresses that it cannot use. */
  keep(peer: PeerId, addresses: readonly string[]): void;
  /** Sends addresses of other peers to `Attachment.heard` of a linked peer. */
  share(link: Link, peers: readonly PeerAddresses[]): void;
  /** Sends less than 256 KiB to `Attachment.received` of a linked peer. */
  send?(link: Link, message: Uint8Array): void;
  /** Reports a notice to the node. */
  notice(code: string, message: string): void;
}

/** Where a peer could last be dialled. */
export interface PeerAddresses {
  readonly peer: PeerId;
  readonly addresses: readonly string[];
}

/** What a transport reports to its {@link Admission}. */
export interface Attachment {
  /** Called once the transport is listening. */
  started(): void;
  /** Called for each established link. */
  linkUp(link: Link): void;
  /** Called when a link has ended. */
  linkDown?(link: Link): void;
  /** What a linked peer has passed to `share`, without the addresses that are invalid or of no use on this machine. */
  heard?(link: Link, peers: readonly PeerAddresses[]): void;
  /** What a linked peer has passed to `send`. */
  received?(link: Link, message: Uint8Array): void;
  /** Called when a dialled peer appears not to admit this node. */
  refused?(peer: PeerId, address: string): void;
  /** @internal Whether a peer has confirmed that it refuses this node. The pauses between dials then grow to ten minutes. */
  isRefusedBy?(peer: PeerId): boolean;
  /** The transport stops, or has failed to start. */
  detach(): Promise<void>;
}

/** An invite to present. */
export interface Invitation {
  /** The addresses of the inviting node, each with `/p2p/`. */
  readonly addresses: readonly string[];
  /** What to present: 1 to 255 bytes. */
  readonly invite: Uint8Array;
  /** Whether the host answers even if it refuses. Otherwise, hanging up twice after the handshake counts as a refusal. */
  readonly isAnswered?: boolean | undefined;
}

/** The admission of a peer by an invite on any node, or its removal. */
export interface RollEntry {
  readonly peer: PeerId;
  /** Orders the decisions about a peer, and need not be a time. The higher one wins, and a removal wins a tie. */
  readonly at: number;
  readonly isRemoved: boolean;
  /** Whether a removal also overrides `allow` and `peers`. */
  readonly isBanned?: true;
  /** A display name. */
  readonly label: string;
}

/** A member's message about admission. */
export interface Introductions {
  readonly roll: readonly RollEntry[];
  /** The peers that it admits apart from the roll, except for those that only `allow: "any"` admits. */
  readonly members: readonly PeerId[];
  /** @internal Whether `members` has all of them. Release 0.6.0 lists its connected peers instead. */
  readonly isWhole?: true;
  /** What its `Roll.reports` returned; absent from a member that has none. */
  readonly reports?: Uint8Array;
  /** Its entry about the receiver, which `roll` leaves out. */
  readonly own?: RollEntry;
}

/** @internal Exchanges the tokens of a cluster with admitted peers, in messages below 256 KiB. */
export interface TokenChannel {
  /** The first message on each link. */
  greeting(): Uint8Array;
  /** `send` works for as long as the link lasts. If this throws, the link is reset. */
  receive(link: Link, message: Uint8Array, send: (message: Uint8Array) => void): void;
  linkDown(link: Link): void;
}

/** The stored admission decisions that members exchange. Its methods never throw. */
export interface Roll {
  /** Whether a peer was removed, so that a dial in an earlier run does not admit it. */
  isRemoved(peer: PeerId): boolean;
  /** Whether a peer is neither admitted nor dialled, regardless of the options. */
  isBanned?(peer: PeerId): boolean;
  /** @internal Secrets that this node shows on each new link, which tell it from earlier copies of its storage. At most 400 bytes. */
  readonly passes?: string | undefined;
  /** @internal Whether a process that shows these passes is refused, although its peer id is admitted. */
  isFormerCopy?(peer: PeerId, passes: string | undefined): boolean;
  /** Returns all decisions. */
  entries(): readonly RollEntry[];
  /** @internal Returns the peers that are admitted because a member has named them. */
  named?(): readonly PeerId[];
  /** @internal The transport sets this. Whether only `allow: "any"` admits a peer. */
  isVisitor?: ((peer: PeerId) => boolean) | undefined;
  /** @internal And this. Returns the peers that the node lists in `allow`, or has dialled. */
  ownPeers?: (() => readonly PeerId[]) | undefined;
  /** @internal Returns the decisions that are sent to other members. Default: all. */
  sharedEntries?(): readonly RollEntry[];
  /** Returns additional data for other members, of at most 128 KiB. It is called after each change. */
  reports?(): Uint8Array;
  /** Applies the introductions from an admitted peer. */
  introduce(by: PeerId, told: Introductions): void;
  /** Applies the decisions that an admitted peer has sent ahead of its data. Without it, they arrive by `introduce` only. */
  takeDecisions?(by: PeerId, entries: readonly RollEntry[]): void;
  /** What this node says about itself. It is sent only through `encodeDetails`. */
  readonly own?: RollEntry | undefined;
  /** Encodes entries with any further fields, as messages below 256 KiB that are sent ahead of the plain decisions. */
  encodeDetails?(entries: readonly RollEntry[]): Uint8Array[];
  /** Applies a message of an admitted peer's `encodeDetails`; `reply` sends one back. If it throws, the link is reset. */
  takeDetails?(by: PeerId, bytes: Uint8Array, reply: (bytes: Uint8Array) => void): void;
  /** @internal Only daemons have one. */
  readonly tokens?: TokenChannel | undefined;
  /** Returns the member that introduced a peer that this node does not admit. */
  introducerOf(peer: PeerId): PeerId | undefined;
  /** Calls back whenever a new decision takes effect, and returns a function that unsubscribes. */
  onChange(fn: () => void): () => void;
}
