// What a node of a fleet offers beyond a member. The implementation is in `roles/fleet`, which only such nodes load.
import type { GroupId } from "@coppice/storage";
import type { SharedJournal } from "@coppice/storage/fleet";
import type { ShareRows } from "../../clients/access/shares.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Issued } from "../../core/group/incarnation.ts";
import type { ClientLookups } from "../../clients/serving/levels.ts";
import type { PeerId } from "../../transport.ts";

/** Counted since the start, from `polls` on. */
export interface FleetStats {
  /** The groups whose changes this server reads. */
  readonly followed: number;
  /** Those of them that the database cannot read or write. */
  readonly unavailable: number;
  /** Those that were read, and are not decoded yet. */
  readonly loading: number;
  /** Whether reads or commits have made no progress for five seconds. */
  readonly isStalled: boolean;
  /** When the last poll succeeded, in Unix milliseconds; 0 before the first. */
  readonly polledAt: number;
  readonly polls: number;
  readonly reads: number;
  readonly appends: number;
  /** Appends that were repeated after an error. */
  readonly retries: number;
  /** Parts of appends that lost to another epoch or type. */
  readonly refused: number;
  readonly compactions: number;
  readonly evictions: number;
  /** Restarts, failovers and restores of the database. */
  readonly reloads: number;
  /** Groups that were built again, without events that the journal has lost or must not get. */
  readonly rollbacks: number;
}

/** @internal For the other packages of this project. */
export interface Fleet {
  /** The same on all servers, and after restarts. */
  readonly id: string;
  readonly journal: SharedJournal;
  /** Aborts with the cause when this server cannot continue. The node has stopped then, and must be closed. */
  readonly lost: AbortSignal;
  readonly clients: ClientLookups;
  readonly shareRows: ShareRows;
  /** Resolves once this server has all that any server had committed before the call. Rejects with `STORAGE_FAILED`, `CLOSED`. */
  round(signal?: AbortSignal): Promise<void>;
  /**
   * Resolves with true once the revocations that any server had committed before the call apply here, and its rechecks have begun.
   * Resolves with false if users must connect again first, or this server is stalled or has ended. With `canWait`, a busy server
   * takes up to 15 ms longer, and saves a statement.
   */
  applyRevocations(canWait?: boolean): Promise<boolean>;
  /** As {@link round}, and brings a group into the directory, where it stays for at least five seconds. */
  find(id: GroupId, signal?: AbortSignal): Promise<void>;
  /** Calls `fn`. An `open` or `delete` that it calls synchronously skips its own look-up if the group was found before. */
  found<Result>(fn: () => Result): Result;
  /**
   * Calls `fn` when kept records of a kind may have changed, before the waiters of that round resume. If it rejects, the round
   * fails and `fn` is called again. It must not wait for a round. Returns how to stop.
   */
  onKept(kind: string, fn: () => Promise<void> | void): () => void;
  /**
   * Waits until this caller holds a group's key on all servers. The returned function waits for the commit of all writes made so
   * far and then frees the name. Rejects with `STORAGE_FAILED`, `CLOSED`, or the signal's reason.
   */
  lock(name: string, signal?: AbortSignal): Promise<() => Promise<void>>;
  /** Calls `write` while a group is current and this server has its lock, which other callers here may share. */
  inTurn<Result>(key: string, write: () => Promise<Result>): Promise<Result>;
  /**
   * Resolves once no other server can append the events that a linked client has sent on earlier links. Call it before the
   * client's credential is accepted. Rejects with `STORAGE_FAILED`, `TIMEOUT`, `CLOSED`.
   */
  claimClient(peer: PeerId): Promise<void>;
  /** Once the commit of some events is done: why the journal has refused one of them, if it has. */
  refusalOf(engine: GroupEngine, events: readonly Issued[]): Error | undefined;
  /** Frees the claim of a receipt that will not be stored. */
  releaseReceipt(name: string): void;
  /** Calls `fn` when users must connect again: this server has stalled, or the database may have lost writes. Returns how to stop. */
  onInterrupted(fn: () => void): () => void;
  /**
   * Declares that permissions depend on a group, which the caller keeps open. When it becomes unavailable, users are disconnected.
   * The returned function throws `STORAGE_FAILED` for as long as that lasts.
   */
  require(id: GroupId): () => void;
  /** Whether one of those groups is unavailable. */
  readonly lacksRequired: boolean;
  /** The node begins to close. */
  closing(): void;
  stats(): FleetStats;
}
