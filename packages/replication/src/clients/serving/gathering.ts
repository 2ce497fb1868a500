// Lets presence and broadcasts for a crowd wait, because a write to a socket costs far more than a message in it.
import type { Client } from "./client.ts";

/** Calls back after so many milliseconds. */
export type Later = (ms: number, then: () => void) => void;

/** Clients whose queues hold only messages that may wait. Any other message takes these along. */
export class Gathering {
  readonly #later: Later;
  readonly #due: (clients: ReadonlySet<Client>) => void;
  /** By the length of the wait, of which `waitMsOf` has few. */
  readonly #batches = new Map<number, Set<Client>>();

  constructor(later: Later, due: (clients: ReadonlySet<Client>) => void) {
    this.#later = later;
    this.#due = due;
  }

  /** The client is due in this time at the latest. */
  hold(client: Client, waitMs: number): void {
    (this.#batches.get(waitMs) ?? this.#begin(waitMs)).add(client);
  }

  #begin(waitMs: number): Set<Client> {
    const batch = new Set<Client>();
    this.#batches.set(waitMs, batch);
    this.#later(waitMs, () => {
      if (this.#batches.get(waitMs) !== batch) return;
      this.#batches.delete(waitMs);
      this.#due(batch);
    });
    return batch;
  }

  /** Its queue has left. Once all have, the next message waits its full time again. */
  forget(client: Client): void {
    if (this.#batches.size === 0) return;
    for (const [waitMs, batch] of this.#batches)
      if (batch.delete(client) && batch.size === 0) this.#batches.delete(waitMs);
  }

  /** Ends every wait. */
  release(): void {
    for (const batch of this.#batches.values()) this.#due(batch);
    this.#batches.clear();
  }
}
