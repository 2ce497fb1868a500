import type { VersionVector } from "@coppice/crdt";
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

  /** Takes an own run, unless it is known, and gives it back. */
  add(run: Run): Run {
    if (this.#count === 0) return run;
    const last = this.#runs.findLast(({ actor }) => actor === run.actor);
    if (last !== undefined && last.lastSeq >= run.lastSeq) return run;
    this.#runs.push(run);
    if (this.#runs.length > this.#count) this.#runs.shift();
    return run;
  }

  /** Takes the own runs of those in the journal, and gives all back. Some are there again, behind a snapshot that holds them. */
  replay(runs: readonly Run[], group: { readonly incarnation: Incarnation }): readonly Run[] {
    if (this.#count > 0) for (const run of runs) if (group.incarnation.isOwn(run.actor)) this.add(run);
    return runs;
  }

  has({ actor, lastSeq }: Run): boolean {
    // Mostly it is the newest.
    return this.#runs.findLastIndex((run) => run.actor === actor && run.lastSeq === lastSeq) >= 0;
  }

  /** Takes back runs that were acknowledged, and precede all that are kept. */
  putBack(runs: readonly Run[]): void {
    this.#runs = [...runs, ...this.#runs];
  }

  /** Divides the run at an index if it is longer than `bytesMax`; returns the run that is there now. */
  divide(index: number, bytesMax: number): Run {
    const run = this.#runs[index] as Run;
    if (run.count > 1 && run.bytes.length > bytesMax)
      this.#runs = [...this.#runs.slice(0, index), ...divideRun(run, bytesMax), ...this.#runs.slice(index + 1)];
    return this.#runs[index] as Run;
  }

  /** A node has all that `vector` covers. True when nothing is left. */
  acknowledge(vector: VersionVector): boolean {
    if (this.#runs.length === 0) return false;
    const isOpen = ({ actor, lastSeq }: Run): boolean => vector.get(actor) < lastSeq;
    const oldest = this.#runs.findIndex(isOpen);
    // Runs are acknowledged in order, and there may be very many: an acknowledgement need not look at them all.
    if (oldest > 0 && vector.size === 1) this.#runs.splice(0, oldest);
    else this.#runs = this.#runs.filter(isOpen);
    return this.#runs.length === 0;
  }
}

/** Of nodes that replicate whole domains; never added to. */
const NOT_COUNTED = new Unacknowledged(0);

export function unacknowledged(count: number): Unacknowledged {
  return count === 0 ? NOT_COUNTED : new Unacknowledged(count);
}
