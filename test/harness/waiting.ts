import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 100;

/**
 * Whether `test` became true in time. It counts pauses instead of reading the clock, so a busy machine makes it more
 * patient.
 */
export async function until(
  test: () => boolean | Promise<boolean>,
  ms: number,
  pauseMs: number = POLL_MS,
): Promise<boolean> {
  for (let waited = 0; waited < ms; waited += pauseMs) {
    if (await test()) return true;
    await sleep(pauseMs);
  }
  return await test();
}

/** Rejects if `promise` hangs. */
export async function within<Result>(promise: Promise<Result>, ms: number, what: string): Promise<Result> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: no answer in ${ms} ms`)), ms);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Runs tasks one after the other. */
export class Turns {
  #last: Promise<unknown> = Promise.resolve();

  take<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => undefined);
    return result;
  }
}
