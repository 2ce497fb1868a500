import { CLOCK_EPOCH_MS, SEQ_MAX } from "@coppice/crdt";
import { throwIfAborted } from "../error.ts";
import { onAbort } from "../waiting.ts";

/** A clock that shows more is wrong until the year 2090, and would leave a group too few epochs. */
const SECONDS_MAX = SEQ_MAX - 2 ** 26;
/** An epoch that is further ahead of the clock is not waited for. */
const AHEAD_SECONDS_MAX = 7;

/**
 * @internal Chooses the new epochs of one import: at least the seconds since 2024. The next epoch after the known one would not do,
 * because two restores on different nodes would both choose it, and their states would merge.
 */
export class EpochClock {
  readonly #now: () => number;
  /** One reading for all groups, since a process writes under another actor in each epoch. */
  readonly #seconds: number;
  #highest = 0;
  /** How many epochs were chosen that the clock will not pass soon. */
  ahead = 0;

  constructor(now: () => number) {
    this.#now = now;
    const seconds = Math.floor((now() - CLOCK_EPOCH_MS) / 1000);
    this.#seconds = seconds <= SECONDS_MAX ? seconds : Number.NEGATIVE_INFINITY;
  }

  /** No chosen epoch is lower. */
  get least(): number {
    return Math.max(0, this.#seconds);
  }

  /**
   * An epoch above `known` with the parity of `like`, which says whether a group is deleted. That of a living group is 1
   * modulo 4, and a tombstone follows such a number, so that no restore passes for a single deletion.
   */
  after(known: number, like: number): number {
    const least = Math.max(known + 1, this.#seconds);
    const epoch = least + ((5 - (least % 4)) % 4) + (like % 2 === 0 ? 1 : 0);
    if (epoch > this.#seconds + AHEAD_SECONDS_MAX) this.ahead++;
    else this.#highest = Math.max(this.#highest, epoch);
    return epoch;
  }

  /** Resolves once an import that begins afterwards chooses higher epochs. Rejects with `ABORTED`. */
  async passed(signal: AbortSignal | undefined): Promise<void> {
    if (this.#highest === 0) return;
    // A timer may fire a millisecond early, and the clock may have been set back.
    const leftMs = Math.min(CLOCK_EPOCH_MS + (this.#highest + 1) * 1000 - this.#now(), (AHEAD_SECONDS_MAX + 1) * 1000);
    if (leftMs <= 0) return;
    let stop: (() => void) | undefined;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, leftMs + 2);
      stop = onAbort(signal, () => resolve(clearTimeout(timer)));
    });
    stop?.();
    throwIfAborted(signal);
  }
}
