import type { HybridTime, VersionVector } from "@coppice/crdt";
import type { Incarnation } from "./incarnation.ts";
import { divideRun } from "../events/run-parts.ts";
import type { Run } from "../events/run.ts";

/**
 * Own events of a group that no node which replicates its whole domain is known to have. Whoever replicates single groups
 * keeps track of them, for it must not let go of such a group: `count` of them, the newest, are kept as they are.
 */
export class Unacknowledged {
  readonly #count: number;
  #runs: Run[] = [];
  /** Caches {@link from}. */
  #from: HybridTime | undefined;

  constructor(count: number) {
    this.#count = count;
  }

  get isEmpty(): boolean {
    return this.#runs.length === 0;
  }

  /** In the order in which they were made. */
  get runs(): readonly Run[] {
    return this.#runs;
  }

  /** A time that no operation of these runs precedes. The runs of several tabs are not in the order of their times. */
  get from(): HybridTime | undefined {
    if (this.#from === undefined) for (const run of this.#runs) this.#from = earliest(run, this.#from);
    return this.#from;
  }

  /** Takes an own run, unless it is known, and gives it back. */
  add(run: Run): Run {
    if (this.#count === 0) return run;
    const last = this.#runs.findLast(({ actor }) => actor === run.actor);
    if (last !== undefined && last.lastSeq >= run.lastSeq) return run;
    this.#runs.push(run);
    this.#from &&= earliest(run, this.#from);
    if (this.#runs.length > this.#count) this.#runs.shift();
    return run;
  }

  /** Takes the own runs of those in the journal, and gives all back. Some are there again, behind a snapshot that holds them. */
  replay(runs: readonly Run[], group: { readonly incarnation: Incarnation }): readonly Run[] {
    if (this.#count > 0) for (const run of runs) if (group.incarnation.isOwn(run.actor)) this.add(run);
    return runs;
  }

  /** Takes back runs that were acknowledged, and precede all that are kept. */
  putBack(runs: readonly Run[]): void {
    this.#runs = [...runs, ...this.#runs];
    this.#from = undefined;
  }

  /** Divides the run at an index if it is longer than `bytesMax`; returns the run that is there now. */
  divide(index: number, bytesMax: number): Run {
    const run = this.#runs[index] as Run;
    return run.count > 1 && run.bytes.length > bytesMax ? this.replace(index, divideRun(run, bytesMax)) : run;
  }

  /** Puts shorter runs with the same events in place of the run at an index; returns the first. */
  replace(index: number, runs: readonly Run[]): Run {
    if (runs.length > 1) this.#runs = [...this.#runs.slice(0, index), ...runs, ...this.#runs.slice(index + 1)];
    return this.#runs[index] as Run;
  }

  /** A node has all that `vector` covers. `confirmed` gets each run that leaves. True when nothing is left. */
  acknowledge(vector: VersionVector, confirmed?: (run: Run) => void): boolean {
    if (this.#runs.length === 0) return false;
    this.#from = undefined;
    const isOpen = ({ actor, lastSeq }: Run): boolean => vector.get(actor) < lastSeq;
    const oldest = this.#runs.findIndex(isOpen);
    // Runs are acknowledged in order, and there may be very many: an acknowledgement need not look at them all.
    const isPrefix = oldest > 0 && vector.size === 1;
    const removed = isPrefix ? this.#runs.splice(0, oldest) : this.#runs.filter((run) => !isOpen(run));
    if (!isPrefix) this.#runs = this.#runs.filter(isOpen);
    for (const run of removed) confirmed?.(run);
    return this.#runs.length === 0;
  }
}

/** The lower of `time` and the times of a run's operations. In an encrypted group, these precede the times of their events. */
export function earliest(run: Run, time: HybridTime = Number.POSITIVE_INFINITY): HybridTime {
  return Math.min(time, run.timeOf(0), (run.follows ?? time) + 1);
}

/** Of nodes that replicate whole domains; never added to. */
const NOT_COUNTED = new Unacknowledged(0);

export function unacknowledged(count: number): Unacknowledged {
  return count === 0 ? NOT_COUNTED : new Unacknowledged(count);
}
