/// <reference lib="esnext.disposable" preserve="true" />
import type { Space } from "../backend.ts";
import type { LossRecord } from "./loss-record.ts";
import type { Actor, HybridTime, VersionVector } from "@coppice/crdt";
import type { GroupId } from "../group-id.ts";
import type { Archive, ArchiveEnvironment } from "./history/archive.ts";
import type { ImportMarks } from "./import-marks.ts";

/** Two unsigned 32-bit lanes that stand for a group's version vector, type and epoch. */
export type Digest = readonly [number, number];

/** What is known of a group without its state. */
export interface GroupMeta {
  readonly id: GroupId;
  /** The name of the group's CRDT type. */
  readonly type: string;
  /** Odd while the group lives, even once it is deleted; rises by one at each deletion and re-creation. */
  readonly epoch: number;
  readonly vector: VersionVector;
  /** The actors whose latest event no other known event follows. */
  readonly frontier: readonly Actor[];
  /** The highest hybrid timestamp of any event. */
  readonly time: HybridTime;
  readonly digest: Digest;
}

/**
 * A catalogue row: what listing the stored groups yields. Reading it never decodes the state.
 *
 * `id`, `vector` and `frontier` are decoded when they are first asked for, from bytes that the row keeps: copy what is
 * needed of many rows, instead of keeping the rows.
 */
export interface CatalogueRow extends GroupMeta {
  /** The group's id as `encodeGroupId` makes it. */
  readonly key: string;
  /**
   * `vector` and `frontier` as they are stored: a version vector, uint count, that many actors. A view of bytes that the
   * row keeps; absent from rows that were not read from storage.
   */
  readonly history?: Uint8Array;
  /** Bytes of the newest snapshot as stored; 0 before the first. */
  readonly snapshotBytes: number;
  /** When the newest snapshot was taken, in Unix milliseconds; 0 before the first. */
  readonly snapshotAt: number;
  /** Events with a journal position below this are in the snapshot; `vector` and `digest` are as of here. */
  readonly journalPosition: number;
  /** Whether a damaged record was found: what is served may lack events until peers have repaired it. */
  readonly degraded: boolean;
  /** Listed with `journalled`: whether the journal goes on behind the newest snapshot, so that the row is behind. */
  readonly isJournalled?: boolean;
  /** Listed with `journalled`: what the group is at the end of that journal, if that was stored. */
  readonly journalEnd?: JournalEnd | undefined;
}

/**
 * What a group is at the end of its journal. A node stores this in place of a snapshot while the journal is short compared
 * with the state. A client stores it only when the server has confirmed all of its writes.
 */
export interface JournalEnd extends GroupMeta {
  /** The position behind the last event. */
  readonly position: number;
  /** Bytes of the journal since the newest snapshot. */
  readonly journalBytes: number;
}

/** The last events that a snapshot holds, for peers that lack no others. */
export interface EarlierEvents {
  /** The version vector before these events. */
  readonly vector: VersionVector;
  /** Encoded as in a {@link JournalRecord}. */
  readonly bytes: Uint8Array;
}

/**
 * A complete state to store; `body` is the result of `CrdtType.encode`. It replaces the previous snapshot atomically.
 */
export interface GroupSnapshot extends GroupMeta {
  /** Number of this epoch's journalled events that the body holds. */
  readonly journalPosition: number;
  readonly body: Uint8Array;
  /** Called during a commit with the compressed size, which the group's row will report as `snapshotBytes`. */
  readonly onPacked?: (bytes: number) => void;
  /** In a commit: to be returned as `StoredGroup.earlier`, for up to a week. A storage may ignore it. */
  readonly earlier?: EarlierEvents | undefined;
  /** @internal Whether the journal since the former snapshot has all that this one adds. Otherwise the history has a gap. */
  readonly followsJournal?: boolean;
}

/** One journal record: consecutive events of one group, as they also go to peers. */
export interface JournalRecord {
  readonly id: GroupId;
  readonly epoch: number;
  /** Position of its first event: the first record of an epoch has 0, each further one continues without a hole. */
  readonly position: number;
  /** Number of events. */
  readonly count: number;
  readonly bytes: Uint8Array;
  /**
   * When the node stored the events, in Unix milliseconds. It is set where their timestamps may be ahead of that node's
   * clock, and lets a restore to a time keep them.
   */
  readonly arrivedAt?: number | undefined;
}

/** The proof that a write was made, stored atomically with it, so that a repeated request is recognized. */
export interface Receipt {
  /** The group that was written to: the receipt goes to its backend. */
  readonly id: GroupId;
  /** Unique among the receipts of all groups; printable ASCII without spaces. */
  readonly name: string;
  readonly body: Uint8Array;
}

/** What one group commit writes; atomic for all groups of one backend. */
export interface GroupCommit {
  /** Groups written for the first time (in this epoch): their catalogue rows come with their first record. */
  readonly created?: readonly GroupMeta[];
  readonly records?: readonly JournalRecord[];
  readonly snapshots?: readonly GroupSnapshot[];
  /** A storage may ignore these: a start then loads the groups, and a client sends their journals once more. */
  readonly ends?: readonly JournalEnd[];
  /** Groups that peers have brought up to date after damage: no longer `degraded`. */
  readonly repaired?: readonly GroupId[];
  /** Groups whose earlier commits a commit with `sync` also puts on stable storage, whichever backend has them. */
  readonly synced?: readonly GroupId[];
  /** States to move aside before their epoch is superseded; see {@link SetAsideState}. */
  readonly superseded?: readonly (GroupSnapshot & Pick<SetAsideState, "serial">)[];
  /** Groups to remove without a trace, before all else: a peer, or this same commit, may bring them again. */
  readonly forgotten?: readonly GroupId[];
  /** Deletions: `epoch` is even. What is stored of lower epochs is removed, the row stays as a tombstone. */
  readonly deletions?: readonly GroupMeta[];
  /** Kept for 24 to 48 hours, and left out of exports. */
  readonly receipts?: readonly Receipt[];
  /** Applied in order. Only for a storage with `listNotes`. */
  readonly notes?: readonly GroupNote[];
}

/**
 * A small record that a client keeps about a group. It outlives the group's epoch, deletion and removal, and is left out of exports.
 *
 * @internal For the other packages of this project.
 */
export interface GroupNote {
  readonly id: GroupId;
  /** A lower-case letter, followed by letters, digits and dots. */
  readonly name: string;
  /** Undefined removes the note. */
  readonly bytes: Uint8Array | undefined;
}

/** The state of a group's former epoch, kept when another took its place, because it held writes found nowhere else. */
export interface SetAsideState extends Pick<GroupMeta, "id" | "type" | "epoch" | "vector" | "time"> {
  /** Distinguishes the states with refused writes in one epoch; later ones have higher numbers. */
  readonly serial?: number;
  /** When it was moved aside, in Unix milliseconds. */
  readonly keptAt: number;
  /** The complete state: `CrdtType.encode`'s. */
  readonly body: Uint8Array;
}

/** Something that did not pass its check, and what was done about it. */
export interface Damage {
  readonly id: GroupId | undefined;
  /** "engine": a file of the engine, whatever it held. */
  readonly record: "catalogue" | "snapshot" | "journal" | "node" | "engine";
  /** "quarantined": moved aside and kept. "rebuilt": derived from another record. */
  readonly action: "quarantined" | "rebuilt";
  readonly reason: string;
}

/** What is stored of one group. */
export interface StoredGroup {
  readonly row: CatalogueRow;
  /** The newest intact snapshot, which after damage is the previous generation; absent before the first. */
  readonly snapshot: GroupSnapshot | undefined;
  /** The records from the snapshot's position on, without a hole. */
  readonly records: readonly JournalRecord[];
  /** The position of the next record to append. */
  readonly nextPosition: number;
  readonly damage: readonly Damage[];
  /** The end that was last stored since the snapshot. Further records may follow it. */
  readonly journalEnd?: JournalEnd | undefined;
  /** What was stored with the snapshot, if it is still kept. */
  readonly earlier?: EarlierEvents | undefined;
}

/** What is stored of one living group, as far back as its journal reaches. */
export interface GroupHistory {
  /** As of the newest snapshot; without one, as the group began. */
  readonly meta: GroupMeta;
  readonly degraded: boolean;
  /** The snapshot before the newest one; absent if there is no intact one. */
  readonly older: GroupSnapshot | undefined;
  readonly newest: GroupSnapshot | undefined;
  /** From the older snapshot's position on, else from the journal's start, else from the newest's; without a hole. */
  readonly records: readonly JournalRecord[];
}

/**
 * What an export holds of one group, or of its tombstone.
 *
 * @internal For the other packages of this project.
 */
export interface GroupContents {
  readonly key: string;
  readonly group: GroupHistory;
  /** Otherwise `group` begins with its newest snapshot. */
  readonly hasHistory: boolean;
}

/** @internal For the other packages of this project. */
export interface MomentOptions {
  readonly prefix?: GroupId;
  readonly history?: boolean;
  /** @internal Limits `history` to the two snapshots and their journal, and leaves out the chapters before them. */
  readonly withoutChapters?: boolean;
  readonly signal?: AbortSignal;
}

/** What a node keeps about itself. */
export interface NodeRecord {
  readonly nodeId: string;
  /** How often a node was started on this storage. */
  readonly starts: number;
  /** Whether the last run ended with `close()`, and all its writes were stored. */
  readonly clean: boolean;
  /** Addresses of peers known at the last run. */
  readonly peers: readonly string[];
}

/**
 * The groups of a node on disk (or in memory): one store over one backend, or a router over several domains.
 *
 * All methods fail with `StorageError` `NOT_OPEN` before `open` and after `close`, and `IO` (with its cause) when the
 * engine fails. Nothing here knows what events or states mean.
 */
export interface GroupStorage extends AsyncDisposable {
  /**
   * Whether groups with this id survive the process, and whether `sync` reaches stable storage. `buffered` means that a
   * commit without `sync` is lost in a crash before the next save.
   */
  durability(id: GroupId): { readonly durable: boolean; readonly sync: boolean; readonly buffered?: boolean };
  /** The damage that was found since it was opened, up to 1 000 entries for each backend. */
  foundDamage?(): readonly Damage[];
  /** @internal One for each open backend. */
  lossRecords?(): readonly LossRecord[];
  /** @internal One for each open backend that can measure its disk. */
  spaces?(): readonly Space[];
  /** @internal Makes each backend keep a history, in the archive that `create` returns, until it closes. */
  keepHistory?(create: (environment: ArchiveEnvironment) => Archive): void;
  /** @internal The archive of a group's backend, after `keepHistory`. */
  archiveOf?(id: GroupId): Promise<Archive | undefined>;
  /** @internal For a storage that does not keep these in a secret. */
  readonly marks?: ImportMarks;
  /** @internal Sets a listener that stands in for a missing option `onDamage`. A node calls this before `open`. */
  reportDamageTo?(listener: (damage: Damage) => void): void;
  /** Opens the backends, takes their writer locks (`LOCKED` when another process holds one). */
  open(options?: { signal?: AbortSignal }): Promise<void>;
  /** Commits atomically; with `sync`, resolves once it is on stable storage. */
  commit(commit: GroupCommit, options?: { sync?: boolean; signal?: AbortSignal }): Promise<void>;
  /** What is stored of a group; `undefined` when nothing is (also for a deleted group: see `row`). */
  load(id: GroupId, options?: { signal?: AbortSignal }): Promise<StoredGroup | undefined>;
  /** What is stored of a living group, as far back as its journal reaches. */
  history(id: GroupId): Promise<GroupHistory | undefined>;
  /** The catalogue row, tombstones included. */
  row(id: GroupId): Promise<CatalogueRow | undefined>;
  /**
   * Pages of catalogue rows, ordered by group key; tombstones (even epochs) only with `deleted`. Reads no bodies. With
   * `journalled`, each row says whether its group's journal goes on behind it.
   */
  listGroups(options?: {
    prefix?: GroupId;
    deleted?: boolean;
    journalled?: boolean;
    signal?: AbortSignal;
  }): AsyncIterable<readonly CatalogueRow[]>;
  /**
   * Pages of what is stored of each group, ordered by group key: one scan, where a `load` for each would look each of
   * them up. A page is as of the start of the scan, or newer. Tombstones only with `deleted`.
   */
  loadGroups(options?: {
    prefix?: GroupId;
    deleted?: boolean;
    signal?: AbortSignal;
  }): AsyncIterable<readonly StoredGroup[]>;
  /**
   * Pages of each group's newest snapshot as one scan finds it, in no order and whatever its journal holds. Damaged ones may
   * be left out. Without this method, groups are loaded one by one to be verified.
   */
  scanSnapshots?(): AsyncIterable<readonly ScannedSnapshot[]>;
  /** @internal Pages of groups and tombstones, ordered by key, as they were when the first page was requested. */
  scanMoment?(options: MomentOptions): AsyncIterable<readonly GroupContents[]>;
  /** Pages of ids of groups that have journal records beyond their newest snapshot. */
  listJournalled(options?: { signal?: AbortSignal }): AsyncIterable<readonly GroupId[]>;
  /** Superseded states that were kept, of one group or of all; damaged ones stay where they are, and are left out. */
  listSetAside(options?: { id?: GroupId; signal?: AbortSignal }): AsyncIterable<readonly SetAsideState[]>;
  /** The notes of a group whose name has a prefix; without `id`, those of all groups, by the first letter. Damaged ones are left out. */
  listNotes?(options: { readonly prefix: string; readonly id?: GroupId }): AsyncIterable<readonly GroupNote[]>;
  /** Permanently removes a superseded state, and resolves to whether it existed. */
  removeSetAside(id: GroupId, epoch: number, serial?: number): Promise<boolean>;
  /** The body of a receipt that has not expired. Fails with `CORRUPT`. Absent from a storage that keeps no receipts. */
  readReceipt?(id: GroupId, name: string): Promise<Uint8Array | undefined>;
  /** Reads the node record, if there is one. */
  readNode(): Promise<NodeRecord | undefined>;
  /** Replaces the node record. */
  writeNode(record: NodeRecord): Promise<void>;
  /** @internal Whether secrets end with the process, although groups outlast it. */
  readonly losesSecrets?: boolean;
  /** A small secret (the node's private key): outside snapshots, listings and exports; a file of mode 0600 on disk. */
  readSecret(name: string): Promise<Uint8Array | undefined>;
  /** Replaces a secret. */
  writeSecret(name: string, bytes: Uint8Array): Promise<void>;
  /** A barrier: everything committed so far is on stable storage. */
  sync(): Promise<void>;
  /** Syncs, unlocks, closes; idempotent. */
  close(): Promise<void>;
}

/**
 * What every node needs of a storage. Exports, recovery and checksums need the rest.
 *
 * @internal For the other packages of this project.
 */
export type BaseGroupStorage = Omit<GroupStorage, "history" | "row" | "loadGroups" | "listJournalled">;

/** The encoded state of a group at the digest of its row. */
export interface ScannedSnapshot {
  readonly row: CatalogueRow;
  readonly body: Uint8Array;
}
