// Lets messages to a client wait for further ones, because a write to a socket costs more than all else that a keystroke does.
import type { Client } from "./client.ts";

/** A message goes to so many clients at once. For further ones it waits, for longer the more they are. */
const PROMPT_RECEIVERS_MAX = 16;
const CROWD_MS_EACH = 0.125;
const CROWD_MS_MAX = 25;
/** A state that is repeated every 5 seconds and expires after 15 can still miss one repeat. */
const LAG_MS_MAX = 3000;
/** More than this is worth a write. */
const WAITING_BYTES_MAX = 8 * 1024;

export interface PushesEnvironment {
  now(): number;
  after(ms: number, then: () => void): void;
  /** The queue of a client is to be sent now. */
  due(client: Client): void;
}

/** A waiting message is in its client's queue, so it keeps its order, and leaves with the first one that does not wait. */
export class Pushes {
  readonly #environment: PushesEnvironment;
  readonly #crowd = new Set<Client>();
  /** With the time at which each is due, the earliest first. */
  readonly #lagging = new Map<Client, number>();
  /** A message is encoded once for all its receivers, and queued for one after the other. */
  #last: Uint8Array | undefined;
  #receivers = 0;
  #isTimed = false;

  constructor(environment: PushesEnvironment) {
    this.#environment = environment;
  }

  /** Whether a message that was just queued waits. `mayLag`: it tells nothing that the client needs soon. */
  waits(client: Client, message: Uint8Array, mayLag: boolean): boolean {
    if (client.queueBytes > WAITING_BYTES_MAX) return false;
    if (mayLag) {
      if (!this.#lagging.has(client)) this.#lagging.set(client, this.#environment.now() + LAG_MS_MAX);
      return true;
    }
    this.#receivers = message === this.#last ? this.#receivers + 1 : 1;
    this.#last = message;
    if (this.#receivers <= PROMPT_RECEIVERS_MAX) return false;
    this.#crowd.add(client);
    return true;
  }

  /** The queue of a client is being sent, or its link has ended. */
  forget(client: Client): void {
    this.#crowd.delete(client);
    this.#lagging.delete(client);
  }

  /** Call when the messages of a tick are queued. */
  schedule(): void {
    if (this.#isTimed || this.#crowd.size === 0) return;
    this.#isTimed = true;
    this.#environment.after(Math.min(CROWD_MS_MAX, Math.ceil(CROWD_MS_EACH * this.#crowd.size)), () => {
      this.#isTimed = false;
      for (const client of this.#crowd) this.#environment.due(client);
    });
  }

  /** Call several times a second. */
  tick(): void {
    const now = this.#environment.now();
    for (const [client, dueAt] of this.#lagging) {
      if (dueAt > now) return;
      this.#environment.due(client);
    }
  }
}
