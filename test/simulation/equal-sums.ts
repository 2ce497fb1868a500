// Finds the states of groups that a sum of digests stands for.
import { type Group, addDigest, equalDigest } from "@coppice/replication/testing";
import type { Digest } from "@coppice/storage";
import type { Holding } from "./oracles/guarantees.ts";

/** A sum lags behind its groups by a commit or two, so older states are not worth the search. */
const STATES_MAX = 8;

export interface SummedState extends Holding {
  readonly key: string;
  readonly digest: Digest;
}

/** The recent states of the groups of one process. */
export class RecentStates {
  readonly #states = new Map<string, SummedState[]>();

  observe(groups: Iterable<Pick<Group, "key" | "epoch" | "vector" | "digest">>): void {
    for (const group of groups) {
      const { key, epoch } = group;
      const digest = group.digest();
      const states = this.#states.get(key) ?? [];
      if (states[0] !== undefined && equalDigest(states[0].digest, digest)) continue;
      this.#states.set(key, [{ key, epoch, digest, vector: group.vector.clone() }, ...states.slice(0, STATES_MAX - 1)]);
    }
  }

  some(test: (state: SummedState) => boolean): boolean {
    return [...this.#states.values()].some((states) => states.some(test));
  }

  /** The states, at most one of each group, whose digests add up to `sum`; empty when there are none. */
  summedIn(sum: Digest): readonly SummedState[] {
    const groups = [...this.#states.values()];
    const search = (index: number, partial: Digest): SummedState[] | undefined => {
      const states = groups[index];
      if (states === undefined) return equalDigest(partial, sum) ? [] : undefined;
      for (const state of states) {
        const rest = search(index + 1, addDigest(partial, state.digest));
        if (rest !== undefined) return [state, ...rest];
      }
      return search(index + 1, partial);
    };
    return search(0, [0, 0]) ?? [];
  }
}
