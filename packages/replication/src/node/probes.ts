// Waits for the peers to say whether they know a group.
import { closed } from "../error.ts";
import { nextTurn } from "../waiting.ts";
import { ANSWER_MS } from "./clients/client-role.ts";
import type { Driver } from "./driver.ts";

/** How long a member waits. */
const PROBE_MS = 500;

/** Probes that left together. They share a timer, since a program may open thousands of groups at once. */
interface Batch {
  readonly stops: (() => void)[];
  /** Counts the batch itself while it takes more. */
  unanswered: number;
  end(): void;
}

export class Probes {
  readonly #driver: Driver;
  #batch: Batch | undefined;
  #nextTurn: Promise<void> | undefined;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /** Whether there are peers, and none knows the group. Rejects with `CLOSED`, or the signal's reason. */
  isUnknownToAll(key: string, typeName: string, signal: AbortSignal | undefined): Promise<boolean> {
    const { peers, serverLink } = this.#driver.core;
    if (peers.size === 0 || serverLink?.credentials.isRejected === true) return Promise.resolve(false);
    if (serverLink !== undefined) return this.#ask(key, typeName, signal);
    // The requests of a busy server come in ticks of their own. This way those of a turn share a frame to each peer.
    this.#nextTurn ??= nextTurn().then(() => (this.#nextTurn = undefined));
    return this.#nextTurn.then(() => this.#ask(key, typeName, signal));
  }

  #ask(key: string, typeName: string, signal: AbortSignal | undefined): Promise<boolean> {
    const driver = this.#driver;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      driver.checkOpen();
      const batch = (this.#batch ??= this.#newBatch());
      const abort = (): void => stop();
      signal?.addEventListener("abort", abort);
      batch.unanswered++;
      const stop = driver.core.probe(key, typeName, (isAnswered) => {
        signal?.removeEventListener("abort", abort);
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
      else timer = setTimeout(end, this.#driver.client === undefined ? PROBE_MS : ANSWER_MS);
    });
    return batch;
  }
}
