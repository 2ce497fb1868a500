import type { HybridTime, VersionVector } from "@coppice/crdt";
import { divideRun } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import { Unacknowledged } from "../../core/group/unacknowledged.ts";

/** Fewer bytes of unconfirmed runs never hold a snapshot back. */
const REPEATED_BYTES_MAX = 32 * 1024;

/** The own runs that a server has yet to confirm. A client divides them to send them, and owes them again after a restore. */
export class UnconfirmedRuns extends Unacknowledged {
  /** Caches {@link from}. */
  #from: HybridTime | undefined;

  /** Caches the size of the runs. */
  #bytes: number | undefined;

  get bytes(): number {
    return (this.#bytes ??= this.kept.reduce((sum, { bytes }) => sum + bytes.length, 0));
  }

  override outweighs(journalBytes: number): boolean {
    return this.bytes > Math.max(REPEATED_BYTES_MAX, journalBytes / 2);
  }

  /** Replaces each run by one with the same ids and times. */
  rewrite(replace: (run: Run) => Run): void {
    this.kept = this.kept.map(replace);
    this.#bytes = undefined;
  }

  /** A time that no operation of these runs precedes. The runs of several tabs are not in the order of their times. */
  get from(): HybridTime | undefined {
    if (this.#from === undefined) for (const run of this.kept) this.#from = earliest(run, this.#from);
    return this.#from;
  }

  override add(run: Run): Run {
    const { length } = this.kept;
    super.add(run);
    this.#bytes = this.#bytes !== undefined && this.kept.length > length ? this.#bytes + run.bytes.length : undefined;
    if (this.kept.at(-1) === run) this.#from &&= earliest(run, this.#from);
    return run;
  }

  override acknowledge(vector: VersionVector, confirmed?: (run: Run) => void): boolean {
    this.#from = this.#bytes = undefined;
    return super.acknowledge(vector, confirmed);
  }

  /** Takes back runs that were acknowledged, and precede all that are kept. */
  putBack(runs: readonly Run[]): void {
    this.kept = [...runs, ...this.kept];
    this.#from = this.#bytes = undefined;
  }

  /** Divides the run at an index if it is longer than `bytesMax`; returns the run that is there now. */
  divide(index: number, bytesMax: number): Run {
    const run = this.kept[index] as Run;
    return run.count > 1 && run.bytes.length > bytesMax ? this.replace(index, divideRun(run, bytesMax)) : run;
  }

  /** Puts shorter runs with the same events in place of the run at an index; returns the first. */
  replace(index: number, runs: readonly Run[]): Run {
    if (runs.length > 1) this.kept = [...this.kept.slice(0, index), ...runs, ...this.kept.slice(index + 1)];
    return this.kept[index] as Run;
  }
}

/** The lower of `time` and the times of a run's operations. In an encrypted group, these precede the times of their events. */
export function earliest(run: Run, time: HybridTime = Number.POSITIVE_INFINITY): HybridTime {
  return Math.min(time, run.timeOf(0), (run.follows ?? time) + 1);
}
