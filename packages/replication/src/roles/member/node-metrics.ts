import { membersOf } from "../../core/member-protocol.ts";
import { NOTICE_CODES } from "../../core/notice.ts";
import type { Peer } from "../../core/peers/peer.ts";
import type { Driver } from "../../node/driver.ts";
import { phaseOf } from "../../node/group-status.ts";
import type { Metric, MetricSample, MetricsRegistry } from "../../basics/metrics.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import { CONDITION_KINDS, type Condition, type ConditionKind } from "./condition.ts";
import type { NodeHealth } from "./node-health.ts";

/** For how long a walk over all groups serves: one scrape reads many figures. */
const WALK_MS = 100;
const SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];
const EVENTS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000, 20_000];

type Read = (source: Source) => Iterable<MetricSample>;

/** Of all links since the start. */
export interface Traffic {
  framesIn: number;
  framesOut: number;
  bytesIn: number;
  bytesOut: number;
}

/** What the figures are read from. */
interface Source {
  readonly driver: Driver;
  readonly loads: () => number;
  readonly traffic: Traffic;
  /** All groups, as of at most a moment ago. */
  groups(): Walk;
  conditions(): readonly Condition[];
}

/** Sums over all groups. */
interface Walk {
  readonly phases: ReadonlyMap<string, number>;
  readonly events: number;
  /** Of the group that has most. */
  readonly actors: number;
  readonly pendingBytes: number;
  readonly pendingEvents: number;
  readonly journalBytes: number;
  readonly snapshotBytes: number;
  /** Of the newest snapshot, in Unix milliseconds. */
  readonly snapshotAt: number;
}

const COUNTERS: readonly [Metric, Read][] = [
  [
    metric("coppice_events_applied_total", "Applied events, by origin", "origin"),
    ({ driver: { core } }) =>
      (["local", "gossip", "repair"] as const).map((origin) =>
        sample(membersOf(core)?.applied[origin] ?? 0, { origin }),
      ),
  ],
  [
    metric("coppice_states_joined_total", "States of peers that were merged"),
    ({ driver }) => one(driver.core.counts.statesJoined),
  ],
  [
    metric("coppice_acks_received_total", "Acknowledgements received"),
    ({ driver }) => one(driver.core.counts.acksReceived),
  ],
  [metric("coppice_frames_received_total", "Frames received"), ({ traffic }) => one(traffic.framesIn)],
  [metric("coppice_frames_sent_total", "Frames sent"), ({ traffic }) => one(traffic.framesOut)],
  [metric("coppice_received_bytes_total", "Bytes received from peers"), ({ traffic }) => one(traffic.bytesIn)],
  [metric("coppice_sent_bytes_total", "Bytes sent to peers"), ({ traffic }) => one(traffic.bytesOut)],
  [
    metric("coppice_frames_rejected_total", "Frames that broke the protocol"),
    ({ driver }) => one(driver.core.counts.framesRejected),
  ],
  [
    metric("coppice_notices_total", "Notices, by code", "code"),
    ({ driver }) =>
      [...new Set([...NOTICE_CODES, ...driver.noticed.keys()])].map((code) =>
        sample(noticeCount(driver, code), { code }),
      ),
  ],
  [
    metric("coppice_collected_rows_total", "Rows of deleted counters that were collected automatically"),
    ({ driver }) => one(driver.core.counts.rowsCollected),
  ],
  [
    metric("coppice_expired_keys_total", "Keys and rows that this node has removed for their age"),
    ({ driver }) => one(driver.core.counts.keysExpired),
  ],
  [metric("coppice_group_loads_total", "Groups loaded from storage"), ({ loads }) => one(loads())],
  [metric("coppice_group_unloads_total", "Groups unloaded"), ({ driver }) => one(driver.core.counts.unloads)],
  [
    metric("coppice_orphaned_events_total", "Events dropped because no peer has their dependencies"),
    ({ driver }) => one(driver.core.watch.orphaned),
  ],
  [
    metric("coppice_broadcasts_total", "Broadcasts, by outcome", "outcome"),
    ({ driver: { core } }) => [
      sample(core.counts.broadcastsSent, { outcome: "sent" }),
      sample(core.counts.broadcastsReceived, { outcome: "received" }),
      sample(core.counts.broadcastsDropped, { outcome: "dropped" }),
    ],
  ],
  [
    metric("coppice_peer_received_bytes_total", "Bytes received on the current connection", "peer"),
    perPeer(({ counts }) => counts.bytesIn),
  ],
  [
    metric("coppice_peer_sent_bytes_total", "Bytes sent on the current connection", "peer"),
    perPeer(({ counts }) => counts.bytesOut),
  ],
];

const GAUGES: readonly [Metric, Read][] = [
  [
    metric("coppice_groups", "Groups, by phase", "phase"),
    ({ groups }) => [...groups().phases].map(([phase, count]) => sample(count, { phase })),
  ],
  [metric("coppice_group_actors_max", "Actors of the group that has most"), ({ groups }) => one(groups().actors)],
  [metric("coppice_events", "Events known, of all actors"), ({ groups }) => one(groups().events)],
  [
    metric("coppice_pending_events", "Events that wait for their dependencies"),
    ({ groups }) => one(groups().pendingEvents),
  ],
  [metric("coppice_pending_bytes", "The same, in bytes"), ({ groups }) => one(groups().pendingBytes)],
  [
    metric("coppice_journal_bytes", "Journalled since the newest snapshots"),
    ({ groups }) => one(groups().journalBytes),
  ],
  [metric("coppice_snapshot_bytes", "The newest snapshots"), ({ groups }) => one(groups().snapshotBytes)],
  [
    metric("coppice_snapshot_timestamp_seconds", "When the newest snapshot was taken"),
    ({ groups }) => one(groups().snapshotAt / 1000),
  ],
  [
    metric("coppice_condition", "1 while the node has a condition", "condition"),
    (source) => CONDITION_KINDS.map((condition) => sample(has(source, condition), { condition })),
  ],
  [
    metric("coppice_storage_refuses_writes", "1 while the node cannot store"),
    (source) => one(has(source, "cannot-store")),
  ],
  [
    metric("coppice_degraded_groups", "Groups with damage"),
    groupsWith(({ damage }) => damage === "incomplete" || damage === "unreadable"),
  ],
  [metric("coppice_stuck_groups", "Groups that make no progress"), groupsWith(({ kind }) => kind === "stuck")],
  [metric("coppice_clients", "Linked clients"), ({ driver }) => one(clientsOf(driver.core)?.linked.size ?? 0)],
  [metric("coppice_peers", "Linked peers"), ({ driver }) => one(driver.core.peers.size)],
  [metric("coppice_peer_queue_bytes", "Bytes that wait for a peer", "peer"), perPeer(({ queueBytes }) => queueBytes)],
  [
    metric("coppice_peer_lag_events", "Events that a peer has advertised and this node lacks", "peer"),
    ({ driver }) => [...sums(driver, ({ missingHere }) => missingHere), ...departedLags(driver)],
  ],
  [
    metric("coppice_peer_differing_groups", "Groups that are known to differ from a peer's", "peer"),
    ({ driver }) => sums(driver, () => 1),
  ],
];

/** Told of what is measured one by one. */
export interface Recorder {
  readonly commitSeconds: (value: number) => void;
  readonly commitEvents: (value: number) => void;
  readonly loadSeconds: (value: number) => void;
}

/** Registers every figure of a node; returns what the histograms are to be told. */
export function exportMetrics(
  driver: Driver,
  health: NodeHealth,
  loads: () => number,
  traffic: Traffic,
  registry: MetricsRegistry,
): Recorder {
  let walk: Walk | undefined;
  let walkedAt = 0;
  const groups = (): Walk => {
    if (walk === undefined || performance.now() - walkedAt > WALK_MS) {
      walk = walkOver(driver);
      walkedAt = performance.now();
    }
    return walk;
  };
  let listed: readonly Condition[] | undefined;
  // The gauges that are read together share one list.
  const conditions = (): readonly Condition[] => {
    if (listed === undefined) queueMicrotask(() => (listed = undefined));
    return (listed ??= health.conditions());
  };
  const source = { driver, loads, traffic, groups, conditions };
  const distribution = (name: string, help: string, buckets: readonly number[]): ((value: number) => void) => {
    const tell = registry.histogram({ ...metric(name, help), buckets });
    return (value) => {
      try {
        tell(value);
      } catch (error) {
        // The commit or load that was measured goes on.
        driver.notice("SUBSCRIBER_FAILED", `a metrics registry threw: ${String(error)}`);
      }
    };
  };
  for (const [figure, read] of COUNTERS) registry.counter(figure, () => read(source));
  for (const [figure, read] of GAUGES) registry.gauge(figure, () => read(source));
  return {
    commitSeconds: distribution("coppice_commit_seconds", "Time of a commit to the storage", SECONDS),
    commitEvents: distribution("coppice_commit_events", "Events in one commit (group commit)", EVENTS),
    loadSeconds: distribution("coppice_group_load_seconds", "Time to read a group from the storage", SECONDS),
  };
}

function walkOver(driver: Driver): Walk {
  const phases = new Map<string, number>(["stored", "loading", "active", "failed", "deleted"].map((name) => [name, 0]));
  const sums = {
    events: 0,
    actors: 0,
    pendingBytes: 0,
    pendingEvents: 0,
    journalBytes: 0,
    snapshotBytes: 0,
    snapshotAt: 0,
  };
  const { groups } = driver.core;
  for (const group of groups.views()) {
    const phase = phaseOf(driver.core, group);
    phases.set(phase, (phases.get(phase) ?? 0) + 1);
    sums.events += group.vector.total();
    sums.actors = Math.max(sums.actors, group.vector.size);
    sums.pendingBytes += group.engine?.pending.bytes ?? 0;
    sums.pendingEvents += group.engine?.pending.events ?? 0;
    // An unloaded group of a known type has a short journal at most, which no snapshot is due for.
    if (group.engine !== undefined || driver.core.type(group.typeName) === undefined)
      sums.journalBytes += group.journalBytes;
    sums.snapshotBytes += group.snapshotBytes;
    if (group.snapshotBytes > 0) sums.snapshotAt = Math.max(sums.snapshotAt, group.snapshotAt);
  }
  return { phases, ...sums };
}

/** A storage with its own `onDamage`, such as a daemon's, reports past the node. */
function noticeCount({ noticed, storage }: Driver, code: string): number {
  const found = code === "STORAGE_DAMAGED" ? storage.foundDamage?.().length : 0;
  return Math.max(noticed.get(code) ?? 0, found ?? 0);
}

function has({ conditions }: Source, wanted: ConditionKind): number {
  return Number(conditions().some(({ kind }) => kind === wanted));
}

function groupsWith(isWanted: (condition: Condition) => boolean): Read {
  return ({ conditions }) =>
    one(
      conditions()
        .filter(isWanted)
        .reduce((sum, { count = 0 }) => sum + count, 0),
    );
}

function metric(name: string, help: string, ...labels: readonly string[]): Metric {
  return { name, help, labels };
}

function sample(value: number, labels: MetricSample["labels"]): MetricSample {
  return { value, labels };
}

function one(value: number): MetricSample[] {
  return [{ value, labels: {} }];
}

function perPeer(read: (peer: Peer) => number): Read {
  return ({ driver }) => [...driver.core.peers.values()].map((peer) => sample(read(peer), { peer: peer.id }));
}

/** Sums over the differing groups of each linked peer. */
function sums(driver: Driver, read: (lag: { readonly missingHere: number }) => number): MetricSample[] {
  const totals = new Map([...driver.core.peers.keys()].map((peer): [string, number] => [peer, 0]));
  for (const lag of driver.core.watch.differences?.lags() ?? [])
    totals.set(lag.peer, (totals.get(lag.peer) ?? 0) + read(lag));
  return [...totals].map(([peer, value]) => sample(value, { peer }));
}

function departedLags({ core }: Driver): MetricSample[] {
  return [...(core.watch.differences?.departedLags((key) => core.groups.view(key)) ?? [])].map(([peer, events]) =>
    sample(events, { peer }),
  );
}
