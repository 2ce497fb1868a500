// Binds a client to one account, and knows which unsent writes of its storage are not that account's.
import type { Dot } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import type { Run } from "../../../core/events/run.ts";
import { confirmedVector } from "./confirmed-runs.ts";
import type { Outbox } from "./outbox.ts";
import { type StorageUser, accountsKeyOf, isNameOf, nameOf, optionIn, ownerOf } from "./storage-user.ts";

/** The label that releases up to 0.6.0 gave to a guest's writes. */
const GUEST = "?";

/**
 * A write without a label is the present user's. Only a storage that users have shared, under a release up to 0.6.0, has *labels*
 * with the names of other authors; see `storage-user.ts`. Their writes are *foreign*, and wait for them.
 */
export class Authors {
  readonly #outbox: Outbox;
  readonly #groups: () => readonly Group[];
  #opener: StorageUser;

  /** @param groups lists those that may hold unconfirmed writes or deletions */
  constructor(outbox: Outbox, opener: StorageUser, groups: () => readonly Group[]) {
    this.#outbox = outbox;
    this.#opener = opener;
    this.#groups = groups;
  }

  #isOwn(name: string | undefined): boolean {
    return isNameOf(this.#outbox.record, this.#opener, name);
  }

  /**
   * Makes the storage this user's. Call once the stored groups are listed, before any write. `isFirst`: no server has accepted a login
   * on it. Returns whether it may hold what another user has downloaded.
   */
  enter(isFirst: boolean): boolean {
    const { record } = this.#outbox;
    const { user } = this.#opener;
    if (user === undefined) return false;
    const [owner, isLast] = [ownerOf(record), this.#isOwn(record.user)];
    const isShared = record.isShared === true || (record.user !== undefined && !(isLast && this.#isOwn(owner)));
    for (const group of this.#isOwn(owner) ? [] : this.#groups())
      if (owner !== undefined) this.#label(group, owner);
      else if (isFirst) this.#outbox.edit(group).isGuest = true;
    const before = JSON.stringify([owner, record.claim, record.isShared]);
    const wasNamed = optionIn(record.claim) === nameOf(user);
    if (isLast) record.claim = nameOf(user);
    // If the name is stored with accounts and has none, its last login was that of a share link alone.
    if (isLast && (!record.accounts || !wasNamed))
      record.accounts = { [accountsKeyOf(user)]: [record.user as string], ...record.accounts };
    record.accounts ??= {};
    record.pending = isLast ? undefined : nameOf(user);
    delete record.isShared;
    // After a crash, later writes would count as the former owner's.
    if (before !== JSON.stringify([ownerOf(record), record.claim, undefined])) this.#outbox.changedVitally();
    return isShared;
  }

  /** The application has given a credential, to which labels may refer. */
  claim(claim: string | undefined): void {
    this.#opener = { ...this.#opener, claim };
    for (const notes of Object.values(this.#outbox.record.groups)) {
      const renamed = (name: string): string =>
        name === claim ? (this.#outbox.changed(), nameOf(this.#opener.user)) : name;
      for (const field of ["author", "deleter"] as const) notes[field] &&= renamed(notes[field]);
      for (const label of notes.authors ?? []) label[2] = renamed(label[2]);
    }
  }

  get #accounts(): readonly string[] | undefined {
    return this.#outbox.record.accounts?.[accountsKeyOf(this.#opener.user)];
  }

  /**
   * Whether this client may work under a login that the server has accepted. The first one binds it to its account. `isWhole`: no
   * credential was refused, so the first user is that of the first credential.
   */
  admit(users: readonly string[], isWhole: boolean): boolean {
    const { record } = this.#outbox;
    const [known, { user }] = [this.#accounts, this.#opener];
    const [account] = known ?? [];
    if (account !== undefined && !users.includes(account)) return users.every((each) => known?.includes(each));
    const all = account === undefined ? users : [...new Set([account, ...users])];
    const before = JSON.stringify([record.accounts, record.user, record.pending]);
    if (known || isWhole) record.accounts = { ...record.accounts, [accountsKeyOf(user)]: all };
    Object.assign(record, { user: all[0], claim: nameOf(user) || undefined, pending: undefined });
    if (before !== JSON.stringify([record.accounts, record.user, undefined])) this.#outbox.changed();
    return true;
  }

  /** Whether another tab's credential is this user's, or `admit` can tell whether it is. A tab of 0.6.0 may lack the option `user`. */
  mayBorrow(name: string | undefined): boolean {
    return optionIn(name) === "" ? this.#accounts !== undefined : this.#isOwn(name);
  }

  #label(group: Group, user: string): void {
    const { engine } = group;
    if (engine === undefined) return void (this.#outbox.edit(group).author ??= user);
    if (mayBeRecreated(group)) this.#outbox.edit(group).deleter ??= user;
    const runs = [...engine.recentOwnRuns(), ...engine.ownRuns()];
    for (const [actor, seq] of new Map(runs.map(({ actor: each, lastSeq }) => [each, lastSeq])))
      if (this.#userOf(group, { actor, seq }) === undefined)
        (this.#outbox.edit(group).authors ??= []).push([actor, seq, user]);
  }

  /** A later epoch rests on the deletion before it, which stays its user's. Call whenever a group may have entered one. */
  entered(group: Group): void {
    const {
      epoch = Infinity,
      author,
      deleter = epoch % 2 ? undefined : author,
    } = this.#outbox.record.groups[group.key] ?? {};
    if (deleter && epoch < group.epoch) this.#outbox.edit(group).deleter = deleter;
  }

  /** Call when a group was loaded, before anything is written to it. */
  loaded(group: Group): void {
    const user = this.#outbox.notesOf(group)?.author;
    if (user === undefined || group.engine === undefined) return;
    delete this.#outbox.edit(group).author;
    this.#label(group, user);
  }

  /** Whether a guest has made the group in its present epoch, without having seen the server's group of that id. */
  isGuest(group: Group): boolean {
    return this.#outbox.notesOf(group)?.isGuest === true;
  }

  /** Whether an event, or without one a group's deletion, is of another user than the present one. */
  isForeign(group: Group, event?: Dot): boolean {
    if (event === undefined && this.isGuest(group)) return true;
    const user = this.#userOf(group, event);
    return user !== undefined && user !== GUEST && !this.#isOwn(user);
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
    const { author, deleter, authors, isGuest, lackedMs } = this.#outbox.notesOf(group) ?? {};
    if (group.hasJournalTail) return;
    if (author !== undefined && !owesEpoch) delete this.#outbox.edit(group).author;
    if (deleter !== undefined && !owesEpoch) delete this.#outbox.edit(group).deleter;
    if (isGuest && !owesEpoch && lackedMs === undefined && !group.engine?.ownRuns().length)
      delete this.#outbox.edit(group).isGuest;
    if (authors !== undefined && group.engine === undefined) delete this.#outbox.edit(group).authors;
  }
}

/** Whether a loaded group is in a later epoch of which the server has confirmed nothing, so that it may lack the deletion. */
export function mayBeRecreated({ engine, epoch }: Group): boolean {
  return epoch > 1 && engine !== undefined && confirmedVector(engine).total() === 0;
}
