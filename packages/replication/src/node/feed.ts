// What a node needs of a change feed. The code is in `extensions/feeds`, which only nodes with feeds load.
import type { AnyCrdtType } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { BaseNode } from "./base-node.ts";

/** What one user has done to a group through this node or fleet. */
export interface FeedUser<Key = string> {
  readonly id: string;
  /** The keys that the user has written or removed. Undefined if they are unknown, or more than 1 000. */
  readonly keys: readonly Key[] | undefined;
  /** Whether the user has deleted the group. */
  readonly isDeletion: boolean;
}

/** The state of a group that a sink holds. */
export interface FeedVersion {
  readonly group: GroupId;
  /** Equal for equal contents of the group. It has no order. Empty while the sink has only a part of that content. */
  readonly version: string;
  /**
   * With the option `reserve`, a safe integer that rises with each change of a feed; otherwise 0. A sink ignores a change with a
   * lower position than it has for the group.
   */
  readonly position: number;
}

/** Ends a resend of a group in several calls. It removes the rows that the resend did not contain. */
export interface FeedSweep<Key = string> {
  /** Remove the group's rows whose last change had a lower position. */
  readonly below: number;
  /** Keep these rows all the same. The sink has refused their current state. */
  readonly except: readonly Key[];
}

/** How a group differs from the last change that was acknowledged. */
export interface FeedChange<Key = string> extends FeedVersion {
  /** Odd while the group exists, otherwise even. A restore can lower it. */
  readonly epoch: number;
  /** The keys that may have changed or been removed. If undefined, replace everything of this group. */
  readonly keys: readonly Key[] | undefined;
  /** Whether the group was deleted, or has vanished in a restore. `keys` is undefined then. */
  readonly isDeletion: boolean;
  /** The users who have written. Writes of the program itself and of other members have none. */
  readonly users: readonly FeedUser<Key>[];
  /** Only with the option `sweep`. */
  readonly sweep?: FeedSweep<Key>;
}

/** The progress of a feed at one node. Counts begin with the process. */
export interface FeedStatus {
  readonly name: string;
  /**
   * Whether this node delivers, and has counted its backlog since its start or `removeFeed`. In a fleet one server delivers, and
   * the others repeat its backlog. It notices a `removeFeed` on another server only when it next polls, usually within a second.
   */
  readonly isActive: boolean;
  /** Groups that wait for delivery. */
  readonly pending: number;
  /** Those of them whose last delivery failed. */
  readonly failing: number;
  /** Rows that the sink has refused, and that are retried apart from the other rows of their groups. */
  readonly refusedRows?: number;
  /** How long the oldest pending group has waited, in milliseconds. */
  readonly lagMs: number;
  /** Acknowledged changes. */
  readonly delivered: number;
  /** Failed attempts. */
  readonly failures: number;
  /** The last failure, until nothing fails any more. */
  readonly error?: string;
}

/** A result of `changeFeed` in `coppice/feeds`, for the option `feeds`. */
export interface Feed {
  readonly name: string;
  /** @internal For the other packages of this project. */
  readonly "~sink": FeedSink;
}

/** @internal For the other packages of this project. */
export interface FeedSink {
  /** How the keys of its groups begin. */
  readonly selection: string;
  /** The key under which its state is stored: a node has notes only for groups. It is in the domain of its groups, and need not exist. */
  readonly home: string;
  /** The type with which groups are opened; by default they are only loaded. */
  readonly type: AnyCrdtType | undefined;
  readonly timeoutMs: number;
  /** The room for changes in one call. A handler without `sweeps` gets a larger group in one call all the same. */
  readonly bytesMax: number;
  readonly isWebhook: boolean;
  readonly sweeps: boolean;
  readonly batchSize: number;
  readonly versions: ((signal: AbortSignal) => Iterable<FeedVersion> | Promise<Iterable<FeedVersion>>) | undefined;
  /** Its answer is not checked yet. */
  readonly reserve: ((position: number, signal: AbortSignal) => unknown) | undefined;
  readonly prune:
    | ((position: number, signal: AbortSignal, except: readonly GroupId[], origin: FeedOrigin) => unknown)
    | undefined;
  /** Copies the rows with some keys, or all. The result must not refer to `content`. */
  read(
    change: Pick<FeedChange, "group" | "keys">,
    content: { readonly type: AnyCrdtType; readonly state: unknown; readonly isReadable: boolean } | undefined,
  ): FeedRows;
  /** Makes one call or request with results of {@link FeedRows.write}. */
  deliver(changes: unknown[], node: BaseNode, signal: AbortSignal, origin?: FeedOrigin): unknown;
}

/** @internal Requests with the same origin and content are one message. */
export interface FeedOrigin {
  readonly tag: string;
  /** By `Date.now()`. */
  readonly at: number;
}

/** @internal What was read of a group. A key that has no row stands for a removal. */
export interface FeedRows {
  /** The keys that were asked for, or all. None if the group is not a map. */
  readonly keys: readonly string[];
  /** The size of a change without rows and users. */
  readonly baseBytes: number;
  bytesOf(key: string): number;
  bytesOfKey(key: string): number;
  bytesOfUser(user: FeedUser): number;
  /** For messages. */
  nameOf(key: string): string;
  /** A change with the rows of `keys`, in the form that the sink gets. */
  write(change: FeedChange, keys: readonly string[]): unknown;
}
