// What differs between the feeds of a node and those of a fleet.
import type { FeedSink } from "../../node/feed.ts";
import type { Delivered, FeedRecord, RecordKind, UserNote } from "./records.ts";

export type UserRecord = FeedRecord<readonly UserNote[]>;

export interface SourceEvents {
  /** A group, or its notes, may have changed. */
  changed(key: string): void;
  /** Changes may have been missed. */
  missed(): void;
}

/** Short-lived JSON values that all servers of a fleet can read. */
export interface FeedBoard {
  read<Body>(name: string): Promise<Body | undefined>;
  post(name: string, body: unknown, lifetimeMs: number): Promise<void>;
}

export interface FeedSource {
  readonly board?: FeedBoard;
  /** Whether the storage's files were closed cleanly in one era, and opened in the other. They may have been copied in between. */
  isCleanRestart?(former: string | undefined, era: string | undefined): boolean;
  /** Each batch costs a sync and a commit, so batches that are not full begin at most this often. */
  readonly batchMs: number;
  /** Whether no other process can deliver, so that claims do not expire. */
  readonly isExclusive: boolean;
  /** Changes whenever the storage may have lost commits. */
  readonly generation: number;
  /** The same across processes, where the storage of a feed's groups can tell. */
  eraOf(sink: FeedSink): string | undefined;
  /** Takes or renews the right to deliver; see `LEASE_MS`. Returns whether this owner has it. */
  claim(feed: string, owner: string, selection: string): Promise<boolean>;
  release(feed: string, owner: string): Promise<void>;
  list<Body>(feed: string, kind: RecordKind): Promise<FeedRecord<Body>[]>;
  /** The stored notes of some groups. */
  users(feed: string, keys: readonly string[]): Promise<UserRecord[]>;
  /** With `owner`, it rejects unless that has the claim. A crash may lose the records until `sync` is called. */
  write(records: readonly FeedRecord[], owner?: string): Promise<void>;
  /** Calls back with each group of the catalogue, and whether it is certain to be as it was delivered. */
  scan(
    selection: string,
    delivered: ReadonlyMap<string, Delivered>,
    found: (key: string, isSame: boolean) => void,
  ): Promise<void>;
  /** Whether the catalogue has no group of a selection, not even a deleted one. */
  isEmpty(selection: string): Promise<boolean>;
  /** Brings a group up to date, and then calls `use`. */
  find<Result>(key: string, signal: AbortSignal, use: () => Promise<Result>): Promise<Result>;
  /** How far the group in memory has come, and a test that nothing of it was rolled back since. */
  mark(key: string): { readonly head: number; readonly holds: () => boolean };
  /** Resolves once all that was committed or read so far is on stable storage. */
  sync(): Promise<void>;
}

/** How long a claim lasts without renewal. */
export const LEASE_MS = 10_000;
