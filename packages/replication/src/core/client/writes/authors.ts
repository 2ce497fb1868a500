// Knows whose writes a client's store holds, so that they are not sent under the login of another user.
import type { Dot } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import type { Run } from "../../events/run.ts";
import { confirmedVector } from "./confirmed-runs.ts";
import type { Outbox } from "./outbox.ts";

/** Begins a claim that stands for a credential which the application may replace for the same user. */
export const CHANGING = "~";
const NAMELESS: readonly string[] = [];

/**
 * Only a server can say which user a credential stands for. Until it has, the user is known by a *claim*: a hash of the option
 * `user`, or of the credential. Writes without a label belong to the pending claim, or else to the user of the last accepted
 * login. They are labelled when that owner changes, so a store with one user and one claim keeps no labels.
 */
export class Authors {
  readonly #outbox: Outbox;
  /** The runs made since a login is expected; undefined while none is. */
  #ofNextLogin: WeakSet<Run> | undefined = new WeakSet();
  /** Of the present login; undefined before the first. */
  #users: readonly string[] | undefined;
  /** The latest since a login is expected. */
  #claim: string | undefined;
  /** A claim that has led to two users. */
  #ambiguous: string | undefined;

  constructor(outbox: Outbox) {
    this.#outbox = outbox;
  }

  get expectsLogin(): boolean {
    return this.#ofNextLogin !== undefined;
  }

  /** Whether the credential should be fetched to learn whose writes are being stored. */
  get needsClaim(): boolean {
    return this.expectsLogin && this.#claim === undefined && this.#outbox.record.claim !== CHANGING;
  }

  expectLogin(): void {
    this.#ofNextLogin = new WeakSet();
    this.#claim = undefined;
  }

  wrote(run: Run): void {
    this.#ofNextLogin?.add(run);
  }

  /** The application has named its user, or given a credential. Until `expectLogin`, further claims mean the same user. */
  claim(claim: string, groups: () => Iterable<Group>): void {
    const { record } = this.#outbox;
    const former = this.#claim;
    this.#claim = claim;
    if (former !== undefined || !this.expectsLogin) return former === claim ? undefined : this.#rename(former, claim);
    const isKnown = claim === record.claim || claim[0] === record.claim;
    const pending = isKnown ? undefined : claim;
    if (pending === record.pending) return;
    const owner = record.pending ?? record.user;
    if (owner !== undefined) for (const group of groups()) this.#label(group, owner);
    record.pending = pending;
    // After a crash, later writes would count as the former owner's.
    this.#outbox.changedVitally();
  }

  /** The newest credentials were accepted. Returns whether the user has changed. `expires`: they have a lifetime. */
  loggedIn(users: readonly string[] | undefined, expires: boolean, groups: () => Iterable<Group>): boolean {
    const { record } = this.#outbox;
    const { user: former, pending } = record;
    const before = [former, pending, record.claim].join();
    const hasChanged = former !== undefined && users?.includes(former) === false;
    if (hasChanged && pending === undefined) for (const group of groups()) this.#label(group, former);
    if (hasChanged && this.#claim === record.claim) this.#ambiguous = this.#claim;
    record.user = users?.[0] ?? former;
    record.pending = undefined;
    const claim = this.#claim === this.#ambiguous ? undefined : this.#claim;
    record.claim = expires && claim?.[0] === CHANGING ? CHANGING : claim;
    if (record.user !== undefined) this.#rename(claim, record.user);
    if (hasChanged) this.#outbox.changedVitally();
    else if (before !== [record.user, undefined, record.claim].join()) this.#outbox.changed();
    // A server that names no users cannot tell whose a claim was.
    this.#users = users ?? (former === undefined ? NAMELESS : []);
    this.#ofNextLogin = undefined;
    return hasChanged;
  }

  #rename(from: string | undefined, to: string): void {
    if (from === undefined) return;
    const { pending, groups } = this.#outbox.record;
    const renamed = <Name>(name: Name): Name | string => (name === from ? (this.#outbox.changed(), to) : name);
    this.#outbox.record.pending = renamed(pending);
    for (const notes of Object.values(groups)) {
      for (const field of ["author", "deleter"] as const) if (notes[field] === from) notes[field] = renamed(from);
      for (const label of notes.authors ?? []) label[2] = renamed(label[2]);
    }
  }

  #label(group: Group, user: string): void {
    const { engine } = group;
    if (engine === undefined) return void (this.#outbox.edit(group).author ??= user);
    if (mayBeRecreated(group)) this.#outbox.edit(group).deleter ??= user;
    const runs = [...engine.recentOwnRuns(), ...engine.ownRuns()].filter((run) => this.#ofNextLogin?.has(run) !== true);
    const unconfirmed = engine.ownRuns().filter((run) => this.#ofNextLogin?.has(run) === true);
    const last = new Map(runs.map(({ actor, lastSeq }) => [actor, lastSeq]));
    // Recent runs are copies, which `ofNextLogin` does not recognize.
    for (const { actor, firstSeq } of unconfirmed) last.set(actor, Math.min(last.get(actor) ?? 0, firstSeq - 1));
    for (const [actor, seq] of last)
      if (seq > 0 && this.#userOf(group, { actor, seq }) === undefined)
        (this.#outbox.edit(group).authors ??= []).push([actor, seq, user]);
  }

  /** Call when a group was loaded, before anything is written to it. */
  loaded(group: Group): void {
    const user = this.#outbox.notesOf(group)?.author;
    if (user === undefined || group.engine === undefined) return;
    delete this.#outbox.edit(group).author;
    this.#label(group, user);
  }

  /** Whether an event, or without one a group's deletion, is of another user than the present one. */
  isForeign(group: Group, event?: Dot): boolean {
    const user = this.#userOf(group, event);
    const { record } = this.#outbox;
    if (user === undefined || user === (record.pending ?? record.user) || this.#users === NAMELESS) return false;
    return this.#users?.includes(user) !== true;
  }

  #userOf(group: Group, event: Dot | undefined): string | undefined {
    const notes = this.#outbox.notesOf(group);
    if (event === undefined) return notes?.deleter ?? notes?.author;
    return notes?.authors?.find(([actor, seq]) => actor === event.actor && seq >= event.seq)?.[2];
  }

  isForeignRun(group: Group, { actor, firstSeq }: Run): boolean {
    return this.isForeign(group, { actor, seq: firstSeq });
  }

  /** Drops the labels of a group of which no event is left that could be sent. */
  sweep(group: Group, owesEpoch: boolean): void {
    const { author, deleter, authors } = this.#outbox.notesOf(group) ?? {};
    if (group.hasJournalTail) return;
    if (author !== undefined && !owesEpoch) delete this.#outbox.edit(group).author;
    if (deleter !== undefined && !owesEpoch) delete this.#outbox.edit(group).deleter;
    if (authors !== undefined && group.engine === undefined) delete this.#outbox.edit(group).authors;
  }
}

/** Whether a loaded group is in a later epoch of which the server has confirmed nothing, so that it may lack the deletion. */
export function mayBeRecreated({ engine, epoch }: Group): boolean {
  return epoch > 1 && engine !== undefined && confirmedVector(engine).total() === 0;
}
