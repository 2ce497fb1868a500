/**
 * What peers say to each other, protocol 1.
 *
 * A frame is at most 256 KiB and holds messages, each `byte kind, body` (`frames.ts`). A message that does not fit into a
 * frame travels as fragments.
 *
 * | kind | message   | body                                                                                      |
 * |------|-----------|-------------------------------------------------------------------------------------------|
 * | 1    | hello     | uint protocol, byte heard, byte all, uint n, n * string domain                             |
 * | 2    | heartbeat | uint wall clock in Unix milliseconds, hash, uint n, n * string peer: whom this node hears; none: those of the hash |
 * | 3    | events    | byte flags, group, bytes run (`run.ts`)                                                    |
 * | 4    | sums      | byte reply, uint n, n * (string domain, uint groups, digest)                               |
 * | 5    | list      | string domain, hash from, hash to, uint n, n * (uint hashes left out before, digest)       |
 * | 6    | want      | uint n, n * hash: I know nothing of these groups                                       |
 * | 7    | vector    | uint n, n * actor, group, n * uint seq, byte intent (0 ask, 1 answer, 2 tell)              |
 * | 8    | state     | group, byte whole, vector, uint n, n * actor frontier, uint time, bytes body               |
 * |      |           | of a patch, then: vector of first events, uint n, n * cell (`vector-sketch.ts`)            |
 * | 9    | ack       | string key, uint epoch, actor, uint seq, byte durable                                      |
 * | 10   | conflict  | group: this is its type here                                                               |
 * | 11   | fragment  | uint id, uint index, uint count, bytes                                                     |
 * | 12   | check     | string key, uint epoch, uint id, byte reply, digest, string hash (hexadecimal, or empty)   |
 * | 13   | presence  | string key, string origin, uint clock, bytes state (at most 4 KiB; empty: gone)            |
 * | 14   | sketch    | string domain, uint version, uint from, uint n, n * cell (`sketch.ts`)                      |
 * | 15   | more      | string domain, uint version, uint from, uint upto: these cells were too few, send so many; from 0: send the list |
 * | 16   | members   | uint n, n * (string peer, strings addresses, strings domains): linked here (`peer-exchange.ts`) |
 * | 17   | point     | string key, uint epoch, uint id, byte reply, vector: the frontier; empty in a question       |
 * | 18   | broadcast | string key, string origin, uint clock, bytes message (at most 64 KiB)                       |
 * | 19   | remind    | as ack: acknowledge this event, if it is there                                              |
 * | 20   | select    | byte 1, or 0 for no more; string selection (`selections.ts`): the sender replicates these groups |
 * | 21   | access    | byte answer (`ACCESS_ANSWERS`), string selection                                            |
 * | 22   | credential | byte 0, uint serial, uint n, n * string; the reply: byte 1, uint serial, uint accepted, uint valid ms, uint message bytes |
 * | 23   | recheck   | string origin, uint clock, string user, string prefix: between members                      |
 * | 24   | limit     | uint bytes: the largest message that the sender takes; with each hello between members      |
 * | 25   | checksums | uint id, byte reply, uint buckets, bytes sums: 8 a bucket; none in a question, or while at work |
 * | 26   | selections | byte n (0 or 1), n * (uint groups, digest), bytes list (`selection-list.ts`); after an empty one: uint hash of the list |
 * | 27   | levels    | bytes: for each selection of that list 0 (not answered here), or 1 + its place in `LEVELS`   |
 * | 28   | users     | uint n, n * string id: of a client's accepted credentials; before each reply to `credential` |
 * | 29   | refusal   | string key, uint epoch, actor, uint seq, byte cause (`REFUSAL_CAUSES`), string reason, optional uint size limit; before `refused` |
 * | 30   | features  | uint bits (`features.ts`): before each hello; a server's follows a client's, and each login |
 * | 31   | resume    | uint id, uint n: the sender has the first n fragments of this message from an earlier link  |
 * | 32   | short     | group, byte intent, uint actors, uint n, n * cell (`vector-sketch.ts`); n = 0: send the vector again, in `actors` cells |
 * | 33   | summary   | string key, uint epoch, byte reply, bytes: `CrdtType.summary`; empty in a question (`summaries.ts`) |
 * | 34   | links     | strings added, strings removed: a change of whom this node hears; both empty: send me the names |
 * | 35   | known     | byte reply, uint n, n * string peer: every member that the sender has linked with; none in a question; after the feature `vouching`, such a list of the processes that it vouches for |
 * | 36   | bundle    | uint n, n * the body of `events`: a client's server applies all of them, or none            |
 * |      |           | optionally uint m, m * the body of `vector`: deletions that count with them                 |
 * | 37   | outside   | byte (`APPROACHES`): the sender has deleted groups before it joined (`outside-deletions.ts`) |
 * | 38   | objection | byte overruled, group, vector: this content stays; if overruled, this later epoch counts    |
 * | 39   | standings | byte reply, byte transient, uint n, n * (string peer, uint serial, byte state, byte ephemeral, strings processes) |
 * | 40   | status    | byte question, byte phase, byte storage, uint expected, uint hops, uint members, uint n, n * (string domain, uint groups), uint n, n * string successor |
 * | 41   | deletions | string key, records (`deletion-codec.ts`): before the first message of the epoch that follows them |
 * | 42   | voters    | byte question, byte may vote, byte level, uint stamp, uint n, n * (string peer, uint serial, byte state, byte excused), uint n, n * strings held, strings candidates |
 * | 43   | level     | uint round, uint stamp, uint n, n * digest: hand over the groups of the buckets with other sums; n = 0: that is done |
 * | 44   | history   | uint id, byte reply, bytes JSON: between members (`roles/member/history/exchange.ts`)        |
 *
 * A level voter ends `ack` and the reply to `point` with `uint stamp` (`votes.ts`), except towards clients and release 0.6.0.
 * Between members, `events`, `presence` and `broadcast` may end with `string via` (`router.ts`).
 * A client's `presence` and `broadcast` may end with an empty `via` and `byte delay` (`DELAYS`).
 * Flag 8 of a client's `events` adds `string key, actor, uint seq`, and a server adds 16 to an unconditional level.
 *
 * cell: four uint32, little-endian. group: string type, uint epoch, string key. hash: uint of 32 bits. digest: two uint32,
 * little-endian. What changes least from one group to the next stands first: see `frames.ts`.
 * Unknown kinds are skipped, so that a later minor version may add some.
 *
 * Who replicates single groups names no domain in its hello, and selects them one by one. `sums`, `list`, `sketch` and
 * `more` are then about all groups that both replicate, as one domain of the name "".
 *
 * On the link of a client, three messages mean more. The hash of a heartbeat is the number of `access`,
 * `levels` and `credential` messages sent so far. The server's `sums` that is no reply says: compare again.
 * A request in epoch 0 asks for the whole state.
 */
import type { Actor, VersionVector } from "@coppice/crdt";
import type { Digest } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";

export const PROTOCOL_VERSION = 1;
/** Bytes of one presence state. */
export const PRESENCE_BYTES_MAX = 4096;

/** The maximum size of a broadcast, in bytes. */
export const BROADCAST_BYTES_MAX: number = 64 * 1024;

/**
 * Bytes of one credential.
 *
 * @internal For the other packages of this project.
 */
export const CREDENTIAL_BYTES_MAX: number = 8 * 1024;

/** Credentials of one client. */
export const CREDENTIALS_MAX = 16;

/** Bytes of the sum of one bucket, and the most buckets: they fit into one frame. */
export const CHECKSUM_BYTES = 8;
export const CHECKSUM_BUCKETS_MAX = 16_384;

/** Which group, of which type, in which epoch. */
export interface GroupRef {
  readonly key: string;
  readonly type: string;
  readonly epoch: number;
}

export interface Hello {
  readonly kind: "hello";
  readonly protocol: number;
  /** Whether the sender has the receiver's hello already; if not, it is sent again. */
  readonly heard: boolean;
  /** The domains this node is interested in; undefined means all. */
  readonly domains: readonly string[] | undefined;
}

export interface Heartbeat {
  readonly kind: "heartbeat";
  /** The sender's wall clock, in Unix milliseconds. */
  readonly now: number;
  /** Whom the sender hears, and a hash of all their names. Undefined: those of whom it told before, with this hash. */
  readonly hears: readonly PeerId[] | undefined;
  readonly hash: number;
}

/** A change of the names of {@link Heartbeat}. Without any, it requests all names. */
export interface Links {
  readonly kind: "links";
  readonly added: readonly PeerId[];
  readonly removed: readonly PeerId[];
}

export interface Relayed {
  /** The sender has left some of its peers to others; all peers of this member receive the message. */
  readonly via?: PeerId | undefined;
}

export interface Events extends Relayed {
  readonly kind: "events";
  readonly group: GroupRef;
  /** Sent to repair, not as gossip. */
  readonly repaired: boolean;
  /** Which acknowledgement the sender waits for. */
  readonly wants: "nothing" | "applied" | "durable";
  readonly run: Uint8Array;
  /** The client's preceding write, if that is unconfirmed. The server judges this message only once it has that write. */
  readonly after?: { readonly key: string; readonly actor: Actor; readonly seq: number } | undefined;
}

/** The parts of a client's transaction; see `ClientBundles`. */
export interface Bundle {
  readonly kind: "bundle";
  readonly parts: readonly Events[];
  /** The client has deleted the groups of further parts. These deletions take their place. */
  readonly deletions?: readonly Vector[];
}

export interface DomainSum {
  readonly domain: string;
  readonly groups: number;
  readonly digest: Digest;
}

export interface Sums {
  readonly kind: "sums";
  /** Of a reply: these domains were found equal. */
  readonly isReply: boolean;
  readonly sums: readonly DomainSum[];
}

export interface List {
  readonly kind: "list";
  readonly domain: string;
  /** The page covers every group of the domain whose hash is in `from` to `to`, both included. */
  readonly from: number;
  readonly to: number;
  readonly entries: readonly { readonly hash: number; readonly digest: Digest }[];
}

export interface Want {
  readonly kind: "want";
  readonly hashes: readonly number[];
}

/**
 * Why a vector is told. `ask`: send me what I lack, then answer. `answer`: that was what I was asked for, and this is what
 * I know. `tell`: this is what I know; ask, if you lack something.
 */
export type VectorIntent = "ask" | "answer" | "tell";

export interface Vector {
  readonly kind: "vector";
  readonly group: GroupRef;
  readonly intent: VectorIntent;
  readonly vector: VersionVector;
}

/** A sketch of a {@link Vector}. With an empty table it asks for that vector again, in a larger sketch or whole. */
export interface ShortVector {
  readonly kind: "short";
  readonly group: GroupRef;
  readonly intent: VectorIntent;
  /** The actors of the vector; in a request, the cells that are needed. */
  readonly size: number;
  readonly table: Uint32Array;
}

export interface State {
  readonly kind: "state";
  readonly group: GroupRef;
  readonly vector: VersionVector;
  readonly frontier: readonly Actor[];
  readonly time: number;
  /** Whether the body is the complete state, not only what the receiver was thought to lack. */
  readonly whole: boolean;
  readonly body: Uint8Array;
  readonly patch?: Patch | undefined;
}

/** Marks a state that stands for some events. Only a replica that has all other events of its vector may join it. */
export interface Patch {
  /** The first of these events, for each of their actors. */
  readonly firsts: VersionVector;
  /** Unless it is empty, a sketch of the state's vector. That vector then lists only the actors of `firsts` and of the frontier. */
  readonly table: Uint32Array;
}

/** `ack`: the sender has this event. `remind`: the receiver is to say so, as soon as it has. */
export interface Ack {
  readonly kind: "ack" | "remind";
  readonly key: string;
  readonly epoch: number;
  readonly actor: Actor;
  readonly seq: number;
  readonly durable: boolean;
  /** Of a level voter: see `VoterList.stamp`. */
  readonly stamp?: number | undefined;
}

export interface Conflict {
  readonly kind: "conflict";
  readonly group: GroupRef;
}

export interface Fragment {
  readonly kind: "fragment";
  readonly id: number;
  readonly index: number;
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** A question what the receiver holds of a group, or the answer. */
export interface Check {
  readonly kind: "check";
  readonly key: string;
  readonly epoch: number;
  readonly id: number;
  readonly isReply: boolean;
  readonly digest: Digest;
  readonly hash: string;
}

/** Why a server may delay a client's message: the write that it belongs to follows, or it only repeats what receivers know. */
export const DELAYS = ["write", "routine"] as const;

export interface Delayable extends Relayed {
  readonly delay?: (typeof DELAYS)[number] | undefined;
}

export interface Presence extends Delayable {
  readonly kind: "presence";
  readonly key: string;
  readonly origin: string;
  readonly clock: number;
  readonly state: Uint8Array;
}

/** A message of one node to all others of a group, never stored. */
export interface Broadcast extends Delayable {
  readonly kind: "broadcast";
  readonly key: string;
  readonly origin: string;
  readonly clock: number;
  readonly message: Uint8Array;
}

/** Cells of the sketch of a domain. Those of one version belong together. */
export interface Sketch {
  readonly kind: "sketch";
  readonly domain: string;
  readonly version: number;
  readonly from: number;
  /** See `sketch.ts`. */
  readonly cells: Uint32Array;
}

/** The cells of that version were too few: more of them, `from` to `upto`. From 0: the whole list instead. */
export interface More {
  readonly kind: "more";
  readonly domain: string;
  readonly version: number;
  readonly from: number;
  readonly upto: number;
}

/** A peer linked to the sender, for those that are not linked to it yet. */
export interface Member {
  readonly peer: PeerId;
  /** Where it says it can be dialled. */
  readonly addresses: readonly string[];
  /** Domains that it shares with the receiver; none stands for all. */
  readonly domains: readonly string[];
}

export interface Members {
  readonly kind: "members";
  readonly members: readonly Member[];
}

/** A question which members the receiver has ever linked with, or the answer; see `sync/collection.ts`. */
export interface Known {
  readonly kind: "known";
  readonly isReply: boolean;
  readonly members: readonly PeerId[];
  /** In an answer: the processes for which the sender's `Lineage` vouches. */
  readonly processes?: readonly string[];
}

/** `lost`: an ephemeral member has been silent for long. At equal serials, the later state wins. */
export const STANDING_STATES = ["active", "lost", "left"] as const;

/** What the cluster knows of a member that is ephemeral or has left; see `membership/standings.ts`. */
export interface Standing {
  readonly peer: PeerId;
  readonly serial: number;
  readonly state: (typeof STANDING_STATES)[number];
  readonly isEphemeral: boolean;
  /** Its ended processes, all of whose events it has handed over. */
  readonly processes: readonly string[];
}

export interface StandingsMessage {
  readonly kind: "standings";
  /** The sender has stored that the receiver has left. */
  readonly isReply: boolean;
  /** The sender is ephemeral or leaving. */
  readonly isTransient: boolean;
  readonly standings: readonly Standing[];
}

/** `forgotten`: a program has declared the member gone. At equal serials, an excused seat wins, and then the later state. */
export const SEAT_STATES = ["votes", "abstains", "forgotten"] as const;

/** Whether a member votes; see `membership/voter-list.ts`. */
export interface Seat {
  readonly peer: PeerId;
  readonly serial: number;
  readonly state: (typeof SEAT_STATES)[number];
  /** Whether the guard disregards this former voter. */
  readonly isExcused: boolean;
}

/** The sender's stored list of voters, after the hellos and after each change. */
export interface VotersMessage {
  readonly kind: "voters";
  /** Whether the receiver is to send its own. */
  readonly isQuestion: boolean;
  /** Whether the sender is lasting, replicates everything, listens, and stays. */
  readonly mayVote: boolean;
  readonly isLevel: boolean;
  readonly stamp: number;
  readonly seats: readonly Seat[];
  readonly held: readonly (readonly PeerId[])[];
  /** While there are no voters: see `founding.ts`. */
  readonly candidates: readonly PeerId[];
}

export const LEVEL_BUCKETS_MAX = 4096;

/** The request of a voter that levels, or without sums the reply; see `membership/levelling.ts`. */
export interface LevelMessage {
  readonly kind: "level";
  readonly round: number;
  readonly stamp: number;
  /** Two lanes for each bucket. */
  readonly sums: readonly number[];
}

export const JOINING_PHASES = ["new", "copying", "member"] as const;
export type JoiningPhase = (typeof JOINING_PHASES)[number];
/** `reading`: after a crash, journals hold events that are in no digest yet. */
export const STORAGE_STATES = ["sound", "reading", "failing"] as const;

/** What a member says of itself, after each hello and each change; see `membership/status-exchange.ts`. */
export interface Status {
  readonly kind: "status";
  /** Whether the receiver is to send its own. */
  readonly isQuestion: boolean;
  readonly phase: JoiningPhase;
  readonly storage: (typeof STORAGE_STATES)[number];
  /** Of a first copy, and otherwise 0: how many groups it expects, and `FirstCopy.hops`. */
  readonly expected: number;
  readonly hops: number;
  /** How many lasting members it knows, including itself. */
  readonly members: number;
  readonly domains: readonly (readonly [name: string, groups: number])[];
  /** Of a member that is leaving: the others that have its groups, or from which it was still copying. */
  readonly successors: readonly PeerId[];
}

/** A question at which point of a group's history the receiver is, or the answer: its frontier. */
export interface PointMessage {
  readonly kind: "point";
  readonly key: string;
  readonly epoch: number;
  readonly id: number;
  readonly isReply: boolean;
  readonly vector: VersionVector;
  /** As in `Ack`. */
  readonly stamp?: number | undefined;
}

/** What one node lets another do with groups; each level includes those before it. */
export const LEVELS = ["none", "read", "write", "delete"] as const;
export type Level = (typeof LEVELS)[number];

/** The sender replicates the groups of a selection, or does not any more. */
export interface Select {
  readonly kind: "select";
  readonly isSelected: boolean;
  readonly selection: string;
}

/**
 * A level, or to a client also: `unselected`, it has not selected that; `unavailable`, this node does not serve that;
 * `refused`, what it has sent of the group can never count; `full`, it has too many selections (`unavailable` without the
 * feature `bundle`).
 */
export type AccessAnswer = Level | "unselected" | "unavailable" | "refused" | "full";
export const ACCESS_ANSWERS: readonly AccessAnswer[] = [...LEVELS, "unselected", "unavailable", "refused", "full"];

/** The answer: what the sender of `select` may do with these groups. */
export interface Access {
  readonly kind: "access";
  readonly level: AccessAnswer;
  readonly selection: string;
  /** The level comes from a rule, and no check covers the group. So no write to another group changes a verdict about it. */
  readonly isUnconditional?: boolean | undefined;
}

/** All selections of a client on a new link, and their sum, which the server compares once it knows all levels. */
export interface AllSelections {
  readonly kind: "selections";
  /** Encoded, or only its hash where the server may remember it from the last link. */
  readonly list: Uint8Array | number;
  /** None where the client requests each of these groups. */
  readonly sum: Omit<DomainSum, "domain"> | undefined;
}

/** As `access`, for selections of that list by their places. Empty: the server remembers no list of that hash. */
export interface Levels {
  readonly kind: "levels";
  readonly levels: readonly (Level | undefined)[];
  /** For each level; see `Access.isUnconditional`. */
  readonly unconditional?: readonly boolean[];
}

/** All credentials of a client, in place of those with another serial. */
export interface Credential {
  readonly kind: "credential";
  readonly isReply: false;
  readonly serial: number;
  readonly credentials: readonly string[];
}

/** How the credentials of a serial stand; sent again when that changes. */
export interface CredentialReply {
  readonly kind: "credential";
  readonly isReply: true;
  readonly serial: number;
  /** How many of them count. */
  readonly accepted: number;
  /** Until the first of them ends, so that the client's clock does not matter; 0 when one has. */
  readonly validMs: number;
  /** The largest message that the server takes. */
  readonly messageBytesMax: number;
}

/** The rights of a user in the groups whose keys begin with `prefix` may have changed; `""` stands for all of either. */
export interface Recheck {
  readonly kind: "recheck";
  readonly origin: string;
  readonly clock: number;
  readonly user: string;
  readonly prefix: string;
}

/** The users whose credentials the following reply accepts. */
export interface Users {
  readonly kind: "users";
  readonly users: readonly string[];
}

/**
 * `invalid`: the event can never count. `clock`: its time is too far ahead. `unavailable`: no event of the group counts now. `early`: the
 * server lacks the write of `Events.after`, or its storage fails; no `refused` follows.
 */
export const REFUSAL_CAUSES = ["invalid", "clock", "unavailable", "early"] as const;

/** An event of a client that the server has not accepted. The sequence number 0 stands for the deletion before the epoch. */
export interface Refusal {
  readonly kind: "refusal";
  readonly key: string;
  readonly epoch: number;
  readonly actor: Actor;
  readonly seq: number;
  readonly cause: (typeof REFUSAL_CAUSES)[number];
  readonly reason: string;
  /** The size limit of the group, if the event has to wait for room. */
  readonly bytesMax?: number | undefined;
}

/** The sender has the first fragments of a message from an earlier link; see `PartialMessages`. */
export interface Resume {
  readonly kind: "resume";
  readonly id: number;
  readonly fragments: number;
}

export type AccessMessage =
  | Resume
  | Select
  | Access
  | AllSelections
  | Levels
  | Credential
  | CredentialReply
  | Recheck
  | Users
  | Refusal;

/** A question about the history of groups, or its answer. */
export interface HistoryMessage {
  readonly kind: "history";
  readonly id: number;
  readonly isReply: boolean;
  readonly body: Uint8Array;
}

/** The contents of all groups that two members replicate, summed up in buckets; see `roles/member/content-checksums.ts`. */
export interface Checksums {
  readonly kind: "checksums";
  readonly id: number;
  readonly isReply: boolean;
  readonly buckets: number;
  readonly sums: Uint8Array;
}

export type Message =
  | AccessMessage
  | Members
  | Known
  | Outside
  | Objection
  | Deletions
  | StandingsMessage
  | Status
  | VotersMessage
  | LevelMessage
  | PointMessage
  | Sketch
  | More
  | Hello
  | Limit
  | Features
  | Summary
  | Heartbeat
  | Links
  | Events
  | Bundle
  | Sums
  | List
  | Want
  | Vector
  | ShortVector
  | State
  | Ack
  | Conflict
  | Fragment
  | Check
  | Checksums
  | HistoryMessage
  | Presence
  | Broadcast;

/** Asks what a peer has of a document, in place of a response; or says so, before the request is repeated. */
export interface Summary {
  readonly kind: "summary";
  readonly key: string;
  readonly epoch: number;
  readonly isReply: boolean;
  readonly summary: Uint8Array;
}

/** How a node comes to its peers: they dial it, it is set up to dial them, or it pairs with them. */
export const APPROACHES = ["waits", "dials", "pairs"] as const;
export type Approach = (typeof APPROACHES)[number];

/** The sender has deleted groups while it was no member. */
export interface Outside {
  readonly kind: "outside";
  readonly approach: Approach;
}

/** Asks such a node to withdraw a deletion; or declines that. */
export interface Objection {
  readonly kind: "objection";
  readonly isOverruled: boolean;
  readonly group: GroupRef;
  readonly vector: VersionVector;
}

/** How many events of a writer were seen, and the sum of the hashes of its entries in the vector. */
export interface Tally {
  /** The hexadecimal digits with which its actors begin. */
  readonly writer: string;
  readonly events: number;
  readonly hash: number;
}

/** What the author of a deletion had seen of the epoch that it ended; see `seen-events.ts`. */
export interface DeletionRecord {
  readonly epoch: number;
  /** The bytes of each writer. */
  readonly width: number;
  readonly tallies: readonly Tally[];
}

/** The latest deletions of a group, the oldest first. */
export interface Deletions {
  readonly kind: "deletions";
  readonly key: string;
  readonly records: readonly DeletionRecord[];
}

/** The additions to the protocol that the sender supports. */
export interface Features {
  readonly kind: "features";
  readonly bits: number;
}

/** Tells a peer `Limits.messageBytesMax`. */
export interface Limit {
  readonly kind: "limit";
  readonly messageBytesMax: number;
}
