// The server's time, as a client knows it, and the correction of writes that were made with a wrong clock.
import { CLOCK_STEPS_PER_MS, type HybridTime, type TimeShift, hybridTime } from "@coppice/crdt";
import { eventsOf, eventsOfAll } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import type { StateTransfer } from "../../core/group/changes.ts";
import type { Outbox } from "./writes/outbox.ts";

/** A smaller difference to the server's clock may be the delay of the link. */
const TOLERANCE_MS = 5000;
/** A measured step includes the delay of the link. Correcting by all of it could put a write before its predecessor. */
const LINK_DELAY_MS = 1000;
/** A clock that is further behind was reset, and will be set again: the stored offset would then exhaust hybrid times. */
const STORED_OFFSET_MAX_MS = 365 * 24 * 3_600_000;

export class ServerClock {
  readonly #outbox: Outbox;
  readonly #wallNow: () => number;
  /** What to add to the device's clock for the times of events. It is stored, so it also applies after an offline start. */
  declare offsetMs: number;
  /** The last time that a server has sent. Retention counts by it, because the device's clock may jump at any moment. */
  heardAt = 0;

  constructor(outbox: Outbox, wallNow: () => number) {
    this.#outbox = outbox;
    this.#wallNow = wallNow;
    const stored = outbox.record.clockOffsetMs ?? 0;
    this.offsetMs = stored > STORED_OFFSET_MAX_MS ? 0 : stored;
  }

  /** The device's clock may have been set back since the last heartbeat. A write would then lose against older ones that it has not seen. */
  get writeOffsetMs(): number {
    return Math.max(this.offsetMs, (this.#outbox.record.heardAt ?? 0) - this.#wallNow());
  }

  /** The server has sent its time. */
  heard(now: number): void {
    const aheadMs = (this.heardAt = now) - this.#wallNow();
    const former = this.offsetMs;
    this.offsetMs = Math.abs(aheadMs) > TOLERANCE_MS ? aheadMs : 0;
    const { record } = this.#outbox;
    // It is saved with the next change.
    record.heardAt = now;
    if (Math.abs(this.offsetMs - (record.clockOffsetMs ?? 0)) <= TOLERANCE_MS) return;
    record.clockOffsetMs = this.offsetMs;
    // Neither a delayed heartbeat nor a step back may replace the step that unsent writes still need.
    const stepMs = former - this.offsetMs;
    if (stepMs > 12 * TOLERANCE_MS) record.clockStepMs = stepMs;
    this.#outbox.changed();
  }

  #now(laterMs: number): HybridTime {
    return hybridTime(this.#wallNow() + this.offsetMs + laterMs);
  }

  isAhead(run: Run, toleranceMs: number): boolean {
    return run.timeOf(run.count - 1) > this.#now(toleranceMs);
  }

  /**
   * How to correct runs that are more than `toleranceMs` ahead; undefined if they are not, or only follow the group's own
   * clock. The error is the device clock's last step forward. If the device's clock was set before it could be
   * measured, the newest event gets the present time. Each corrected time stays above all that its event had seen.
   *
   * @param base the server's state
   * @param follows the noted time that the first run follows. The run itself knows better: a copy follows more than its original.
   */
  shiftFor(
    runs: readonly Run[],
    toleranceMs: number,
    base: StateTransfer | undefined,
    follows?: HybridTime,
  ): TimeShift | undefined {
    const groupTime = base?.time ?? 0;
    const times = runs.flatMap((run) => Array.from(eventsOf(run), ({ time }) => time)).sort((a, b) => b - a);
    const [now, last = 0] = [this.#now(0), times[0]];
    if (last <= this.#now(toleranceMs) || last <= groupTime + times.length) return undefined;
    const by = Math.max(((this.#outbox.record.clockStepMs ?? 0) - LINK_DELAY_MS) * CLOCK_STEPS_PER_MS, last - now);
    // The clock may have jumped in a pause that is as long as its error. Events before that pause keep their times.
    const kept = times.findIndex((time, index) => time <= now && time < (times[index - 1] ?? 0) - by);
    const after = Math.max(Math.min(seenBy(runs, base, runs[0]?.follows ?? follows), groupTime), times[kept] ?? 0);
    const wrong = times.filter((time, index) => time > after && time !== times[index + 1]).reverse();
    // Positions in a tree need room between two times, but no time may be ahead again.
    const room = Math.max(1, Math.min(CLOCK_STEPS_PER_MS, Math.floor((this.#now(toleranceMs) - after) / wrong.length)));
    let [former, corrected] = [after, after];
    const points: [HybridTime, HybridTime][] = [[after, after]];
    for (const time of wrong) {
      corrected = Math.max(time - by, corrected + Math.min(room, time - former));
      points.push([(former = time), corrected]);
    }
    // Later writes are those of tabs, which may have seen all of the server's state.
    points.push([last + 1, Math.max(corrected, groupTime) + 1]);
    return { from: wrong[0] ?? last, by, points };
  }
}

/** A time above which the runs have seen only each other; infinite if that is not known. */
function seenBy(runs: readonly Run[], base: StateTransfer | undefined, follows: HybridTime | undefined): HybridTime {
  const events = eventsOfAll(runs);
  const own = new Set(runs.map(({ actor }) => actor));
  const hasSeenMore = events.some(
    ({ actor, seq, dependencies }, index) =>
      base?.vector.covers(actor, seq) === true || (index > 0 && dependencies.some((dot) => !own.has(dot.actor))),
  );
  return (hasSeenMore ? undefined : follows) ?? Number.POSITIVE_INFINITY;
}
