// Bounds the own writes that wait in memory behind a commit. Those of peers are bounded by pausing their links.
import type { Group } from "../directory/group.ts";

/** One tick may follow a long synchronous loop, in which the storage could not report its progress. */
const TICKS_MIN = 2;
/** Ten seconds. */
const LATE_TICKS = 100;

export const STALLED = "the storage does not keep up with the writes of this node";

export class CommitStall {
  /** Whether own writes are refused until the running commit has ended. */
  refusesWrites = false;
  /** Since the running commit began. Unlike a clock, ticks do not count while the process is suspended. */
  #ticks = 0;

  /** Whether the running commit takes so long that requests should go to another node. */
  get isLate(): boolean {
    return this.#ticks >= LATE_TICKS;
  }

  /** Call it at each tick of the core while a commit runs. Returns true when the refusals begin. */
  tick(waiting: Iterable<Group>, bytesMax: number): boolean {
    if (++this.#ticks < TICKS_MIN || this.refusesWrites) return false;
    let bytes = 0;
    for (const { engine } of waiting) bytes += engine?.untakenOwnBytes() ?? 0;
    return (this.refusesWrites = bytes > bytesMax);
  }

  /** The commit has ended. */
  end(): void {
    this.#ticks = 0;
    this.refusesWrites = false;
  }
}
