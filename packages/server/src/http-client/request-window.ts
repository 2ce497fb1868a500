// Keeps a burst of writes from opening a connection each, or from timing out in a browser's queue.

const REQUESTS_MAX = 16;

/** Runs a limited number of requests at a time, in their order. Those that wait for a former node do not count. */
export class RequestWindow {
  readonly #waiting = new Set<() => void>();
  readonly #running = new Set<() => void>();
  #url: string | undefined;

  async run<Result>(request: () => Promise<Result>): Promise<Result> {
    let start = (): void => {};
    await new Promise<void>((resolve) => {
      this.#waiting.add((start = resolve));
      this.#fill();
    });
    return await request().finally(() => this.#running.delete(start) && this.#fill());
  }

  /** New requests go to this node. */
  moveTo(url: string): void {
    if (url !== (this.#url ?? url)) this.#running.clear();
    this.#url = url;
    this.#fill();
  }

  #fill(): void {
    for (const start of this.#waiting) {
      if (this.#running.size >= REQUESTS_MAX) return;
      this.#waiting.delete(start);
      this.#running.add(start);
      start();
    }
  }
}
