const STEPS_MAX = 100_000;

/**
 * Turns an endless loop into an exception. A timer cannot interrupt synchronous code, so the simulation counts the calls
 * that the core makes to its environment while virtual time stands still.
 */
export class LoopGuard {
  #atMs = -1;
  #steps = 0;

  step(nowMs: number): void {
    if (nowMs !== this.#atMs) [this.#atMs, this.#steps] = [nowMs, 0];
    if (++this.#steps > STEPS_MAX) throw new RangeError(`endless loop: ${STEPS_MAX} steps without time passing`);
  }
}
