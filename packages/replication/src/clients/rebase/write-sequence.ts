/**
 * The order of a device's writes and deletions across its groups. Consecutive writes to one group share a *place*, and only the first
 * of them gets a *mark*. A mark names the id of that write, so it also holds for rebased copies.
 *
 * For example, a user makes writes 1 and 2 in group A, write 1 in B, and write 3 in A. The marks of A are [1, 1] and [3, 3], and that
 * of B is [1, 2]. The new marks of a group are stored as one note, in the commit of their writes.
 */
import { type Dot, SEQ_MAX } from "@coppice/crdt";
import { type GroupId, type GroupNote, encodeGroupId } from "@coppice/storage";
import { decodeJson, encodeJson } from "../../basics/bytes.ts";
import { writeNumber } from "../common/write-ids.ts";
import { WHOLE_GROUP } from "./write-note.ts";

/** How the names of the stored records begin. */
export const ORDER_NOTE = "o";

type Named = { readonly id: GroupId; readonly key: string };
type Mark = readonly [number: number, place: number];

/** The marks of one note. */
interface Batch extends Named {
  readonly name: string;
  readonly marks: Mark[];
}

export class WriteSequence {
  /** By group key, sorted by number. */
  readonly #marks = new Map<string, Mark[]>();
  readonly #batches = new Set<Batch>();
  /** By group key. */
  readonly #unstored = new Map<string, Batch>();
  readonly #removed: GroupNote[] = [];
  /** The newest place, and what it is for. */
  #place = 0;
  #subject: string | undefined;

  /** The place of a write that is made now. */
  placeFor(key: string): number {
    if (key !== this.#subject) this.#place++;
    this.#subject = key;
    return this.#place;
  }

  /** A place behind all writes so far, and before all further ones. */
  end(): number {
    this.#subject = undefined;
    return ++this.#place;
  }

  /** Undefined for a write that a release has stored, or that a server had confirmed. */
  placeOf(key: string, write: Dot): number | undefined {
    const number = writeNumber(write);
    const mark = this.#markUpTo(key, number);
    return mark && number - mark[0] < SEQ_MAX ? mark[1] : undefined;
  }

  /** The place of the deletion or creation that has begun an epoch. */
  placeOfEpoch(key: string, epoch: number): number | undefined {
    const mark = this.#markUpTo(key, WHOLE_GROUP + epoch);
    return mark?.[0] === WHOLE_GROUP + epoch ? mark[1] : undefined;
  }

  isMarked(key: string, write: Dot): boolean {
    return this.#markUpTo(key, writeNumber(write))?.[0] === writeNumber(write);
  }

  #markUpTo(key: string, number: number): Mark | undefined {
    const marks = this.#marks.get(key);
    return marks?.[indexAfter(marks, number) - 1];
  }

  /** Gives a place to a write, and to those of its actor that follow it. */
  wrote(group: Named, write: Dot, place: number = this.placeFor(group.key)): void {
    if (this.placeOf(group.key, write) !== place) this.#add(group, [writeNumber(write), place]);
  }

  /** Consecutive deletions in one domain share a place, because each place of a deletion takes a round trip. No key has a space. */
  entered(group: Named & { readonly domain: string }, epoch: number): void {
    this.#add(group, [WHOLE_GROUP + epoch, this.placeFor(epoch % 2 === 0 ? ` ${group.domain}` : group.key)]);
  }

  #add({ id, key }: Named, mark: Mark): void {
    // A write can inherit the negative place of an unmarked one, and the name of a note has no minus sign.
    const name = ORDER_NOTE + mark.join(".").replace("-", "_");
    const batch = this.#unstored.get(key) ?? { id, key, name, marks: [] };
    batch.marks.push(mark);
    this.#unstored.set(key, batch);
    this.#batches.add(batch);
    this.#index(key, mark);
  }

  #index(key: string, mark: Mark): void {
    const marks = this.#marks.get(key) ?? [];
    this.#marks.set(key, marks);
    marks.splice(indexAfter(marks, mark[0]), 0, mark);
  }

  /** Takes a record from the storage. */
  take({ id, name, bytes }: GroupNote): void {
    if (bytes === undefined) return;
    const batch = { id, key: encodeGroupId(id), name, marks: decodeJson(bytes) as Mark[] };
    this.#batches.add(batch);
    for (const mark of batch.marks) {
      this.#index(batch.key, mark);
      this.#place = Math.max(this.#place, mark[1]);
    }
  }

  /** Adds the changes to the notes of a commit. They never cause a commit of their own. */
  store(notes: GroupNote[]): void {
    if (this.#unstored.size + this.#removed.length === 0) return;
    for (const note of this.#removed.splice(0)) notes.push(note);
    for (const { id, name, marks } of this.#unstored.values()) notes.push({ id, name, bytes: encodeJson(marks) });
    this.#unstored.clear();
  }

  /** Forgets the marks before the oldest place that each group needs. The newest place stays, so typing adds no further marks. */
  sweep(neededFrom: (key: string) => number): void {
    const [dropped, keys] = [new Set<Mark>(), new Set<string>()];
    for (const batch of this.#batches) {
      const { id, key, name, marks } = batch;
      const from = Math.min(neededFrom(key), key === this.#subject ? this.#place : Infinity);
      if (marks.some(([, place]) => place >= from)) continue;
      this.#batches.delete(batch);
      if (this.#unstored.get(key) === batch) this.#unstored.delete(key);
      else this.#removed.push({ id, name, bytes: undefined });
      for (const mark of marks) dropped.add(mark);
      keys.add(key);
    }
    for (const key of keys) {
      const kept = this.#marks.get(key)?.filter((mark) => !dropped.has(mark)) ?? [];
      if (kept.length > 0) this.#marks.set(key, kept);
      else this.#marks.delete(key);
    }
  }

  /** For a guest, which may never get a server: keeps at least the newest `places`, and about twice as many notes at most. */
  trim(places: number): void {
    if (this.#batches.size > 2 * places) this.sweep(() => this.#place - places);
  }

  /** For a tab, once its leader has stored the writes of a group. */
  unload(key: string): void {
    this.#batches.delete(this.#unstored.get(key) as Batch);
    this.#unstored.delete(key);
    this.#marks.delete(key);
  }
}

/** The index of the first mark with a higher number. */
function indexAfter(marks: readonly Mark[], number: number): number {
  let [low, high] = [0, marks.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((marks[middle] as Mark)[0] <= number) low = middle + 1;
    else high = middle;
  }
  return low;
}
