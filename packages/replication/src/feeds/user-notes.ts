// Hands the stored notes of users to deliveries, and folds those that wait. No note is used by both at once.
import type { Ledger } from "./ledger.ts";
import { type FeedRecord, USERS, foldNotes, newTag, removal } from "./records.ts";
import type { UserRecord } from "./source.ts";

/** Other tags begin with a hexadecimal digit. */
const FOLDED = "_";

export function isFolded(tag: string): boolean {
  return tag.startsWith(FOLDED);
}

export class UserNotes {
  readonly #feed: string;
  readonly #ledger: Ledger;
  /** By group. */
  readonly #taken = new Map<string, readonly UserRecord[]>();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(feed: string, ledger: Ledger) {
    this.#feed = feed;
    this.#ledger = ledger;
  }

  /** The notes by group. They are not folded until {@link release}. */
  take(keys: readonly string[]): Promise<Map<string, UserRecord[]>> {
    return this.#inTurn(async () => {
      const notes = await this.#read(keys);
      for (const [key, records] of notes) this.#taken.set(key, records);
      return notes;
    });
  }

  release(keys: readonly string[]): void {
    void this.#inTurn(async () => keys.forEach((key) => this.#taken.delete(key)));
  }

  fold(keys: readonly string[]): Promise<void> {
    return this.#inTurn(async () => {
      const changes = [...(await this.#read(keys))].flatMap(([key, all]): FeedRecord[] => {
        const taken = new Set(this.#taken.get(key)?.map(({ tag }) => tag));
        const records = all.filter(({ tag }) => !taken.has(tag));
        if (records.length < 2) return [];
        const body = foldNotes(records.flatMap((record) => record.body));
        return [{ feed: this.#feed, kind: USERS, key, tag: FOLDED + newTag(), body }, ...records.map(removal)];
      });
      await this.#ledger.write(changes);
    });
  }

  async #read(keys: readonly string[]): Promise<Map<string, UserRecord[]>> {
    const notes = new Map(keys.map((key) => [key, [] as UserRecord[]]));
    for (const record of await this.#ledger.users(keys)) notes.get(record.key)?.push(record);
    return notes;
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(() => {});
    return result;
  }
}
