// The notes of all groups; `write-note.ts` defines one. Each note is stored with the commit of its write.
import { type Dot, VersionVector } from "@coppice/crdt";
import { type GroupId, type GroupNote, encodeGroupId } from "@coppice/storage";
import { allowSmaller } from "../../core/lifecycle/full-storage.ts";
import { decodeJson, encodeJson } from "../../basics/bytes.ts";
import { HeldWrites, holdsNumber, writeNumber } from "../common/write-ids.ts";
import { type DeletedState, NO_EVENT, type Part, WHOLE_GROUP, type WriteNote } from "./write-note.ts";

/** How the names of the stored records begin. The number of the write follows. */
export const WRITE_NOTE = "w";

type Named = { readonly id: GroupId; readonly key: string };
/** The event that stands for a write now; the note of an omitted write; or undefined if the write is unknown. */
export type Outcome = Dot | WriteNote | undefined;
export type NotesOfGroup = ReadonlyMap<number, WriteNote>;

/** Longer than a confirmed write is retained: its note is older by the time for which the write was unsent; see `RetainedRuns`. */
const KEPT_MS = 30 * 24 * 3_600_000;
/** Every start reads all notes, so only so many of confirmed and omitted writes stay. */
const SETTLED_MAX = 10_000;
const NONE: NotesOfGroup = new Map();

export function recordOf(id: GroupId, number: number, note: WriteNote): GroupNote {
  return { id, name: WRITE_NOTE + number, bytes: encodeJson(note) };
}

/** The oldest state that an unconfirmed deletion has ended; with an event, the one that holds this write. */
export function deletedIn(notes: NotesOfGroup, event?: Dot): DeletedState | undefined {
  for (const { deleted } of notes.values())
    if (deleted && (!event || holdsNumber(deleted.vector, writeNumber(event)))) return deleted;
  return undefined;
}

export class WriteNotes {
  readonly #groups = new Map<string, Named & { readonly notes: Map<number, WriteNote> }>();
  readonly #store: (note: GroupNote) => void;
  readonly #now: () => number;

  /** @param store puts a record into the next commit */
  constructor(store: (note: GroupNote) => void, now: () => number) {
    this.#store = store;
    this.#now = now;
  }

  /** By the number of the write. */
  in({ key }: Pick<Named, "key">): NotesOfGroup {
    return this.#groups.get(key)?.notes ?? NONE;
  }

  of({ key }: Pick<Named, "key">, event: Dot): WriteNote | undefined {
    return this.#groups.get(key)?.notes.get(writeNumber(event));
  }

  /** See `OfWholeGroup.confirmed`. */
  confirmed(group: Pick<Named, "key">): VersionVector {
    return new VersionVector(this.in(group).get(WHOLE_GROUP)?.confirmed ?? []);
  }

  /** Adds to {@link confirmed}, and changes `vector`. */
  confirm(group: Named, vector: VersionVector): void {
    vector.merge(this.confirmed(group));
    if (vector.size > 0) this.add(group, WHOLE_GROUP, { confirmed: [...vector] });
  }

  /** Whether the last deletion of a group had unconfirmed moves out of it. */
  hasTies(group: Pick<Named, "key">): boolean {
    return [...this.in(group).values()].some(({ isTied }) => isTied);
  }

  /** All parts of a write's transaction, if it has one. */
  partsOf(note: WriteNote | undefined): readonly Part[] {
    const parts = note?.parts ?? [];
    const [first] = parts;
    return (first && this.ofPart(first)?.parts) ?? parts;
  }

  ofPart([key, , number]: Part): WriteNote | undefined {
    return number === NO_EVENT ? { isNeedless: true } : this.in({ key }).get(number);
  }

  /** Omits the transactions that rely on the deletion of a group; see {@link NO_EVENT}. */
  omitRelying(key: string): void {
    for (const group of this.#groups.values())
      for (const [number, { parts, omit }] of group.notes)
        if (!omit && parts?.some((part) => part[0] === key && part[2] === NO_EVENT))
          this.add(group, number, { omit: "aside" });
  }

  /** Whether the transaction of `undo` undoes all of the transaction of `step` and nothing else. */
  mirrors(undo: WriteNote, step: WriteNote): boolean {
    const undone = this.partsOf(undo).flatMap((part) =>
      (this.ofPart(part)?.undoes ?? []).map((event) => part[0] + writeNumber(event)),
    );
    const parts = this.partsOf(step);
    return undone.length === parts.length && parts.every((part) => undone.includes(part[0] + part[2]));
  }

  add(group: Named, write: Dot | number, added: WriteNote): void {
    const number = typeof write === "number" ? write : writeNumber(write);
    const note = { ...this.in(group).get(number), ...added, at: this.#now() };
    this.set(group, number, note);
    const record = recordOf(group.id, number, note);
    const { deleted, ...rest } = note;
    // The user has chosen to delete this state. It only serves a refusal of that, for which it stays in memory.
    if (deleted?.isShared === false) allowSmaller(record, () => recordOf(group.id, number, rest));
    this.#store(record);
  }

  /** Changes only the memory. */
  set({ id, key }: Named, number: number, note: WriteNote): void {
    const known = this.#groups.get(key) ?? { id, key, notes: new Map<number, WriteNote>() };
    this.#groups.set(key, known);
    known.notes.set(number, note);
  }

  /** For a tab, whose leader keeps the notes. */
  unload(key: string): void {
    this.#groups.delete(key);
  }

  /** Takes a record from the storage. With `isNew` it comes from a tab, and what is known here has priority. */
  take({ id, name, bytes }: GroupNote, isNew: boolean): void {
    if (bytes === undefined) return;
    const [group, number] = [{ id, key: encodeGroupId(id) }, Number(name.slice(WRITE_NOTE.length))];
    const note = decodeJson(bytes) as WriteNote;
    if (isNew) this.add(group, number, { ...note, ...this.in(group).get(number) });
    else this.set(group, number, note);
  }

  outcomeOf(
    group: Named & { readonly vector: VersionVector; readonly engine?: { readonly isDocument: boolean } | undefined },
    event: Dot,
    held: HeldWrites = new HeldWrites(group.vector),
  ): Outcome {
    const [own, found] = [this.of(group, event), held.find(event)];
    const isNoted = own?.time !== undefined;
    const note = isNoted
      ? own
      : !found && group.engine?.isDocument
        ? this.#spanning(group, writeNumber(event))
        : undefined;
    if (note?.trace && note.omit === "aside") return note;
    const shared = [...(note?.restores ?? []), ...(note?.shares ? [note.shares] : [])].map(
      (other): Dot | WriteNote => this.outcomeOf(group, other, held) ?? { omit: "aside" },
    );
    // The server decides about the writes in their order.
    const last = shared.findLast((each) => "actor" in each);
    return shared.find((each) => "omit" in each && each.omit === "aside") ?? last ?? found ?? note;
  }

  #spanning(group: Named, number: number): WriteNote | undefined {
    for (const [last, note] of this.in(group)) if (number < last && number >= last - (note.spans ?? 0)) return note;
    return undefined;
  }

  /**
   * Drops old notes of the groups that have nothing to send, and passes their deleted states to `ended`. Returns the time of the
   * newest note that was dropped for room, or 0.
   */
  sweep(isSettled: (key: string) => boolean, now: number, ended: (deleted: DeletedState, key: string) => void): number {
    const settled = [...this.#groups.values()]
      .filter(({ key }) => isSettled(key))
      .flatMap((group) => Array.from(group.notes, ([number, { at = 0, deleted }]) => ({ group, number, at, deleted })));
    if (settled.length > SETTLED_MAX) settled.sort((a, b) => b.at - a.at);
    for (const [index, { group, number, at, deleted }] of settled.entries()) {
      if (deleted) ended(deleted, group.key);
      if (deleted || index >= SETTLED_MAX || now - at > KEPT_MS) this.#remove(group.id, group.key, number);
    }
    return settled[SETTLED_MAX]?.at ?? 0;
  }

  #remove(id: GroupId, key: string, number: number): void {
    const notes = this.#groups.get(key)?.notes;
    notes?.delete(number);
    if (notes?.size === 0) this.#groups.delete(key);
    this.#store({ id, name: WRITE_NOTE + number, bytes: undefined });
  }
}
