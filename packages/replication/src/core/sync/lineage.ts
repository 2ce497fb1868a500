/**
 * The processes that have run on this node's storage. A peer id does not identify a storage, because a data directory can be
 * copied. Each copy has its own lineage from then on, and that tells the copies apart.
 */
import type { Link } from "../../transport.ts";
import { processName } from "../group/actor-layout.ts";
import { nodeDigits } from "../node-name.ts";

/** The oldest processes drop out of a list. Their counter rows are then collected only on request. */
const LIST_MAX = 1000;

export interface Processes {
  /** Those whose events the storage holds completely: the running one, and earlier ones that closed cleanly. */
  readonly vouched: readonly string[];
  /** Those that did not close cleanly. A copy of a running node's directory looks the same, and that node may still write. */
  readonly doubtful: readonly string[];
  /** Processes of other members that were linked, until a later one names them in its lineage; each behind its node's digits. */
  readonly met: readonly string[];
}

/** What is stored: the last of `vouched` was running then. */
export interface FormerLineage extends Processes {
  /** Whether that process closed cleanly, on this very storage. */
  readonly isClosed: boolean;
}

export const NO_PROCESSES: Processes = { vouched: [], doubtful: [], met: [] };

/** The processes in `met` that belong to a node. */
export function metOf(met: readonly string[], node: string): string[] {
  return met.filter((entry) => entry.startsWith(node)).map((entry) => entry.slice(node.length));
}

export class Lineage {
  #processes = NO_PROCESSES;
  #save: ((processes: Processes) => void) | undefined;

  get processes(): Processes {
    return this.#processes;
  }

  /** Adds the running process to the stored ones. `save` is called with all after each change, and at once. */
  restore(incarnation: string, former: FormerLineage, save: (processes: Processes) => void): void {
    const closed = former.isClosed ? former.vouched : former.vouched.slice(0, -1);
    this.#save = save;
    this.#change({
      vouched: [...closed, processName(incarnation)],
      doubtful: [...former.doubtful, ...former.vouched.slice(closed.length)],
      met: former.met,
    });
  }

  /** The storage has lost events, which may be those of any earlier process. */
  damaged(): void {
    const { vouched, doubtful } = this.#processes;
    if (vouched.length <= 1) return;
    this.#change({ vouched: vouched.slice(-1), doubtful: [...doubtful, ...vouched.slice(0, -1)] });
  }

  /** Notes the process behind a link. Returns whether another one of that member was met, about which it should be asked. */
  meet({ peer, incarnation }: Link): boolean {
    const [node, process, { met }] = [nodeDigits(peer), processName(incarnation), this.#processes];
    const known = metOf(met, node);
    if (!known.includes(process)) this.#change({ met: [...met, node + process] });
    return known.some((other) => other !== process);
  }

  /** A member has named its lineage. The process behind its link stands for all of them from now on. */
  hear({ peer, incarnation }: Link, { vouched, doubtful }: Processes): void {
    const [node, { met }] = [nodeDigits(peer), this.#processes];
    const earlier = new Set([...vouched, ...doubtful].map((process) => node + process));
    earlier.delete(node + processName(incarnation));
    if (met.some((entry) => earlier.has(entry))) this.#change({ met: met.filter((entry) => !earlier.has(entry)) });
  }

  /** Declares that the copies on which these processes ran will not return. Other members learn that from this lineage. */
  dismiss(processes: readonly string[]): void {
    if (processes.length > 0) this.#change({ doubtful: [...this.#processes.doubtful, ...processes] });
  }

  #change(change: Partial<Processes>): void {
    const { vouched, doubtful, met } = { ...this.#processes, ...change };
    this.#processes = {
      vouched: vouched.slice(-LIST_MAX),
      doubtful: doubtful.slice(-LIST_MAX),
      met: met.slice(-LIST_MAX),
    };
    this.#save?.(this.#processes);
  }
}
