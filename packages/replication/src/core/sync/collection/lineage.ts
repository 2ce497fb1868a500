/**
 * The processes that have run on this node's storage. A peer id does not identify a storage, because a data directory can be
 * copied. Each copy has its own lineage from then on, and that tells the copies apart.
 */
import { processName } from "../../group/actor-layout.ts";

/** The oldest processes drop out. Their counter rows are then collected only on request. */
const VOUCHED_MAX = 1000;

/** What is stored: the last of `vouched` was running then. */
export interface FormerLineage {
  readonly vouched: readonly string[];
  /** Whether that process closed cleanly, on this very storage. A copy of a running node's directory looks like a crash. */
  readonly isClosed: boolean;
}

export class Lineage {
  /** Whether the operator has declared that no other copy of the storage will ever run. */
  isOnlyCopy = false;
  #vouched: readonly string[] = [];
  #save: ((vouched: readonly string[]) => void) | undefined;

  /** The processes whose events the storage holds completely: the running one, and earlier ones that closed cleanly. */
  get vouched(): readonly string[] {
    return this.#vouched;
  }

  /** Adds the running process to the stored ones. `save` is called with all after each change, and at once. */
  restore(incarnation: string, former: FormerLineage, save: (vouched: readonly string[]) => void): void {
    const closed = former.isClosed ? former.vouched : former.vouched.slice(0, -1);
    this.#save = save;
    this.#change([...closed, processName(incarnation)].slice(-VOUCHED_MAX));
  }

  /** The storage has lost events, which may be those of any earlier process. */
  damaged(): void {
    if (this.#vouched.length > 1) this.#change(this.#vouched.slice(-1));
  }

  #change(vouched: readonly string[]): void {
    this.#vouched = vouched;
    this.#save?.(vouched);
  }
}
