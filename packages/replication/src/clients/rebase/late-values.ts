/**
 * A *late value* is one that a client has seen, that its server lacks, and that another member or its author may still supply. A copy of
 * a removal cannot name it, so the value would return after the removal was acknowledged. Such a removal is set aside instead.
 */
import type { Dot, Rebaser } from "@coppice/crdt";
import type { RunEvent } from "../../core/events/run-parts.ts";

export class LateValues {
  readonly #rebaser: Rebaser<unknown>;
  readonly #isLate: (event: Dot) => boolean;
  /** The places at or below which a write has replaced or removed a late value. */
  readonly #places = new Set<string>();

  constructor(rebaser: Rebaser<unknown>, isLate: (event: Dot) => boolean) {
    this.#rebaser = rebaser;
    this.#isLate = isLate;
  }

  /**
   * Whether an event removes a late value. Call it for every event in order.
   *
   * Example: a user overwrites a late value, and then deletes the key. The deletion names only the user's write.
   */
  areRemovedBy(event: RunEvent): boolean {
    for (const [target, path] of this.#rebaser.targetsOf?.(event.delta, event) ?? [])
      for (let length = this.#isLate(target) ? path.length : -1; length >= 0; length--)
        this.#places.add(JSON.stringify(path.slice(0, length)));
    return (this.#rebaser.removalsOf?.(event.delta, event) ?? []).some(
      ({ path, counted }) => this.#places.has(JSON.stringify(path)) || counted.some(this.#isLate),
    );
  }
}
