import type { GroupId } from "@coppice/storage";

/** The status of a group on this node. */
export interface GroupStatus {
  readonly id: GroupId;
  /** The encoded id. */
  readonly key: string;
  readonly domain: string;
  /** The name of its CRDT type. */
  readonly type: string;
  /** Whether this node has the code of the type. */
  readonly isKnownType: boolean;
  readonly epoch: number;
  readonly phase: "stored" | "loading" | "active" | "deleted" | "failed";
  /** 16 hexadecimal digits; equal on replicas of equal content. */
  readonly digest: string;
  /** Events known here, of all actors. */
  readonly events: number;
  /** The version vector: events known of each actor. */
  readonly vector: Readonly<Record<string, number>>;
  /** The size of the events that wait for their dependencies. */
  readonly pendingBytes: number;
  readonly pendingEvents: number;
  /** Events dropped since the group was loaded, because no peer has their dependencies. */
  readonly orphanedEvents: number;
  /** Events that a connected peer has advertised and this node lacks; the maximum over all peers. */
  readonly lagEvents: number;
  /** For how long some of them have been missing, in milliseconds. */
  readonly lagMs: number;
  /** Whether events wait, or differ from a peer's, and nothing has moved for several rounds. */
  readonly isStuck: boolean;
  /** When a peer was last found to hold the same, in Unix milliseconds; 0 for not yet. */
  readonly comparedAt: number;
  /** Bytes of events and states received and sent since the group was loaded. */
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** When the newest snapshot was taken, in Unix milliseconds; 0 before the first. */
  readonly snapshotAt: number;
  readonly snapshotBytes: number;
  /** Bytes journalled since the newest snapshot. */
  readonly journalBytes: number;
  /** Whether something stored could not be read: events may be missing until peers have sent them. */
  readonly degraded: boolean;
  /** Whether the group accepts nothing from peers because a limit was reached. */
  readonly isPaused: boolean;
  /** Whether the group was compared with some peer, and nothing was missing here. */
  readonly isCompared: boolean;
}
