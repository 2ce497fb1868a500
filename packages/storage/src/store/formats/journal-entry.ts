/**
 * A journal record: one entry of the log group key + uint(epoch).
 *
 * | field    | bytes                                                          |
 * |----------|----------------------------------------------------------------|
 * | version  | 1: 2 for a record with an arrival time, otherwise 1            |
 * | position | uint: position of its first event                              |
 * | count    | uint: number of events, at least 1                             |
 * | arrival  | only in version 2: uint Unix milliseconds                      |
 * | body     | see packed-body.ts                                             |
 * | seal     | 4: CRC-32 over log, space, sequence number, then these bytes   |
 */
import { Reader } from "@coppice/crdt";
import { newerFormat } from "../../error.ts";
import { type PackedBody, readPackedBody, writePackedBody } from "./packed-body.ts";
import { checkSeal, decodeSealed, recordWriter, seal } from "../../checksum.ts";

const VERSION = 1;
const VERSION_WITH_ARRIVAL = 2;
/** Bytes of a record beside its body, at most. */
const ENTRY_BYTES = 40;

export interface JournalEntry {
  readonly position: number;
  readonly count: number;
  readonly arrivedAt?: number | undefined;
  readonly body: PackedBody;
}

/** A record with the arrival time of another one. Most have none, and get no such property. */
export function withArrival<Record extends object>(record: Record, from: Pick<JournalEntry, "arrivedAt">): Record {
  return from.arrivedAt === undefined ? record : { ...record, arrivedAt: from.arrivedAt };
}

export function encodeEntry(entry: JournalEntry, log: string, seq: number): Uint8Array {
  const writer = recordWriter(entry.body.bytes.length + ENTRY_BYTES);
  const start = writer.length;
  writer.byte(entry.arrivedAt === undefined ? VERSION : VERSION_WITH_ARRIVAL);
  writer.uint(entry.position);
  writer.uint(entry.count);
  if (entry.arrivedAt !== undefined) writer.uint(entry.arrivedAt);
  writePackedBody(writer, entry.body);
  return seal(writer, `${log} ${seq}`, start);
}

/** The position behind the last event of a whole entry. */
export function endOfEntry(bytes: Uint8Array): number {
  const reader = new Reader(bytes, 1);
  return reader.uint() + reader.uint();
}

/** Throws `CORRUPT`, or `UNSUPPORTED_FORMAT` for a whole record that this build or runtime cannot read. */
export function decodeEntry(bytes: Uint8Array, log: string, seq: number): JournalEntry {
  const end = checkSeal(bytes, `${log} ${seq}`);
  if (bytes[0] !== VERSION && bytes[0] !== VERSION_WITH_ARRIVAL) {
    throw newerFormat("a journal record", bytes[0]);
  }
  return decodeSealed(() => {
    const reader = new Reader(bytes, 1, end);
    const [position, count] = [reader.uint(), reader.uint()];
    const arrivedAt = bytes[0] === VERSION ? undefined : reader.uint();
    return { position, count, arrivedAt, body: readPackedBody(reader) };
  });
}
