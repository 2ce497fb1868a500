// When to try again.
import { backoffMs } from "@coppice/storage/basics";

/** The longest pause is this many times the first. */
const FACTOR_MAX = 16;

/** Pauses that double. Times are in steady milliseconds. */
export class Backoff {
  readonly #firstMs: number;
  #retries = 0;
  #at: number;

  constructor(firstMs: number, now: number) {
    this.#firstMs = firstMs;
    this.#at = now + firstMs;
  }

  /** Whether the pause is over; then the next one begins. */
  take(now: number): boolean {
    if (now < this.#at) return false;
    this.#at = now + backoffMs(++this.#retries, this.#firstMs, FACTOR_MAX * this.#firstMs, 1);
    return true;
  }
}
