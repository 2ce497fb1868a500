import type { GcInfo, VersionVector } from "@coppice/crdt";
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import type { Core } from "../core/core.ts";
import type { ChangeLog } from "../core/directory/change-log.ts";
import type { Group } from "../core/directory/group.ts";
import type { Peer } from "../core/peers/peer.ts";
import type { Verdict } from "../core/sync/verification.ts";
import type { PeerId } from "../transport.ts";
import type { WaitOptions } from "../basics/waiting.ts";

/** A connected peer, as this node sees it. */
export interface PeerStatus {
  readonly id: PeerId;
  readonly addresses: readonly string[];
  /** Whether the link passes through a relay. */
  readonly isRelayed: boolean;
  /** Present if it is an ephemeral member, which counts for no acknowledgement and no read barrier. */
  readonly isEphemeral?: true;
  /** The domains that it replicates; undefined means all. */
  readonly domains: readonly string[] | undefined;
  /** Events received from it that were new here. */
  readonly events: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  /** Bytes that wait to be sent to it. */
  readonly queueBytes: number;
  /** When contents were last compared with it, in Unix milliseconds; 0 for not yet. */
  readonly lastSyncAt: number;
  /** Groups that are known to differ from this node's; see `Node.lags`. */
  readonly differingGroups: number;
  /** Events that it has advertised and this node lacks, in all groups. */
  readonly lagEvents: number;
  /** For how long the longest differing group has differed, in milliseconds. */
  readonly lagMs: number;
  /** Differing groups that make no progress. */
  readonly stuckGroups: number;
  /** Its clock minus this node's, less the latency, in milliseconds; undefined before its first heartbeat. */
  readonly clockOffsetMs?: number | undefined;
}

/** A node of `createClient` keeps no track of lags; {@link withLags} adds those of other nodes. */
export function peerStatus(peer: Peer): PeerStatus {
  return {
    id: peer.id,
    addresses: peer.link.addresses,
    isRelayed: peer.link.isRelayed === true,
    domains: peer.hello?.domains,
    events: peer.counts.events,
    bytesIn: peer.counts.bytesIn,
    bytesOut: peer.counts.bytesOut,
    queueBytes: peer.queueBytes,
    lastSyncAt: peer.lastSyncAt,
    differingGroups: 0,
    lagEvents: 0,
    lagMs: 0,
    stuckGroups: 0,
    clockOffsetMs: peer.clockAheadMs,
  };
}

export function withLags(peers: readonly PeerStatus[], all: readonly Lag[]): PeerStatus[] {
  return peers.map((peer) => {
    const lags = all.filter((lag) => lag.peer === peer.id);
    return {
      ...peer,
      differingGroups: lags.length,
      lagEvents: lags.reduce((sum, { missingHere }) => sum + missingHere, 0),
      lagMs: lags.reduce((most, { ms }) => Math.max(most, ms), 0),
      stuckGroups: lags.filter(({ isStuck }) => isStuck).length,
    };
  });
}

/** The known difference between this node and a peer in one group. */
export interface Lag {
  readonly group: GroupId;
  readonly peer: PeerId;
  /** Events that the peer has and that are missing here. */
  readonly missingHere: number;
  /** Events that the peer lacked when it last sent its version vector. */
  readonly missingThere: number;
  /** For how long they have differed, in milliseconds. */
  readonly ms: number;
  /** Whether nothing has moved for several comparisons; there was a notice `STUCK`. */
  readonly isStuck: boolean;
}

/** Of one group, or of all. A node of `createClient` keeps no track of them. */
export function lagsOf(core: Core, group?: Group): readonly Lag[] {
  return [...(core.watch.differences?.lags(group) ?? [])].map((lag) => ({ ...lag, group: lag.group.id }));
}

/** The result of `Node.changedSince`. */
export interface ChangedGroups {
  readonly groups: readonly GroupId[];
  /** The cursor for the next call. It is valid only in this process. */
  readonly cursor: string;
  /** Whether more groups have changed, so that the caller should call again immediately. */
  readonly hasMore: boolean;
  readonly startOver: boolean;
}

/** What changed since a cursor of the run of a node that `incarnation` names. */
export function changedGroups(
  changes: ChangeLog,
  incarnation: string,
  cursor: string | undefined,
  limit: number,
): ChangedGroups {
  const [, run, seq] = /^([0-9a-f]{16})\.(\d{1,15})$/.exec(cursor ?? "") ?? [];
  const page = run === incarnation ? changes.since(Number(seq), Math.max(1, limit)) : undefined;
  const next = `${incarnation}.${page?.next ?? changes.last}`;
  if (page === undefined) return { groups: [], cursor: next, hasMore: false, startOver: true };
  return { groups: page.keys.map(decodeGroupKey), cursor: next, hasMore: page.hasMore, startOver: false };
}

/** What `Node.verify` found. */
export interface VerificationReport {
  /** This node's digest of the group, 16 hexadecimal digits. */
  readonly digest: string;
  /** The verdict for each peer that replicates the group and responded in time. */
  readonly peers: ReadonlyMap<PeerId, Verdict>;
  /** The peers that have different content for the same events. That is a bug; please report it. */
  readonly divergent: readonly PeerId[];
}

export interface CollectOptions extends WaitOptions {
  /** Only reports what could be collected. Default false. */
  readonly dryRun?: boolean;
  /**
   * Declares that no other copy of a member's data directory will return, and also collects the counter rows that such a copy
   * could need. Without a roster, it asks every member that this node has ever linked with. Default false.
   */
  readonly force?: boolean;
}

/** The result of `Node.collect`. */
export interface CollectionReport {
  /** Items freed on this node. */
  readonly collected: number;
  /** The collectable garbage before and after the call. Absent for types without garbage. */
  readonly before: GcInfo;
  readonly after: GcInfo;
  /** The events that every member knows. */
  readonly stable: Readonly<Record<string, number>>;
}

/** What a group holds that nobody needs once every member knows `stable`. */
export function garbageOf({ engine }: Group, stable: VersionVector): GcInfo {
  return engine?.type.gcInfo?.(engine.state, stable) ?? { collectable: 0, tombstones: 0 };
}
