/**
 * What a group is at the end of its journal, under `e` + group key, so that a start need not replay the journal to learn
 * it. Only groups whose snapshot lies apart have one.
 *
 * | field    | bytes                                                                                  |
 * |----------|----------------------------------------------------------------------------------------|
 * | version  | 1: 1                                                                                   |
 * | sequence | uint: number of the last journal record                                                |
 * | position | uint: behind its last event                                                            |
 * | bytes    | uint: of the journal since the snapshot                                                |
 * | facts    | see group-meta.ts                                                                      |
 * | history  | see group-meta.ts; the vector has only the entries that differ from the snapshot's     |
 * | seal     | 4: CRC-32 over the key and what identifies the snapshot, then these bytes              |
 *
 * Released versions neither update nor remove this record. The seal ties it to one snapshot and the sequence number to one
 * length of the journal, so an outdated record is ignored, as a damaged one is. A journal that has lost records gives their
 * numbers to new ones, so the next append removes an end that lies beyond the journal.
 */
import { Reader, VersionVector, Writer } from "@coppice/crdt";
import type { Op } from "../../backend.ts";
import { orDamaged } from "../../error.ts";
import { checkSeal, decodeSealed, seal } from "../../checksum.ts";
import { readFacts, readHistory, writeFacts, writeHistory } from "../formats/group-meta.ts";
import { decodeRecord, type GroupRecord, slotOf } from "../formats/group-record.ts";
import { END_SPACE, journalLog, recordKey } from "../formats/store-keys.ts";
import type { PackedEnd } from "../pack-commit.ts";
import type { JournalEnd } from "../storage-types.ts";
import type { StoreEngine } from "../store-engine.ts";
import { hasJournalTail } from "../write-state.ts";

const VERSION = 1;

function placeOf({ key, digest, snapshotAt, seq, degraded }: GroupRecord): string {
  return [END_SPACE + key, digest, snapshotAt, seq, degraded].join();
}

/** The write that stores an end. There is none for an end that the journal has passed, or that follows an unwritten snapshot. */
export async function putJournalEnd(engine: StoreEngine, { key, state, end }: PackedEnd): Promise<Op[]> {
  const { isApart, generation } = state.newest;
  if (state.epoch !== end.epoch || state.nextPosition !== end.position || !isApart || !hasJournalTail(state)) return [];
  const bytes = await engine.get(recordKey(key, slotOf(generation)));
  const record = bytes && orDamaged(() => decodeRecord(bytes, key, slotOf(generation)));
  if (record?.generation !== generation || record.epoch !== end.epoch) return [];
  state.hasStaleEnd &&= false;
  const writer = new Writer();
  writer.byte(VERSION);
  for (const number of [state.nextSeq - 1, end.position, end.journalBytes]) writer.uint(number);
  writeFacts(writer, end);
  const vector = new VersionVector([...end.vector].filter(([actor, seq]) => !record.vector.covers(actor, seq)));
  writeHistory(writer, { vector, frontier: end.frontier });
  return [{ op: "put", key: END_SPACE + key, value: seal(writer, placeOf(record)) }];
}

/** The end that was last stored behind a snapshot, with the number of the journal record that it follows. */
export async function readJournalEnd(
  engine: StoreEngine,
  record: GroupRecord,
): Promise<{ readonly seq: number; readonly end: JournalEnd } | undefined> {
  const { key, id, epoch } = record;
  const bytes = await engine.get(END_SPACE + key);
  const found = bytes && orDamaged(() => decodeEnd(bytes, placeOf(record)));
  if (found === undefined) return undefined;
  const { seq, ...end } = found;
  end.vector.merge(record.vector);
  return { seq, end: { id, epoch, ...end } };
}

/** The stored end, if the journal still ends there. */
export async function currentJournalEnd(engine: StoreEngine, record: GroupRecord): Promise<JournalEnd | undefined> {
  const stored = await readJournalEnd(engine, record);
  return stored?.seq === engine.journals.last(journalLog(record.key, record.epoch)) ? stored?.end : undefined;
}

/** Undefined for a record of a newer version. Throws `CORRUPT`. */
export function decodeEnd(
  bytes: Uint8Array,
  place: string,
): (Omit<JournalEnd, "id" | "epoch"> & { seq: number }) | undefined {
  return decodeSealed(() => {
    const reader = new Reader(bytes, 0, checkSeal(bytes, place));
    if (reader.byte() !== VERSION) return undefined;
    const numbers = { seq: reader.uint(), position: reader.uint(), journalBytes: reader.uint() };
    return { ...numbers, ...readFacts(reader), ...readHistory(reader) };
  });
}
