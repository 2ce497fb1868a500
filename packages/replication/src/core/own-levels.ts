// What this node may do with each group, as it last heard.
import { type GroupId, formatGroupId } from "@coppice/storage";
import { ReplicationError } from "../error.ts";
import { allows } from "./levels.ts";
import type { Level } from "./wire/messages.ts";

export interface OwnLevel {
  readonly level: Level;
  /** Since when, in Unix milliseconds. */
  readonly since: number;
  /** Whether the group's type has changed the state without an event, because this node could only read. */
  readonly isAltered: boolean;
}

export class OwnLevels {
  readonly #now: () => number;
  /** Called with the key of a group whose entry has changed. */
  declare readonly watchers: ((key: string) => void)[];
  #entries = new Map<string, OwnLevel>();
  /** The level of a group without an entry. */
  #fallback: Level | undefined = "delete";

  constructor(now: () => number, changed: (key: string) => void) {
    this.#now = now;
    this.watchers = [changed];
  }

  /** Makes these the levels of a client, which knows only those that it has heard. */
  restrict(stored: ReadonlyMap<string, OwnLevel>, changed: () => void): void {
    this.#entries = new Map(stored);
    this.#fallback = undefined;
    this.watchers.unshift(changed);
  }

  /** By group key. */
  get entries(): ReadonlyMap<string, OwnLevel> {
    return this.#entries;
  }

  get(key: string): Level | undefined {
    return this.#entries.get(key)?.level ?? this.#fallback;
  }

  set(key: string, level: Level | undefined): void {
    const former = this.#entries.get(key);
    if (former?.level === level) return;
    if (level === undefined) this.#entries.delete(key);
    else this.#entries.set(key, { level, since: this.#now(), isAltered: former?.isAltered ?? false });
    for (const changed of this.watchers) changed(key);
  }

  setAltered(key: string, isAltered: boolean): void {
    const former = this.#entries.get(key);
    if (former === undefined || former.isAltered === isAltered) return;
    this.#entries.set(key, { ...former, isAltered });
    for (const changed of this.watchers) changed(key);
  }

  /** Throws `FORBIDDEN` where the level is known and too low. */
  check(group: { readonly id: GroupId; readonly key: string }, needed: Level): void {
    if (this.#entries.size === 0) return;
    const level = this.get(group.key);
    if (level === undefined || allows(level, needed)) return;
    const message = `this user may not ${needed} group ${formatGroupId(group.id)}: the level is "${level}"`;
    throw new ReplicationError("FORBIDDEN", message);
  }
}
