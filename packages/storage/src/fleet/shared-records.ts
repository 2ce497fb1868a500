/**
 * The records in the journal of a fleet. Each begins with its version, 1, and ends with a seal (sealed.ts) whose place is
 * the letter below, the group's key and its epoch.
 *
 * | record            | between version and seal                                                       |
 * |-------------------|--------------------------------------------------------------------------------|
 * | entry (`e`)       | uint number of events, then runs as in a `JournalRecord`                       |
 * | snapshot meta (`m`) | facts and history (group-meta.ts)                                            |
 * | snapshot body (`b`) | 1 whether it has `EarlierEvents`; if so their vector and bytes; a packed body |
 * |                   | (packed-body.ts), never with zstd, which an older Node.js cannot read          |
 */
import { Reader, VersionVector, type Writer } from "@coppice/crdt";
import { CODEC_DEFLATE } from "#platform";
import { StorageError } from "../error.ts";
import { decodeGroupKey } from "../group-id.ts";
import { checkSeal, decodeSealed, recordWriter, seal } from "../checksum.ts";
import { readFacts, readHistory, writeFacts, writeHistory } from "../store/formats/group-meta.ts";
import { packBody, readPackedBody, unpackBody, writePackedBody } from "../store/formats/packed-body.ts";
import type { GroupMeta, GroupSnapshot, JournalRecord } from "../store/storage-types.ts";
import type { SharedRow, SharedSnapshot } from "./shared-journal.ts";

const VERSION = 1;

type Place = Pick<SharedRow, "key" | "epoch">;
type Runs = Pick<JournalRecord, "count" | "bytes">;

export function encodeSharedEntry(place: Place, { count, bytes }: Runs): Uint8Array {
  return encode("e", place, bytes.length, (writer) => {
    writer.uint(count);
    writer.raw(bytes);
  });
}

/** Throws `CORRUPT` or `UNSUPPORTED_FORMAT`. */
export function decodeSharedEntry(place: Place, entry: Uint8Array): Runs {
  return decode("e", place, entry, (reader) => ({ count: reader.uint(), bytes: reader.raw(reader.left) }));
}

export async function encodeSharedSnapshot(
  key: string,
  snapshot: Omit<GroupSnapshot, "journalPosition">,
): Promise<SharedSnapshot> {
  const place = { key, epoch: snapshot.epoch };
  const { earlier } = snapshot;
  const earlierBytes = earlier === undefined ? 0 : earlier.bytes.length + 24 * earlier.vector.size + 16;
  const packed = await packBody(snapshot.body, CODEC_DEFLATE);
  return {
    meta: encode("m", place, 64 + snapshot.type.length + 40 * snapshot.vector.size, (writer) => {
      writeFacts(writer, snapshot);
      writeHistory(writer, snapshot);
    }),
    body: encode("b", place, packed.bytes.length + earlierBytes, (writer) => {
      writer.byte(earlier === undefined ? 0 : 1);
      earlier?.vector.encode(writer);
      if (earlier !== undefined) writer.bytes(earlier.bytes);
      writePackedBody(writer, packed);
    }),
  };
}

/** Throws `CORRUPT` or `UNSUPPORTED_FORMAT`. */
export function decodeSharedMeta(place: Place, meta: Uint8Array): GroupMeta {
  return decode("m", place, meta, (reader) => ({
    id: decodeGroupKey(place.key),
    epoch: place.epoch,
    ...readFacts(reader),
    ...readHistory(reader),
  }));
}

/** `journalPosition` is 0, since a fleet does not number events. Rejects with `CORRUPT` or `UNSUPPORTED_FORMAT`. */
export async function decodeSharedSnapshot(place: Place, { meta, body }: SharedSnapshot): Promise<GroupSnapshot> {
  const { packed, ...earlier } = decode("b", place, body, (reader) => ({
    ...(reader.byte() === 1 && { earlier: { vector: VersionVector.decode(reader), bytes: reader.bytes() } }),
    packed: readPackedBody(reader),
  }));
  return { ...decodeSharedMeta(place, meta), ...earlier, journalPosition: 0, body: await unpackBody(packed) };
}

function encode(letter: string, { key, epoch }: Place, bytes: number, write: (writer: Writer) => void): Uint8Array {
  const writer = recordWriter(bytes + 24);
  const start = writer.length;
  writer.byte(VERSION);
  write(writer);
  return seal(writer, letter + key + epoch, start);
}

function decode<Result>(
  letter: string,
  { key, epoch }: Place,
  bytes: Uint8Array,
  read: (reader: Reader) => Result,
): Result {
  const end = checkSeal(bytes, letter + key + epoch);
  if (bytes[0] === VERSION) return decodeSealed(() => read(new Reader(bytes, 1, end)));
  throw new StorageError(
    "UNSUPPORTED_FORMAT",
    `a record of format ${bytes[0]}, written by a newer version; upgrade this server`,
  );
}
