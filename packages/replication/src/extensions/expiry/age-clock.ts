// The clock by which a member measures the age of keys.
import type { PeerId } from "../../transport.ts";

/** A smaller difference between the wall clock and this one is drift. */
const DRIFT_MS = 250;
/** How long a gap waits for a witness. */
export const WITNESS_MS = 10_000;

/** What the next run continues with. Each offset is a wall clock's reading less this clock's. */
export interface StoredClock {
  time: number;
  ownOffset: number;
  peerOffsets: Record<PeerId, number>;
  /** The next gap may only be the correction of that. */
  wasSetBack: boolean;
}

export interface ClockEnvironment {
  /** Nobody can set this clock, but it may stand still while the machine sleeps. */
  steadyNow(): number;
  wallNow(): number;
  /** The known members, each with the time in the latest heartbeat of its present link. */
  members(): ReadonlyMap<PeerId, number | undefined>;
}

/**
 * Runs with the process, so a wall clock that is merely wrong has no effect on it. Where the wall clock runs ahead, there is a *gap*:
 * the member was down or asleep, or its clock was set. A gap counts as time only if another member's clock has advanced as well. A
 * member without others has to trust its own.
 */
export class AgeClock {
  readonly #environment: ClockEnvironment;
  readonly #state: StoredClock;
  #advancedAt: number;
  #heard: ReadonlyMap<PeerId, number | undefined> = new Map();
  #gapSince: number | undefined;

  constructor(environment: ClockEnvironment, stored?: StoredClock) {
    this.#environment = environment;
    this.#advancedAt = environment.steadyNow();
    this.#state = stored ?? { time: 0, ownOffset: environment.wallNow(), peerOffsets: {}, wasSetBack: false };
  }

  now(): number {
    return this.#state.time + this.#environment.steadyNow() - this.#advancedAt;
  }

  /** Whether the clock may be about to leap. */
  get hasGap(): boolean {
    return this.#gapMs() > DRIFT_MS;
  }

  #gapMs(): number {
    return this.#environment.wallNow() - this.#state.ownOffset - this.now();
  }

  /** An earlier run has reached this time, perhaps after it last stored the clock. */
  observe(time: number): void {
    this.#state.time += Math.max(0, time - this.now());
  }

  stored(): StoredClock {
    return { ...this.#state, time: this.now() };
  }

  /** Compares the clocks. Returns whether the result should be stored now. */
  advance(): boolean {
    const state = this.#state;
    const steady = this.#environment.steadyNow();
    state.time += steady - this.#advancedAt;
    this.#advancedAt = steady;
    const [gapMs, members] = [this.#gapMs(), this.#environment.members()];
    if (gapMs > DRIFT_MS) {
      const passedMs = this.#judge(gapMs, members);
      if (passedMs === undefined) return false;
      state.time += passedMs;
      // These would vouch again for a part of the gap that has not counted.
      state.peerOffsets = {};
    }
    const hasLeapt = Math.abs(gapMs) > DRIFT_MS;
    if (hasLeapt) state.wasSetBack = gapMs < 0;
    this.#gapSince = undefined;
    state.ownOffset = this.#environment.wallNow() - this.now();
    return this.#notePeers(members) || hasLeapt;
  }

  /** How much of a gap counts; undefined while a witness may still come. */
  #judge(gapMs: number, members: ReadonlyMap<PeerId, number | undefined>): number | undefined {
    const { time, peerOffsets, wasSetBack } = this.#state;
    if (members.size === 0) return wasSetBack ? 0 : gapMs;
    for (const [id, reading = -Infinity] of members) {
      const theirsMs = reading - (peerOffsets[id] ?? Infinity) - time;
      // A heartbeat takes time, so a witness never agrees exactly.
      if (theirsMs > gapMs / 2) return Math.min(gapMs, theirsMs);
    }
    this.#gapSince ??= time;
    return time - this.#gapSince < WITNESS_MS ? undefined : 0;
  }

  /** Returns whether there is a new witness. */
  #notePeers(members: ReadonlyMap<PeerId, number | undefined>): boolean {
    const former = this.#state.peerOffsets;
    const offsets: Record<PeerId, number> = {};
    for (const [id, reading] of members) {
      const offset = reading === undefined || reading === this.#heard.get(id) ? former[id] : reading - this.now();
      if (offset !== undefined) offsets[id] = offset;
    }
    this.#heard = members;
    this.#state.peerOffsets = offsets;
    return Object.keys(offsets).some((id) => !(id in former));
  }
}
