// Large writes that wait for the same reason, as the parts of a file above a budget do, are retried one at a time. Each retry sends
// its write again, so a retry of all would keep the line busy until the cause is removed.
import type { Group } from "../../../core/directory/group.ts";
import { Backoff } from "../backoff.ts";

/** A smaller write costs little, and is retried by itself. */
export const PROBED_BYTES_MIN: number = 64 * 1024;

export class Probes {
  readonly #byReason = new Map<string, { readonly backoff: Backoff; turn: number }>();

  /** The groups to retry now. They take turns, because equal reasons may hide different causes. */
  due(waiting: ReadonlyMap<string, readonly Group[]>, firstPauseMs: number, now: number): Group[] {
    for (const reason of this.#byReason.keys()) if (!waiting.has(reason)) this.#byReason.delete(reason);
    return [...waiting].flatMap(([reason, groups]) => {
      const probe = this.#byReason.get(reason) ?? { backoff: new Backoff(firstPauseMs, now), turn: 0 };
      this.#byReason.set(reason, probe);
      return probe.backoff.take(now) ? (groups[probe.turn++ % groups.length] ?? []) : [];
    });
  }
}
