/** Runs tasks one after the other, in the order in which they were given. */
export class Turns {
  #last: Promise<unknown> = Promise.resolve();

  /** Runs `task` after everything queued so far, and before everything queued later. */
  alone<Result>(task: () => Promise<Result>): Promise<Result> {
    const turn = this.#last.then(task);
    this.#last = turn.catch(() => undefined);
    return turn;
  }
}

/** Also tells whether a task ran between two moments. */
export class CountedTurns extends Turns {
  #begun = 0;
  #isBusy = false;

  /** Changes with every turn that began: equal values, and no turn under way, mean that nothing was written between. */
  get quiet(): number | undefined {
    return this.#isBusy ? undefined : this.#begun;
  }

  override alone<Result>(task: () => Promise<Result>): Promise<Result> {
    return super.alone(async () => {
      this.#isBusy = true;
      this.#begun++;
      try {
        return await task();
      } finally {
        this.#isBusy = false;
      }
    });
  }
}
