// Lets one server at a time check and append the writes of users to a group, so that each check sees all earlier writes.
import { ReplicationError } from "../error.ts";

/** How long a server that has died keeps others waiting. One that is merely slow loses the lock, and its append fails. */
export const TURN_MS = 5000;

export interface CheckedTurnsEnvironment {
  /** See `Fleet.lock`. */
  lock(key: string): Promise<() => Promise<void>>;
  /** Brings a group up to date. */
  find(key: string): Promise<void>;
  hasLost(key: string): boolean;
}

interface Writer {
  write(): Promise<unknown> | void;
  /** The turn has not begun. */
  failed(error: unknown): void;
  /** Another server has taken a lock over, so what was written must not be appended. */
  lost?(): void;
}

/** All writers that wait for the same groups share one turn, and so its statements. */
export class CheckedTurns {
  readonly #environment: CheckedTurnsEnvironment;
  readonly #waiting = new Map<string, Writer[]>();
  /** By group key, until the writes are committed. */
  readonly #writing = new Map<string, readonly Writer[]>();

  constructor(environment: CheckedTurnsEnvironment) {
    this.#environment = environment;
  }

  join(keys: readonly string[], writer: Writer): void {
    // All servers lock in the same order.
    const sorted = keys.toSorted();
    const name = sorted.join(" ");
    const others = this.#waiting.get(name);
    if (others !== undefined) return void others.push(writer);
    const writers = [writer];
    this.#waiting.set(name, writers);
    void this.#run(name, sorted, writers);
  }

  lost(key: string): void {
    for (const writer of this.#writing.get(key) ?? []) writer.lost?.();
  }

  async #run(name: string, keys: readonly string[], writers: readonly Writer[]): Promise<void> {
    const environment = this.#environment;
    const releases: (() => Promise<void>)[] = [];
    try {
      try {
        for (const key of keys) releases.push(await environment.lock(key));
      } finally {
        // A later writer needs a later read: operators write without the lock.
        this.#waiting.delete(name);
      }
      await Promise.all(keys.map((key) => environment.find(key)));
      if (keys.some((key) => environment.hasLost(key)))
        throw new ReplicationError("STORAGE_FAILED", "another server has taken over the lock of this group; try again");
      for (const key of keys) this.#writing.set(key, writers);
      await Promise.allSettled(writers.map(async (writer) => await writer.write()));
    } catch (error) {
      for (const writer of writers) writer.failed(error);
    }
    await Promise.allSettled(releases.map((release) => release()));
    for (const key of keys) if (this.#writing.get(key) === writers) this.#writing.delete(key);
  }
}
