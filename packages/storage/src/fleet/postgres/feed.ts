// Polls the feed for one handle, and keeps its list of interests in the database up to date.
import { randomUUID } from "node:crypto";
import { StorageError } from "../../error.ts";
import type { Interest } from "../interest.ts";
import type { SharedChanges } from "../shared-journal.ts";
import type { Era } from "./era.ts";
import type { Exchanges } from "./exchanges.ts";
import { arrayOf, decodeNotes, decodeTails, wordsOf } from "./values.ts";

export class Feed {
  /** Marks this handle's rows in the feed. */
  readonly me: string = newName();
  #list = newName();
  /** The era in which the list is known to be complete. */
  #listedIn: Era | undefined;

  /** A cursor is a snapshot of PostgreSQL, and the number of sweeps of the feed before it. */
  async poll(
    era: Era,
    exchanges: Exchanges,
    cursor: string | undefined,
    interest: Interest | undefined,
  ): Promise<SharedChanges> {
    const [since, sweptThen] = wordsOf(cursor);
    const [taken, swept, keys, kinds, notes, encodedTails] =
      interest === undefined
        ? ((await era.call("poll", this.me, since))[0] ?? [])
        : await this.#pollList(era, exchanges, since, interest);
    const tails = decodeTails(encodedTails, (xid) => era.isDurable(xid));
    if (tails.some(({ isUnconfirmed }) => isUnconfirmed)) era.owe();
    return {
      cursor: `${taken as string} ${Number(swept)}`,
      hasGap: cursor === undefined || Number(swept) > Number(sweptThen) + 1,
      keys: wordsOf(keys),
      kinds: wordsOf(kinds),
      notes: decodeNotes(typeof notes === "string" ? Buffer.from(notes, "base64") : notes),
      ...(tails.length > 0 && { tails }),
    };
  }

  async #pollList(
    era: Era,
    exchanges: Exchanges,
    since: string | undefined,
    interest: Interest,
  ): Promise<readonly string[]> {
    for (let tries = 0; tries < 2; tries++) {
      if (this.#listedIn !== era || interest.changed.size > 0) await this.#register(era, interest);
      const result = await exchanges.poll([this.me, since, this.#list, arrayOf([...interest.lengths])]);
      if (typeof result === "string") return result.split("\t");
      this.#listedIn = undefined;
    }
    throw new StorageError("IO", "another program keeps emptying the fleet's table interests");
  }

  /** A call that has failed may still take effect later, so the next one begins another list. */
  async #register(era: Era, { selections, changed }: Interest): Promise<void> {
    const former = this.#listedIn === era ? undefined : this.#list;
    if (former !== undefined) this.#list = newName();
    const wanted = former === undefined ? [...changed].filter((each) => selections.has(each)) : ["", ...selections];
    const unwanted = [...changed].filter((each) => !selections.has(each));
    changed.clear();
    this.#listedIn = undefined;
    await era.call("follow", this.#list, arrayOf(wanted), arrayOf(unwanted), former);
    this.#listedIn = era;
  }
}

function newName(): string {
  return randomUUID().slice(-12);
}
