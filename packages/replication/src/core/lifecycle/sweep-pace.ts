// Keeps periodic looks at all groups from taking a share of the time that grows with their number.

/** Groups that one kind of sweep looks at in a millisecond, on average. */
const GROUPS_PER_MS = 20;
/** A sweep is not put off once there are this many times the groups of the last one: the new ones have paid for it. */
const GROWTH_MAX = 1.5;

export class SweepPace {
  #at = Number.NEGATIVE_INFINITY;
  #groups = 0;

  /** Whether to sweep over so many groups now. The clock may have been set back. */
  takes(now: number, groups: number): boolean {
    const isEarly = Math.abs(now - this.#at) < Math.floor(groups / GROUPS_PER_MS);
    if (isEarly && groups < GROWTH_MAX * this.#groups) return false;
    this.#at = now;
    this.#groups = groups;
    return true;
  }
}
