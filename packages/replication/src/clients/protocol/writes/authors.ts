// Knows whose writes a client's store holds, so that they are not sent under the login of another user.
import type { Dot } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import type { Run } from "../../../core/events/run.ts";
import { confirmedVector } from "./confirmed-runs.ts";
import type { Outbox } from "./outbox.ts";

/** Begin the hash of an opaque credential: one that the application may replace for the same user, and one that it cannot. */
export const CHANGING = "~";
export const CONSTANT = "!";
/** The label of a guest's writes until the first login. */
const GUEST = "?";
const NAMELESS: readonly string[] = [];

/**
 * Only a server can say which user a credential stands for. Until it has, the user is known by a *claim*: a hash of the
 * credential or its subject, after a hash of the option `user` and `=` if that is set. Writes without a label belong to the
 * pending claim, or else to the user of the last accepted login. They are labelled when that owner changes, so a store with one
 * user and one claim keeps no labels.
 */
export class Authors {
  readonly #outbox: Outbox;
  readonly #groups: () => readonly Group[];
  /** The names of the runs made, and the keys of the groups deleted, since a login is expected; undefined while none is. */
  #ofNextLogin: Set<string> | undefined = new Set();
  /** Of the present login; undefined before the first. */
  #users: readonly string[] | undefined;
  /** The latest since a login is expected. */
  #claim: string | undefined;
  /** A claim that has led to two users. */
  #ambiguous: string | undefined;
  /** The claims that tabs have received as the {@link owner}, with their present names. That of a refused one is empty. */
  readonly #told = new Map<string, string>();
  /** The opaque claims under which earlier runs have written. Their credentials may never return. */
  readonly #orphans: Set<string>;

  /** @param groups lists those that may hold unconfirmed writes or deletions */
  constructor(outbox: Outbox, groups: () => readonly Group[]) {
    this.#outbox = outbox;
    this.#groups = groups;
    for (const [claim, user] of outbox.record.assumed?.splice(0) ?? []) this.#rename(claim, user);
    const { record } = outbox;
    const labels = Object.values(record.groups).flatMap(({ author, deleter, authors = [] }) => [
      author,
      deleter,
      ...authors.map((label) => label[2]),
    ]);
    this.#orphans = new Set(
      [record.pending, ...labels].filter((name): name is string => isOpaque(name) && name !== record.passed),
    );
    // Release 0.3.0 has stored only the last login.
    const name = nameIn(record.claim);
    if (name !== undefined && record.user !== undefined) record.accounts ??= { [name]: [record.user] };
  }

  /**
   * Whether this client may work under a login that the server has accepted. The first one binds the option `user` to its account.
   * `isWhole`: no credential was refused, so the first user is that of the first credential. `isLent`: they are another tab's.
   */
  admit(users: readonly string[], isWhole: boolean, isLent: boolean): boolean {
    const { record } = this.#outbox;
    const name = nameIn(this.#claim);
    const known = name === undefined ? undefined : record.accounts?.[name];
    const [account = isLent && record.pending === undefined ? record.user : undefined] = known ?? [];
    if (account !== undefined && !users.includes(account)) return users.every((user) => known?.includes(user));
    const all = account === undefined ? users : [...new Set([account, ...users])];
    if (name !== undefined && (known || isWhole) && all.join() !== known?.join()) {
      record.accounts = { ...record.accounts, [name]: all };
      this.#outbox.changed();
    }
    return true;
  }

  /** Whether another tab's credential names the present user, or `admit` can tell whether it does. */
  mayBorrow(claim: string | undefined): boolean {
    if (isSame(claim, this.#claim)) return true;
    return this.#outbox.record.pending === undefined && !(nameIn(claim) && nameIn(this.#claim));
  }

  get expectsLogin(): boolean {
    return this.#ofNextLogin !== undefined;
  }

  /** Whether only a server can tell if the next credential is the same user's as the latest. */
  get hasUnknownClaim(): boolean {
    return this.expectsLogin && this.#claim?.[0] === CHANGING && !isSame(this.#claim, this.#outbox.record.claim);
  }

  /**
   * If writes were made under an unknown credential, returns a function that takes its user. Without a user, they pass to the
   * last one.
   */
  expectLogin(): ((user?: string) => void) | undefined {
    // This ends the open runs, which are the former user's.
    for (const { engine } of this.#groups()) engine?.ownRuns();
    const claim = this.hasUnknownClaim && this.#ofNextLogin?.size !== 0 ? this.#claim : undefined;
    const { record } = this.#outbox;
    // So far these writes were taken for the last user's. They need a label, so that the server's answer can correct that.
    if (claim !== undefined && record.pending === undefined && record.user !== undefined) {
      (record.assumed ??= []).push([claim, record.user]);
      this.#setPending(claim);
    }
    this.#ofNextLogin = new Set();
    this.#claim = undefined;
    if (claim === undefined) return undefined;
    const last = record.user;
    return (user = last ?? this.#claim ?? claim) => this.#rename(claim, user);
  }

  /** Takes a new run of a group, or without one its deletion. */
  wrote(key: string, run?: Run): void {
    this.#ofNextLogin?.add(run ? nameOf(key, run) : key);
  }

  /**
   * The application has named its user, or given a credential. Until `expectLogin`, the successor of an unknown opaque
   * credential means the same user. `isFirst`: no server has accepted a login on this storage.
   */
  claim(claim: string, isFirst: boolean): void {
    if (this.#claim !== undefined && this.#claim[0] !== CHANGING && !isSame(this.#claim, claim)) this.expectLogin();
    const { record } = this.#outbox;
    const former = this.#claim;
    // The writes so far are known to be the last user's, whichever user the new credential names.
    if (this.expectsLogin && former !== claim && isSame(former, record.claim)) this.expectLogin();
    this.#claim = claim;
    if (former !== undefined || !this.expectsLogin) return former === claim ? undefined : this.#rename(former, claim);
    const isLastUser = isSame(claim, record.claim) || (claim[0] === CHANGING && record.expires === true);
    this.#setPending(isLastUser ? undefined : claim, isFirst);
  }

  /** The writes since a login is expected, for `passTo`. */
  get unclaimed(): readonly string[] {
    return [...(this.#ofNextLogin ?? [])];
  }

  /** A tab with a credential takes over from this guest. `earlier`: what was `unclaimed` when that tab began to write. */
  passTo(claim: string, isFirst: boolean, earlier: readonly string[]): void {
    // An opaque credential may be refused or replaced, and the guest's own writes need none for a first login.
    if (isFirst && isOpaque(claim)) for (const write of earlier) this.#ofNextLogin?.delete(write);
    this.#outbox.record.passed = claim;
    this.#outbox.changed();
    this.claim(claim, isFirst);
    // This node stops before a login, and the tab need not be the last user's.
    if (this.hasUnknownClaim) this.#setPending(claim, isFirst);
  }

  /** A server has named the user of a claim. If it has refused the credential, the writes pass to the latest one. */
  identified(claim: string, user: string | undefined = this.#claim): void {
    if (user !== undefined) this.#rename(claim, user);
  }

  /** An opaque credential that the server refuses names nobody, so the writes made with it count as made without one. */
  refused(): void {
    if (!isOpaque(this.#claim)) return;
    for (const [told, name] of this.#told) if (name === this.#claim) this.#told.set(told, "");
    this.#setPending(undefined);
  }

  #setPending(pending: string | undefined, isFirst?: boolean): void {
    const { record } = this.#outbox;
    if (pending === record.pending) return;
    const owner = record.pending ?? record.user;
    for (const group of this.#groups())
      if (owner !== undefined) this.#label(group, owner);
      else if (isFirst) {
        this.#outbox.edit(group).isGuest = true;
        // They would wait for ever for a credential that is refused or replaced.
        if (isOpaque(pending)) this.#label(group, GUEST);
      }
    record.pending = pending;
    // After a crash, later writes would count as the former owner's.
    this.#outbox.changedVitally();
  }

  /** The newest credentials were accepted. Returns whether the user has changed. `expires`: they have a lifetime. */
  loggedIn(users: readonly string[] | undefined, expires: boolean): boolean {
    const { record } = this.#outbox;
    const { user: former, pending } = record;
    const before = [former, pending, record.claim].join();
    const hasChanged = former !== undefined && users?.includes(former) === false;
    if (hasChanged && pending === undefined) for (const group of this.#groups()) this.#label(group, former);
    if (hasChanged && isSame(this.#claim, record.claim)) this.#ambiguous = this.#claim;
    record.user = users?.[0] ?? former;
    record.pending = undefined;
    const claim = (record.claim = isSame(this.#claim, this.#ambiguous) ? undefined : this.#claim);
    record.expires = expires && claim?.[0] === CHANGING;
    if (record.user !== undefined) for (const name of [claim, GUEST]) this.#rename(name, record.user);
    const only = record.isShared ? undefined : (former ?? record.user);
    if (only !== undefined) for (const orphan of this.#orphans) this.#rename(orphan, only);
    this.#orphans.clear();
    if (hasChanged) record.isShared = true;
    if (hasChanged) this.#outbox.changedVitally();
    else if (before !== [record.user, undefined, record.claim].join()) this.#outbox.changed();
    // A server that names no users cannot tell whose a claim was.
    this.#users = users ?? (former === undefined ? NAMELESS : []);
    this.#ofNextLogin = undefined;
    return hasChanged;
  }

  #rename(from: string | undefined, to: string): void {
    const { pending, groups } = this.#outbox.record;
    const renamed = <Name extends string | undefined>(name: Name): Name | string =>
      isSame(name, from) ? (this.#outbox.changed(), to) : name;
    this.#outbox.record.pending = renamed(pending);
    for (const [told, name] of this.#told) if (isSame(name, from)) this.#told.set(told, to);
    for (const notes of Object.values(groups)) {
      for (const field of ["author", "deleter"] as const)
        if (notes[field] !== undefined) notes[field] = renamed(notes[field]);
      for (const label of notes.authors ?? []) label[2] = renamed(label[2]);
    }
  }

  #label(group: Group, user: string): void {
    const { engine, parked } = group;
    if (this.#ofNextLogin?.has(group.key) === true) return;
    if (parked && this.#ofNextLogin?.has(nameOf(group.key, { actor: parked.actor, firstSeq: parked.seq }))) return;
    if (engine === undefined) return void (this.#outbox.edit(group).author ??= user);
    if (mayBeRecreated(group)) this.#outbox.edit(group).deleter ??= user;
    const runs = [...engine.recentOwnRuns(), ...engine.ownRuns()].filter(
      (run) => this.#ofNextLogin?.has(nameOf(group.key, run)) !== true,
    );
    const unconfirmed = engine.ownRuns().filter((run) => this.#ofNextLogin?.has(nameOf(group.key, run)) === true);
    const last = new Map(runs.map(({ actor, lastSeq }) => [actor, lastSeq]));
    // A recent run may join several, and then has the name of the first.
    for (const { actor, firstSeq } of unconfirmed) last.set(actor, Math.min(last.get(actor) ?? 0, firstSeq - 1));
    for (const [actor, seq] of last)
      if (seq > 0 && this.#userOf(group, { actor, seq }) === undefined)
        (this.#outbox.edit(group).authors ??= []).push([actor, seq, user]);
  }

  /** Whose a write is that is made now; undefined if it passes to the next login. */
  get owner(): string | undefined {
    const { pending, user } = this.#outbox.record;
    if (pending) this.#told.set(pending, pending);
    return this.expectsLogin && this.#claim === undefined ? undefined : (pending ?? user);
  }

  /** A tab has made the events up to this one under an earlier {@link owner}, and no leader has taken them in time. */
  arrivedLate(group: Group, { actor, seq }: Dot, told: string): void {
    const owner = this.#told.get(told) ?? told;
    if (!owner) return;
    const { claim, user = owner } = this.#outbox.record;
    (this.#outbox.edit(group).authors ??= []).push([actor, seq, isSame(owner, claim) ? user : owner]);
    this.#outbox.changedVitally();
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
    const { record } = this.#outbox;
    if (user === GUEST) return false;
    if (user === undefined || user === (record.pending ?? record.user) || this.#users === NAMELESS) return false;
    return this.#users?.includes(user) !== true;
  }

  #userOf(group: Group, event: Dot | undefined): string | undefined {
    const notes = this.#outbox.notesOf(group);
    if (event === undefined) return notes?.deleter ?? notes?.author;
    return notes?.authors?.find(([actor, seq]) => actor === event.actor && seq >= event.seq)?.[2];
  }

  /** Like `isForeignRun`, but also true for an earlier run while a renewed credential may turn out to be another user's. */
  mayBeOthers(group: Group, run: Run): boolean {
    const isUnknown = this.#users !== undefined && !isSame(this.#claim, this.#outbox.record.claim);
    return this.isForeignRun(group, run) || (isUnknown && this.#ofNextLogin?.has(nameOf(group.key, run)) === false);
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

/** Unlike the run itself, its name outlasts the parking of its group. No key has a space. */
function nameOf(key: string, { actor, firstSeq }: Pick<Run, "actor" | "firstSeq">): string {
  return `${key} ${actor} ${firstSeq}`;
}

function isOpaque(claim: string | undefined): boolean {
  return claim?.[0] === CHANGING || claim?.[0] === CONSTANT;
}

/** The hash of the option `user`. */
function nameIn(claim: string | undefined): string | undefined {
  return claim?.includes("=") ? claim.split("=")[0] : undefined;
}

/** Compares the option `user` if both claims have it, and otherwise the credential. */
function isSame(a: string | undefined, b: string | undefined): boolean {
  const part = a?.includes("=") && b?.includes("=") ? 0 : -1;
  return a !== undefined && a.split("=").at(part) === b?.split("=").at(part);
}

/** Whether a loaded group is in a later epoch of which the server has confirmed nothing, so that it may lack the deletion. */
export function mayBeRecreated({ engine, epoch }: Group): boolean {
  return epoch > 1 && engine !== undefined && confirmedVector(engine).total() === 0;
}
