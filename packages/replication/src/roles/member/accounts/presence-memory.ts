// Bounds the presence of one account. The limits of a single group multiply by the number of its groups.
import { BudgetMap } from "../../../core/budget-map.ts";
import { room } from "../../../node/heap/room.ts";

/** A state is decoded, and copied for those who see it. */
const COPIES = 8;
/** A state that is not repeated expires, and its clock is then remembered for a minute. */
const LIFETIME_MS = 75_000;
/** Its entries in the tables, also here. */
const ENTRY_BYTES = 768;

export class PresenceMemory {
  /** The bytes of each state, by user. */
  readonly #states = new BudgetMap<BudgetMap<number>>();

  /** Counts a new or repeated state. False if it does not fit beside the user's others. */
  admits(user: string, name: string, stateBytes: number, now: number): boolean {
    this.#states.trim(Infinity, now);
    const states = this.#states.get(user) ?? new BudgetMap<number>();
    states.trim(Infinity, now);
    const bytes = ENTRY_BYTES + name.length + stateBytes;
    if (states.bytes - (states.get(name) ?? 0) + bytes > room.shareBytes / COPIES) return false;
    states.set(name, bytes, bytes, now + LIFETIME_MS);
    this.#states.set(user, states, 0, now + LIFETIME_MS);
    return true;
  }
}
