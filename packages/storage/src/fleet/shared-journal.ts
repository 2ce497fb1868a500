// What the servers of a fleet share: one journal for each group, a feed of what has changed, and small records.
import type { Interest } from "./interest.ts";

/** The row of a group. Positions count appends, not events, and keep rising across epochs. */
export interface SharedRow {
  /** As `encodeGroupId` returns it: printable ASCII without spaces, ordered by its bytes. */
  readonly key: string;
  readonly type: string;
  /** Odd while the group exists, even once it is deleted. */
  readonly epoch: number;
  /** The position of the last append; the first one has 1. */
  readonly head: number;
  /** The newest snapshot holds all entries up to here. Without a snapshot, the epoch begins after it. */
  readonly base: number;
  /** The entries up to here were removed. The older snapshot, if there is one, holds them. */
  readonly cut: number;
}

/** An encoded snapshot; see `encodeSharedSnapshot`. `meta` is short, and `body` may have a gigabyte. */
export interface SharedSnapshot {
  readonly meta: Uint8Array;
  readonly body: Uint8Array;
}

/**
 * One group's part of an append. It is accepted if the group has no row or a lower epoch, and then all former entries and
 * snapshots are removed (`base` and `cut` become the former `head`). It is also accepted if the row has the same odd epoch
 * and the same type, unless the part has a snapshot. An accepted part raises `head` by one.
 */
export interface SharedPart extends Pick<SharedRow, "key" | "type" | "epoch"> {
  /** See `encodeSharedEntry`. Absent from a deletion. */
  readonly entry?: Uint8Array | undefined;
  /** For imports: the state with which the epoch begins. It takes one more position, before the entry; `base` and `cut` move there. */
  readonly snapshot?: SharedSnapshot | undefined;
}

/** A message to the other servers. It is not stored durably. */
export interface SharedNote {
  /** The key of the group that it concerns, or `""` for a note to all servers. */
  readonly key: string;
  readonly body: Uint8Array;
}

/** Names a kept record. Both strings are printable ASCII without spaces. */
export interface KeptName {
  readonly kind: string;
  readonly name: string;
}

export interface KeptRecord extends KeptName {
  readonly body: Uint8Array;
}

export interface KeepOptions {
  /** The record expires after this long, by the journal's clock. Default: never. */
  readonly lifetimeMs?: number | undefined;
  /** Whether the same transaction adds the kind to the feed, so that every server learns of the change. Default false. */
  readonly announce?: boolean | undefined;
  /** Whether a record that exists is left unchanged. Default false. */
  readonly ifAbsent?: boolean | undefined;
}

/** A name that one owner holds for a time. Claims and kept records share their names; a claim is a record without a body. */
export interface SharedClaim extends KeptName {
  /** Unique to one attempt to claim. */
  readonly owner: string;
  /** Negative for a claim that any other owner may take at once. The journal may remove a claim an hour after its end. */
  readonly lifetimeMs: number;
}

/** `claimed`: the owner holds the name. `busy`: another owner does. Otherwise the body of the record with that name. */
export type ClaimAnswer = "claimed" | "busy" | Uint8Array;

/** One transaction. After an error the caller may send it again: entries then count once, although they are stored twice. */
export interface SharedAppend {
  /** At most one for each key. */
  readonly parts?: readonly SharedPart[];
  /** Keys of parts. If one of these is refused, the append changes nothing and fails with `LOCKED`. */
  readonly required?: readonly string[];
  readonly notes?: readonly SharedNote[];
  /**
   * Kept records that never expire, at most one change for each name. Without `body` the record is removed. With `part` it is stored
   * only if the part with that key is accepted.
   */
  readonly records?: {
    readonly kind: string;
    readonly changes: readonly {
      readonly name: string;
      readonly body: Uint8Array | undefined;
      readonly part?: string | undefined;
    }[];
  };
  /** The append may fail once it has waited this long for a lock. */
  readonly lockMs?: number;
  /** Whether other handles write these groups too. The append may then become visible before it is durable, so that they need not wait. */
  readonly isContended?: boolean;
  /**
   * Claims on which the append depends. Unless each name still has its owner (expired or not, with a body or not), the
   * append changes nothing and fails with `LOCKED`. Each lifetime starts again, and `body` turns a claim into a record.
   * If the part with the key `part` is refused, the claim gets no body and lasts 30 seconds.
   * Concurrent appends must list the claims that they share in the same order.
   */
  readonly claims?: readonly (SharedClaim & {
    readonly body?: Uint8Array | undefined;
    readonly part?: string | undefined;
  })[];
}

/** What other handles have committed since a cursor. A key or a kind may occur more than once. */
export interface SharedChanges {
  /** For the next poll. */
  readonly cursor: string;
  /** The groups with accepted parts. */
  readonly keys: readonly string[];
  /**
   * Some of those groups as of the new cursor, which saves reading them. A *tail* has no snapshot, and one entry for each of the
   * group's last positions.
   */
  readonly tails?: readonly SharedGroup[];
  /** Notes of one handle keep their order, provided that it awaited each append before the next. */
  readonly notes: readonly SharedNote[];
  /** The announced kinds of kept records, including those that this handle has changed. */
  readonly kinds: readonly string[];
  /** Whether changes may be missing, because there was no cursor or it was too old. The lists may be empty then. */
  readonly hasGap: boolean;
}

export interface SharedRead {
  readonly key: string;
  /** The position up to which the caller has the group; -1 if it has nothing. */
  readonly after: number;
  /** With `after` -1, after damage: returns the older snapshot, if there is one, and all entries above `cut`. */
  readonly older?: boolean | undefined;
}

/** A group as of one moment. */
export interface SharedGroup extends SharedRow {
  /** The newest snapshot, if there is one and `after` is below `cut`. */
  readonly snapshot: SharedSnapshot | undefined;
  /** In order up to `head`: those above `base` if `after` is below `cut`, and otherwise those above `after`. */
  readonly entries: readonly Uint8Array[];
  /** Whether the snapshot and the entries were left out, because of `bytesMax`. */
  readonly isDeferred?: boolean;
  /** In a read with `bytesMax`: whether a crash or a failover can still lose some of this; see `confirm`. */
  readonly isUnconfirmed?: boolean;
}

export interface SharedCompaction extends Pick<SharedRow, "key" | "epoch"> {
  /** The snapshot holds every entry up to here, and possibly later ones. */
  readonly position: number;
  readonly snapshot: SharedSnapshot;
}

export interface SharedRange {
  /** Only keys or names that start with this. */
  readonly prefix?: string | undefined;
  /** Only keys or names above this. */
  readonly after?: string | undefined;
  readonly limit: number;
}

export interface ListedRow extends SharedRow {
  /** The `meta` of the newest snapshot, if `head` equals `base`; the group then need not be read to know its digest. */
  readonly meta: Uint8Array | undefined;
}

/**
 * One server's handle of the journal of a fleet, as `postgresFleet` returns it for the option `fleet` of a node.
 *
 * Calls may overlap. Each call sees all that any handle had committed before
 * the call began. The journal does not interpret or check the bytes that it stores.
 *
 * Every method rejects with a `StorageError`. `NOT_OPEN`: before `open`, or after `close`. `IO` or `FULL`: the call may or
 * may not have taken effect, and may be repeated. `LOCKED`: a claim was taken over, or the era has changed, which means that
 * the database may have lost commits; after a change of era every further call of this handle fails in the same way, until `rejoin`.
 */
export interface SharedJournal {
  /** For messages, such as `postgres://host/database`. Contains no password. */
  readonly name: string;
  /**
   * Names the era that this handle has joined; the same for all handles in it. Two names have the same part before a space only
   * if the database was shut down cleanly between those eras.
   */
  readonly era?: string | undefined;
  /** Creates the journal if it does not exist, and notes the era. Returns the id of the fleet: 32 hexadecimal digits that never change. */
  open(options?: { signal?: AbortSignal }): Promise<{ readonly id: string }>;
  /** Continues in the present era of the same fleet. Cursors and positions of the former era mean nothing in it. */
  rejoin?(): Promise<void>;
  /** Resolves once the groups that this handle has read, and the deletions that it has listed, are durable. */
  confirm?(): Promise<void>;
  /** Idempotent. Calls in progress may reject. */
  close(): Promise<void>;
  /** Resolves once it is durable, with the new `head` of each accepted part by key. A refused part does not affect the others. */
  append(append: SharedAppend): Promise<ReadonlyMap<string, number>>;
  /**
   * Returns each commit exactly once along a chain of cursors, however late it commits, for at least four minutes. It may leave
   * out the keys and notes of groups outside `interest`. A handle has one interest, and polls with it do not overlap.
   */
  poll(cursor: string | undefined, interest?: Interest): Promise<SharedChanges>;
  /** In any order. Groups without a row are left out. Once the result has `bytesMax`, further groups may be deferred. */
  read(reads: readonly SharedRead[], bytesMax?: number): Promise<readonly SharedGroup[]>;
  /**
   * Stores a snapshot if the epoch matches and `base < position <= head`, and returns whether it did. `cut` moves to the
   * former `base`, the entries up to there are removed, and the former snapshot becomes the older one. Not in the feed.
   */
  compact(compaction: SharedCompaction): Promise<boolean>;
  /** Rows in the order of their keys; deleted groups only with `deleted`. */
  list(range: SharedRange & { readonly deleted?: boolean | undefined }): Promise<readonly ListedRow[]>;
  /** How many groups exist in each domain. Without this method, callers count what `list` returns. */
  countByDomain?(): Promise<ReadonlyMap<string, number>>;
  /** The journal's clock, in Unix milliseconds. Without this method, a server uses its own. */
  now?(): Promise<number>;
  /** The body of a record that has not expired. */
  readKept(kind: string, name: string): Promise<Uint8Array | undefined>;
  /** Records that have not expired, in the order of their names; no claims. */
  listKept(kind: string, range: SharedRange): Promise<readonly KeptRecord[]>;
  /** Stores a record; returns false if `ifAbsent` prevented that. */
  keep(record: KeptRecord, options?: KeepOptions): Promise<boolean>;
  /** Removes a record that has not expired. Of concurrent calls, only one returns true. */
  removeKept(kind: string, name: string, options?: Pick<KeepOptions, "announce">): Promise<boolean>;
  /** Takes a name that is free, has expired, or is a claim of the same owner. */
  claim(claim: SharedClaim): Promise<ClaimAnswer>;
  /** Removes a claim if it has this owner and no body. */
  release(claim: Omit<SharedClaim, "lifetimeMs">): Promise<void>;
}
