// The options and results of `node.history`.
import type { AnyCrdtType } from "@coppice/crdt";
import type { GroupId } from "@coppice/storage";
import type { SignalOptions } from "../../../basics/option-checks.ts";
import type { PeerId } from "../../../transport.ts";

/** A date, or Unix milliseconds. */
export type Moment = Date | number;

/** Who has made a write through a member. Both are absent for the member's own program. */
export interface Author {
  /** The id of the user. */
  readonly user?: string;
  /** The name of the token. */
  readonly token?: string;
}

/** One entry in the history of a group. */
export interface HistoryChange extends Author {
  readonly id: GroupId;
  /**
   * `write` is a burst: similar events of one author, at most a second apart and five seconds in all. `revert` is the write of a
   * revert, and `restore` the start of a restored epoch. In a `gap`, this member lacks the single events.
   */
  readonly kind: "write" | "revert" | "deletion" | "restore" | "gap";
  /** Its first and last millisecond, in Unix time. `revert` takes them as they are. */
  readonly from: number;
  readonly to: number;
  /** The number of events. */
  readonly events: number;
  /** The first 20 of the top-level keys that it has changed. */
  readonly keys: readonly string[];
  /** The number of all such keys. */
  readonly keyCount: number;
  /** The id of the member that has written. Of a client, the 16 digits that its actors begin with. */
  readonly node?: string;
}

/** The options of {@link History.changes}. */
export interface ChangesOptions extends SignalOptions {
  /** Only changes that end at this time or later. */
  readonly from?: Moment;
  /** Only changes that end at this time or earlier. */
  readonly to?: Moment;
  /** The most changes, except that those of one millisecond stay together. Default 50. */
  readonly limit?: number;
}

/** The options of {@link History.read}. */
export interface ReadAtOptions<Type extends AnyCrdtType = AnyCrdtType> extends SignalOptions {
  /** The time. The value has the writes of that millisecond, too. */
  readonly at: Moment;
  /** The group's type, which an encrypted group needs for its keys. Default: the node's type of that name. */
  readonly type?: Type;
}

/** The options of {@link History.revert}. */
export interface RevertOptions extends SignalOptions {
  /** The first millisecond whose writes are taken back. */
  readonly from: Moment;
  /** The last one; later writes stay. Default: everything since `from` is taken back. */
  readonly to?: Moment;
  /** Only reports what would happen. Default false. */
  readonly dryRun?: boolean;
  /**
   * Restores the groups that no ordinary write can take back, in a new epoch. That sets their offline writes aside. It cannot be
   * combined with `to`. Default false.
   */
  readonly replace?: boolean;
  /** Reverts the other groups if some are refused. Default false: the call then writes nothing, and rejects. */
  readonly skipRefused?: boolean;
  /** The declared type of the groups that have its name. It is needed only where a refusal asks for it. */
  readonly type?: AnyCrdtType;
  /** Called after each group, first while all are planned and then while they are written. */
  readonly onProgress?: (progress: RevertProgress) => void;
}

/** See {@link RevertOptions.onProgress}. */
export interface RevertProgress {
  readonly step: "planning" | "writing";
  readonly done: number;
  readonly total: number;
}

/** What a revert has done to one group, or would do. */
export interface RevertedGroup {
  readonly id: GroupId;
  /** `replaced` means restored in a new epoch. */
  readonly outcome: "reverted" | "replaced" | "unchanged" | "refused";
  /** The paths that are written back. */
  readonly changed: readonly string[];
  /** The paths that are left alone, because they were written after `to`. */
  readonly kept: readonly string[];
  /** The cause and the remedy of a refusal, or why a group that has changed within the span stays as it is. */
  readonly reason?: string;
}

/** The result of {@link History.erase}. */
export interface ErasureReport {
  /** The members that have not confirmed it. Each erases when it is connected to one that has; release 0.6.0 keeps no history. */
  readonly pending: readonly PeerId[];
}
