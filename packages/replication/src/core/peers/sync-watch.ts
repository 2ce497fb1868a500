// Monitors the loaded groups: their traffic, and events that wait for others.
import { type Actor, VersionVector } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import type { NoticeSubject } from "../notice.ts";
import type { Group, GroupView } from "../directory/group.ts";
import type { Peer } from "../peers/peer.ts";
import type { PeerTable } from "../peers/peer-table.ts";
import type { Dependency } from "../events/run.ts";
import type { GroupLag, PeerDifferences } from "./peer-differences.ts";

/** Heartbeats that pending events wait without progress, before a notice `STUCK`. */
const STUCK_HEARTBEATS = 30;
/** Heartbeats that pending events wait for an event that no linked peer has, before they are dropped. */
const ORPHANED_HEARTBEATS = 10;
/** Missing events that a message names. */
const NAMED_MAX = 5;

/** What is noted of a loaded group. */
interface Facts {
  comparedAt: number;
  bytesIn: number;
  bytesOut: number;
  orphaned: number;
  /**
   * Heartbeats that events have waited without progress, the events known at the last one, and the vectors that peers
   * sent meanwhile.
   */
  waits: number;
  waitedAt: number;
  heard: Map<PeerId, VersionVector> | undefined;
  /** The last of these heartbeats at which its request stood in a queue that moved, and the time of the latest one. */
  queuedUntil: number;
  lookedAt: number;
  isStuck: boolean;
}

/** What a sync watch needs of its core. */
export interface SyncWatchEnvironment {
  readonly peers: PeerTable;
  /** Milliseconds that never go back. */
  now(): number;
  notice(code: string, message: string, about?: NoticeSubject): void;
}

/**
 * Groups whose pending events make no progress are reported as `STUCK`, and those events whose dependencies no peer has are
 * dropped as orphaned. Apart from that, the protocol does not depend on it.
 */
export class SyncWatch {
  readonly #environment: SyncWatchEnvironment;
  readonly #facts = new Map<string, Facts>();
  /** Events given up since the start. */
  orphaned = 0;

  constructor(environment: SyncWatchEnvironment) {
    this.#environment = environment;
  }

  /** Of a node that can be a member. */
  declare differences?: PeerDifferences;

  // What is seen

  /** A peer told its vector of a group, in this node's epoch. */
  told(peer: Peer, group: Group, vector: VersionVector): void {
    this.#facts.get(group.key)?.heard?.set(peer.id, vector);
    if (this.differences !== undefined) this.differences.told(peer, group, vector);
    else if (vector.equals(group.vector)) this.equal(group);
  }

  /** A peer does not know the group, or not this epoch, and so has none of its events. */
  lacks(peer: Peer, group: Group): void {
    this.#facts.get(group.key)?.heard?.set(peer.id, new VersionVector());
  }

  /** A peer holds the same of a group. */
  equal(group: Group): void {
    if (group.phase === "active") this.#factsOf(group).comparedAt = this.#environment.now();
  }

  /** The link to a peer is gone. */
  forgetPeer(peer: PeerId): void {
    this.differences?.forgetPeer(peer);
    for (const { heard } of this.#facts.values()) heard?.delete(peer);
  }

  received(group: Group, bytes: number): void {
    this.#factsOf(group).bytesIn += bytes;
  }

  sent(group: Group, bytes: number): void {
    this.#factsOf(group).bytesOut += bytes;
  }

  /** The group's state has left the memory, or its epoch is over. */
  forget(group: Group): void {
    this.#facts.delete(group.key);
  }

  /** A heartbeat has passed while events of the group wait for others. */
  waits(group: Group): void {
    const { engine } = group;
    if (engine === undefined) return;
    const facts = this.#factsOf(group);
    const known = group.vector.total();
    if (facts.waitedAt !== known) {
      facts.heard = new Map();
      facts.waits = 0;
      this.#flows(group, facts);
    }
    facts.waitedAt = known;
    if (facts.waits === 0 || this.#isInMovingQueue(group, facts.lookedAt)) facts.queuedUntil = facts.waits;
    facts.lookedAt = this.#environment.now();
    facts.waits++;
    if (facts.waits >= ORPHANED_HEARTBEATS && this.#giveUp(group, facts) > 0) return;
    if (facts.waits - facts.queuedUntil < STUCK_HEARTBEATS || facts.isStuck) return;
    facts.isStuck = true;
    const missing = engine.pending.missing(engine.vector);
    const message = `group ${formatGroupId(group.id)}: ${engine.pending.events} events wait for ${describe(missing)}`;
    this.#environment.notice("STUCK", message, { group: group.id });
  }

  /** A node that catches up has thousands of groups that only wait for their turn, while responses for others arrive. */
  #isInMovingQueue(group: Group, since: number): boolean {
    return this.#environment.peers.of(group).some(({ requests: { asked, offers, progressAt } }) => {
      return progressAt >= since && (asked.has(group.key) || offers.has(group.key));
    });
  }

  /** Nothing of the group waits any more. */
  flows(group: Group): void {
    const facts = this.#facts.get(group.key);
    if (facts === undefined || facts.waits === 0) return;
    facts.waits = 0;
    facts.heard = undefined;
    this.#flows(group, facts);
  }

  #flows(group: Group, facts: Facts): void {
    if (!facts.isStuck) return;
    facts.isStuck = false;
    this.#environment.notice("UNSTUCK", `group ${formatGroupId(group.id)}: pending events are applied again`, {
      group: group.id,
    });
  }

  /** Drops pending events whose dependencies no interested peer has, once each of these peers has sent its vector. */
  #giveUp(group: Group, facts: Facts): number {
    const interested = this.#environment.peers.of(group);
    const answers = facts.heard ?? new Map<PeerId, VersionVector>();
    if (interested.length === 0 || !interested.every(({ id }) => answers.has(id))) return 0;
    const heard = [...answers.values()];
    const isNowhere = ({ actor, seq }: Dependency): boolean => heard.every((vector) => vector.get(actor) < seq);
    const missing = group.engine?.pending.missing(group.vector).filter(isNowhere) ?? [];
    const events = group.engine?.pending.giveUp(group.vector, isNowhere) ?? 0;
    if (events === 0) return 0;
    facts.orphaned += events;
    this.orphaned += events;
    const message = `group ${formatGroupId(group.id)}: dropped ${events} pending events: they depend on ${describe(missing)}, which no peer has`;
    this.#environment.notice("ORPHANED", message, { group: group.id });
    return events;
  }

  // What there is to see

  lag(group: GroupView): GroupLag {
    const lag = this.differences?.lag(group) ?? { events: 0, ms: 0, isStuck: false };
    return this.#facts.get(group.key)?.isStuck === true ? { ...lag, isStuck: true } : lag;
  }

  /** When some peer was last found to hold the same of the group; 0 for not yet. */
  comparedAt(group: GroupView): number {
    return Math.max(this.#facts.get(group.key)?.comparedAt ?? 0, this.differences?.comparedAt(group) ?? 0);
  }

  /** Bytes of events and states of the group exchanged, and events given up, since it was loaded. */
  traffic(group: GroupView): { readonly bytesIn: number; readonly bytesOut: number; readonly orphaned: number } {
    return this.#facts.get(group.key) ?? { bytesIn: 0, bytesOut: 0, orphaned: 0 };
  }

  #factsOf(group: Group): Facts {
    let facts = this.#facts.get(group.key);
    if (facts === undefined) {
      facts = {
        comparedAt: 0,
        bytesIn: 0,
        bytesOut: 0,
        orphaned: 0,
        waits: 0,
        waitedAt: -1,
        heard: undefined,
        queuedUntil: 0,
        lookedAt: 0,
        isStuck: false,
      };
      this.#facts.set(group.key, facts);
    }
    return facts;
  }
}

export function describe(events: readonly { readonly actor: Actor; readonly seq: number }[]): string {
  const named = events.slice(0, NAMED_MAX).map(({ actor, seq }) => `event ${seq} of ${actor}`);
  if (events.length > NAMED_MAX) named.push(`${events.length - NAMED_MAX} more`);
  return named.join(", ");
}
