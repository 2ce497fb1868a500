/** Bounds on what a peer can make this node hold; each has a documented default. */
export interface Limits {
  /**
   * Largest message (what one actor wrote in a tick, or a state), before fragmentation; of two nodes the lower limit counts. A
   * larger one is not sent (notice `LIMIT_EXCEEDED`), and ends the link to a peer that sends it. Default 256 MiB.
   */
  readonly messageBytesMax: number;
  /**
   * Bytes of a large state or journal that are encoded or decoded in one turn of the event loop; a state of up to four
   * times as many is encoded at one go. Default 256 KiB.
   */
  readonly stepBytesMax: number;
  /** Events of one group that wait for others, in bytes. Default 4 MiB. */
  readonly pendingBytesMax: number;
  /**
   * Recent runs of one group kept in memory for peers that are a little behind, in bytes: those of each run, and about
   * 300 more (32 for a small one). Default 256 KiB.
   */
  readonly tailBytesMax: number;
  /**
   * Bytes queued for one peer before its events are dropped and its groups marked for comparison: an eighth of it for
   * answers, and while the link takes no more a thirty-second for each group. Default 8 MiB.
   */
  readonly queueBytesMax: number;
  /** Bytes taken from peers while a commit is under way, before their links are paused. Default 32 MiB. */
  readonly uncommittedBytesMax: number;
  /**
   * Loaded groups that nobody uses, in bytes (as stored, their newest events, and 2 KiB for each): over this the longest
   * unused are unloaded before `idleGraceMs` is over. Default 64 MiB.
   */
  readonly idleBytesMax: number;
  /** Actors of one group; over this the whole group takes nothing more from peers. Default 100 000. */
  readonly actorsPerGroupMax: number;
  /** Events a peer may send in a second; those above are asked for again later. Default 1 000 000. */
  readonly eventsPerSecondMax: number;
  /** Actors unknown here that a peer may bring in a minute; likewise. Default 10 000. */
  readonly newActorsPerMinuteMax: number;
  /** How far this node's clock may be ahead of all its peers' before own writes are refused. Default 3 600 000 (an hour). */
  readonly clockSkewMaxMs: number;
  /** Groups on one node. Default 1 000 000. */
  readonly groupsMax: number;
  /**
   * Groups read from storage at the same time. The others wait; those that a program waits for are read first. Default
   * 256.
   */
  readonly loadsMax: number;
  /** Events that a client may send in a second; it sends the others again later. Default 1 000. */
  readonly clientEventsPerSecondMax: number;
  /** Groups that the clients of one user may create in a minute; likewise. Default 100. */
  readonly clientNewGroupsPerMinuteMax: number;
  /** Groups and prefixes that a client may have selected; further ones are not served. Default 10 000. */
  readonly clientSelectionsMax: number;
  /**
   * Largest message that a server accepts from a client, and so the largest single write; a larger one throws. A client uses
   * its own value until a server has sent its limit. Default 8 MiB.
   */
  readonly clientMessageBytesMax: number;
  /** As `queueBytesMax`, for one client. Default 1 MiB. */
  readonly clientQueueBytesMax: number;
  /** Links of clients that have no accepted credential yet; over this the oldest ends. Default 1 000. */
  readonly clientsUnidentifiedMax: number;
}

export const DEFAULT_LIMITS: Limits = {
  messageBytesMax: 256 * 1024 * 1024,
  stepBytesMax: 256 * 1024,
  pendingBytesMax: 4 * 1024 * 1024,
  tailBytesMax: 256 * 1024,
  queueBytesMax: 8 * 1024 * 1024,
  uncommittedBytesMax: 32 * 1024 * 1024,
  idleBytesMax: 64 * 1024 * 1024,
  actorsPerGroupMax: 100_000,
  eventsPerSecondMax: 1_000_000,
  newActorsPerMinuteMax: 10_000,
  clockSkewMaxMs: 3_600_000,
  groupsMax: 1_000_000,
  loadsMax: 256,
  clientEventsPerSecondMax: 1000,
  clientNewGroupsPerMinuteMax: 100,
  clientSelectionsMax: 10_000,
  clientMessageBytesMax: 8 * 1024 * 1024,
  clientQueueBytesMax: 1024 * 1024,
  clientsUnidentifiedMax: 1000,
};

/** The largest message for a peer that sends no limit, such as release `fcc2c98`: its default, or what was set for all nodes. */
export function assumedMessageBytesMax({ messageBytesMax }: Limits): number {
  return messageBytesMax === DEFAULT_LIMITS.messageBytesMax ? 64 * 1024 * 1024 : messageBytesMax;
}
