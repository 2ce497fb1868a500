// Restored states arrive by group. In between, only half of a transaction would stay, and a moved row would be lost or doubled.
import type { GroupId, GroupNote } from "@coppice/storage";
import { decodeJson, encodeJson } from "../../../basics/bytes.ts";
import type { Group } from "../../directory/group.ts";
import { restoredAt, spansRestore } from "../../group/restored-epoch.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import type { Requests } from "../requests.ts";

/** Long enough for a reconnection or restart. A peer may never return, and a member must be able to write without it. */
const LOST_LINK_MS = 30_000;
/** A member that relays a restore cannot announce the groups that it has yet to fetch, so only a pause shows the end. */
const PAUSE_MS = 5000;
/** For so long a restore is presumed to be spreading: an operator has to start its node first. */
const RECENT_MS = 600_000;

/**
 * The note that a restore is arriving. The epochs alone look the same years after a restore of some groups. It holds JSON: the
 * lowest epoch, and the time of the first start since the last arrival, if there was one.
 */
export const ARRIVAL_NOTE = "p";
type Noted = readonly [epoch: number, startedAt?: number];

const isComparing = ({ requests, progress }: Peer): boolean => requests.open + progress.open.length > 0;
const hasAnnounced = ({ requests }: Peer): boolean => requests.restored.size > 0;

/** The lowest epoch of the restores that are still arriving, and when the pause begins that ends the wait for them. */
export type Arrival = readonly [epoch: number, pauseFrom: number];

export class AwaitedRestores {
  readonly #core: CoreEnvironment;
  readonly #requests: Requests;
  /** Peers whose link ended before their restored states had arrived, and when. */
  readonly #lost = new Map<Peer, number>();
  /** The lowest epoch of the restores that are still arriving, and when a group last entered one. */
  #arriving = Infinity;
  #arrivedAt = 0;
  /** When this node was started in the middle of a restore. That counts as the loss of all links. */
  #startedAt = -Infinity;
  /** From when on a restore is news: the start of a member's first run, or 0 in later ones. Undefined in tabs and fleets, which keep no note. */
  #since: number | undefined;
  /** The stored note, and the group that has it. */
  #note: readonly [GroupId, ...Noted] | undefined;

  constructor(core: CoreEnvironment, requests: Requests) {
    this.#core = core;
    this.#requests = requests;
  }

  /** Goes on with the wait of an earlier run, and keeps the note from now on. */
  resume([note]: readonly GroupNote[], isFirstRun: boolean): void {
    this.#since = isFirstRun ? this.#core.wallNow() : 0;
    if (note?.bytes === undefined) return;
    const now = this.#core.now();
    // Further starts do not prolong it, or a program with short runs would be refused for good.
    const [epoch, startedAt = now] = decodeJson(note.bytes) as Noted;
    this.#arriving = epoch;
    this.#arrivedAt = this.#startedAt = Math.min(startedAt, now);
    this.#store(note.id, [epoch, this.#startedAt]);
  }

  /** @param from the group's former epoch; 0 if it had no content here */
  enters(group: Group, epoch: number, from: number = group.isBlank ? 0 : group.epoch): void {
    // A new member, and one that selects groups, also learn of restores that ended long ago.
    const since = this.#core.selection.isPartial ? this.#core.wallNow() : (this.#since ?? Infinity);
    if (!spansRestore(from, epoch) || (from === 0 && restoredAt(epoch) < since - RECENT_MS)) return;
    this.arrived(epoch);
    const [id = group.id, noted = Infinity, startedAt] = this.#note ?? [];
    // It is stored no later than the group's new epoch.
    if (this.#since !== undefined && (epoch < noted || startedAt !== undefined))
      this.#store(id, [Math.min(epoch, noted)]);
  }

  #store(id: GroupId, noted?: Noted): void {
    this.#note = noted && [id, ...noted];
    this.#core.storage.note({ id, name: ARRIVAL_NOTE, bytes: noted && encodeJson(noted) });
  }

  /** A group has entered the epoch of a restore, which may cover groups that no peer has announced yet. */
  arrived(epoch: number): void {
    this.#arriving = Math.min(this.#arriving, epoch);
    this.#arrivedAt = this.#core.now();
  }

  left(peer: Peer): void {
    if (hasAnnounced(peer) || (this.#arriving < Infinity && isComparing(peer))) this.#lost.set(peer, this.#core.now());
  }

  tick(now: number): void {
    for (const [peer, at] of this.#lost) if (now - at >= LOST_LINK_MS) this.#lost.delete(peer);
    if (now - this.#pauseFrom() < PAUSE_MS) return;
    this.#arriving = Infinity;
    if (this.#note !== undefined && !this.#isAny(hasAnnounced)) this.#store(this.#note[0]);
  }

  #isAny(test: (peer: Peer) => boolean): boolean {
    return [...this.#core.peers.members.values(), ...this.#lost.keys()].some(test);
  }

  #pauseFrom(): number {
    if (this.#arriving === Infinity) return this.#arrivedAt;
    const unfinishedAt = this.#isAny(isComparing) ? this.#arrivedAt : this.#startedAt;
    return Math.max(this.#arrivedAt, unfinishedAt + LOST_LINK_MS - PAUSE_MS);
  }

  /** For tabs, which see only the groups that they have open. Undefined if no restore has arrived in this run. */
  report(): Arrival | undefined {
    return this.#arrivedAt === 0 ? undefined : [this.#arriving, this.#pauseFrom()];
  }

  /** Takes the report of a tab's holder. The holder of a client has none. */
  follow(arrival: Arrival | undefined): void {
    if (arrival !== undefined) [this.#arriving, this.#arrivedAt] = arrival;
  }

  /** Whether a restore may be about to replace some of these groups, but not all. */
  splits(keys: readonly string[]): boolean {
    // A node without peers has no heartbeats.
    this.tick(this.#core.now());
    const awaited = keys.filter((key) => this.#awaits(this.#core.groups.get(key))).length;
    const epochs = keys.map((key) => this.#core.groups.get(key)?.epoch ?? 0);
    const isSplit = epochs.some((epoch) => epoch >= this.#arriving) && new Set(epochs).size > 1;
    return isSplit || (awaited > 0 && awaited < keys.length);
  }

  #awaits(group: Group | undefined): boolean {
    if (group === undefined) return false;
    const isAhead = ({ requests }: Peer): boolean => (requests.restored.get(group.key)?.group.epoch ?? 0) > group.epoch;
    const source = this.#core.peers.of(group).find(isAhead);
    // The answer ends the wait, also if the peer has lost that state.
    if (source !== undefined) this.#requests.offered(source, group);
    return source !== undefined || [...this.#lost.keys()].some(isAhead);
  }
}
