import type { VersionVector } from "@coppice/crdt";
import type { Incarnation } from "./incarnation.ts";
import type { Run } from "../events/run.ts";

/**
 * Own events of a group that no node which replicates its whole domain is known to have. Whoever replicates single groups
 * keeps track of them, for it must not let go of such a group: `count` of them, the newest, are kept as they are.
 */
export class Unacknowledged {
  readonly #count: number;
  protected kept: Run[] = [];

  constructor(count: number) {
    this.#count = count;
  }

  /**
   * Whether a snapshot would cost more than it saves. These runs go into the journal again behind each snapshot.
   *
   * @param _journalBytes the growth of the journal since the last snapshot
   */
  outweighs(_journalBytes: number): boolean {
    return false;
  }

  get isEmpty(): boolean {
    return this.kept.length === 0;
  }

  /** In the order in which they were made. */
  get runs(): readonly Run[] {
    return this.kept;
  }

  /** Takes an own run, unless it is known, and gives it back. */
  add(run: Run): Run {
    if (this.#count === 0) return run;
    const last = this.kept.findLast(({ actor }) => actor === run.actor);
    if (last !== undefined && last.lastSeq >= run.lastSeq) return run;
    this.kept.push(run);
    if (this.kept.length > this.#count) this.kept.shift();
    return run;
  }

  /** Takes the own runs of those in the journal, and gives all back. Some are there again, behind a snapshot that holds them. */
  replay(runs: readonly Run[], group: { readonly incarnation: Incarnation }): readonly Run[] {
    if (this.#count > 0) for (const run of runs) if (group.incarnation.isOwn(run.actor)) this.add(run);
    return runs;
  }

  /** A node has all that `vector` covers. `confirmed` gets each run that leaves. True when nothing is left. */
  acknowledge(vector: VersionVector, confirmed?: (run: Run) => void): boolean {
    if (this.kept.length === 0) return false;
    const isOpen = ({ actor, lastSeq }: Run): boolean => vector.get(actor) < lastSeq;
    const oldest = this.kept.findIndex(isOpen);
    // Runs are acknowledged in order, and there may be very many: an acknowledgement need not look at them all.
    const isPrefix = oldest > 0 && vector.size === 1;
    const removed = isPrefix ? this.kept.splice(0, oldest) : this.kept.filter((run) => !isOpen(run));
    if (!isPrefix) this.kept = this.kept.filter(isOpen);
    for (const run of removed) confirmed?.(run);
    return this.kept.length === 0;
  }
}

/** Of nodes that replicate whole domains; never added to. */
const NOT_COUNTED = new Unacknowledged(0);

export function unacknowledged(count: number): Unacknowledged {
  return count === 0 ? NOT_COUNTED : new Unacknowledged(count);
}
