// The latest writes that a server has refused, for its dashboard.
import { type GroupId, encodeGroupId } from "@coppice/storage";

export interface RecentRefusal {
  /** Of the latest attempt, in Unix milliseconds. */
  readonly at: number;
  readonly user: string;
  readonly group: GroupId;
  readonly reason: string;
  /** The key or row of the latest attempt, if a check has refused one. */
  readonly entry?: string;
  /** How often this user was refused in this group for this reason. A client repeats a write that waits. */
  readonly count: number;
}

export const REFUSALS_MAX = 1000;
/** One user must not push out the refusals of all others. */
export const USER_REFUSALS_MAX = 100;
const REASON_LENGTH_MAX = 1000;

export class RefusalLog {
  /** Both have the oldest first. */
  readonly #entries = new Map<string, RecentRefusal>();
  readonly #ofUser = new Map<string, Set<string>>();

  add(at: number, user: string, group: GroupId, wholeReason: string, entry?: string): void {
    const reason = wholeReason.slice(0, REASON_LENGTH_MAX);
    const name = JSON.stringify([user, encodeGroupId(group), reason]);
    const count = (this.#entries.get(name)?.count ?? 0) + 1;
    this.#remove(name);
    const own = this.#ofUser.get(user) ?? new Set();
    this.#ofUser.set(user, own.add(name));
    this.#entries.set(name, { at, user, group, reason, count, ...(entry !== undefined && { entry }) });
    const [oldest = ""] =
      own.size > USER_REFUSALS_MAX ? own : this.#entries.size > REFUSALS_MAX ? this.#entries.keys() : [];
    this.#remove(oldest);
  }

  #remove(name: string): void {
    const user = this.#entries.get(name)?.user;
    if (user === undefined) return;
    this.#entries.delete(name);
    const own = this.#ofUser.get(user);
    own?.delete(name);
    if (own?.size === 0) this.#ofUser.delete(user);
  }

  /** The newest first. */
  list(): RecentRefusal[] {
    return [...this.#entries.values()].reverse();
  }
}
