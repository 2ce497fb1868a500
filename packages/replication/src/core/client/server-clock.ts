// The server's time, as a client knows it, and the correction of writes that were made with a wrong clock.
import { CLOCK_STEPS_PER_MS, type HybridTime, type TimeShift, hybridTime } from "@coppice/crdt";
import { eventsOf } from "../events/run-parts.ts";
import type { Run } from "../events/run.ts";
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
  offsetMs: number;

  constructor(outbox: Outbox, wallNow: () => number) {
    this.#outbox = outbox;
    this.#wallNow = wallNow;
    const stored = outbox.record.clockOffsetMs ?? 0;
    this.offsetMs = stored > STORED_OFFSET_MAX_MS ? 0 : stored;
  }

  /** The server has sent its time. */
  heard(now: number): void {
    const aheadMs = now - this.#wallNow();
    const former = this.offsetMs;
    this.offsetMs = Math.abs(aheadMs) > TOLERANCE_MS ? aheadMs : 0;
    const { record } = this.#outbox;
    if (Math.abs(this.offsetMs - (record.clockOffsetMs ?? 0)) <= TOLERANCE_MS) return;
    record.clockOffsetMs = this.offsetMs;
    // A heartbeat that was delayed must not replace the step that unsent writes still need.
    const stepMs = former - this.offsetMs;
    if (Math.abs(stepMs) > 12 * TOLERANCE_MS) record.clockStepMs = Math.max(0, stepMs);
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
   * clock, `groupTime`. The error is the last step of the offset. If the device's clock was set before it could be
   * measured, the newest event gets the present time.
   */
  shiftFor(runs: readonly Run[], toleranceMs: number, groupTime: HybridTime): TimeShift | undefined {
    const times = runs.flatMap((run) => Array.from(eventsOf(run), ({ time }) => time)).sort((a, b) => b - a);
    const [now, last = 0] = [this.#now(0), times[0]];
    if (last <= this.#now(toleranceMs) || last <= groupTime + times.length) return undefined;
    const by = Math.max(((this.#outbox.record.clockStepMs ?? 0) - LINK_DELAY_MS) * CLOCK_STEPS_PER_MS, last - now);
    // The clock may have jumped in a pause that is as long as its error. Events before that pause keep their times.
    const kept = times.findIndex((time, index) => time <= now && time < (times[index - 1] ?? 0) - by);
    return { from: times.at(kept < 0 ? -1 : kept - 1) ?? last, by: Math.ceil(by) };
  }
}
