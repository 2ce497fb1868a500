/** Runs tasks one after the other, in the order in which they were given. */
export class Turns {
  #last: Promise<unknown> = Promise.resolve();
  #begun = 0;
  #isBusy = false;

  /** Changes with every turn that began: equal values, and no turn under way, mean that nothing was written between. */
  get quiet(): number | undefined {
    return this.#isBusy ? undefined : this.#begun;
  }

  /** Runs `task` after everything queued so far, and before everything queued later. */
  alone<Result>(task: () => Promise<Result>): Promise<Result> {
    const turn = this.#last.then(async () => {
      this.#isBusy = true;
      this.#begun++;
      try {
        return await task();
      } finally {
        this.#isBusy = false;
      }
    });
    this.#last = turn.then(
      () => undefined,
      () => undefined,
    );
    return turn;
  }
}
