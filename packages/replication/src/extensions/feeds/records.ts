/**
 * What a feed stores. Bodies are JSON.
 *
 * | kind | one for each     | body                                                         |
 * |------|------------------|--------------------------------------------------------------|
 * | `d`  | group            | `Delivered`: the state that the sink has acknowledged        |
 * | `u`  | group and commit | a list of `UserNote`s                                        |
 * | `x`  | doubt            | `true`: the sink may hold anything of the group              |
 * | `f`  | feed             | `FeedState`; for the feed with an empty name, a node's `Era` |
 */
import type { Dot } from "@coppice/crdt";
import { bytesToHex, randomBytes } from "../../basics/bytes.ts";
import type { FeedUser } from "../../node/feed.ts";

export const DELIVERED: RecordKind = "d";
export const USERS: RecordKind = "u";
export const DOUBT: RecordKind = "x";
export const STATE: RecordKind = "f";
export type RecordKind = "d" | "u" | "x" | "f";
/** How the tag of a doubt begins that concerns the whole sink. Other tags begin with a hexadecimal digit. */
export const START_OVER = "_";
const USER_KEYS_MAX = 1000;

export interface FeedRecord<Body = unknown> {
  readonly feed: string;
  readonly kind: RecordKind;
  /** The key of a group. */
  readonly key: string;
  /** Distinguishes the records of one group. Records with a tag never change. */
  readonly tag: string;
  /** Undefined removes the record. */
  readonly body: Body;
}

export interface Delivered {
  readonly version: string;
  /** The version that the sink was told, if only refreshes of rows have followed it. */
  readonly sent?: string | undefined;
  /** In a fleet, that version includes the journal up to here. */
  readonly head: number;
  /** While a delivery is unfinished, `version` is empty. A reader that has no `rest` then sends the group whole. */
  readonly rest?: Rest | undefined;
}

/** What the sink lacks of one version of a group. */
export interface Rest {
  readonly version: string;
  /** Of the last call that the sink has acknowledged. */
  readonly position: number;
  /** Keys that were not sent yet. */
  readonly keys: readonly string[];
  /** The rows with this key and higher ones were not sent yet. */
  readonly from?: string | undefined;
  /** Keys that the sink has refused one by one. */
  readonly refused: readonly string[];
  /** The sink may have rows that do not exist. Their positions are lower than this. */
  readonly sweepBelow?: number | undefined;
}

export interface FeedState {
  /** No position that was delivered is higher. */
  readonly ceiling: number;
  /** How the keys of the groups begin that the feed covered. */
  readonly selection: string;
  /** Whether changes were last sent with position 0, for lack of the option `reserve`. */
  readonly isUnordered?: boolean;
  /** The era of the storage in which the sink was last known not to be ahead. */
  readonly era: string | undefined;
  /** The era before that one. */
  readonly formerEra?: string | undefined;
  /** Every group is being sent, or was, with a higher position. What the sink then has with a lower one does not exist. */
  readonly staleBelow?: number | undefined;
  /** Whether the sink has acknowledged a prune at `staleBelow`. */
  readonly isPruned?: boolean;
}

/** Lasts until a node starts on a copy of its directory. */
export interface Era {
  readonly name: string;
  /** The identity of the mark that the last start has left. */
  readonly mark: string;
}

export interface UserNote extends FeedUser {
  /** The user's last write, or the epoch of the deletion. */
  readonly epoch: number;
  readonly event: Dot | undefined;
}

const PROCESS = bytesToHex(randomBytes(8));
let tags = 0;

export function newTag(): string {
  return PROCESS + (tags++).toString(36).padStart(8, "0");
}

export function removal(record: FeedRecord): FeedRecord {
  return { ...record, body: undefined };
}

export function doubtOf(feed: string, key: string): FeedRecord {
  return { feed, kind: DOUBT, key, tag: newTag(), body: true };
}

/** Makes the feed send every group and prune, at whichever server delivers it. */
export function restartOf(feed: string, home: string): FeedRecord {
  return { ...doubtOf(feed, home), tag: START_OVER + newTag() };
}

const decoder = new TextDecoder();

export function decodeBody(bytes: Uint8Array | undefined): unknown {
  return JSON.parse(decoder.decode(bytes));
}

/** One note for each user. */
export function foldNotes(notes: readonly UserNote[]): UserNote[] {
  const users = new Map<string, { last: UserNote; keys: Set<string> | undefined; isDeletion: boolean }>();
  for (const note of notes) {
    const user = users.get(note.id) ?? { last: note, keys: new Set<string>(), isDeletion: false };
    users.set(note.id, user);
    user.last = note;
    user.isDeletion ||= note.isDeletion;
    for (const key of note.keys ?? []) user.keys?.add(key);
    if (note.keys === undefined || (user.keys?.size ?? 0) > USER_KEYS_MAX) user.keys = undefined;
  }
  return Array.from(users.values(), ({ last, keys, isDeletion }) => ({ ...last, keys: keys && [...keys], isDeletion }));
}
