// What a client knows about one write beside its event.
import type { Actor, Dot, HybridTime } from "@coppice/crdt";
import type { GroupSnapshot } from "@coppice/storage";
import { NUMBERS } from "../common/actor-numbering.ts";
import type { StoredWrite } from "./set-aside-writes.ts";

/**
 * A note is one flat JSON object, which is stored and passed between tabs of different releases. It grows with the life of its write:
 *
 * | moment                      | the note gains                                               |
 * |-----------------------------|--------------------------------------------------------------|
 * | the write is made           | `Dependencies`, `RowIntent`, `OfPart`                        |
 * | it is stored, sent, rebased | `History`, and more of `OfPart`                              |
 * | it is omitted               | `Omission`, with `OfVoidWrite` or with `OfSetAsideWrite`     |
 *
 * For example, a user moves a row to another partition. The removal is noted as `{ parts: [removal, insertion], removes: true }`.
 * A check refuses the insertion, and the note of the removal gains `{ omit: "aside", reason }`.
 *
 * A new case adds no field. It makes an existing rule more cautious, so that the write is set aside and listed.
 */
export interface WriteNote
  extends Dependencies, RowIntent, OfPart, History, Omission, OfVoidWrite, OfSetAsideWrite, OfWholeGroup {
  /** When the note was last changed, in Unix milliseconds. */
  readonly at?: number;
}

/** The last event of each actor: a version vector as JSON. */
type LastEvents = readonly (readonly [Actor, number])[];

/** How a write depends on others in ways that its delta does not show. */
export interface Dependencies {
  /** Own writes of the same group without which this one must not count. */
  readonly needs?: readonly Dot[];
  /** The writes that this one undoes, which are called its step. It needs them, too. */
  readonly undoes?: readonly Dot[];
  /** The paths of the maps that it has replaced as a whole. It takes over the omitted removals in them. */
  readonly replaces?: readonly (readonly string[])[];
}

/** What a write to a table means for its rows. */
export interface RowIntent {
  /** Of a transaction that deletes rows, which is taken for a move: whether this part deletes one. */
  readonly removes?: boolean | undefined;
  /** Of a transaction that deletes rows: it gives values to merged fields, which may be those of these rows. */
  readonly carries?: true | undefined;
  /** Of a replacement of all rows: it leaves some rows as they are shown. */
  readonly spares?: true | undefined;
}

/** A transaction has one write in each of its groups. These are its parts, which count together or not at all; see `Bundles`. */
interface OfPart {
  /** All parts. Of a large transaction only the first part lists all, and the others list the first. */
  readonly parts?: readonly Part[];
  /** The others count without this part. It is void by itself; or it has no `omit`, and this client has deleted its group. */
  readonly isNeedless?: boolean;
  /** This part and a move out of its group were unconfirmed when this client deleted the group. The deletion takes its place. */
  readonly isTied?: boolean;
  /** A server has confirmed writes of this part's group and lost them. */
  readonly wasLost?: boolean;
}

/** What a later rebase must know, and can no longer read from the event. */
interface History {
  /** Of the oldest unconfirmed write in a snapshot, which hides the time that it followed; see `Run.follows`. */
  readonly follows?: HybridTime | undefined;
  /** Of a copy that follows writes of other tabs which its original had not seen: what the original had seen. */
  readonly seen?: LastEvents;
  /** Other nodes have replaced or removed all of its values. Its copy is a trace, which must not be rewritten as a removal. */
  readonly isOutdated?: true;
  /** A session token names this edit of a document, so it is not merged with others. */
  readonly isInToken?: true;
  /** It has the initial content of a document whose copy on the server was unknown; see `blind-documents.ts`. */
  readonly isBlind?: true;
}

/** An omitted write is not sent from now on. */
interface Omission {
  /** `aside`: the write fails, and `node.listSetAside()` lists it. `void`: the result is the same without it. */
  readonly omit?: "aside" | "void";
  readonly reason?: string | undefined;
  /** The time of the write, once a replacement has taken it out of the state. */
  readonly time?: HybridTime;
  /** Of an increment: the copy of its undo no longer takes it back. */
  readonly isRefunded?: true;
  /** Of an undo that is omitted with its step: the actor of its trace. A trace has the id of a write, and changes nothing. */
  readonly trace?: Actor | undefined;
}

/** A void write counts as done, unless a write that it relies on fails. */
interface OfVoidWrite {
  /** The event whose outcome is its own. */
  readonly shares?: Dot | undefined;
  /** So many writes right before it share that outcome, too, and have no note of it. */
  readonly spans?: number;
  /** Of an undo and its step: the writes whose values the undo puts back, the oldest first. Both fail with any of them. */
  readonly restores?: readonly Dot[];
  /** Kept until the write fails with another one and is listed; see `SetAsideWrite`. */
  readonly keys?: readonly string[] | undefined;
}

/** What decides about the later writes that build on a write which is set aside. */
export interface OfSetAsideWrite {
  /** The server has judged this very event, so it had the rows that the event changes. */
  readonly isRefused?: boolean;
  /** Another user has made it. */
  readonly isForeign?: boolean | undefined;
  /** It is certain that no member holds it. */
  readonly isUnsent?: boolean;
  /** What a tab has written on top of it is set aside, too. A rebase could bring its values back. */
  readonly isFinal?: boolean;
  /** Of one write that was set aside at the end of an epoch: the writes that were listed with it. */
  readonly listed?: LastEvents;
}

/** These notes belong to no write, and have no other fields but `at`. */
interface OfWholeGroup {
  /** Under the number {@link WHOLE_GROUP}: the confirmed own events when the level `none` or a deletion emptied the group. */
  readonly confirmed?: LastEvents;
  /** Under {@link WHOLE_GROUP} plus an epoch: what an unconfirmed deletion has ended; see `deleted-writes.ts`. */
  readonly deleted?: DeletedState | undefined;
}

/** The number of the note that belongs to no single write. No write has this number, or a higher one. */
export const WHOLE_GROUP: number = NUMBERS;

/**
 * The number of a part without an event: the transaction relies on the deletion that has led to the part's epoch. It is treated
 * like a part that this deletion has ended.
 */
export const NO_EVENT = -1;

export type Part = readonly [key: string, epoch: number, number: number];

/** A state as plain JSON, with its body in Base64, and its unconfirmed writes. */
export interface DeletedState extends Omit<GroupSnapshot, "vector" | "body"> {
  readonly vector: LastEvents;
  readonly body: string;
  readonly writes: readonly StoredWrite[];
  /** Some may be another user's, so they are set aside even if the deletion counts. */
  readonly isShared: boolean;
}
