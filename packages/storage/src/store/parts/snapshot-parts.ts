/**
 * Large snapshots as parts, so that no value, write or turn of the event loop grows with the group. A part is the value
 * under `p` + group key + uint(epoch) + uint(id) + uint(index); the group's record has the id (see group-record.ts).
 *
 * | field | bytes                                            |
 * |-------|--------------------------------------------------|
 * | body  | a piece of the snapshot, see packed-body.ts      |
 * | seal  | 4: CRC-32 over the key, then these bytes         |
 */
import { Reader, Writer } from "@coppice/crdt";
import { type Codec } from "#platform";
import type { Entry } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { checkSeal, decodeSealed, seal, SEAL_BYTES } from "../../checksum.ts";
import type { Parts } from "../formats/group-record.ts";
import {
  packBody,
  type PackedBody,
  packedBytes,
  readPackedBody,
  unpackBody,
  writePackedBody,
} from "../formats/packed-body.ts";
import { partKey, partsName } from "../formats/store-keys.ts";
import { nextTurn } from "../../waiting.ts";

/** Bytes of a snapshot in each part but the last. */
const PART_BYTES = 1 << 20;
/** Parts that are compressed, written or read together. */
const PARTS_AT_ONCE = 4;
/** Longer snapshots are stored in parts. */
export const UNDIVIDED_BYTES_MAX: number = PARTS_AT_ONCE * PART_BYTES;

/** An epoch of a group. */
interface Owner {
  readonly key: string;
  readonly epoch: number;
}

/** Parts that are ready to be written. */
export interface PackedParts {
  readonly parts: Parts;
  readonly name: string;
  /** One for each write. */
  readonly batches: readonly (readonly Entry[])[];
}

export async function packParts({ key, epoch }: Owner, body: Uint8Array, codec: Codec): Promise<PackedParts> {
  // Not the generation: a group that is replaced counts from 1 again, while its former parts are still needed.
  const id = crypto.getRandomValues(new Uint8Array(6)).reduce((sum, byte) => sum * 256 + byte);
  const name = partsName(key, epoch, id);
  const pack = async (index: number): Promise<Entry> => {
    const piece = await packBody(body.subarray(index * PART_BYTES, (index + 1) * PART_BYTES), codec);
    const writer = new Writer(packedBytes(piece) + SEAL_BYTES);
    writePackedBody(writer, piece);
    const place = partKey(name, index);
    return { key: place, value: seal(writer, place) };
  };
  const batches: Entry[][] = [];
  for await (const indexes of inBatches(body.length)) batches.push(await Promise.all(indexes.map(pack)));
  const storedBytes = batches.flat().reduce((sum, { value }) => sum + value.length, 0);
  return { parts: { id, bodyBytes: body.length, storedBytes }, name, batches };
}

export function partKeys({ key, epoch }: Owner, { id, bodyBytes }: Parts): string[] {
  return Array.from({ length: Math.ceil(bodyBytes / PART_BYTES) }, (_, index) =>
    partKey(partsName(key, epoch, id), index),
  );
}

/** A part as it was found. */
export interface StoredPart {
  readonly key: string;
  readonly index: number;
  readonly value: Uint8Array | undefined;
}

interface PartSource {
  getMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]>;
}

/** Every part that a snapshot should have, a few at a time. */
export async function* storedParts(backend: PartSource, owner: Owner, parts: Parts): AsyncGenerator<StoredPart[]> {
  const name = partsName(owner.key, owner.epoch, parts.id);
  for await (const indexes of inBatches(parts.bodyBytes)) {
    const values = await backend.getMany(indexes.map((index) => partKey(name, index)));
    yield indexes.map((index, at) => ({ key: partKey(name, index), index, value: values[at] }));
  }
}

/** The piece of the snapshot in a part. Throws `CORRUPT`. */
export async function unpackPart(part: StoredPart, parts: Parts): Promise<Uint8Array> {
  return await unpackBody(readPart(part, parts));
}

function readPart({ key, index, value }: StoredPart, { bodyBytes }: Parts): PackedBody {
  if (value === undefined) throw new StorageError("CORRUPT", `part ${index} is missing`);
  const piece = decodeSealed(() => readPackedBody(new Reader(value, 0, checkSeal(value, key))));
  if (piece.length === Math.min(PART_BYTES, bodyBytes - index * PART_BYTES)) return piece;
  throw new StorageError("CORRUPT", `part ${index} has ${piece.length} bytes`);
}

/** The whole snapshot. Throws `CORRUPT` for a damaged part, and `IO` when whole ones cannot be unpacked. */
export async function joinParts(backend: PartSource, owner: Owner, parts: Parts): Promise<Uint8Array> {
  let body = new Uint8Array();
  for await (const batch of storedParts(backend, owner, parts)) {
    const pieces = batch.map((part) => ({ piece: readPart(part, parts), at: part.index * PART_BYTES }));
    try {
      if (body.length === 0) body = new Uint8Array(parts.bodyBytes);
      await Promise.all(pieces.map(async ({ piece, at }) => body.set(await unpackBody(piece), at)));
    } catch (cause) {
      // Their checksums match. As `CORRUPT`, both snapshots and the journal would be moved aside.
      throw new StorageError("IO", `cannot unpack a snapshot of ${parts.bodyBytes} bytes: is memory short?`, { cause });
    }
  }
  return body;
}

/** The indexes of a snapshot's parts, each batch in a turn of its own: not every engine or codec waits. */
async function* inBatches(bodyBytes: number): AsyncGenerator<number[]> {
  const count = Math.ceil(bodyBytes / PART_BYTES);
  for (let first = 0; first < count; first += PARTS_AT_ONCE) {
    await nextTurn();
    yield Array.from({ length: Math.min(PARTS_AT_ONCE, count - first) }, (_, at) => first + at);
  }
}
