/**
 * Which members are ephemeral, and which are gone. An ordinary member has no standing until it leaves.
 *
 * Members exchange all standings on a new link, and pass on each change, so a member that was down learns them from any other. The
 * higher serial wins. A member that finds a wrong standing of itself publishes a later one, which is also how it returns.
 */
import type { MemberProtocol, StandingsPart } from "../core/member-protocol.ts";
import type { Peer } from "../core/peers/peer.ts";
import { encodeAnyMessage } from "../core/wire/member-codec.ts";
import { STANDING_STATES, type Standing, type StandingsMessage } from "../core/wire/messages.ts";
import type { Driver } from "../node/driver.ts";
import type { PeerId } from "../transport.ts";

/** In heartbeats: how often an ephemeral member renews its standing, and how long one lasts without that or a link. */
const RENEW_BEATS = 15;
const LOST_BEATS = 60;
/** So many members that are gone are remembered. The table may hold ten times as many between two prunings. */
const GONE_MAX = 1000;
const PROCESSES_MAX = 64;
const PER_MESSAGE = 32;

export interface StoredStandings {
  readonly standings: readonly Standing[];
  /** Members that an operator has declared gone on this node. */
  readonly forgotten: readonly PeerId[];
}

export interface StandingsFile {
  readonly stored: StoredStandings | undefined;
  /** Resolves to whether it was stored. */
  save(value: StoredStandings): Promise<boolean>;
}

export class Standings implements StandingsPart {
  /** The peers that have stored that this node has left. */
  readonly confirmed: Set<PeerId> = new Set();
  readonly #driver: Driver;
  readonly #members: MemberProtocol;
  readonly #file: StandingsFile;
  readonly #isEphemeral: boolean;
  readonly #all: Map<PeerId, Standing>;
  readonly #forgotten: Set<PeerId>;
  /** The heartbeat at which each standing last changed, or its member was last linked. */
  readonly #heardAt = new Map<PeerId, number>();
  /** Peers whose queue had no room for a message. */
  readonly #behind = new WeakSet<Peer>();
  #state: Standing["state"] = "active";
  #beats = 0;
  #correctedAt = -1;

  constructor(driver: Driver, members: MemberProtocol, file: StandingsFile) {
    this.#driver = driver;
    this.#members = members;
    this.#file = file;
    this.#isEphemeral = members.confirmations.isTransient = driver.options.ephemeral === true;
    this.#all = new Map(file.stored?.standings.map((standing) => [standing.peer, standing]));
    this.#forgotten = new Set(file.stored?.forgotten);
    members.collection.known.standings = this.#all;
    if (this.#isEphemeral || this.#isMisrepresented()) this.#publish();
    for (const id of members.collection.known.ids) this.release(id);
  }

  get hasLeft(): boolean {
    return this.#state === "left";
  }

  isEphemeral(id: PeerId): boolean {
    return id === this.#driver.id ? this.#isEphemeral : this.#all.get(id)?.isEphemeral === true;
  }

  isGone(id: PeerId): boolean {
    return id !== this.#driver.id && this.#members.collection.known.isGone(id);
  }

  /** The members that have left, were lost, or were forgotten. */
  former(): PeerId[] {
    return [...this.#forgotten, ...[...this.#all.keys()].filter((id) => this.isGone(id))];
  }

  /** Records that an operator has declared a member gone. This node need not have met it. */
  forget(id: PeerId): void {
    if (this.#forgotten.has(id) || this.#driver.core.peers.has(id)) return;
    this.#forgotten.add(id);
    void this.#save();
  }

  /** An operator has added a member, which may have been gone. */
  expect(id: PeerId): void {
    const known = this.#all.get(id);
    if (known === undefined || this.#driver.core.peers.has(id)) return;
    this.#merge([{ ...known, serial: known.serial + 1, state: "active", isEphemeral: false }]);
  }

  /** While this node is leaving, its peers do not count on it. Two members that leave together would otherwise rely on each other. */
  setLeaving(isLeaving: boolean): void {
    this.#members.confirmations.isTransient = isLeaving || this.#isEphemeral;
    for (const peer of this.#driver.core.peers.values()) this.#send(peer, []);
  }

  /** Announces that peers hold all events of this node. The process must never write again. */
  retire(): void {
    this.#state = "left";
    this.#publish();
  }

  /** Stops waiting for a member and dialling it, if it is gone. */
  release(id: PeerId): void {
    if (!this.isGone(id)) return;
    this.#members.collection.known.forget(id);
    this.#driver.options.transport?.forgetPeer?.(id);
  }

  greeted(peer: Peer): void {
    const own = this.#all.get(this.#driver.id);
    if (this.#members.confirmations.isTransient) this.#send(peer, own === undefined ? [] : [own]);
  }

  greet(peer: Peer): void {
    if (this.#all.size > 0 && peer.features.has("standings")) this.#send(peer, [...this.#all.values()]);
  }

  take(from: Peer, { isReply, isTransient, standings }: StandingsMessage): void {
    from.isTransient = isTransient;
    if (isReply && this.hasLeft) this.confirmed.add(from.id);
    this.#merge(standings, from);
    this.#correct();
    if (standings.some(({ peer, state }) => peer === from.id && state === "left")) void this.#confirm(from);
  }

  async #confirm(peer: Peer): Promise<void> {
    if (!(await this.#save()) || this.#driver.isStopped) return;
    this.#send(peer, [], true);
    this.#driver.core.flush();
  }

  beat(): void {
    const { id, core } = this.#driver;
    this.#beats++;
    for (const peer of core.peers.values()) if (this.#behind.delete(peer)) this.#send(peer, [...this.#all.values()]);
    if (this.hasLeft || (this.#isEphemeral && this.#beats % RENEW_BEATS === 0)) this.#publish();
    this.#correct();
    const lost: Standing[] = [];
    for (const standing of this.#all.values()) {
      const { peer, isEphemeral, state } = standing;
      if (!isEphemeral || state !== "active" || peer === id) continue;
      if (core.peers.has(peer)) this.#heardAt.set(peer, this.#beats);
      else if (this.#isOld(peer)) lost.push({ ...standing, state: "lost" });
    }
    this.#merge(lost);
    if (this.#beats % LOST_BEATS === 0) this.#prune();
  }

  #isOld(id: PeerId): boolean {
    return this.#beats - (this.#heardAt.get(id) ?? 0) >= LOST_BEATS;
  }

  #isMisrepresented(): boolean {
    const own = this.#all.get(this.#driver.id);
    return own !== undefined && (own.state !== this.#state || own.isEphemeral !== this.#isEphemeral);
  }

  /** At most once in a heartbeat, because two processes with one identity would contradict each other without end. */
  #correct(): void {
    if (this.#correctedAt === this.#beats || !this.#isMisrepresented()) return;
    this.#correctedAt = this.#beats;
    this.#publish();
  }

  #publish(): void {
    const { id: peer, options } = this.#driver;
    // The time puts it after the standings of earlier runs that this storage does not have.
    const serial = Math.max(Math.floor(options.now()), (this.#all.get(peer)?.serial ?? 0) + 1);
    const processes = this.hasLeft ? this.#members.collection.lineage.vouched : [];
    this.#merge([{ peer, serial, state: this.#state, isEphemeral: this.#isEphemeral, processes }]);
  }

  #merge(standings: readonly Standing[], from?: Peer): void {
    const news: Standing[] = [];
    let hasChanged = false;
    for (const told of standings) {
      const known = this.#all.get(told.peer);
      if (known === undefined ? this.#all.size >= 10 * GONE_MAX : !isLater(told, known)) continue;
      const processes = [...new Set([...(known?.processes ?? []), ...told.processes])].slice(-PROCESSES_MAX);
      const standing = { ...told, processes };
      news.push(standing);
      this.#all.set(told.peer, standing);
      this.#heardAt.set(told.peer, this.#beats);
      this.release(told.peer);
      // A renewal is not worth a write.
      hasChanged ||= told.state !== known?.state || told.isEphemeral !== known.isEphemeral;
    }
    if (hasChanged) void this.#save();
    if (news.length > 0) for (const peer of this.#driver.core.peers.values()) if (peer !== from) this.#send(peer, news);
  }

  /** Ephemeral members go first: a member that has missed their end loses them by itself. */
  #prune(): void {
    if (this.#all.size <= GONE_MAX) return;
    const named = new Set([...this.#driver.options.rosters.values()].flat());
    const gone = [...this.#all.values()]
      .filter(({ peer }) => this.isGone(peer) && this.#isOld(peer) && !named.has(peer))
      .sort((a, b) => Number(a.isEphemeral) - Number(b.isEphemeral) || b.serial - a.serial);
    for (const { peer } of gone.slice(GONE_MAX)) {
      this.#all.delete(peer);
      this.#heardAt.delete(peer);
    }
  }

  #send(peer: Peer, standings: readonly Standing[], isReply = false): void {
    const head = { kind: "standings", isReply, isTransient: this.#members.confirmations.isTransient } as const;
    for (let at = 0; at === 0 || at < standings.length; at += PER_MESSAGE) {
      if (peer.postIfRoom(encodeAnyMessage({ ...head, standings: standings.slice(at, at + PER_MESSAGE) }))) continue;
      // The flags may use the room for questions, because they must arrive before any further confirmation.
      peer.post(encodeAnyMessage({ ...head, standings: [] }));
      return void this.#behind.add(peer);
    }
  }

  #save(): Promise<boolean> {
    return this.#file.save({ standings: [...this.#all.values()], forgotten: [...this.#forgotten].slice(-GONE_MAX) });
  }
}

function isLater(a: Standing, b: Standing): boolean {
  return (a.serial - b.serial || STANDING_STATES.indexOf(a.state) - STANDING_STATES.indexOf(b.state)) > 0;
}
