import type { LogEntry } from "../backend.ts";
import type { GroupId } from "../group-id.ts";
import { bodyOf, corruption, type GroupReading, readEntry } from "./group-reader.ts";
import { decodeApart, type GroupRecord, slotOf } from "./formats/group-record.ts";
import { withArrival } from "./formats/journal-entry.ts";
import { type WriteState, appendTo } from "./write-state.ts";
import type { CatalogueRow, JournalRecord, StoredGroup } from "./storage-types.ts";
import { type PackedBody, unpackBody } from "./formats/packed-body.ts";
import type { StoreEngine } from "./store-engine.ts";
import { apartKey, journalLog } from "./formats/store-keys.ts";

/** A reading as `load` returns it. */
export async function storedGroup(record: GroupRecord, reading: GroupReading): Promise<StoredGroup> {
  const { state, body, entries, damage, journalEnd } = reading;
  const { id, epoch } = record;
  const records = [];
  for (const entry of entries) {
    const { position, count } = entry;
    records.push(withArrival({ id, epoch, position, count, bytes: await unpackBody(entry.body) }, entry));
  }
  const snapshot = body && record.snapshot(await unpackBody(body));
  return {
    row: record,
    snapshot,
    records,
    nextPosition: state.nextPosition,
    damage,
    ...(journalEnd && { journalEnd }),
  };
}

/** A group of which nothing is damaged, compressed or apart; undefined for others. Moves `state` to the journal's end. */
export function smallGroup(
  id: GroupId,
  row: GroupRecord,
  state: WriteState,
  log: string,
  tail: readonly LogEntry[],
): StoredGroup | undefined {
  const body = row.body();
  if (row.generation > 0 && body?.codec !== 0) return undefined;
  const records: JournalRecord[] = [];
  for (const { seq, value } of tail) {
    const entry = readEntry(value, log, seq, state);
    if (typeof entry === "string" || entry.body.codec !== 0) return undefined;
    const { position, count } = entry;
    records.push(withArrival({ id, epoch: row.epoch, position, count, bytes: entry.body.bytes }, entry));
    appendTo(state, position, count, value.length);
  }
  return { row, snapshot: body && row.snapshot(body.bytes), records, nextPosition: state.nextPosition, damage: [] };
}

/** What there is of a deleted group. */
export function tombstone(row: CatalogueRow): StoredGroup {
  return { row, snapshot: undefined, records: [], nextPosition: row.journalPosition, damage: [] };
}

export function isAlive({ row }: StoredGroup): boolean {
  return row.epoch % 2 === 1;
}

/**
 * What is stored of a group without a journal behind its newest snapshot; undefined for others, and when the snapshot is
 * not whole. The journals must be known.
 */
export function wholeGroup(
  engine: StoreEngine,
  record: GroupRecord,
): StoredGroup | Promise<StoredGroup | undefined> | undefined {
  if (recordHasJournalTail(engine, record)) return undefined;
  if (record.generation === 0) return groupOf(record, undefined);
  const body = record.body();
  // Most bodies are small, and a promise for each would cost more than reading it.
  return body?.codec === 0 ? groupOf(record, body.bytes) : unpacked(engine, record);
}

/** A group as of its newest snapshot; undefined when that is damaged, or stored in parts. */
export async function unpacked(engine: StoreEngine, record: GroupRecord): Promise<StoredGroup | undefined> {
  try {
    const body = record.body() ?? (await readApart(engine, record));
    return body && groupOf(record, await unpackBody(body));
  } catch (error) {
    corruption(error);
    return undefined;
  }
}

/** The body of a record, when it lies apart. Throws `CORRUPT`. */
export async function readApart(engine: StoreEngine, record: GroupRecord): Promise<PackedBody | undefined> {
  const { key, epoch, generation } = record;
  const slot = slotOf(generation);
  const bytes = await engine.get(apartKey(key, epoch, slot));
  const apart = bytes && decodeApart(bytes, key, { epoch, slot });
  return apart?.generation === generation ? await bodyOf(engine, apart) : undefined;
}

function groupOf(record: GroupRecord, body: Uint8Array | undefined): StoredGroup {
  const snapshot = body && record.snapshot(body);
  return { row: record, snapshot, records: [], nextPosition: record.journalPosition, damage: [] };
}

/** Whether the journal goes on behind a record, once the journals are known. */
export function recordHasJournalTail(engine: StoreEngine, { key, epoch, seq }: GroupRecord): boolean {
  return engine.journals.last(journalLog(key, epoch)) >= seq;
}

/** A group, or its load under way. */
export type Found = StoredGroup | Promise<StoredGroup | undefined>;

/** A page of the groups, once all are loaded; none when there are none. */
export async function* settled(found: readonly Found[], deleted: boolean): AsyncGenerator<readonly StoredGroup[]> {
  await Promise.all(found.filter((item) => item instanceof Promise));
  const groups: StoredGroup[] = [];
  for (const item of found) {
    const group = item instanceof Promise ? await item : item;
    if (group !== undefined && (deleted || isAlive(group))) groups.push(group);
  }
  if (groups.length > 0) yield groups;
}
