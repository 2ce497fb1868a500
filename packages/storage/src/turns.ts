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
    const turn = this.#after(this.#last, task);
    this.#last = turn.catch(ignore);
    return turn;
  }

  async #after<Result>(former: Promise<unknown>, task: () => Promise<Result>): Promise<Result> {
    await former;
    this.#isBusy = true;
    this.#begun++;
    try {
      return await task();
    } finally {
      this.#isBusy = false;
    }
  }
}

function ignore(): void {}
