import { corruption } from "./group-reader.ts";
import { decodeRecord, type GroupRecord, markOf } from "./formats/group-record.ts";
import type { SlotValues } from "./record-slots.ts";
import type { GroupHistory, GroupSnapshot, JournalRecord, StoredGroup } from "./storage-types.ts";
import { decodeEntry, withArrival } from "./formats/journal-entry.ts";
import { unpackBody } from "./formats/packed-body.ts";
import { SHORT_LOG_MAX, type StoreEngine } from "./store-engine.ts";
import { readApart } from "./load-group.ts";
import { journalLog, SLOTS } from "./formats/store-keys.ts";

/** A group from its newest snapshot on. */
export function presentOf({ row, snapshot, records }: StoredGroup): GroupHistory {
  return { meta: snapshot ?? row, degraded: row.degraded, older: undefined, newest: snapshot, records };
}

/**
 * The history of a group, as far as it is whole: beside what `load` gives the older snapshot and the journal behind it.
 * Where one of them is damaged, the history begins with the newest snapshot. No snapshot may be written meanwhile.
 */
export async function readHistory(
  engine: StoreEngine,
  newest: GroupRecord,
  stored: StoredGroup,
  slots: SlotValues | undefined,
): Promise<GroupHistory> {
  const present = presentOf(stored);
  const older = await readOlder(engine, newest, slots);
  const earlier = older && (await readEarlier(engine, newest, older.seq));
  if (older === undefined || earlier === undefined) return present;
  const records = earlier.concat(stored.records);
  return { ...present, older: older.snapshot, newest: present.newest && withFlag(present.newest, newest), records };
}

function withFlag(snapshot: GroupSnapshot, { bytes }: GroupRecord): GroupSnapshot {
  return markOf(bytes).followsJournal ? { ...snapshot, followsJournal: true } : snapshot;
}

interface Older {
  /** Number of its first journal record. */
  readonly seq: number;
  /** Absent in a record that only says where the journal begins. */
  readonly snapshot: GroupSnapshot | undefined;
}

async function readOlder(
  engine: StoreEngine,
  newest: GroupRecord,
  slots: SlotValues | undefined,
): Promise<Older | undefined> {
  const { key, epoch, generation } = newest;
  if (generation === 0) return undefined;
  try {
    for (const slot of SLOTS) {
      const bytes = slots?.values[slot];
      if (bytes === newest.bytes) continue;
      const record = bytes && decodeRecord(bytes, key, slot);
      if (record === undefined || record.epoch !== epoch || record.generation >= generation) continue;
      const { seq } = markOf(record.bytes);
      if (record.generation === 0) return { seq, snapshot: undefined };
      const body = record.body() ?? (await readApart(engine, record));
      return body && { seq, snapshot: withFlag(record.snapshot(await unpackBody(body)), record) };
    }
  } catch (error) {
    corruption(error);
  }
  return undefined;
}

/** The journal from `from` to the newest snapshot; undefined when it has a hole. */
async function readEarlier(
  engine: StoreEngine,
  { id, key, epoch, seq: end }: GroupRecord,
  from: number,
): Promise<readonly JournalRecord[] | undefined> {
  const records: JournalRecord[] = [];
  if (from >= end) return records;
  const log = journalLog(key, epoch);
  try {
    const isShort = end - from <= SHORT_LOG_MAX;
    const pages = isShort
      ? await engine.logs.getMany([{ log, first: from, last: end - 1 }])
      : engine.backend.readLog(log, from);
    for await (const page of pages) {
      for (const { seq, value } of page) {
        if (seq >= end) return records;
        const entry = decodeEntry(value, log, seq);
        const { position, count, body } = entry;
        const last = records.at(-1);
        const follows = last === undefined || last.position + last.count === position;
        if (seq !== from + records.length || !follows) return undefined;
        records.push(withArrival({ id, epoch, position, count, bytes: await unpackBody(body) }, entry));
      }
    }
  } catch (error) {
    corruption(error);
    return undefined;
  }
  return records.length === end - from ? records : undefined;
}
