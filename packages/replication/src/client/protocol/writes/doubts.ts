/**
 * Groups travel independently, so the server may judge a comment before it has the issue that was written earlier. A refusal is
 * therefore in doubt until the earlier writes of other groups are judged. If one of them has counted, the client asks again.
 * See "Doubts" in `docs/reference/client-protocol.md`.
 */
import { type Dot, unixMs } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import type { Run } from "../../../core/events/run.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { WriteRecords } from "./group-writes.ts";

/** Each group has its own clock, which other users advance. So a write that is dated this much later may still be the earlier one. */
const SKEW_MS = 1000;
/** So often a backlog sends refused writes again after a rebase. Groups that take turns would otherwise rebase for each refusal. */
const POSTPONED_MAX = 8;

export interface DoubtsEnvironment {
  readonly records: WriteRecords;
  /** How long a doubt lasts without progress. */
  readonly patienceMs: number;
  now(): number;
  /** The groups with unconfirmed runs. */
  owing(): Group[];
  /** Whether journals are still to be read after a start. They may hold earlier writes. */
  isLoading(): boolean;
  /** Whether the writes of a group wait for something else than their turn, such as their author. */
  isStuck(group: Group): boolean;
  /** See `BacklogOrder.isHeld`. */
  isHeld(group: Group): boolean;
  /** The keys of the groups without which the oldest run of a group cannot be sent. */
  partnersOf(group: Group): readonly string[];
}

/** The two ways in which a doubt goes on. */
export interface Appeal {
  askAgain(server: Peer): void;
  accept(server: Peer): void;
}

interface Doubt {
  readonly epoch: number;
  /** Whether the level refuses all writes of the group. Otherwise its plan lists the refused ones. */
  readonly isOfLevel: boolean;
  /** The writes up to this Unix time count as earlier. It is fixed once the client has asked again, so new writes prolong nothing. */
  horizon: number;
  hasAsked: boolean;
  /** Whether an earlier write has counted that the server may have lacked at its verdict. */
  hasNews: boolean;
  progressAt: number;
  /** Undefined while the server is being asked again. */
  appeal: Appeal | undefined;
}

/** A group that waits, with the Unix times of its oldest write and of the oldest that may count after a rebase. */
interface Waiter {
  readonly group: Group;
  readonly doubt: Doubt;
  readonly oldest: number;
  readonly open: number;
}

export class Doubts {
  readonly #environment: DoubtsEnvironment;
  readonly #doubts = new Map<Group, Doubt>();
  /** The number of confirmed runs: in all groups, before this link, and in each group. */
  #confirmed = 0;
  #beforeLink = 0;
  readonly #confirmedIn = new WeakMap<Group, number>();
  /** How many runs of other groups were confirmed when a run was first sent. */
  readonly #sentAfter = new WeakMap<Run, number>();

  constructor(environment: DoubtsEnvironment) {
    this.#environment = environment;
  }

  /** A new link or user gets new levels. */
  restart(): void {
    this.#beforeLink = this.#confirmed;
    for (const [group, doubt] of this.#doubts)
      if (doubt.isOfLevel) this.end(group);
      else doubt.progressAt = this.#environment.now();
  }

  end(group: Group): void {
    this.#doubts.delete(group);
  }

  /** The refused events are gone. A level still needs its answer. */
  replaced(group: Group): void {
    if (this.#doubts.get(group)?.isOfLevel === false) this.end(group);
  }

  isWaiting(group: Group): boolean {
    return this.#doubts.get(group)?.appeal !== undefined;
  }

  /** Whether a group stays refused until a write of that Unix time has been judged. */
  awaits(group: Group, time: number): boolean {
    const doubt = this.#doubts.get(group);
    return doubt?.appeal !== undefined && !doubt.hasNews && time <= doubt.horizon - SKEW_MS;
  }

  sent(group: Group, run: Run): void {
    if (!this.#sentAfter.has(run)) this.#sentAfter.set(run, this.#confirmedBeside(group));
  }

  #confirmedBeside(group: Group): number {
    return this.#confirmed - (this.#confirmedIn.get(group) ?? 0);
  }

  confirmed(group: Group, run: Run): void {
    this.#confirmed++;
    this.#confirmedIn.set(group, (this.#confirmedIn.get(group) ?? 0) + 1);
    if (this.#doubts.size === 0) return;
    const [time, now] = [timeOf(run), this.#environment.now()];
    for (const [other, doubt] of this.#doubts) {
      if (other === group || time > doubt.horizon) continue;
      doubt.hasNews = true;
      doubt.progressAt = now;
    }
  }

  /** The server has refused an event as invalid. */
  refused(group: Group, { actor, seq }: Dot, appeal: Appeal): void {
    const run = runsOf(group).find((each) => each.actor === actor && each.firstSeq <= seq && seq <= each.lastSeq);
    if (run === undefined) return;
    const time = timeOf(run, seq - run.firstSeq);
    const known = this.#doubts.get(group);
    // The writes that were in doubt have counted, and this is a later one.
    if (known !== undefined && known.appeal === undefined && time + SKEW_MS > known.horizon) this.end(group);
    this.#raise(group, false, time, this.#sentAfter.get(run) !== this.#confirmedBeside(group), appeal);
  }

  /** The first level of a group forbids its unconfirmed writes. Returns whether that is in doubt. */
  forbidden(group: Group, appeal: Appeal): boolean {
    const newest = runsOf(group).at(-1);
    if (newest === undefined) return false;
    return this.#raise(group, true, timeOf(newest, newest.count - 1), this.#confirmed > this.#beforeLink, appeal);
  }

  #raise(group: Group, isOfLevel: boolean, time: number, hasNews: boolean, appeal: Appeal): boolean {
    const horizon = time + SKEW_MS;
    const known = this.#doubts.get(group);
    if (known?.isOfLevel === isOfLevel) {
      known.appeal = appeal;
      if (!known.hasAsked) known.horizon = Math.max(known.horizon, horizon);
      return true;
    }
    const mayWait = this.#doubts.size > 0 || this.#environment.isLoading();
    if (!hasNews && !mayWait && this.#environment.owing().every((each) => each === group)) return false;
    const progressAt = this.#environment.now();
    this.#doubts.set(group, { epoch: group.epoch, isOfLevel, horizon, hasAsked: false, hasNews, progressAt, appeal });
    return true;
  }

  /** Goes on with the doubts that have nothing left to wait for. Returns whether there was one. */
  review(server: Peer): boolean {
    const waiters = this.#doubts.size === 0 ? [] : this.#waiters(server);
    if (waiters.length === 0) return false;
    const { records, patienceMs } = this.#environment;
    const [withHeld, withoutHeld] = [this.#oldestMoving(true), this.#oldestMoving(false)];
    const now = this.#environment.now();
    const mayCount = ({ doubt, oldest, open }: Waiter): number => (doubt.hasNews ? oldest : open);
    const [first, second] = waiters.toSorted((a, b) => mayCount(a) - mayCount(b) || 0);
    /** The oldest write that may count among the groups so far: after a rebase, and in any way. */
    let [afterRebase, anyhow] = [Infinity, Infinity];
    const due: [Waiter, number][] = [];
    for (const waiter of waiters) {
      const { group, doubt, open } = waiter;
      const other = first === waiter ? second : first;
      const ofOthers = other === undefined ? Infinity : mayCount(other);
      // A later write to a table waits for this group's verdict.
      const isHeldEarlier = withHeld <= (doubt.hasNews ? waiter.oldest : doubt.horizon - SKEW_MS);
      const moving = isHeldEarlier ? withHeld : withoutHeld;
      // Two groups must not wait for each other. So a group waits only for older ones, unless it has nothing to offer.
      const awaited = Math.min(moving, doubt.hasNews ? afterRebase : open === Infinity ? ofOthers : anyhow);
      // A large upload has no confirmation until its end.
      if (server.isBlocked || server.queueBytes >= server.fragmentBytes) doubt.progressAt = now;
      // Further refusals may be on their way until the fence.
      const isKnown = doubt.isOfLevel || records.of(group).plan?.fence?.server === server;
      if (isKnown && (awaited > doubt.horizon || now - doubt.progressAt >= patienceMs)) due.push([waiter, ofOthers]);
      if (!doubt.hasNews) afterRebase = Math.min(afterRebase, open);
      anyhow = Math.min(anyhow, mayCount(waiter));
    }
    for (const [waiter, ofOthers] of due) this.#proceed(server, waiter, ofOthers);
    return due.length > 0;
  }

  /** The oldest first. Ends the doubts whose writes are gone. */
  #waiters(server: Peer): Waiter[] {
    const waiters: Waiter[] = [];
    for (const [group, doubt] of this.#doubts) {
      const oldest = timeOf(runsOf(group)[0]);
      const hasEnded = doubt.appeal && !doubt.isOfLevel && this.#environment.records.of(group).plan === undefined;
      if (hasEnded || oldest > doubt.horizon || group.epoch !== doubt.epoch) {
        this.end(group);
        doubt.appeal?.accept(server);
      } else if (doubt.appeal !== undefined) {
        // The other groups of a refused transaction go on only after this one.
        const isPart = this.#environment.partnersOf(group).length > 0;
        const open = isPart ? oldest : doubt.isOfLevel ? Infinity : this.#oldestUnrefused(group);
        waiters.push({ group, doubt, oldest, open });
      }
    }
    return waiters.sort((a, b) => a.oldest - b.oldest);
  }

  #oldestUnrefused(group: Group): number {
    const invalid = this.#environment.records.of(group).plan?.invalid;
    for (const run of runsOf(group))
      for (let seq = run.firstSeq; seq <= run.lastSeq; seq++)
        if (invalid?.has(run.actor + seq) !== true) return timeOf(run, seq - run.firstSeq);
    return Infinity;
  }

  /** The time of the oldest write that will be judged while the doubts last. */
  #oldestMoving(countsHeld: boolean): number {
    const environment = this.#environment;
    if (environment.isLoading()) return 0;
    const owing = environment.owing();
    const halted = new Set(
      owing
        .filter(
          (each) => this.isWaiting(each) || environment.isStuck(each) || (!countsHeld && environment.isHeld(each)),
        )
        .map(({ key }) => key),
    );
    for (let size = 0; size < halted.size;) {
      size = halted.size;
      for (const group of owing)
        if (!halted.has(group.key) && environment.partnersOf(group).some((key) => halted.has(key)))
          halted.add(group.key);
    }
    const moving = owing.filter(({ key }) => !halted.has(key));
    return moving.reduce((time, group) => Math.min(time, this.#oldestUnrefused(group)), Infinity);
  }

  /** @param ofOthers the time of the oldest write that may count in another waiting group */
  #proceed(server: Peer, { group, doubt }: Waiter, ofOthers: number): void {
    const { appeal } = doubt;
    if (doubt.hasNews) {
      Object.assign(doubt, { appeal: undefined, hasNews: false, hasAsked: true });
      return appeal?.askAgain(server);
    }
    this.end(group);
    if (!doubt.isOfLevel) this.#postpone(group, Math.min(ofOthers, doubt.horizon));
    appeal?.accept(server);
  }

  /** Takes the refusals after a time out of the plan, except its first. The rebase keeps those writes, and they are judged again. */
  #postpone(group: Group, after: number): void {
    const record = this.#environment.records.of(group);
    const { plan, postponed = 0 } = record;
    if (plan === undefined || postponed >= POSTPONED_MAX) return;
    const [first] = plan.invalid.keys();
    for (const run of runsOf(group))
      for (let seq = run.firstSeq; seq <= run.lastSeq; seq++) {
        const name = run.actor + seq;
        if (name === first || !plan.invalid.has(name) || timeOf(run, seq - run.firstSeq) < after) continue;
        plan.invalid.delete(name);
        record.postponed = postponed + 1;
        // The notice gives the reason of a write that is set aside.
        if (plan.refusal?.cause === "invalid") delete plan.refusal;
      }
  }
}

function runsOf({ engine }: Group): readonly Run[] {
  return engine?.ownRuns() ?? [];
}

/** The Unix time of an event of a run. */
export function timeOf(run: Run | undefined, index = 0): number {
  return run === undefined ? Infinity : unixMs(run.timeOf(index));
}
