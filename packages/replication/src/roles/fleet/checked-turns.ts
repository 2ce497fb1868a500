// Lets one server at a time check and append the writes of users to a group, so that each check sees all earlier writes.
import { ReplicationError } from "../../error.ts";

/** How long a server that has died keeps others waiting. One that is merely slow loses the lock, and its append fails. */
export const TURN_MS = 5000;

export interface CheckedTurnsEnvironment {
  /** See `Claims.lock`. */
  lock(keys: readonly string[], undo: () => boolean): Promise<() => Promise<void>>;
  /** Brings a group up to date. */
  find(key: string): Promise<void>;
  /** Resolves once all writes made so far are committed. */
  committed(): Promise<unknown>;
}

interface Writer {
  write(): Promise<unknown> | void;
  /** Called instead of `write`. */
  failed(error: unknown): void;
  /** A lock is lost. Returns whether it has kept its writes out of the journal; otherwise this server's own are rolled back. */
  undo?(): boolean;
}

interface Turn {
  readonly keys: readonly string[];
  readonly writes: Promise<void>[];
  readonly begun: Writer[];
  locked?: Promise<void>;
  release?: () => Promise<void>;
  isLost: boolean;
}

/** Writers of the same groups share a turn until its first write is committed. Then other servers get their chance. */
export class CheckedTurns {
  readonly #environment: CheckedTurnsEnvironment;
  readonly #open = new Map<string, Turn>();

  constructor(environment: CheckedTurnsEnvironment) {
    this.#environment = environment;
  }

  join(keys: readonly string[], writer: Writer): void {
    // All servers lock in the same order.
    const sorted = keys.toSorted();
    const name = sorted.join(" ");
    const turn = this.#open.get(name) ?? { keys: sorted, writes: [], begun: [], isLost: false };
    this.#open.set(name, turn);
    if (turn.writes.push(this.#write(turn, writer)) === 1) void this.#end(name, turn);
  }

  async #lock(turn: Turn): Promise<void> {
    const undo = (): boolean => {
      turn.isLost = true;
      return !turn.begun.map((writer) => writer.undo?.() === true).includes(false);
    };
    turn.release = await this.#environment.lock(turn.keys, undo);
  }

  async #write(turn: Turn, writer: Writer): Promise<void> {
    try {
      await (turn.locked ??= this.#lock(turn));
      // For each writer, because operators write without the lock.
      await Promise.all(turn.keys.map((key) => this.#environment.find(key)));
      if (turn.isLost)
        throw new ReplicationError("STORAGE_FAILED", "another server has taken over the lock of this group; try again");
      turn.begun.push(writer);
      await writer.write();
    } catch (error) {
      writer.failed(error);
    }
  }

  async #end(name: string, turn: Turn): Promise<void> {
    await turn.writes[0];
    if (turn.begun.length > 0) await this.#environment.committed().catch(() => {});
    this.#open.delete(name);
    await Promise.all(turn.writes);
    await turn.release?.().catch(() => {});
  }
}
