// Waits for the peers to say whether they know a group.
import { checkAborted, onAbort } from "@coppice/storage/basics";
import { closed } from "../error.ts";
import type { Driver } from "./driver.ts";

/** Probes that left together. They share a timer, since a program may open thousands of groups at once. */
interface Batch {
  readonly stops: (() => void)[];
  /** Counts the batch itself while it takes more. */
  unanswered: number;
  end(): void;
}

export class Probes {
  readonly #driver: Driver;
  readonly #timeoutMs: number;
  #batch: Batch | undefined;

  constructor(driver: Driver, timeoutMs: number) {
    this.#driver = driver;
    this.#timeoutMs = timeoutMs;
  }

  /** Whether all peers have answered, and none knows the group. Rejects with `CLOSED`, or the signal's reason. */
  ask(key: string, typeName: string, signal: AbortSignal | undefined): Promise<boolean> {
    const driver = this.#driver;
    return new Promise((resolve, reject) => {
      checkAborted(signal);
      driver.checkOpen();
      const batch = (this.#batch ??= this.#newBatch());
      const stopListening = onAbort(signal, () => stop());
      batch.unanswered++;
      const stop = driver.core.probe(key, typeName, (isAnswered) => {
        stopListening();
        if (--batch.unanswered === 0) batch.end();
        if (signal?.aborted === true) reject(signal.reason);
        else if (driver.isStopped) reject(closed());
        else resolve(isAnswered && !driver.core.groups.has(key));
      });
      batch.stops.push(stop);
    });
  }

  #newBatch(): Batch {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const end = (): void => {
      clearTimeout(timer);
      stopWatching();
      for (const stop of batch.stops.splice(0)) if (batch.unanswered > 0) stop();
    };
    const batch: Batch = { stops: [], unanswered: 1, end };
    const stopWatching = this.#driver.onStop(end);
    queueMicrotask(() => {
      this.#batch = undefined;
      if (--batch.unanswered === 0) end();
      else timer = setTimeout(end, this.#timeoutMs);
    });
    return batch;
  }
}
