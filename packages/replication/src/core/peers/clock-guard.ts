import { CLOCK_EPOCH_MS, VersionVector } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import { ReplicationError } from "../../error.ts";
import { encodeMessage } from "../wire/message-codec.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import type { Peer } from "./peer.ts";
import { isQuiet } from "./quiet-links.ts";

/** A peer whose clock differs by more is reported. Heartbeats wait in queues, so less may be only a busy link. */
const NOTICED_OFFSET_MS = 60_000;

/** What is known about the age of a peer's heartbeats. The times are those of this node's wall clock. */
interface Freshness {
  /** Each further heartbeat was sent after this time. */
  sentAfter: number;
  /** A question whose answer will advance `sentAfter`. */
  fence?: { readonly key: string; readonly askedAt: number } | undefined;
}

/**
 * Refuses own writes while this node's clock is far ahead of all its peers': its writes would win over all later ones
 * of others. A clock before `CLOCK_EPOCH_MS` was certainly reset, so it stops its own node, whose writes would lose, and no
 * other. Reports peers whose clocks differ, so that both sides say it.
 *
 * A heartbeat that is read late, as after a night's sleep, looks like a clock that is behind. So a heartbeat counts only if
 * its delay cannot explain the offset. In doubt, the guard waits for one that follows a round trip.
 */
export class ClockGuard {
  readonly #core: CoreEnvironment;
  /** What is wrong with this clock. */
  #problem: string | undefined;
  readonly #reset = new WeakSet<Peer>();
  readonly #noticed = new WeakSet<Peer>();
  readonly #freshness = new WeakMap<Peer, Freshness>();

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  get isWrong(): boolean {
    return this.#problem !== undefined;
  }

  tick(): void {
    for (const peer of this.#core.peers.members.values()) this.#report(peer);
    const problem = this.#diagnose();
    if (problem !== undefined && !this.isWrong) this.#core.notice("CLOCK_SKEW", `${problem}; local writes are refused`);
    this.#problem = problem;
  }

  #diagnose(): string | undefined {
    const { clockSkewMaxMs } = this.#core.limits;
    const known = [...this.#core.peers.members.values()].filter(({ clockAheadMs }) => clockAheadMs !== undefined);
    const plausible = known.filter((peer) => !this.#reset.has(peer));
    const isReset = this.#core.wallNow() < CLOCK_EPOCH_MS;
    if (isReset && plausible.some(({ clockAheadMs = 0 }) => clockAheadMs > clockSkewMaxMs))
      return "this node's clock was reset to a date before 2024";
    const judges = isReset ? known : plausible;
    const isAhead = judges.length > 0 && judges.every(({ clockAheadMs = 0 }) => clockAheadMs < -clockSkewMaxMs);
    return isAhead ? `this node's clock is over ${clockSkewMaxMs} ms ahead of all its peers'` : undefined;
  }

  /** This node sends a hello. A peer sends no heartbeat before it has one. */
  greeted(peer: Peer): void {
    if (!this.#freshness.has(peer)) this.#freshness.set(peer, { sentAfter: this.#core.wallNow() });
  }

  /** Takes the time in a peer's heartbeat. */
  heard(peer: Peer, now: number): void {
    peer.heartbeatTime = now;
    peer.heardAt = Math.floor(this.#core.wallNow());
    if (this.#mayBeLate(peer, now)) return;
    peer.clockAheadMs = now - this.#core.wallNow();
    if (now < CLOCK_EPOCH_MS) this.#reset.add(peer);
    else this.#reset.delete(peer);
  }

  /** Starts a round trip if it returns true. */
  #mayBeLate(peer: Peer, theirs: number): boolean {
    const freshness = this.#freshness.get(peer);
    if (freshness === undefined) return false;
    const { fences } = peer.progress;
    if (freshness.fence !== undefined && !fences.has(freshness.fence.key)) {
      freshness.sentAfter = freshness.fence.askedAt;
      freshness.fence = undefined;
    }
    const ours = this.#core.wallNow();
    const [behindMs, provenMs, knownMs] = [ours - theirs, freshness.sentAfter - theirs, -(peer.clockAheadMs ?? 0)];
    const limits = [NOTICED_OFFSET_MS, this.#core.limits.clockSkewMaxMs];
    if (!limits.some((limit) => behindMs > limit && Math.max(provenMs, knownMs) <= limit)) return false;
    freshness.fence ??= { key: encodeGroupId(`~fence${++peer.progress.lastFence}`), askedAt: ours };
    const { key } = freshness.fence;
    fences.add(key);
    peer.post(encodeMessage({ kind: "point", key, epoch: 0, id: 0, isReply: false, vector: new VersionVector() }));
    // This requests a heartbeat, of which a quiet link carries one a minute.
    if (isQuiet(peer)) peer.post(encodeAnyMessage({ kind: "links", added: [], removed: [] }));
    return true;
  }

  #report(peer: Peer): void {
    const { id, clockAheadMs = 0 } = peer;
    const offsetMs = Math.abs(clockAheadMs);
    if (offsetMs < NOTICED_OFFSET_MS / 2) this.#noticed.delete(peer);
    if (offsetMs < NOTICED_OFFSET_MS || this.#noticed.has(peer)) return;
    this.#noticed.add(peer);
    const offset = `${Math.round(offsetMs / 60_000)} min ${clockAheadMs > 0 ? "ahead of" : "behind"}`;
    this.#core.notice("CLOCK_OFFSET", `the clock of ${id} is ${offset} this node's: set the wrong one`, { peer: id });
  }

  /** Throws `CLOCK_SKEW` while own writes are refused. */
  check(): void {
    if (this.isWrong) throw new ReplicationError("CLOCK_SKEW", `${this.#problem}; set the clock`);
  }
}
