// What a client keeps in memory about its writes: one record for each group. What lasts for one link is in `Uploads`.
import type { Actor, VersionVector } from "@coppice/crdt";
import type { Link } from "../../../transport.ts";
import type { Group } from "../../../core/directory/group.ts";
import type { Run } from "../../../core/events/run.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { Refusal } from "../../../core/wire/messages.ts";
import type { Backoff } from "../backoff.ts";
import type { KnownBase } from "./known-base.ts";

/** The only obstacle that is not the server's. */
export const NEEDS_KEYS = "they must be rebased; open the group with its keys";

export interface GroupWrites {
  readonly epoch: number;
  plan?: Plan | undefined;
  /** What the server was first seen to lack some of, and its last answer; see `LostEvents`. */
  lack?: { readonly vector: VersionVector; missing: number; server: Peer; at: number; answers: number } | undefined;
  /** The last answer, if it holds writes of this client under other actors. */
  copied?: { readonly server: Peer; readonly vector: VersionVector } | undefined;
  sent?: Sent | undefined;
  /** Why the server has last left writes waiting. */
  obstacle?: string | undefined;
  /** Kept from a rebase until its runs are confirmed. */
  base?: KnownBase | undefined;
  /** The last measurement of a document at the size limit. */
  measured?: { readonly events: number; readonly bytes: number };
  /** Nothing is sent until it is stored. After a crash the former events would return, to be rebased again. */
  replacement: { isStored: boolean } | undefined;
  /** `oldest` is the first unacknowledged run, which changes with progress. */
  retry: { readonly oldest: Run | undefined; readonly backoff: Backoff } | undefined;
}

/** The server's whole state is needed. Nothing of the group is sent meanwhile. */
export interface Plan {
  /** A `point` question of this number or a higher one follows everything that was sent. */
  readonly question: number;
  /** Its answer. A state that includes this vector shows which events that server has dropped. */
  fence?: { readonly server: Peer; readonly epoch: number; readonly vector: VersionVector };
  /** The latest that the server has sent. */
  refusal?: Refusal;
  /** The reason for each event that can never count, by actor and sequence number. */
  readonly invalid: Map<string, string>;
  /** The server has refused this client's deletion. */
  isEpochRefused?: boolean;
  /** Only the events after the known base were requested. */
  usesBase?: boolean;
  /** Nothing is merged before the whole state has arrived; see `clashes.ts`. */
  mayClash?: boolean;
  /** How many states were too old for the rebase. */
  overtaken: number;
  /** See `RebaseRequest.condenseTo`. */
  condenseTo?: number;
}

/** See `SentEvents`. */
export interface Sent {
  /**
   * The last event that may have been sent, and the last that may have gone to another than the recipient. An actor that is
   * missing may have sent everything.
   */
  readonly actors: Map<Actor, { sent: number; elsewhere: number }>;
  /** The last event that was sent to a server that is not sole. Another member may hold it. */
  readonly unfenced: Map<Actor, number>;
  /** The link on which the group was last sent. */
  recipient?: Link;
  /** The change of the outbox that has to be saved before an increment or append is sent. */
  version: number;
}

/** Ends a long pause between retries: a rebase may have waited for the group's key. */
export function retrySoon(records: WriteRecords | undefined, group: Group): void {
  if (records !== undefined) records.of(group).retry = undefined;
}

export class WriteRecords {
  readonly byKey: Map<string, GroupWrites> = new Map();

  /** A record ends with its epoch, because sequence numbers restart. The waits in it name no event, and continue. */
  of({ key, epoch }: Group): GroupWrites {
    let record = this.byKey.get(key);
    if (record?.epoch !== epoch)
      this.byKey.set(key, (record = { epoch, replacement: record?.replacement, retry: record?.retry }));
    return record;
  }

  /** Drops what only a backlog needs from the settled groups, and the empty records of groups that are not loaded. */
  sweep(isSettled: (key: string) => boolean, isLoaded: (key: string) => boolean): void {
    this.byKey.forEach((record, key) => {
      const { plan, lack, sent, replacement, retry, base } = record;
      if (base !== undefined && isSettled(key)) record.base = undefined;
      const isEmpty = (plan ?? lack ?? sent ?? retry) === undefined && replacement?.isStored !== false;
      if (isEmpty && !isLoaded(key)) this.byKey.delete(key);
    });
  }
}
