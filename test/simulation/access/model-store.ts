// A group store without bytes or promises, which keeps an access world cheap. The other worlds run the store that ships.
import { VersionVector } from "@coppice/crdt";
import { decodeRuns } from "@coppice/replication/testing";
import {
  type CatalogueRow,
  type GroupCommit,
  type GroupMeta,
  type GroupNote,
  type GroupSnapshot,
  type JournalEnd,
  type JournalRecord,
  type StoredGroup,
  encodeGroupId,
} from "@coppice/storage";
import { TYPES, contentIn } from "./content.ts";

interface Entry {
  readonly row: CatalogueRow;
  readonly snapshot: GroupSnapshot | undefined;
  readonly records: readonly JournalRecord[];
  readonly nextPosition: number;
  readonly journalEnd?: JournalEnd;
  /** The events of the snapshot and of the records. */
  readonly vector: VersionVector;
}

export class ModelStore {
  readonly groups: Map<string, Entry> = new Map();
  readonly superseded: GroupSnapshot[] = [];
  /** By group key and name. */
  readonly notes: Map<string, GroupNote> = new Map();

  readonly #marks = new Set<string>();
  #marked = 0;

  /** A backup. Entries are never changed, so the copy shares them. */
  clone(): ModelStore {
    const copy = new ModelStore();
    for (const [key, entry] of this.groups) copy.groups.set(key, entry);
    for (const [key, note] of this.notes) copy.notes.set(key, note);
    copy.superseded.push(...this.superseded);
    return copy;
  }

  epochOf(key: string): number {
    return this.groups.get(key)?.row.epoch ?? 1;
  }

  vectorOf(key: string, epoch: number): VersionVector {
    const entry = this.groups.get(key);
    return entry?.row.epoch === epoch ? entry.vector : new VersionVector();
  }

  /** The marks of the writes in all superseded states. */
  supersededMarks(): ReadonlySet<string> {
    for (const { type: name, body } of this.superseded.slice(this.#marked)) {
      const type = TYPES.find((each) => each.name === name);
      for (const mark of type === undefined ? [] : contentIn(type, type.value(type.decode(body))).marks)
        this.#marks.add(mark);
    }
    this.#marked = this.superseded.length;
    return this.#marks;
  }

  load(key: string): StoredGroup | undefined {
    const entry = this.groups.get(key);
    return entry !== undefined && entry.row.epoch % 2 === 1
      ? { ...entry, earlier: entry.snapshot?.earlier, damage: [] }
      : undefined;
  }

  /** In the order of the real store. Throws for a record that does not continue its journal, and for a name that no key can hold. */
  commit({
    superseded = [],
    forgotten = [],
    created = [],
    records = [],
    snapshots = [],
    ends = [],
    deletions = [],
    notes = [],
  }: GroupCommit): void {
    for (const note of notes) {
      if (!/^[a-z][\w.]*$/.test(note.name)) throw new TypeError(`a note cannot have the name ${note.name}`);
      if (note.bytes === undefined) this.notes.delete(encodeGroupId(note.id) + note.name);
      else this.notes.set(encodeGroupId(note.id) + note.name, note);
    }
    this.superseded.push(...superseded);
    for (const id of forgotten) this.groups.delete(encodeGroupId(id));
    for (const meta of created) this.#begin(meta);
    for (const record of records) {
      const key = encodeGroupId(record.id);
      const entry = this.groups.get(key);
      if (entry !== undefined && entry.row.epoch > record.epoch) continue;
      if (entry?.row.epoch !== record.epoch || entry.nextPosition !== record.position) {
        throw new TypeError(`a record of ${key} at ${record.position} does not continue its journal`);
      }
      this.groups.set(key, {
        ...entry,
        records: [...entry.records, record],
        nextPosition: record.position + record.count,
        vector: withRecords(entry.vector, [record]),
      });
    }
    for (const snapshot of snapshots) {
      const { row, nextPosition, records: all } = this.#begin(snapshot);
      if (row.epoch > snapshot.epoch) continue;
      if (snapshot.journalPosition > nextPosition)
        throw new TypeError(`a snapshot of ${row.key} is beyond its journal`);
      const tail = all.filter(({ position }) => position >= snapshot.journalPosition);
      const vector = withRecords(snapshot.vector, tail);
      const stored = { ...rowOf(snapshot), snapshotBytes: snapshot.body.length };
      this.groups.set(row.key, { row: stored, snapshot, records: tail, nextPosition, vector });
    }
    for (const meta of deletions) this.#begin(meta);
    for (const journalEnd of ends) {
      const entry = this.groups.get(encodeGroupId(journalEnd.id));
      if (entry?.row.epoch !== journalEnd.epoch || entry.records.length === 0) continue;
      if (entry.nextPosition !== journalEnd.position || !entry.vector.equals(journalEnd.vector))
        throw new TypeError(`an end of ${entry.row.key} is not that of its journal`);
      this.groups.set(entry.row.key, { ...entry, journalEnd });
    }
  }

  #begin(meta: GroupMeta): Entry {
    const known = this.groups.get(encodeGroupId(meta.id));
    if (known !== undefined && known.row.epoch >= meta.epoch) return known;
    const entry = { row: rowOf(meta), snapshot: undefined, records: [], nextPosition: 0, vector: new VersionVector() };
    this.groups.set(entry.row.key, entry);
    return entry;
  }
}

function withRecords(before: VersionVector, records: readonly JournalRecord[]): VersionVector {
  const vector = before.clone();
  for (const { actor, firstSeq, lastSeq } of records.flatMap(({ bytes }) => decodeRuns(bytes))) {
    if (firstSeq <= vector.get(actor) + 1 && lastSeq > vector.get(actor)) vector.set(actor, lastSeq);
  }
  return vector;
}

function rowOf({ id, type, epoch, vector, frontier, time, digest }: GroupMeta): CatalogueRow {
  const key = encodeGroupId(id);
  return {
    id,
    key,
    type,
    epoch,
    vector,
    frontier,
    time,
    digest,
    journalPosition: 0,
    snapshotAt: 0,
    snapshotBytes: 0,
    degraded: false,
  };
}
