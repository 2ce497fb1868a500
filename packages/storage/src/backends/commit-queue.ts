import { isError } from "@coppice/crdt/realm";
import { StorageError } from "../error.ts";
import { Turns } from "../turns.ts";

interface Waiting<Item> {
  readonly item: Item;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Group commit: items that arrive while a write is under way go into the next write together. Tasks that need the
 * store for themselves take their turn between writes.
 */
export class CommitQueue<Item> {
  readonly #write: (items: readonly Item[]) => Promise<readonly unknown[]>;
  #waiting: Waiting<Item>[] = [];
  readonly #turns: Turns;

  /**
   * @param write writes items in order; an error for each that was refused; throws when none was written
   * @param turns shared with other tasks that need the store
   */
  constructor(write: (items: readonly Item[]) => Promise<readonly unknown[]>, turns: Turns = new Turns()) {
    this.#write = write;
    this.#turns = turns;
  }

  add(item: Item): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      this.#waiting.push({ item, resolve, reject });
      if (this.#waiting.length === 1) void this.#turns.alone(() => this.#drain());
    });
  }

  /** Runs `task` after everything queued so far, and before everything queued later. */
  alone<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.#turns.alone(task);
  }

  async #drain(): Promise<void> {
    const batch = this.#waiting;
    this.#waiting = [];
    try {
      const refusals = await this.#write(batch.map(({ item }) => item));
      batch.forEach(({ resolve, reject }, index) => {
        const refusal = refusals[index];
        if (refusal === undefined) resolve();
        else reject(refusal);
      });
    } catch (error) {
      const failure = isError(error) ? error : new StorageError("IO", String(error));
      for (const { reject } of batch) reject(failure);
    }
  }
}
