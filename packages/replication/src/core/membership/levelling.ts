/**
 * A voter fetches all that each other voter held after that one had stored the same list of voters.
 *
 * The voter sends sums of its groups, divided into buckets by their hashes. The other one hands over the groups of the buckets that
 * differ, as in a drain, and then replies. `Survey` cannot serve here: a comparison has no number, so one that began before the change
 * of voters could pass for a later one.
 */
import type { PeerId } from "../../transport.ts";
import { COUNTED, JOURNAL_TAIL } from "../directory/group-rows.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import { LEVEL_BUCKETS_MAX, type LevelMessage, type Vector } from "../wire/messages.ts";

const GROUPS_PER_BUCKET = 16;
const ASK_AGAIN_MS = 2000;
/** A handover without progress starts again, because it may wait for events that this member has lost since. */
const STALLED_MS = 10_000;

/** See `sync/consistency/handover.ts`. */
export interface Handover {
  readonly left: number;
  advance(peer: Peer): void;
  onVector(peer: Peer, vector: Vector): void;
  skip(key: string): void;
}

export interface LevellingEnvironment {
  readonly core: CoreEnvironment;
  readonly rosters: ReadonlyMap<string, readonly PeerId[]>;
  /** It asks for no sync, because a voter syncs before it is level. */
  handover(keys: readonly string[]): Handover;
}

/** The request of another voter. */
interface Request {
  readonly message: LevelMessage;
  work?: { readonly handover: Handover; left: number; movedAt: number };
  isAnswered: boolean;
}

export class Levelling {
  /** The voters that have handed everything over in this round. */
  readonly heard: Set<PeerId> = new Set();
  readonly #environment: LevellingEnvironment;
  readonly #core: CoreEnvironment;
  readonly #requests = new Map<Peer, Request>();
  #askedAt = new WeakMap<Peer, number>();
  #round = 0;

  constructor(environment: LevellingEnvironment) {
    this.#environment = environment;
    this.#core = environment.core;
  }

  /** What was fetched so far proves nothing any more. */
  restart(): void {
    this.#round++;
    this.heard.clear();
    this.#askedAt = new WeakMap();
  }

  /** Call it regularly with the other voters, until all are heard. */
  ask(voters: readonly Peer[], stamp: number): void {
    const now = this.#core.now();
    const isDue = (peer: Peer): boolean => now - (this.#askedAt.get(peer) ?? -Infinity) >= ASK_AGAIN_MS;
    const due = voters.filter((peer) => !this.heard.has(peer.id) && !peer.isBlocked && isDue(peer));
    if (due.length === 0) return;
    const sums = this.#sums(Math.min(1 + Math.floor(this.#core.groups.size / GROUPS_PER_BUCKET), LEVEL_BUCKETS_MAX));
    for (const peer of due) {
      this.#askedAt.set(peer, now);
      peer.post(encodeAnyMessage({ kind: "level", round: this.#round, stamp, sums }));
    }
  }

  onLevel(peer: Peer, message: LevelMessage): void {
    const known = this.#requests.get(peer);
    if (message.sums.length === 0) {
      if (message.round === this.#round && this.#askedAt.has(peer)) this.heard.add(peer.id);
    } else if (known?.message.round === message.round) known.isAnswered = false;
    else this.#requests.set(peer, { message, isAnswered: false });
  }

  /** Works on the requests for the list with this stamp. Call it regularly, and without a stamp while this member must not help. */
  serve(stamp: number | undefined): void {
    const now = this.#core.now();
    for (const [peer, request] of this.#requests) {
      if (this.#core.peers.members.get(peer.id) !== peer) this.#requests.delete(peer);
      else if (request.message.stamp === stamp && !request.isAnswered) this.#work(peer, request, now);
    }
  }

  #work(peer: Peer, request: Request, now: number): void {
    if (request.work === undefined || (request.work.left > 0 && now - request.work.movedAt >= STALLED_MS)) {
      const handover = this.#environment.handover(this.#differing(request.message.sums));
      request.work = { handover, left: handover.left, movedAt: now };
    }
    const { work } = request;
    if (work.handover.left > 0) work.handover.advance(peer);
    if (work.handover.left < work.left) [work.left, work.movedAt] = [work.handover.left, now];
    if (work.left > 0) return;
    request.isAnswered = true;
    peer.post(encodeAnyMessage({ ...request.message, sums: [] }));
  }

  onVector(peer: Peer, vector: Vector): void {
    this.#requests.get(peer)?.work?.handover.onVector(peer, vector);
  }

  /** A group with two types cannot be handed over, and must not hold up the majorities of all others. */
  onConflict(peer: Peer, key: string): void {
    this.#requests.get(peer)?.work?.handover.skip(key);
  }

  /** Two lanes for each bucket. */
  #sums(buckets: number): number[] {
    const { rows } = this.#core.groups.contents();
    const sums = new Uint32Array(2 * buckets);
    for (const row of rows.taken()) {
      if (!rows.has(row, COUNTED)) continue;
      const [at, [first, second]] = [2 * (rows.records.hash(row) % buckets), rows.digest(row)];
      sums[at] = (sums[at] as number) + first;
      sums[at + 1] = (sums[at + 1] as number) + second;
    }
    return [...sums];
  }

  /** Sums lack the events of unread journals and of pending commits, so those groups count as different. */
  #differing(theirs: readonly number[]): string[] {
    const { groups } = this.#core;
    const { rows, awake } = groups.contents();
    const buckets = theirs.length / 2;
    const ours = this.#sums(buckets);
    const keys = new Set([...awake.values()].flatMap((group) => (groups.isInSums(group) ? [] : group.key)));
    for (const row of rows.taken()) {
      const at = 2 * (rows.records.hash(row) % buckets);
      if (ours[at] !== theirs[at] || ours[at + 1] !== theirs[at + 1] || rows.has(row, JOURNAL_TAIL))
        keys.add(rows.records.key(row));
    }
    return [...keys].filter((key) => {
      const group = groups.view(key);
      if (group === undefined || this.#environment.rosters.has(group.domain)) return false;
      return !group.isEmpty || group.epoch > 1 || group.hasJournalTail;
    });
  }
}
