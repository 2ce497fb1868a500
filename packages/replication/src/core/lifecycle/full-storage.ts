// Decides what may pass the groups that do not fit into a full storage: deletions, and smaller writes of other groups.
import { type GroupId, type GroupNote, StorageError, encodeGroupId } from "@coppice/storage";
import type { Group } from "../directory/group.ts";
import { CatalogueChanges, type Commit } from "./commit-contents.ts";

/** If a smaller commit does not fit, no write is expected to. */
const SMALL_BYTES = 64 * 1024;
/** A write that does not fit stays in memory. After the first failure, own writes stop when so many bytes have failed. */
const UNSTORED_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Exists from a commit that fails with `FULL` until all is stored again. A *partial* commit has only the groups that were deleted,
 * forgotten or written to here since the last commit began.
 */
export class FullStorage {
  /** The keys of the groups for the next partial commit. */
  #asked: Set<string>;
  /** The groups with own events in failed commits. One transaction may span several, so they are only stored together. */
  readonly #refused = new Set<Group>();
  #unstoredBytes: number | undefined;
  /** Whether the last commit that has failed had new own events. */
  hadOwnEvents = false;

  /** @param changed the keys of the groups that have changed since the failed commit began */
  constructor(changed: readonly string[]) {
    this.#asked = new Set(changed);
  }

  get takesWrites(): boolean {
    return (this.#unstoredBytes ?? 0) < UNSTORED_BYTES_MAX;
  }

  get isAsked(): boolean {
    return this.#asked.size > 0;
  }

  ask(key: string): void {
    this.#asked.add(key);
  }

  /** Call when a group is removed or enters a new epoch. */
  forget(group: Group): void {
    this.#refused.delete(group);
  }

  /** Whether the next commit can leave something out. */
  isPartial(dirty: ReadonlySet<Group>, { superseded }: CatalogueChanges): boolean {
    const isAsked = ({ key }: Group): boolean => this.#asked.has(key);
    if ([...this.#refused].some(isAsked)) return false;
    return superseded.length > 0 || ![...dirty].every(isAsked);
  }

  /** Returns the keys that were asked for, and forgets them. */
  take(): ReadonlySet<string> {
    const asked = this.#asked;
    this.#asked = new Set();
    return asked;
  }

  /** @param followsOther whether it has repeated a commit that failed for another reason, whose events it only has in snapshots */
  failed({ parts, changes, only }: Commit, followsOther: boolean): void {
    let [freshBytes, stateBytes] = [0, 0];
    this.hadOwnEvents = false;
    for (const { group, engine, fresh, snapshot, repeated } of parts.values()) {
      const isOwn = group.engine === engine && (followsOther || fresh.some(({ source }) => source === undefined));
      if (isOwn) this.#refused.add(group);
      this.hadOwnEvents ||= isOwn;
      for (const { run } of fresh) freshBytes += run.bytes.length;
      for (const { bytes } of repeated) stateBytes += bytes.length;
      stateBytes += snapshot?.body.length ?? 0;
    }
    // A peer's deletions have no caller who would repeat them.
    if (only === undefined && this.#refused.size === 0 && parts.size > 0)
      for (const { id } of changes.deletions) this.ask(encodeGroupId(id));
    const isFirst = this.#unstoredBytes === undefined;
    // A tab's snapshots have no bodies, so the size of a retry says nothing.
    const isSmall = (isFirst || freshBytes > 0) && freshBytes + stateBytes < SMALL_BYTES;
    this.#unstoredBytes = isSmall ? Infinity : isFirst ? 0 : (this.#unstoredBytes ?? 0) + freshBytes;
  }
}

export function isFullError(failure: unknown): boolean {
  return failure instanceof StorageError && failure.code === "FULL";
}

/** The end of a message. Callers over HTTP get no cause, because that names files. */
export function remedyFor(failure: unknown): string {
  return isFullError(failure) ? ": the disk is full, so delete groups or free space" : "";
}

/** Moves the changes of some groups out of `changes`. The callbacks stay, because they may rely on all of it. */
export function takeChangesOf(keys: ReadonlySet<string>, changes: CatalogueChanges): CatalogueChanges {
  const taken = new CatalogueChanges();
  const move = <Item>(from: Item[], to: Item[], idOf: (item: Item) => GroupId): void => {
    for (const item of from.splice(0)) (keys.has(encodeGroupId(idOf(item))) ? to : from).push(item);
  };
  move(changes.deletions, taken.deletions, ({ id }) => id);
  move(changes.superseded, taken.superseded, ({ id }) => id);
  move(changes.notes, taken.notes, ({ id }) => id);
  move(changes.forgotten, taken.forgotten, (id) => id);
  move(changes.synced, taken.synced, (id) => id);
  return taken;
}

const smallerNotes = new WeakMap<GroupNote, GroupNote>();

/** Lets a full storage take another note in place of a large one, so that a deletion needs no room. */
export function allowSmaller(note: GroupNote, smaller: () => GroupNote): void {
  if ((note.bytes?.length ?? 0) >= SMALL_BYTES) smallerNotes.set(note, smaller());
}

/** Keeps only the last version of each note, in its smaller form if it has one. */
export function shrinkNotes(changes: CatalogueChanges): void {
  const last = new Map(changes.notes.map((note) => [`${encodeGroupId(note.id)} ${note.name}`, note]));
  changes.notes = Array.from(last.values(), (note) => smallerNotes.get(note) ?? note);
}
