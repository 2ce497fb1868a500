import { roundRobin } from "../round-robin.ts";
import type { Group } from "../directory/group.ts";

/** Bounds how many groups are read from storage at the same time. Those that someone waits for go first. */
export class LoadQueue {
  readonly #read: (group: Group) => void;
  readonly #max: number;
  /** The limit while nobody waits for a group. */
  readonly #othersMax: () => number;
  readonly #reading = new Set<Group>();
  /** Groups that wait, in the order of their arrival. */
  readonly #awaited = new Set<Group>();
  readonly #others = new Set<Group>();
  readonly #nextAwaited = roundRobin(this.#awaited);
  readonly #nextOther = roundRobin(this.#others);

  constructor(read: (group: Group) => void, max: number, othersMax: () => number = () => max) {
    this.#othersMax = othersMax;
    this.#read = read;
    this.#max = max;
  }

  get isBusy(): boolean {
    return this.#reading.size > 0;
  }

  /** Reads a group that is loading, when it is its turn. One that waits already may become awaited. */
  add(group: Group, isAwaited: boolean): void {
    if (this.#reading.has(group) || this.#awaited.has(group)) return;
    if (isAwaited) this.#others.delete(group);
    (isAwaited ? this.#awaited : this.#others).add(group);
    this.next();
  }

  /** The group was read, or could not be. */
  done(group: Group): void {
    if (this.#reading.delete(group)) this.next();
  }

  /** Begins the reads for which there is room. */
  next(): void {
    while (this.#reading.size < this.#max) {
      const group = this.#nextAwaited() ?? (this.#reading.size < this.#othersMax() ? this.#nextOther() : undefined);
      if (group === undefined) return;
      if (!this.#awaited.delete(group)) this.#others.delete(group);
      // It was deleted or created anew while it waited.
      if (group.phase !== "loading") continue;
      this.#reading.add(group);
      this.#read(group);
    }
  }
}
