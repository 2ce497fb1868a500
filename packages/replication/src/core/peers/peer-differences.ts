// Monitors which groups differ from each peer's, and since when. One that makes no progress is reported as `STUCK`.
import type { VersionVector } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import type { PeerId } from "../../transport.ts";
import { HASH_MAX } from "../directory/domain-index.ts";
import type { Group, GroupView } from "../directory/group.ts";
import type { Peer } from "../peers/peer.ts";
import type { Section } from "../directory/section.ts";
import type { Dependency } from "../events/run.ts";
import type { GroupRef } from "../wire/messages.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import { describe } from "./sync-watch.ts";
import { TransferWatch } from "./transfer-watch.ts";

/** Comparisons with a peer that find a group different without any progress, before a notice `STUCK`. */
const STUCK_COMPARISONS = 5;
/** Most differing groups remembered of one peer. */
const DIFFERENCES_MAX = 10_000;
/** Most peers without a link of which it is remembered what they were ahead in. */
const DEPARTED_MAX = 16;

/** A group whose content at a peer was last known to differ. */
interface Difference {
  readonly group: Group;
  readonly epoch: number;
  /** The peer's last version vector; undefined while only the digests are known to differ. */
  theirs: VersionVector | undefined;
  /** Since when something is missing here, and since when there is a difference, in steady milliseconds. */
  behindSince: number | undefined;
  readonly since: number;
  /** Comparisons without progress, and the number of events on both sides at the last one. */
  rounds: number;
  oursTotal: number;
  theirsTotal: number;
  /** Since the first of those comparisons. */
  transfers?: TransferWatch | undefined;
  isStuck: boolean;
}

/** A group of which a peer had more when its link ended. */
interface Lead {
  readonly key: string;
  readonly epoch: number;
  readonly theirs: VersionVector;
}

/** How far one peer and this node differ in one group. */
export interface PeerLag {
  readonly group: Group;
  readonly peer: PeerId;
  /** Events that it has and this node lacks, as far as it has told. */
  readonly missingHere: number;
  /** Events that it lacked when it last told what it has. */
  readonly missingThere: number;
  /** For how long they have differed, in milliseconds. */
  readonly ms: number;
  readonly isStuck: boolean;
}

/** How far a group is behind what its linked peers have told. */
export interface GroupLag {
  readonly events: number;
  readonly ms: number;
  readonly isStuck: boolean;
}

export class PeerDifferences {
  readonly #core: CoreEnvironment;
  readonly #differences = new Map<PeerId, Map<string, Difference>>();
  readonly #departed = new Map<PeerId, readonly Lead[]>();
  /** By group key, the groups that a peer has with another type. They cause no `Difference`, because no vector is accepted. */
  readonly #otherTypes = new WeakMap<Peer, Map<string, GroupRef>>();
  readonly #comparedAt = new Map<string, number>();

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  /** A comparison found that a peer's digest of a group is another. */
  differs(peer: Peer, group: Group): void {
    const difference = this.#difference(peer, group);
    if (difference === undefined) return;
    const { theirs } = difference;
    const [oursTotal, theirsTotal] = [group.vector.total(), theirs?.total() ?? 0];
    const isBehind = theirs === undefined || !group.vector.includes(theirs);
    const hasMoved = isBehind ? oursTotal !== difference.oursTotal : theirsTotal !== difference.theirsTotal;
    difference.transfers = hasMoved
      ? undefined
      : (difference.transfers ?? new TransferWatch((key) => key === group.key));
    difference.rounds = hasMoved || difference.transfers?.hasAdvanced([peer]) ? 0 : difference.rounds + 1;
    difference.oursTotal = oursTotal;
    difference.theirsTotal = theirsTotal;
    if (hasMoved) return this.#moves(peer.id, difference);
    if (difference.rounds < STUCK_COMPARISONS || difference.isStuck) return;
    difference.isStuck = true;
    const what = theirs === undefined ? "the peer has not sent its version vector" : describeGap(group.vector, theirs);
    this.#core.notice("STUCK", `group ${formatGroupId(group.id)} stays different from that of ${peer.id}: ${what}`, {
      peer: peer.id,
      group: group.id,
    });
  }

  /** A peer has a group with another type. */
  conflicts(peer: Peer, theirs: GroupRef): void {
    const others = this.#otherTypes.get(peer) ?? new Map<string, GroupRef>();
    if (others.size < DIFFERENCES_MAX) this.#otherTypes.set(peer, others.set(theirs.key, theirs));
  }

  /** The groups with content of which a linked peer has another type. A deletion ends that. */
  typeConflicts(): GroupView[] {
    const { peers, groups } = this.#core;
    const found = new Map<string, GroupView>();
    for (const peer of peers.members.values()) {
      const others = this.#otherTypes.get(peer);
      for (const { key, epoch, type } of others?.values() ?? []) {
        const group = groups.view(key);
        if (group?.epoch !== epoch || group.typeName === type) others?.delete(key);
        else if (!group.isEmpty) found.set(key, group);
      }
    }
    return [...found.values()];
  }

  /** A peer told its vector of a group, in this node's epoch. */
  told(peer: Peer, group: Group, vector: VersionVector): void {
    this.#otherTypes.get(peer)?.delete(group.key);
    const isBehind = !group.vector.includes(vector);
    if (!isBehind && vector.includes(group.vector)) return this.equal(peer, group);
    const difference = this.#difference(peer, group);
    if (difference === undefined) return;
    difference.theirs = vector;
    difference.behindSince = isBehind ? (difference.behindSince ?? this.#core.now()) : undefined;
  }

  /** A peer holds the same of a group. */
  equal(peer: Peer, group: Group): void {
    this.#core.watch.equal(group);
    const differences = this.#differences.get(peer.id);
    const difference = differences?.get(group.key);
    if (difference === undefined) return;
    differences?.delete(group.key);
    this.#moves(peer.id, difference);
  }

  /** A peer holds the same of a whole section, or of the hashes `from` to `to`, but for the groups of some hashes. */
  equalSection(
    peer: Peer,
    section: Section,
    except?: ReadonlySet<number>,
    from: number = 0,
    to: number = HASH_MAX,
  ): void {
    if (to === HASH_MAX) this.#comparedAt.set(section.name, this.#core.now());
    for (const { group } of this.#differences.get(peer.id)?.values() ?? []) {
      const { hash } = group;
      if (section.covers(group) && hash >= from && hash <= to && !except?.has(hash)) this.equal(peer, group);
    }
  }

  /** The link to a peer is gone. What it lacks may change from now on; what it was ahead in is still missing here. */
  forgetPeer(peer: PeerId): void {
    const leads = [...(this.#differences.get(peer)?.values() ?? [])].flatMap(({ group, epoch, theirs }) =>
      theirs === undefined || group.vector.includes(theirs) ? [] : [{ key: group.key, epoch, theirs }],
    );
    if (leads.length > 0) this.#departed.set(peer, leads);
    const [oldest] = this.#departed.keys();
    if (oldest !== undefined && this.#departed.size > DEPARTED_MAX) this.#departed.delete(oldest);
    this.#differences.delete(peer);
  }

  #moves(peer: PeerId, difference: Difference): void {
    if (!difference.isStuck) return;
    difference.isStuck = false;
    const message = `group ${formatGroupId(difference.group.id)} converges with ${peer} again`;
    this.#core.notice("UNSTUCK", message, { peer, group: difference.group.id });
  }

  /** Every group that is known to differ from a peer's; of one group, or of all. */
  *lags(only?: Group): Generator<PeerLag> {
    for (const [peer, differences] of this.#differences) {
      const chosen = only === undefined ? differences.values() : [differences.get(only.key)];
      for (const difference of chosen) {
        if (difference === undefined || difference.epoch !== difference.group.epoch) continue;
        const { group, theirs, since, isStuck } = difference;
        const missingHere = theirs === undefined ? 0 : lacking(group.vector, theirs);
        const missingThere = theirs === undefined ? 0 : lacking(theirs, group.vector);
        yield { group, peer, missingHere, missingThere, ms: this.#core.now() - since, isStuck };
      }
    }
  }

  /** Whether a peer has told of events that are missing here, and can still arrive. Unlike `lags`, it walks no long vector. */
  expectsFrom(peer: PeerId): boolean {
    for (const { group, epoch, theirs, isStuck } of this.#differences.get(peer)?.values() ?? []) {
      if (theirs === undefined || epoch !== group.epoch || isStuck || group.isPaused) continue;
      if (!group.vector.includes(theirs)) return true;
    }
    return false;
  }

  /** For each peer without a link, how many of the events that it told of have not come from anybody since. */
  *departedLags(view: (key: string) => GroupView | undefined): Generator<[peer: PeerId, events: number]> {
    for (const [peer, leads] of this.#departed) {
      let events = 0;
      for (const { key, epoch, theirs } of leads) {
        const group = view(key);
        if (group?.epoch === epoch) events += lacking(group.vector, theirs);
      }
      if (events === 0) this.#departed.delete(peer);
      else if (!this.#core.peers.members.has(peer)) yield [peer, events];
    }
  }

  lag(group: GroupView): GroupLag {
    let [events, since, isStuck] = [0, Number.POSITIVE_INFINITY, false];
    for (const differences of this.#differences.values()) {
      const difference = differences.get(group.key);
      if (difference?.epoch !== group.epoch) continue;
      isStuck ||= difference.isStuck;
      const missing = difference.theirs === undefined ? 0 : lacking(group.vector, difference.theirs);
      if (missing === 0) continue;
      events = Math.max(events, missing);
      since = Math.min(since, difference.behindSince ?? difference.since);
    }
    return { events, ms: events === 0 ? 0 : this.#core.now() - since, isStuck };
  }

  /** When some peer was last found to hold the same of the group's domain; 0 for not yet, and while the group differs. */
  comparedAt(group: GroupView): number {
    for (const differences of this.#differences.values()) if (differences.has(group.key)) return 0;
    return this.#comparedAt.get(group.domain) ?? 0;
  }

  #difference(peer: Peer, group: Group): Difference | undefined {
    // The message may have waited for the group to be loaded, and the peer may be gone.
    if (this.#core.peers.members.get(peer.id) !== peer) return undefined;
    const differences = this.#differences.get(peer.id) ?? new Map<string, Difference>();
    this.#differences.set(peer.id, differences);
    const known = differences.get(group.key);
    if (known?.epoch === group.epoch) return known;
    if (known === undefined && differences.size >= DIFFERENCES_MAX) return undefined;
    const difference: Difference = {
      group,
      epoch: group.epoch,
      theirs: undefined,
      behindSince: undefined,
      since: this.#core.now(),
      rounds: 0,
      oursTotal: -1,
      theirsTotal: -1,
      isStuck: false,
    };
    differences.set(group.key, difference);
    return difference;
  }
}

/** How many events of `other` are missing in `vector`. */
function lacking(vector: VersionVector, other: VersionVector): number {
  let events = 0;
  for (const [actor, seq] of other) events += Math.max(0, seq - vector.get(actor));
  return events;
}

function describeGap(ours: VersionVector, theirs: VersionVector): string {
  const here = gaps(ours, theirs);
  const there = gaps(theirs, ours);
  if (here.length === 0 && there.length === 0) return "same events, different digests";
  return [
    ...(here.length === 0 ? [] : [`missing here: ${describe(here)}`]),
    ...(there.length === 0 ? [] : [`missing there: ${describe(there)}`]),
  ].join("; ");
}

/** The first event of each actor that `vector` lacks of `other`. */
function gaps(vector: VersionVector, other: VersionVector): Dependency[] {
  const found: Dependency[] = [];
  for (const [actor, seq] of other) {
    const known = vector.get(actor);
    if (known < seq) found.push({ actor, seq: known + 1 });
  }
  return found;
}
