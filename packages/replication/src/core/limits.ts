/** Bounds on the resources that peers and clients can use on this node. */
export interface Limits {
  /**
   * The largest message (one actor's writes in a tick, or a state) before fragmentation. The lower limit of two nodes
   * applies. A larger message is not sent (notice `LIMIT_EXCEEDED`), and a peer that sends one is disconnected. Default
   * 256 MiB.
   */
  readonly messageBytesMax: number;
  /**
   * The bytes of a large state or journal that are encoded or decoded in one turn of the event loop. A state of up to
   * four times this size is encoded in one step. Default 256 KiB.
   */
  readonly stepBytesMax: number;
  /** The size of one group's events that wait for their dependencies. Default 4 MiB. */
  readonly pendingBytesMax: number;
  /**
   * The size of one group's recent runs that are kept in memory for peers that are slightly behind. Each run adds about
   * 300 bytes of overhead, or 32 if it is small. Default 256 KiB, or an eighth of a larger state, up to 4 MiB.
   */
  readonly tailBytesMax: number;
  /**
   * The bytes queued for one peer before its events are dropped and its groups are marked for comparison. Responses may
   * use an eighth of it, and each group a thirty-second while the connection is blocked. Default 8 MiB.
   */
  readonly queueBytesMax: number;
  /** The bytes accepted during a commit: from peers before their connections are paused, and of own writes before they are refused. Default 32 MiB. */
  readonly uncommittedBytesMax: number;
  /**
   * The size of loaded groups without handles (stored size, recent events and 2 KiB each; for Automerge also its
   * estimated memory). Above it, the least recently used are unloaded before `idleGraceMs`. Default 64 MiB.
   */
  readonly idleBytesMax: number;
  /**
   * Actors of one group: each start of a node or page that writes adds one. Above this the group accepts nothing more from
   * peers, and above half of it no new actor from clients. Default: no limit.
   */
  readonly actorsPerGroupMax: number;
  /** The events that a member accepts from a peer in a second. Further events are requested again later. Default 1 000 000. */
  readonly eventsPerSecondMax: number;
  /** The new actors that a member accepts from a peer in a minute. Their events are requested again later. Default 10 000. */
  readonly newActorsPerMinuteMax: number;
  /**
   * How far this node's clock may be ahead of all its peers before local writes are refused. Default 3 600 000 (an
   * hour).
   */
  readonly clockSkewMaxMs: number;
  /** Groups on one node, without the deleted ones. Default 1 000 000. */
  readonly groupsMax: number;
  /** Deleted groups on one node, each of about 180 bytes in memory; above this no group is added. Default 10 000 000. */
  readonly deletedGroupsMax: number;
  /** The groups that are read from storage concurrently. Groups that a caller waits for are read first. Default 256. */
  readonly loadsMax: number;
  /** The events that a client may send in a second. Above that, its connection is paused. Default 20 000. */
  readonly clientEventsPerSecondMax: number;
  /** The groups that one user may create in a minute, by clients and HTTP together. Clients are slowed. Default 5 000. */
  readonly clientNewGroupsPerMinuteMax: number;
  /** Actors (page loads that write) that the clients of one user may add in a minute; likewise. Default 1 000. */
  readonly clientNewActorsPerMinuteMax: number;
  /** Groups and prefixes that a client may have selected; further ones are not served. Default 10 000. */
  readonly clientSelectionsMax: number;
  /**
   * Largest message that a server accepts from a client, and so the largest single write; a larger one throws. A client uses
   * its own value until a server has sent its limit. Default 32 MiB, which takes a photo of 20 MB as base64.
   */
  readonly clientMessageBytesMax: number;
  /** As `queueBytesMax`, for one client. Default 1 MiB. */
  readonly clientQueueBytesMax: number;
  /**
   * Memory for interrupted downloads and uploads of all clients. A server keeps the message for five minutes, so that the
   * client can continue it. Above this limit the oldest are dropped. Default 256 MiB.
   */
  readonly resumeBytesMax: number;
  /** The client connections without an accepted credential. Above it, the oldest is closed. Default 1 000. */
  readonly clientsUnidentifiedMax: number;
  /**
   * Encoded size of a group above which users cannot make it larger, by client link, HTTP or editor. A group may exceed it by an
   * eighth. Members are not limited. Default 256 MiB.
   */
  readonly userGroupBytesMax: number;
  /** The bytes that one user may store, unless `identify` returns a `budget`. Default 16 GiB. */
  readonly userBytesMax: number;
}

/** The default of each limit. */
export const DEFAULT_LIMITS: Limits = {
  messageBytesMax: 256 * 1024 * 1024,
  stepBytesMax: 256 * 1024,
  pendingBytesMax: 4 * 1024 * 1024,
  tailBytesMax: 256 * 1024,
  queueBytesMax: 8 * 1024 * 1024,
  uncommittedBytesMax: 32 * 1024 * 1024,
  idleBytesMax: 64 * 1024 * 1024,
  actorsPerGroupMax: Number.MAX_SAFE_INTEGER,
  eventsPerSecondMax: 1_000_000,
  newActorsPerMinuteMax: 10_000,
  clockSkewMaxMs: 3_600_000,
  groupsMax: 1_000_000,
  deletedGroupsMax: 10_000_000,
  loadsMax: 256,
  clientEventsPerSecondMax: 20_000,
  clientNewGroupsPerMinuteMax: 5000,
  clientNewActorsPerMinuteMax: 1000,
  clientSelectionsMax: 10_000,
  clientMessageBytesMax: 32 * 1024 * 1024,
  clientQueueBytesMax: 1024 * 1024,
  resumeBytesMax: 256 * 1024 * 1024,
  clientsUnidentifiedMax: 1000,
  userGroupBytesMax: 256 * 1024 * 1024,
  userBytesMax: 2 ** 34,
};

/** How much memory the recent runs of a group may take. */
export function recentBytesMax({ tailBytesMax }: Limits, stateBytes: number): number {
  if (tailBytesMax !== DEFAULT_LIMITS.tailBytesMax) return tailBytesMax;
  return Math.min(Math.max(tailBytesMax, stateBytes / 8), 16 * tailBytesMax);
}

/** The largest message for a peer that sends no limit, such as release `fcc2c98`: its default, or what was set for all nodes. */
export function assumedMessageBytesMax({ messageBytesMax }: Limits): number {
  return messageBytesMax === DEFAULT_LIMITS.messageBytesMax ? 64 * 1024 * 1024 : messageBytesMax;
}
