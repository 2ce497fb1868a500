// Knows whose writes a client's store holds, so that they are not sent under the login of another user.
import type { Dot } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import type { Run } from "../../events/run.ts";
import type { Outbox } from "./outbox.ts";

/**
 * Only a server can say which user a credential stands for. A write belongs to the user of the last accepted login, unless
 * it was made after a start or `renewCredential` and before the login that followed. Writes are labelled when the user
 * changes, so a store with one user keeps no labels.
 */
export class Authors {
  readonly #outbox: Outbox;
  /** The runs made since a login is expected; undefined while none is. */
  #ofNextLogin: WeakSet<Run> | undefined = new WeakSet();
  /** Of the present login; undefined if the server does not name them. */
  #users: readonly string[] | undefined;

  constructor(outbox: Outbox) {
    this.#outbox = outbox;
  }

  get expectsLogin(): boolean {
    return this.#ofNextLogin !== undefined;
  }

  expectLogin(): void {
    this.#ofNextLogin = new WeakSet();
  }

  wrote(run: Run): void {
    this.#ofNextLogin?.add(run);
  }

  /** The newest credentials were accepted. Returns whether the user has changed. */
  loggedIn(users: readonly string[] | undefined, groups: () => Iterable<Group>): boolean {
    const { record } = this.#outbox;
    const [former, first] = [record.user, users?.[0]];
    const hasChanged = former !== undefined && users?.includes(former) === false;
    if (hasChanged) for (const group of groups()) this.#label(group, former);
    if (first !== undefined && first !== former) {
      record.user = first;
      // After a crash, later writes would count as the former user's.
      if (hasChanged) this.#outbox.changedVitally();
      else this.#outbox.changed();
    }
    this.#users = users;
    this.#ofNextLogin = undefined;
    return hasChanged;
  }

  #label(group: Group, user: string): void {
    const { engine } = group;
    if (engine === undefined || (engine.isEmpty && group.epoch > 1)) this.#outbox.edit(group).author ??= user;
    if (engine === undefined) return;
    const runs = [...engine.recentOwnRuns(), ...engine.ownRuns()].filter((run) => this.#ofNextLogin?.has(run) !== true);
    const unconfirmed = engine.ownRuns().filter((run) => this.#ofNextLogin?.has(run) === true);
    const last = new Map(runs.map(({ actor, lastSeq }) => [actor, lastSeq]));
    // Recent runs are copies, which `ofNextLogin` does not recognize.
    for (const { actor, firstSeq } of unconfirmed) last.set(actor, Math.min(last.get(actor) ?? 0, firstSeq - 1));
    for (const [actor, seq] of last) if (seq > 0) (this.#outbox.edit(group).authors ??= []).push([actor, seq, user]);
  }

  /** Call when a group was loaded, before anything is written to it. */
  loaded(group: Group): void {
    const user = this.#outbox.notesOf(group)?.author;
    if (user === undefined || group.engine?.isEmpty !== false) return;
    delete this.#outbox.edit(group).author;
    this.#label(group, user);
  }

  /** Whether an event, or without one a group's deletion, is of another user than the present one. */
  isForeign(group: Group, event?: Dot): boolean {
    const notes = this.#outbox.notesOf(group);
    const label = event && notes?.authors?.find(([actor, seq]) => actor === event.actor && seq >= event.seq);
    const user = event === undefined ? notes?.author : label?.[2];
    return user !== undefined && user !== this.#outbox.record.user && this.#users?.includes(user) !== true;
  }

  isForeignRun(group: Group, { actor, firstSeq }: Run): boolean {
    return this.isForeign(group, { actor, seq: firstSeq });
  }

  /** Drops the labels of a group of which no event is left that could be sent. */
  sweep(group: Group, owesEpoch: boolean): void {
    const { author, authors } = this.#outbox.notesOf(group) ?? {};
    if (group.hasJournalTail) return;
    if (author !== undefined && !owesEpoch) delete this.#outbox.edit(group).author;
    if (authors !== undefined && group.engine === undefined) delete this.#outbox.edit(group).authors;
  }
}
