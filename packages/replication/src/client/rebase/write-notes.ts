// What a client knows about its writes beside their events. Each note is stored with the commit of its write.
import { type Actor, type Dot, type HybridTime, VersionVector } from "@coppice/crdt";
import { type GroupId, type GroupNote, type GroupSnapshot, encodeGroupId } from "@coppice/storage";
import { decodeJson, encodeJson } from "../../bytes.ts";
import { NUMBERS } from "../../core/group/actor-layout.ts";
import type { StoredWrite } from "./set-aside-writes.ts";
import { HeldWrites, holdsNumber, writeNumber } from "../write-ids.ts";

/** How the names of the stored records begin. The number of the write follows. */
export const WRITE_NOTE = "w";

/** The number of the note that belongs to no single write. No write has this number, or a higher one. */
export const WHOLE_GROUP: number = NUMBERS;

/**
 * The number of a part without an event: the transaction relies on the deletion that has led to the part's epoch. It is treated
 * like a part that this deletion has ended.
 */
export const NO_EVENT = -1;

export type Part = readonly [key: string, epoch: number, number: number];

/** A state as plain JSON, with its body in Base64, and its unconfirmed writes. */
export interface DeletedState extends Omit<GroupSnapshot, "vector" | "body"> {
  readonly vector: readonly (readonly [Actor, number])[];
  readonly body: string;
  readonly writes: readonly StoredWrite[];
  /** Some may be another user's, so they are set aside even if the deletion counts. */
  readonly isShared: boolean;
}

/** Plain JSON. */
export interface WriteNote {
  /** Own writes of the same group without which this one must not count. */
  readonly needs?: readonly Dot[];
  /** The writes that this one undoes. It needs them, too. */
  readonly undoes?: readonly Dot[];
  /** The paths of the maps that it has replaced as a whole. It takes over the omitted removals in them. */
  readonly replaces?: readonly (readonly string[])[];
  /** Of an omitted increment: the copy of its undo no longer takes it back. */
  readonly isRefunded?: true;
  /** The parts of its transaction. Of a large one only the first part lists all, and the others list the first. */
  readonly parts?: readonly Part[];
  /** Of a move, in one group or several: whether this part deletes a row. */
  readonly removes?: boolean | undefined;
  /** Of a transaction that deletes rows: it gives values to merged fields, which may be those of these rows. */
  readonly carries?: true | undefined;
  /** Of a replacement of a table's rows: it leaves some rows as they are shown. */
  readonly spares?: true | undefined;
  /** Of the note {@link WHOLE_GROUP} plus an epoch: what an unconfirmed deletion has ended; see `deleted-writes.ts`. */
  readonly deleted?: DeletedState | undefined;
  /** Of a part: the others count without it. It is void by itself; or it has no `omit`, and this client has deleted its group. */
  readonly isNeedless?: boolean;
  /** Of a part: it and a move out of its group were unconfirmed when this client deleted that. The deletion takes its place. */
  readonly isTied?: boolean;
  /** Of a part: it was sent without the others. */
  readonly wentAlone?: boolean;
  /** Of a part: a server has confirmed writes of its group and lost them. */
  readonly wasLost?: boolean;
  /** Of the oldest unconfirmed write in a snapshot, which hides the time that it followed; see `Run.follows`. */
  readonly follows?: HybridTime | undefined;
  /** Of a copy that follows writes of other tabs which its original had not seen: the last event of each actor that it had seen. */
  readonly seen?: readonly (readonly [Actor, number])[];
  /** The write is never sent. It is set aside, or it is `void`: the result is the same without it. */
  readonly omit?: "aside" | "void";
  readonly reason?: string | undefined;
  /** Of a void write: the event whose outcome is its own. */
  readonly shares?: Dot | undefined;
  /** Of a void undo and its step: the writes whose values the undo puts back, the oldest first. They fail with any of them. */
  readonly restores?: readonly Dot[];
  /** Of a void write, until it fails with another write and is listed as set aside: see `SetAsideWrite`. */
  readonly keys?: readonly string[] | undefined;
  /** Other nodes have replaced or removed all of its values. Its copy is a trace, which must not be rewritten as a removal. */
  readonly isOutdated?: true;
  /** Of an undo that is omitted with its step: the actor of the event that has its id and changes nothing. That event is sent like a write without a note. */
  readonly trace?: Actor | undefined;
  /** Of a void write: so many writes right before it share that outcome, too, and have no note of it. */
  readonly spans?: number;
  /** A session token names this edit of a document, so it is not merged with others. */
  readonly isInToken?: true;
  /** Of the note {@link WHOLE_GROUP}: the last confirmed event of each own actor when the level `none` or a deletion emptied the group. */
  readonly confirmed?: readonly (readonly [Actor, number])[];
  /** Of one write that was set aside at the end of an epoch: the last event of each actor that was listed with it. */
  readonly listed?: readonly (readonly [Actor, number])[];
  /** Of a write that is set aside: the server has objected to this very event, so that an update may correct it. */
  readonly isRefused?: boolean;
  /** Of such a write: another user has made it. */
  readonly isForeign?: boolean | undefined;
  /** Of such a write: it is certain that no member holds it. */
  readonly isUnsent?: boolean;
  /** Of such a write: what a tab has written on top of it is set aside, too. A rebase could bring its values back. */
  readonly isFinal?: boolean;
  /** The time of the write, once a replacement has omitted it. */
  readonly time?: HybridTime;
  /** When the note was last changed, in Unix milliseconds. */
  readonly at?: number;
}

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

  /** See `WriteNote.confirmed`. */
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
  partsOf(note: WriteNote | undefined): NonNullable<WriteNote["parts"]> {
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

  /** Whether the transaction of `undo` undoes all of the transaction of `step` and nothing else, and no part has gone ahead. */
  mirrors(undo: WriteNote, step: WriteNote): boolean {
    const undone = this.partsOf(undo).flatMap((part) =>
      (this.ofPart(part)?.undoes ?? []).map((event) => part[0] + writeNumber(event)),
    );
    const parts = this.partsOf(step);
    const isUndone = (part: Part): boolean => undone.includes(part[0] + part[2]) && !this.ofPart(part)?.wentAlone;
    return undone.length === parts.length && parts.every(isUndone);
  }

  add(group: Named, write: Dot | number, added: WriteNote): void {
    const number = typeof write === "number" ? write : writeNumber(write);
    const note = { ...this.in(group).get(number), ...added, at: this.#now() };
    this.set(group, number, note);
    this.#store(recordOf(group.id, number, note));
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
