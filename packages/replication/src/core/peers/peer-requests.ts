import type { VersionVector } from "@coppice/crdt";
import { roundRobin } from "../round-robin.ts";
import type { Section } from "../directory/section.ts";
import type { Events, State, Vector } from "../wire/messages.ts";

/** The requests to one peer, and what it offers, by group key. */
export class PeerRequests {
  /** Requests without a complete response, with the time when they were sent. */
  readonly asked: Map<string, number> = new Map();
  /** Those that were sent a second time, because a reader waits. */
  readonly prioritized: Set<string> = new Set();
  /** Groups of which a response that is not complete yet has brought something new. */
  readonly brought: Set<string> = new Set();
  /** Groups of which events were ignored because they came too fast. */
  readonly deferred: Set<string> = new Set();
  /** Large states that have come from it, and are being decoded. */
  decoding = 0;
  /** When a part of any response last arrived. */
  progressAt: number = Number.NEGATIVE_INFINITY;
  /** Groups whose response did not bring what the peer said it had, with the time. */
  readonly rested: Map<string, number> = new Map();
  /** Groups of which the peer has events that are missing here, with its version vector if that is known. */
  readonly offers: Map<string, VersionVector | undefined> = new Map();
  /** Hashes of groups that it has and this node does not know, with what says which groups are meant: still to be asked for, in its order. */
  readonly listed: Map<number, Section["covers"]> = new Map();
  /** And those that it was asked for, without the end of an answer, with when that was. */
  readonly wanted: Map<number, number> = new Map();
  /** Hashes of unknown groups that it is asked about by name, since a program opens them. The answer brings them. */
  readonly probed: Set<number> = new Set();
  /** Hashes of groups that it has and of which nothing counts here. */
  readonly refused: Set<number> = new Set();
  /** Groups that were removed here while this link stood: a partial state may build on what is gone. */
  readonly forgotten: Set<string> = new Set();
  /** Groups that it has in the epoch of a restore, whose state is still to come, with the message that said so. */
  readonly restored: Map<string, Events | State | Vector> = new Map();
  /** One of `listed` after the other, again and again. */
  readonly nextListed: () => readonly [hash: number, covers: Section["covers"]] | undefined = roundRobin(this.listed);
  /** Whether some listed groups were skipped: then the domain is compared again once the others have arrived. */
  hasSkipped = false;
  /** Whether listed groups were left out, because this node had no room for them. */
  declare hasOverflowed?: true;

  /** How many requests have no complete response yet. */
  get open(): number {
    return this.asked.size + this.wanted.size;
  }
}
