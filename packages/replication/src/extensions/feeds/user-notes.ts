// Hands the stored notes of users to deliveries, and folds those that wait, also those of a call that hangs.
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

  /** The notes that `choose` picks for a call, by group. Until {@link release}, they are folded apart from the others. */
  take<Group extends { readonly key: string }>(
    groups: readonly Group[],
    choose: (group: Group, notes: readonly UserRecord[]) => readonly UserRecord[],
  ): Promise<Map<string, readonly UserRecord[]>> {
    return this.#inTurn(async () => {
      const all = await this.#read(groups.map(({ key }) => key));
      const chosen = new Map(groups.map((group) => [group.key, choose(group, all.get(group.key) ?? [])]));
      for (const [key, records] of chosen) this.#taken.set(key, records);
      return chosen;
    });
  }

  /** Acknowledges `records`, and removes the notes that were taken of some groups. */
  acknowledge(records: readonly FeedRecord[], keys: readonly string[]): Promise<void> {
    return this.#inTurn(() =>
      this.#ledger.acknowledge([...records, ...keys.flatMap((key) => this.#taken.get(key) ?? []).map(removal)]),
    );
  }

  release(keys: readonly string[]): void {
    void this.#inTurn(async () => keys.forEach((key) => this.#taken.delete(key)));
  }

  fold(keys: readonly string[]): Promise<void> {
    return this.#inTurn(async () => {
      const changes: FeedRecord[] = [];
      const folded = (key: string, records: readonly UserRecord[]): readonly UserRecord[] => {
        if (records.length < 2) return records;
        const body = foldNotes(records.flatMap((record) => record.body));
        const one = { feed: this.#feed, kind: USERS, key, tag: FOLDED + newTag(), body };
        changes.push(one);
        for (const record of records) changes.push(removal(record));
        return [one];
      };
      const taken = new Map<string, readonly UserRecord[]>();
      for (const [key, all] of await this.#read(keys)) {
        const tags = new Set(this.#taken.get(key)?.map(({ tag }) => tag));
        const [inCall, others] = [all.filter(({ tag }) => tags.has(tag)), all.filter(({ tag }) => !tags.has(tag))];
        if (inCall.length > 0) taken.set(key, folded(key, inCall));
        folded(key, others);
      }
      await this.#ledger.write(changes);
      for (const [key, records] of taken) this.#taken.set(key, records);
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
