// Copies the journal records and snapshots that a commit is about to remove into the chapters of their groups.
import { unixMs } from "@coppice/crdt";
import type { Codec } from "#platform";
import type { LogEntry, Op } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import {
  type PieceRecord,
  type Summary,
  encodePiece,
  encodeSummary,
  leadsTo,
  pieceKey,
  readSummary,
  summaryKey,
} from "../formats/chapter.ts";
import { type Mark, decodeRecord, slotOf } from "../formats/group-record.ts";
import { decodeEntry } from "../formats/journal-entry.ts";
import { unpackBody } from "../formats/packed-body.ts";
import { apartKey, journalLog, recordKey } from "../formats/store-keys.ts";
import { storedParts } from "../parts/snapshot-parts.ts";
import { SHORT_LOG_MAX, type StoreEngine } from "../store-engine.ts";
import type { WriteState } from "../write-state.ts";

const PIECE_BYTES = 1 << 20;
export const WRITE_BYTES: number = 4 << 20;
/** A chapter ends once its events take this much, and four times its base. So bases are at most a fifth of the history. */
const EVENT_BYTES_MIN = 2048;
/** A chapter goes as a whole, so it spans a seventh of the time. A larger base is copied only once in the whole time. */
const SMALL_BASE_BYTES = 1 << 20;

/** A group of which a commit replaces the older snapshot, or with `nextEpoch` everything. */
export interface Replaced {
  readonly key: string;
  readonly state: WriteState;
  readonly nextEpoch: number;
  readonly keepMs: number;
}

export interface WriterEnvironment {
  readonly engine: StoreEngine;
  readonly codec: Codec;
  readonly now: number;
  /** The times of the first and the last event of a record, in Unix milliseconds. */
  timesOf(record: PieceRecord): readonly [number, number];
  erase(key: string): Promise<unknown>;
  /** `bytes` is what the operations add to the history. */
  write(ops: readonly Op[], bytes: number): Promise<void>;
}

/**
 * Serves one commit, and writes before it. Each write leaves summaries that describe exactly the stored pieces. If the commit then
 * fails, the history overlaps the present; the next attempt goes on where the summary ends.
 */
export class ChapterWriter {
  readonly #environment: WriterEnvironment;
  #ops: Op[] = [];
  #bytes = 0;
  /** By key; they are encoded when they are written. */
  readonly #summaries = new Map<string, Summary>();
  #writing: Promise<void> = Promise.resolve();

  constructor(environment: WriterEnvironment) {
    this.#environment = environment;
  }

  /** Several calls may be under way, and then share their reads and writes. Rejects with `CORRUPT` for a damaged group. */
  async add(group: Replaced): Promise<void> {
    const { key, state, nextEpoch } = group;
    const { newest, previous } = state;
    const stored = await this.#environment.engine.get(summaryKey(key));
    let last = stored && readSummary(summaryKey(key), stored);
    // Nothing else says which numbers its chapters have.
    if (stored !== undefined && last === undefined) await this.#environment.erase(key);
    if (newest.generation > 0) last = await this.#addSpan(group, last, previous, newest.seq);
    if (nextEpoch === 0) return;
    last = await this.#addSpan(group, last, newest, state.nextSeq);
    if (last?.epoch === state.epoch && last.generation === newest.generation)
      this.#update(key, last, { nextEpoch, endedAt: this.#environment.now });
  }

  /** Adds the journal from a snapshot up to a record, and returns the last chapter. */
  async #addSpan(group: Replaced, former: Summary | undefined, mark: Mark, upto: number): Promise<Summary | undefined> {
    const { key, state } = group;
    // Such a record only says where a damaged journal begins, or that there was none.
    if (mark.generation === 0 && (mark.seq > 0 || upto === 0)) return former;
    const isBegun =
      former?.epoch === state.epoch &&
      former.hasBase &&
      former.generation >= mark.generation &&
      former.generation <= state.newest.generation &&
      former.seq <= state.nextSeq;
    if (isBegun && former.generation > mark.generation) return former;
    const follows = leadsTo(former, state.epoch, mark) && former.generation < mark.generation;
    const goesOn = isBegun || (follows && !this.#isFull(former, group));
    const last = goesOn ? former : await this.#open(group, former, mark, !follows);
    this.#update(key, last, { generation: mark.generation, nextEpoch: 0, endedAt: 0 });
    await this.#addEvents(key, last, upto);
    return last;
  }

  #isFull({ bytes, baseBytes, openedAt }: Summary, { keepMs, nextEpoch }: Replaced): boolean {
    if (nextEpoch > 0) return false;
    const ageMax = baseBytes > SMALL_BASE_BYTES ? keepMs : keepMs / 7;
    return bytes - baseBytes > Math.max(EVENT_BYTES_MIN, 4 * baseBytes) || this.#environment.now - openedAt > ageMax;
  }

  async #open(
    { key, state }: Replaced,
    former: Summary | undefined,
    mark: Mark,
    isAfterGap: boolean,
  ): Promise<Summary> {
    const { engine, now } = this.#environment;
    const [{ epoch }, { generation, seq, isApart, parts }, slot] = [state, mark, slotOf(mark.generation)];
    const keys = isApart ? [recordKey(key, slot), apartKey(key, epoch, slot)] : [recordKey(key, slot)];
    const values = (await engine.getMany(keys)).map(required);
    const record = decodeRecord(values[0] as Uint8Array, key, slot);
    if (record.epoch !== epoch || record.generation !== generation) required(undefined);
    const summary: Summary = {
      type: record.type,
      isAfterGap,
      isThinned: false,
      isApart,
      hasBase: false,
      number: former === undefined ? 0 : former.number + 1,
      epoch,
      nextEpoch: 0,
      endedAt: 0,
      baseGeneration: generation,
      baseTime: generation === 0 ? 0 : unixMs(record.time),
      takenAt: record.snapshotAt,
      generation,
      seq,
      earliest: 0,
      latest: 0,
      openedAt: now,
      addedAt: now,
      basePieces: 0,
      baseBytes: 0,
      pieces: 0,
      bytes: 0,
    };
    if (former !== undefined) this.#summaries.set(summaryKey(key, former.number), former);
    if (generation > 0) await this.#addPiece(key, summary, values.at(-1) as Uint8Array);
    for await (const batch of parts === undefined ? [] : storedParts(engine.backend, { key, epoch }, parts))
      for (const { value } of batch) await this.#addPiece(key, summary, required(value));
    this.#update(key, summary, { hasBase: true, basePieces: summary.pieces, baseBytes: summary.bytes });
    return summary;
  }

  async #addEvents(key: string, summary: Summary, upto: number): Promise<void> {
    const log = journalLog(key, summary.epoch);
    let records: PieceRecord[] = [];
    let [next, bytes] = [summary.seq, 0];
    if (next >= upto) return;
    for await (const page of await this.#journal(log, next, upto)) {
      for (const { seq, value } of page) {
        if (seq !== next++) required(undefined);
        const { position, count, arrivedAt, body } = decodeEntry(value, log, seq);
        const record = { position, count, arrivedAt, bytes: body.codec === 0 ? body.bytes : await unpackBody(body) };
        records.push(record);
        bytes += record.bytes.length;
        if (bytes < PIECE_BYTES && next < upto) continue;
        await this.#addRecords(key, summary, records);
        if (next === upto) return;
        [records, bytes] = [[], 0];
      }
    }
    required(undefined);
  }

  async #journal(log: string, first: number, upto: number): Promise<LogEntry[][] | AsyncIterable<readonly LogEntry[]>> {
    const { logs, backend } = this.#environment.engine;
    return upto - first > SHORT_LOG_MAX
      ? backend.readLog(log, first)
      : await logs.getMany([{ log, first, last: upto - 1 }]);
  }

  async #addRecords(key: string, summary: Summary, records: readonly PieceRecord[]): Promise<void> {
    const place = { key: pieceKey(key, summary, summary.pieces), epoch: summary.epoch };
    const value = await encodePiece(records, place, this.#environment.codec);
    for (const record of records) {
      const [earliest, latest] = this.#environment.timesOf(record);
      summary.earliest = Math.min(summary.earliest || earliest, earliest);
      summary.latest = Math.max(summary.latest, latest);
    }
    summary.seq += records.length;
    await this.#addPiece(key, summary, value);
  }

  #addPiece(key: string, summary: Summary, value: Uint8Array): Promise<void> | undefined {
    const place = pieceKey(key, summary, summary.pieces);
    const bytes = place.length + value.length;
    this.#ops.push({ op: "put", key: place, value });
    this.#bytes += bytes;
    this.#update(key, summary, { pieces: summary.pieces + 1, bytes: summary.bytes + bytes });
    return this.#bytes >= WRITE_BYTES ? this.flush() : undefined;
  }

  #update(key: string, summary: Summary, changes: Partial<Summary>): void {
    Object.assign(summary, changes).addedAt = this.#environment.now;
    this.#summaries.set(summaryKey(key), summary);
  }

  /** After one failed write, all later ones reject without writing. */
  flush(): Promise<void> {
    const ops = this.#ops;
    let bytes = this.#bytes;
    for (const [key, summary] of this.#summaries) {
      const value = encodeSummary(summary, key);
      ops.push({ op: "put", key, value });
      // The summary of a chapter that goes on only replaces itself.
      if (summary.openedAt === this.#environment.now) bytes += key.length + value.length;
    }
    [this.#ops, this.#bytes] = [[], 0];
    this.#summaries.clear();
    if (ops.length > 0) this.#writing = this.#writing.then(() => this.#environment.write(ops, bytes));
    return this.#writing;
  }
}

/** Throws `CORRUPT` for a record that is missing. */
export function required(value: Uint8Array | undefined): Uint8Array {
  if (value === undefined) throw new StorageError("CORRUPT", "a record is missing");
  return value;
}
