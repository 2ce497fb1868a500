// What a client stores beside its journal about writes that the server has not confirmed: one small record.
import type { Actor } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";

/** About one group in one epoch. */
export interface GroupNotes {
  readonly epoch: number;
  /** By actor: no increment or append with a higher sequence number was ever sent. See `SentEvents`. */
  neverSentAfter?: Record<Actor, number>;
  /** An actor's events up to a sequence number, and the user who wrote them. See `Authors`. */
  authors?: [Actor, number, string][];
  /** The user who wrote all that the group holds, for as long as it is not loaded, or deleted. */
  author?: string;
  /** The user who may have deleted the group before this epoch. */
  deleter?: string;
  /** The group was made before the storage had a user, so its epoch is unrelated to the server's. */
  isGuest?: true;
  /** For how long linked servers have lacked events that this client holds. See `LostEvents`. */
  lackedMs?: number;
}

/** Plain JSON. Without a field, the client assumes the safe case: for example, that an event may have been sent. */
export interface OutboxRecord {
  /** The number of the start that has stored it. */
  readonly start?: number;
  /** The account of the last accepted login. */
  user?: string | undefined;
  /** The name under which that login was made, and that of a later user whom no server has accepted yet. See `storage-user.ts`. */
  claim?: string | undefined;
  pending?: string | undefined;
  /** Whether a release up to 0.6.0 has accepted logins of more than one user. */
  isShared?: true;
  /** By the hash of the option `user`: its account, and then the users of the other credentials of its last login. */
  accounts?: Record<string, readonly string[]>;
  /** See `RebaseRequest.guest`. */
  guest?: string;
  /** When the last review of closed groups ended, and the last key that the present one has finished. See `ClosedGroups`. */
  review?: readonly [number, string];
  /** See `ServerClock`. */
  clockOffsetMs?: number;
  clockStepMs?: number;
  heardAt?: number;
  /** The largest message that the last server accepted. */
  messageBytesMax?: number;
  /** Whether that server has announced the feature `sole`. */
  isSole?: boolean;
  /** The server process with which all groups with retained runs were compared. See `Retention`. */
  comparedWith?: string | undefined;
  /** By group key. */
  readonly groups: Record<string, GroupNotes>;
}

export interface OutboxEnvironment {
  /** What the previous run has saved. */
  readonly outbox?: OutboxRecord | undefined;
  /** Replaces the stored record, atomically and on stable storage. Calls back once, later. */
  saveOutbox?(record: OutboxRecord, done: (isSaved: boolean) => void): void;
}

export class Outbox {
  /** Call `changed` after changing it. */
  declare readonly record: OutboxRecord;
  readonly #environment: OutboxEnvironment;
  readonly #saved: () => void;
  /** Changes are numbered: the latest, the latest that a save has finished with, and the latest that is stored. */
  #version = 0;
  #triedVersion = 0;
  #savedVersion = 0;
  #vitalVersion = 0;
  #isSaving = false;
  #waiting: { readonly version: number; readonly done: () => void }[] = [];

  /** @param saved called after each attempt to save */
  constructor(environment: OutboxEnvironment, saved: () => void) {
    this.#environment = environment;
    this.#saved = saved;
    this.record = copyOf(environment.outbox ?? { groups: {} });
  }

  notesOf({ key, epoch }: Group): GroupNotes | undefined {
    const notes = this.record.groups[key];
    return notes?.epoch === epoch ? notes : undefined;
  }

  /** The notes of a group, to be changed in this turn. */
  edit(group: Group): GroupNotes {
    this.changed();
    return this.notesOf(group) ?? (this.record.groups[group.key] = { epoch: group.epoch });
  }

  /** Returns the number of the change, for `isSaved`. */
  changed(): number {
    return ++this.#version;
  }

  /** Like `changed`, for a change without which no further write may be stored. */
  changedVitally(): void {
    this.#vitalVersion = this.changed();
  }

  isSaved(version: number): boolean {
    return version <= this.#savedVersion || this.#environment.saveOutbox === undefined;
  }

  /** Calls back once the changes so far are saved, or that has failed. `isBlocked`: it has failed for a vital change. */
  whenSaved(done: (isBlocked: boolean) => void): void {
    const vital = this.#vitalVersion;
    if (this.#version === this.#triedVersion && !this.isSaved(vital)) this.changed();
    if (this.#version === this.#triedVersion || this.#environment.saveOutbox === undefined) return done(false);
    this.#waiting.push({ version: this.#version, done: () => done(!this.isSaved(vital)) });
    this.flush();
  }

  /** Starts to save what has changed. */
  flush(): void {
    const version = this.#version;
    if (this.#isSaving || version === this.#triedVersion || this.#environment.saveOutbox === undefined) return;
    this.#isSaving = true;
    this.#environment.saveOutbox(copyOf(this.record), (isSaved) => {
      this.#isSaving = false;
      this.#triedVersion = version;
      if (isSaved) this.#savedVersion = version;
      const waiting = this.#waiting;
      this.#waiting = waiting.filter((waiter) => waiter.version > version);
      for (const waiter of waiting) if (waiter.version <= version) waiter.done();
      this.flush();
      this.#saved();
    });
  }

  /** Drops the notes that are empty or of a former epoch, and retries a failed save. */
  sweep(groupOf: (key: string) => Group | undefined): void {
    for (const [key, notes] of Object.entries(this.record.groups)) {
      if (groupOf(key)?.epoch === notes.epoch && Object.keys(notes).length > 1) continue;
      delete this.record.groups[key];
      this.changed();
    }
    if (this.#savedVersion < this.#triedVersion) this.changed();
  }
}

function copyOf(record: OutboxRecord): OutboxRecord {
  return JSON.parse(JSON.stringify(record)) as OutboxRecord;
}
