// Reads a group's history: its stored chapters, followed by the two snapshots and the journal of the present.
import { unixMs } from "@coppice/crdt";
import type { StorageBackend } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { encodeGroupId, type GroupId } from "../../group-id.ts";
import {
  type PieceRecord,
  type Summary,
  decodePiece,
  leadsTo,
  pieceKey,
  readSummary,
  summaryKey,
} from "../formats/chapter.ts";
import { GroupRecord, decodeApart, decodeRecord, markOf, slotOf } from "../formats/group-record.ts";
import { unpackBody } from "../formats/packed-body.ts";
import { SUMMARY_SPACE } from "../formats/store-keys.ts";
import { partKeys, joinParts } from "../parts/snapshot-parts.ts";
import { readSlots, wholeRecords } from "../record-slots.ts";
import type { GroupHistory, GroupSnapshot } from "../storage-types.ts";
import type { StoreEngine } from "../store-engine.ts";
import { type WriterEnvironment, required } from "./chapter-writer.ts";

/** A backup has a group in one block, which is in memory as a whole. So it takes events up to this size, or four states. */
const BACKUP_BYTES = 16 << 20;

type Facts = "type" | "epoch" | "isAfterGap" | "isThinned" | "nextEpoch" | "endedAt" | "baseTime" | "takenAt";

/** @internal For the other packages of this project. */
export interface Chapter extends Readonly<Pick<Summary, Facts | "earliest" | "latest" | "addedAt" | "baseGeneration">> {
  /** Whether it is one of the two snapshots of the present. */
  readonly isPresent: boolean;
  /** Undefined for the empty state. Both methods reject with `CORRUPT` if the chapter is damaged, or was removed meanwhile. */
  base(): Promise<GroupSnapshot | undefined>;
  records(): Promise<readonly PieceRecord[]>;
}

/** A living group, with the two records that its snapshots are from. */
export interface Present {
  readonly history: GroupHistory;
  readonly newest: GroupRecord;
  readonly other: Uint8Array | undefined;
}

async function summariesOf(backend: StorageBackend, group: string): Promise<Summary[]> {
  const summaries: Summary[] = [];
  for await (const page of backend.scan({ prefix: SUMMARY_SPACE + group })) {
    for (const { key, value } of page) {
      const summary = readSummary(key, value);
      // Without the chapter before it, the next one follows a gap.
      const isAfterHole = summary !== undefined && summaries.at(-1)?.number !== summary.number - 1;
      if (summary?.hasBase === true) summaries.push(isAfterHole ? { ...summary, isAfterGap: true } : summary);
    }
  }
  return summaries;
}

/** The chapters of a group, the oldest first, and its stored epoch. Chapters only grow, so they are read after the present. */
export async function readChapters(
  environment: Pick<WriterEnvironment, "engine" | "timesOf" | "now">,
  id: GroupId,
  readPresent: () => Promise<Present | undefined>,
): Promise<{ readonly chapters: readonly Chapter[]; readonly epoch: number }> {
  const { engine } = environment;
  const key = encodeGroupId(id);
  const storedEpoch = async (): Promise<number> => {
    const [slots] = await readSlots(engine, [key]);
    return (slots && wholeRecords(slots))?.newest.epoch ?? 0;
  };
  for (;;) {
    const epoch = await storedEpoch();
    const present = await readPresent();
    let summaries = await summariesOf(engine.backend, key);
    if (epoch !== (await storedEpoch())) continue;
    const spans = present === undefined ? [] : spansOf(present);
    const [first] = spans;
    if (first === undefined) return { chapters: summaries.map((summary) => stored(engine, key, summary)), epoch };
    const mark = markOf(first.record.bytes);
    summaries = summaries.filter((each) => each.epoch !== epoch || each.baseGeneration < mark.generation);
    const end = first.records[0]?.position ?? mark.position;
    const chapters = summaries.map((summary) =>
      stored(engine, key, summary, summary.epoch === epoch ? end : undefined),
    );
    for (const span of spans) {
      const follows =
        span === first ? leadsTo(summaries.at(-1), epoch, mark) : markOf(span.record.bytes).followsJournal;
      chapters.push(live(environment, span, !follows));
    }
    return { chapters, epoch };
  }
}

/** One of the present snapshots, and the journal up to the next. */
interface Span {
  readonly record: GroupRecord;
  readonly snapshot: GroupSnapshot | undefined;
  readonly records: readonly PieceRecord[];
}

function spansOf({ history, newest, other }: Present): Span[] {
  const isEarlier = ({ position, count }: PieceRecord): boolean => position + count <= newest.journalPosition;
  const [earlier, own] = [history.records.filter(isEarlier), history.records.filter((each) => !isEarlier(each))];
  const last = { record: newest, snapshot: history.newest, records: own };
  // Such a record only says where a damaged journal begins.
  if (newest.generation === 0) return newest.seq === 0 ? [last] : [];
  const record = other && new GroupRecord(newest.key, other);
  const isWhole = record?.generation === 0 ? earlier[0]?.position === 0 : history.older !== undefined;
  return record !== undefined && isWhole ? [{ record, snapshot: history.older, records: earlier }, last] : [last];
}

function live(
  { timesOf, now }: Pick<WriterEnvironment, "timesOf" | "now">,
  { record, snapshot, records }: Span,
  isAfterGap: boolean,
): Chapter {
  const times = records.map(timesOf);
  return {
    type: record.type,
    epoch: record.epoch,
    isAfterGap,
    isThinned: false,
    nextEpoch: 0,
    endedAt: 0,
    baseGeneration: record.generation,
    baseTime: snapshot === undefined ? 0 : unixMs(snapshot.time),
    takenAt: record.snapshotAt,
    earliest: times.reduce((least, [time]) => Math.min(least || time, time), 0),
    latest: times.reduce((most, [, time]) => Math.max(most, time), 0),
    addedAt: now,
    isPresent: true,
    base: async () => snapshot,
    records: async () => records,
  };
}

/** @param end of a living epoch: the position from which the present has the events, too */
function stored({ backend }: StoreEngine, group: string, summary: Summary, end?: number): Chapter {
  const keyOf = (index: number): string => pieceKey(group, summary, index);
  const { epoch, baseGeneration } = summary;
  const base = async (): Promise<GroupSnapshot | undefined> => {
    if (baseGeneration === 0) return undefined;
    const [bytes, slot] = [required(await backend.get(keyOf(0))), slotOf(baseGeneration)];
    const record = summary.isApart ? decodeApart(bytes, group, { epoch, slot }) : decodeRecord(bytes, group, slot);
    if (record.epoch !== epoch || record.generation !== baseGeneration) required(undefined);
    const [body, { parts }] = [record.body(), record];
    if (parts === undefined) return body && record.snapshot(await unpackBody(body));
    const places = new Map(partKeys(record, parts).map((key, index) => [key, keyOf(index + 1)]));
    const getMany = (keys: readonly string[]): Promise<(Uint8Array | undefined)[]> =>
      backend.getMany(keys.map((key) => places.get(key) as string));
    return record.snapshot(await joinParts({ getMany }, record, parts));
  };
  const records = async (): Promise<PieceRecord[]> => {
    const keys = Array.from({ length: summary.pieces - summary.basePieces }, (_, at) => keyOf(summary.basePieces + at));
    const pieces: PieceRecord[][] = [];
    for (const [at, value] of (await backend.getMany(keys)).entries())
      pieces.push(await decodePiece(required(value), keys[at] as string, epoch));
    return pieces.flat().filter(({ position }) => position < (end ?? Infinity));
  };
  // An end that was noted for a commit which then failed is none.
  return { ...summary, ...(end !== undefined && { nextEpoch: 0, endedAt: 0 }), isPresent: false, base, records };
}

/** The keys of those groups that have chapters. */
export async function haveChapters(engine: StoreEngine, groups: readonly { key: string }[]): Promise<Set<string>> {
  const places = groups.map(({ key }) => summaryKey(key));
  const values = await engine.backend.getMany(places, "absent");
  return new Set(groups.flatMap(({ key }, at) => (values[at] === undefined ? [] : [key])));
}

/** For a backup: lets a group's history begin with the earliest chapter from which its events lead on without a gap. */
export async function withChapters(engine: StoreEngine, history: GroupHistory): Promise<GroupHistory> {
  const { meta, older, newest } = history;
  if (newest?.followsJournal !== true || older?.followsJournal !== true) return history;
  const [key, bytesMax] = [encodeGroupId(meta.id), Math.max(BACKUP_BYTES, 4 * newest.body.length)];
  const pieces: (readonly PieceRecord[])[] = [history.records];
  let start = history.records[0]?.position ?? older.journalPosition;
  let [first, bytes] = [undefined as Chapter | undefined, 0];
  try {
    for (const summary of (await summariesOf(engine.backend, key)).toReversed()) {
      if (summary.epoch > meta.epoch) continue;
      if (summary.epoch < meta.epoch || first?.isAfterGap === true || bytes > bytesMax) break;
      const chapter = stored(engine, key, summary, start);
      const records = await chapter.records();
      const last = records.at(-1);
      if (last === undefined && !summary.isThinned && !summary.isAfterGap) continue;
      if (last === undefined || last.position + last.count !== start) break;
      pieces.push(records);
      bytes += records.reduce((sum, record) => sum + record.bytes.length, 0);
      [first, start] = [chapter, (records[0] as PieceRecord).position];
    }
    if (first === undefined) return history;
    const records = pieces
      .toReversed()
      .flatMap((piece) => piece.map((each) => ({ ...each, id: meta.id, epoch: meta.epoch })));
    return { ...history, older: await first.base(), records };
  } catch (error) {
    if (error instanceof StorageError && error.code === "CORRUPT") return history;
    throw error;
  }
}
