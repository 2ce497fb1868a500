/**
 * A group's record: its catalogue row and its snapshot in one. Every group has two, in the slots 0 and 1 (the value
 * under `c` + group key + slot). The snapshot of generation n is in slot n mod 2, so that writing one replaces the older
 * of the two and leaves the newer one alone.
 *
 * | field      | bytes                                                                                   |
 * |------------|-----------------------------------------------------------------------------------------|
 * | version    | 1: 1, or 2 with a body in parts                                                         |
 * | flags      | 1: bit 0 degraded, bit 1 the body lies apart, bit 2 the journal leads to this snapshot  |
 * | epoch      | 4                                                                                       |
 * | generation | 4: number of the snapshot within its epoch, from 1 on; 0: there is none, and no body    |
 * | sequence   | 6: number of the first journal record at or behind the position                         |
 * | taken at   | 6: Unix ms                                                                              |
 * | position   | uint: events of the journal that the body holds                                         |
 * | parts      | version 2 only: uint id, uint bytes of the body, uint bytes of all parts as stored      |
 * | facts      | see group-meta.ts                                                                       |
 * | body       | bytes of packed body (packed-body.ts), none with generation 0; apart: uint, the bytes   |
 * |            | of the record there                                                                     |
 * | history    | see group-meta.ts                                                                       |
 * | seal       | 4: CRC-32 over group key, then these bytes; see checksum.ts                               |
 *
 * Numbers of fixed width are little-endian. A body of more than {@link INLINE_BYTES_MAX} bytes lies apart, so that
 * listing groups does not read it: in the same record once more, with its body, under `s` + group key + uint(epoch) +
 * slot; the seal of that one is over `s`, group key, then its bytes. Of a body in parts (snapshot-parts.ts) that
 * record has no bytes, and serves to rebuild the other. Later versions keep version and seal where they are.
 */
import { type Actor, type HybridTime, Reader, VersionVector } from "@coppice/crdt";
import { StorageError, newerFormat } from "../../error.ts";
import { decodeGroupKey, type GroupId } from "../../group-id.ts";
import { getInt32, putUint32 } from "../../little-endian.ts";
import { type History, type Meta, readFacts, readHistory, writeFacts, writeHistory } from "./group-meta.ts";
import type { CatalogueRow, Digest, GroupSnapshot, JournalEnd } from "../storage-types.ts";
import { type PackedBody, packedBytes, readPackedBody, writePackedBody } from "./packed-body.ts";
import { decodeSealed, isSealed, NO_SEAL, placeSeed, recordWriter, SEAL_BYTES, writeSeal } from "../../checksum.ts";
import type { Slot } from "./store-keys.ts";

/** Packed bodies of more bytes than this lie apart. */
export const INLINE_BYTES_MAX = 512;
/** Highest epoch, and highest generation. */
export const EPOCH_MAX: number = 2 ** 32 - 1;

const VERSION = 1;
const VERSION_PARTS = 2;
const DEGRADED = 1;
const APART = 2;
const FOLLOWS_JOURNAL = 4;
const EPOCH_AT = 2;
const GENERATION_AT = 6;
const SEQ_AT = 10;
const TAKEN_AT = 16;
const HEAD_BYTES = 22;
const RECORD_BYTES_MIN = HEAD_BYTES + 14 + SEAL_BYTES;

/** What a record says of a body that is stored in parts. */
export interface Parts {
  readonly id: number;
  readonly bodyBytes: number;
  readonly storedBytes: number;
}

/** A point in a group's journal at which a snapshot was taken. */
export interface Mark {
  /** Number of the snapshot within its epoch, from 1 on; 0 where there is none. */
  readonly generation: number;
  readonly position: number;
  readonly seq: number;
  readonly isApart: boolean;
  readonly parts: Parts | undefined;
  /** See `GroupSnapshot.followsJournal`. Release 0.6.0 ignores this flag, and never sets it. */
  readonly followsJournal: boolean;
}

/** The journal's start: what a group has of which no snapshot was taken. */
export const NO_MARK: Mark = {
  generation: 0,
  position: 0,
  seq: 0,
  isApart: false,
  parts: undefined,
  followsJournal: false,
};

/** What of a record is known only when it is written. */
export interface RecordHead {
  readonly generation: number;
  readonly seq: number;
  readonly takenAt: number;
  readonly isDegraded: boolean;
  readonly followsJournal?: boolean;
}

/** Generation, sequence and time, while they are not known. */
const OPEN = new Uint8Array(HEAD_BYTES - GENERATION_AT);
const NO_VECTOR = new VersionVector();
const NO_DIGEST: Digest = [0, 0];
const NO_ACTORS: readonly Actor[] = [];

/** Bytes of a record beside its body and its vector; more only makes the buffer grow. */
const RECORD_BYTES = 128;
const VECTOR_ENTRY_BYTES = 40;

/** A record for {@link finishRecord} to finish. `body`: its packed bytes, or how many bytes lie apart. */
export function draftRecord(
  place: { readonly epoch: number; readonly position: number; readonly parts?: Parts | undefined },
  meta: Meta,
  body: PackedBody | number | undefined,
): Uint8Array {
  const bodyBytes = typeof body === "object" ? body.bytes.length : 0;
  const writer = recordWriter(RECORD_BYTES + VECTOR_ENTRY_BYTES * meta.vector.size + bodyBytes);
  const start = writer.length;
  const { parts } = place;
  writer.byte(parts === undefined ? VERSION : VERSION_PARTS);
  writer.byte(typeof body === "number" ? APART : 0);
  writer.uint32(place.epoch);
  writer.raw(OPEN);
  writer.uint(place.position);
  if (parts !== undefined) for (const value of [parts.id, parts.bodyBytes, parts.storedBytes]) writer.uint(value);
  writeFacts(writer, meta);
  if (typeof body === "number" || body === undefined) writer.uint(body ?? 0);
  else {
    writer.uint(packedBytes(body));
    writePackedBody(writer, body);
  }
  writeHistory(writer, meta);
  writer.uint32(NO_SEAL);
  return writer.peek(start);
}

/** Fills in what was left open, and seals the record. */
export function finishRecord(record: Uint8Array, fields: RecordHead, seed: number): void {
  const flags = (fields.isDegraded ? DEGRADED : 0) | (fields.followsJournal === true ? FOLLOWS_JOURNAL : 0);
  record[1] = ((record[1] as number) & APART) | flags;
  putUint32(record, GENERATION_AT, fields.generation);
  putUint48(record, SEQ_AT, fields.seq);
  putUint48(record, TAKEN_AT, fields.takenAt);
  writeSeal(record, seed);
}

/** The record of a group of which no snapshot is known: without a body, its journal begins at `seq`. */
export function emptyRecord(
  seed: number,
  about: { readonly epoch: number; readonly type: string; readonly time: HybridTime },
  journal: { readonly seq: number; readonly isDegraded: boolean },
): Uint8Array {
  // Its digest is no group's, so peers send all they have.
  const meta = { type: about.type, time: about.time, digest: NO_DIGEST, vector: NO_VECTOR, frontier: NO_ACTORS };
  const record = draftRecord({ epoch: about.epoch, position: 0 }, meta, undefined);
  finishRecord(record, { generation: 0, seq: journal.seq, takenAt: 0, isDegraded: journal.isDegraded }, seed);
  return record;
}

/** A copy of a record with another flag. */
export function withDegraded(record: Uint8Array, key: string, isDegraded: boolean): Uint8Array {
  const copy = Uint8Array.from(record);
  copy[1] = ((copy[1] as number) & ~DEGRADED) | (isDegraded ? DEGRADED : 0);
  writeSeal(copy, recordSeed(key));
  return copy;
}

/** The record for a snapshot that lies apart. */
export function recordOfApart(apart: GroupRecord): GroupRecord {
  const { key, bytes, epoch, journalPosition: position, generation, snapshotAt: takenAt } = apart;
  const record = draftRecord({ epoch, position, parts: apart.parts }, apart, bytes.length);
  finishRecord(record, { generation, seq: apart.seq, takenAt, isDegraded: false }, recordSeed(key));
  return new GroupRecord(key, record);
}

/** Throws `CORRUPT` for what is not whole or not in its place, `UNSUPPORTED_FORMAT` for what is of a newer version. */
export function decodeRecord(bytes: Uint8Array, key: string, slot: Slot): GroupRecord {
  const fault = recordFault(bytes, slot, recordSeed(key));
  if (fault !== undefined) throw new StorageError("CORRUPT", fault);
  return decodeSealed(() => new GroupRecord(key, bytes));
}

/** The same for a record with a body that lies apart. */
export function decodeApart(bytes: Uint8Array, key: string, place: { epoch: number; slot: Slot }): GroupRecord {
  const fault = recordFault(bytes, place.slot, apartSeed(key));
  if (fault !== undefined) throw new StorageError("CORRUPT", fault);
  const record = decodeSealed(() => new GroupRecord(key, bytes));
  if (record.epoch === place.epoch && record.generation > 0 && !record.isApart) return record;
  throw new StorageError("CORRUPT", `it is of epoch ${record.epoch} and generation ${record.generation}`);
}

/** What the seal of a group's records starts from. */
export function recordSeed(key: string): number {
  return placeSeed(key);
}

/** The same for the record that holds a body apart. */
export function apartSeed(key: string): number {
  return placeSeed(`s${key}`);
}

/** Stands for an epoch of the group whose records have this seed. */
export function epochHash(seed: number, epoch: number): number {
  return Math.imul(seed, 2 * epoch + 1);
}

/** The slot of a generation. */
export function slotOf(generation: number): Slot {
  return (generation & 1) as Slot;
}

/**
 * Whether a record is whole and in its slot; a string says what is wrong. Throws `UNSUPPORTED_FORMAT` for a whole one
 * of a newer version.
 */
export function recordFault(bytes: Uint8Array, slot: Slot, seed: number): string | undefined {
  if (bytes.length < RECORD_BYTES_MIN) return `only ${bytes.length} bytes`;
  if (!isSealed(bytes, seed)) return "the checksum does not match";
  if (bytes[0] !== VERSION && bytes[0] !== VERSION_PARTS) {
    throw newerFormat("a group's record", bytes[0]);
  }
  const generation = generationOf(bytes);
  return generation > 0 && slotOf(generation) !== slot ? "it belongs into the other slot" : undefined;
}

/** Orders whole records of one group: positive when `a` is newer than `b`. */
export function compareAge(a: Uint8Array, b: Uint8Array): number {
  return epochOf(a) - epochOf(b) || generationOf(a) - generationOf(b);
}

export function epochOf(record: Uint8Array): number {
  return getUint32(record, EPOCH_AT);
}

export function generationOf(record: Uint8Array): number {
  return getUint32(record, GENERATION_AT);
}

/** The mark of a whole record, without reading more of it. */
export function markOf(record: Uint8Array): Mark {
  if (generationOf(record) === 0 && getUint48(record, SEQ_AT) === 0) return NO_MARK;
  const isApart = ((record[1] as number) & APART) !== 0;
  const reader = new Reader(record, HEAD_BYTES);
  const position = reader.uint();
  const parts = readParts(record, reader);
  const followsJournal = ((record[1] as number) & FOLLOWS_JOURNAL) !== 0;
  return { generation: generationOf(record), position, seq: getUint48(record, SEQ_AT), isApart, parts, followsJournal };
}

function readParts(record: Uint8Array, reader: Reader): Parts | undefined {
  if (record[0] !== VERSION_PARTS) return undefined;
  return { id: reader.uint(), bodyBytes: reader.uint(), storedBytes: reader.uint() };
}

/** A whole record, as a row of the catalogue; what costs most is decoded when it is asked for. */
export class GroupRecord implements CatalogueRow {
  declare readonly key: string;
  declare bytes: Uint8Array;
  declare readonly epoch: number;
  declare readonly type: string;
  declare readonly time: HybridTime;
  declare readonly digest: Digest;
  readonly snapshotBytes: number;
  declare readonly snapshotAt: number;
  declare readonly journalPosition: number;
  declare readonly degraded: boolean;
  isJournalled?: boolean;
  declare journalEnd?: JournalEnd | undefined;
  declare readonly generation: number;
  declare readonly seq: number;
  declare readonly isApart: boolean;
  declare readonly parts: Parts | undefined;
  readonly #bodyAt: number;
  readonly #historyAt: number;
  #id: GroupId | undefined;
  #history: History | undefined;

  /** @param bytes for which {@link recordFault} finds nothing */
  constructor(key: string, bytes: Uint8Array) {
    const reader = new Reader(bytes, HEAD_BYTES, bytes.length - SEAL_BYTES);
    this.key = key;
    this.bytes = bytes;
    this.epoch = epochOf(bytes);
    this.generation = generationOf(bytes);
    this.seq = getUint48(bytes, SEQ_AT);
    this.degraded = ((bytes[1] as number) & DEGRADED) !== 0;
    this.isApart = ((bytes[1] as number) & APART) !== 0;
    this.snapshotAt = getUint48(bytes, TAKEN_AT);
    this.journalPosition = reader.uint();
    this.parts = readParts(bytes, reader);
    const { type, time, digest } = readFacts(reader);
    this.type = type;
    this.time = time;
    this.digest = digest;
    const bodyBytes = reader.uint();
    this.#bodyAt = reader.at;
    this.#historyAt = this.isApart ? reader.at : reader.at + bodyBytes;
    if (this.isApart) this.snapshotBytes = bodyBytes + (this.parts?.storedBytes ?? 0);
    else this.snapshotBytes = this.generation === 0 ? 0 : bytes.length;
  }

  get id(): GroupId {
    return (this.#id ??= decodeGroupKey(this.key));
  }

  get history(): Uint8Array {
    return this.bytes.subarray(this.#historyAt, this.bytes.length - SEAL_BYTES);
  }

  get vector(): VersionVector {
    return (this.#history ??= this.#readHistory()).vector;
  }

  get frontier(): readonly Actor[] {
    return (this.#history ??= this.#readHistory()).frontier;
  }

  /** The snapshot's body; undefined when it lies apart or in parts, and when there is none. */
  body(): PackedBody | undefined {
    if (this.isApart || this.parts !== undefined || this.generation === 0) return undefined;
    return decodeSealed(() => readPackedBody(new Reader(this.bytes, this.#bodyAt, this.#historyAt)));
  }

  /** The snapshot of which `body` is the unpacked body. It shares nothing with the row but bytes. */
  snapshot(body: Uint8Array): GroupSnapshot {
    const { id, type, epoch, time, digest, journalPosition } = this;
    const { vector, frontier } = this.#readHistory();
    return { id, type, epoch, vector, frontier, time, digest, journalPosition, body };
  }

  #readHistory(): History {
    return decodeSealed(() => {
      const reader = new Reader(this.bytes, this.#historyAt, this.bytes.length - SEAL_BYTES);
      const history = readHistory(reader);
      reader.done();
      return history;
    });
  }
}

function putUint48(bytes: Uint8Array, at: number, value: number): void {
  putUint32(bytes, at, value >>> 0);
  const high = Math.floor(value / 2 ** 32);
  bytes[at + 4] = high & 255;
  bytes[at + 5] = (high >>> 8) & 255;
}

function getUint32(bytes: Uint8Array, at: number): number {
  return getInt32(bytes, at) >>> 0;
}

function getUint48(bytes: Uint8Array, at: number): number {
  const high = (bytes[at + 4] as number) | ((bytes[at + 5] as number) << 8);
  // The product would make a boxed number even of a small one.
  return high === 0 ? getUint32(bytes, at) : getUint32(bytes, at) + high * 2 ** 32;
}
