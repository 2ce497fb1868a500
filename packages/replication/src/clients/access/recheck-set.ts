// Rechecks that wait for something, in bounded memory.

/** More are replaced by one of everything. */
const RECHECKS_MAX = 1000;

/** An empty user or prefix stands for all. */
export interface Recheck {
  readonly user: string;
  readonly prefix: string;
  /** A count of the changes that the node had taken when it was first requested. */
  readonly taken: number;
}

export class RecheckSet {
  readonly #rechecks = new Map<string, Recheck>();

  get isEmpty(): boolean {
    return this.#rechecks.size === 0;
  }

  add(...rechecks: readonly Recheck[]): void {
    for (const recheck of rechecks) {
      const key = JSON.stringify([recheck.user, recheck.prefix]);
      if (recheck.taken < (this.#rechecks.get(key)?.taken ?? Number.POSITIVE_INFINITY))
        this.#rechecks.set(key, recheck);
      if (this.#rechecks.size > RECHECKS_MAX)
        this.add({ user: "", prefix: "", taken: Math.min(...this.take().map(({ taken }) => taken)) });
    }
  }

  /** Empties the set. */
  take(): Recheck[] {
    const rechecks = [...this.#rechecks.values()];
    this.#rechecks.clear();
    return rechecks;
  }
}
