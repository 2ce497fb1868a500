import type { Order } from "./program.ts";

/** A write, as the checker saw it from outside. */
export interface Write extends Order {
  /** The data directory of the member that made it. */
  readonly storage: string;
  readonly startedMs: number;
  /** Infinity while it is under way. */
  endedMs: number;
  /** The highest time that any clock had shown by its end, which bounds its timestamp. */
  stampedByMs: number;
  /** Undefined if its member has not answered. */
  epoch: number | undefined;
  /** Undefined if its member has not answered. */
  removed: readonly string[] | undefined;
  /** Whether it was acknowledged at a level that survives a kill and a power cut. */
  isAcknowledged: boolean;
  /** Whether its directory was replaced by a copy from before it. */
  isRolledBack: boolean;
}

/** The start of an epoch: the first state of a group, or a restored one. */
export interface Origin {
  readonly epoch: number;
  readonly marks: ReadonlySet<string>;
  /** No write that had ended by then belongs to this epoch. */
  readonly sinceMs: number;
}

/** Everything that was done to one group. */
export class GroupHistory {
  /** Oldest first. */
  readonly origins: Origin[] = [];
  /** By their marks. */
  readonly additions: Map<string, Write> = new Map();
  readonly removals: Write[] = [];

  record(write: Write): void {
    if (write.action === "add") this.additions.set(write.mark, write);
    else this.removals.push(write);
  }

  /** The writes that removed a mark, or may have. */
  removalsOf(mark: string): Write[] {
    const addedMs = this.additions.get(mark)?.startedMs ?? 0;
    return this.removals.filter(
      (removal) =>
        removal.removed?.includes(mark) ??
        (removal.group === "c/stock" ? removal.endedMs >= addedMs : removal.mark === mark),
    );
  }
}

/** Everything that was done in a round. */
export class History {
  readonly writes: Write[] = [];
  readonly #groups = new Map<string, GroupHistory>();

  of(group: string): GroupHistory {
    const history = this.#groups.get(group) ?? new GroupHistory();
    this.#groups.set(group, history);
    return history;
  }

  /** Records a write before it is sent. */
  begin(order: Order, storage: string): Write {
    const write: Write = {
      ...order,
      storage,
      startedMs: Date.now(),
      endedMs: Infinity,
      stampedByMs: Infinity,
      epoch: undefined,
      removed: undefined,
      isAcknowledged: false,
      isRolledBack: false,
    };
    this.writes.push(write);
    if (order.group !== "c/churn") this.of(order.group).record(write);
    return write;
  }
}
