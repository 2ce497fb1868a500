/**
 * The last events before a group's newest snapshot, under `k` + group key, for peers that are a little behind. They are
 * written and replaced together with the snapshot. Only groups whose snapshot lies apart have them.
 *
 * | field   | bytes                                                                                       |
 * |---------|---------------------------------------------------------------------------------------------|
 * | version | 1: 1                                                                                        |
 * | vector  | uint count, then (actor, uint seq) for each entry that differs from the snapshot's vector   |
 * | body    | see packed-body.ts                                                                          |
 * | seal    | 4: CRC-32 over the key and the snapshot's digest, then these bytes                          |
 *
 * Nothing depends on this record: a damaged one, or one of another snapshot, is ignored.
 */
import { ACTOR_BYTES, type Actor, Reader, VersionVector, Writer } from "@coppice/crdt";
import type { Codec } from "#platform";
import { isKey, PAGE_ENTRIES_MAX } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { encodeGroupId } from "../../group-id.ts";
import { checkSeal, decodeSealed, seal } from "../../checksum.ts";
import { type PackedBody, packBody, readPackedBody, unpackBody, writePackedBody } from "../formats/packed-body.ts";
import { EARLIER_SPACE } from "../formats/store-keys.ts";
import { readSlots, wholeRecords } from "../record-slots.ts";
import type { EarlierEvents, GroupMeta, GroupSnapshot } from "../storage-types.ts";
import type { StoreEngine } from "../store-engine.ts";

const VERSION = 1;
/** The events may hold deleted content, so they are removed when their snapshot is this old. */
const KEPT_MS = 7 * 24 * 3_600_000;

function placeOf({ id, digest }: GroupMeta): string {
  return [EARLIER_SPACE + encodeGroupId(id), digest].join();
}

/** Reads the vectors before it returns. */
export async function encodeEarlier(snapshot: GroupSnapshot, codec: Codec): Promise<Uint8Array | undefined> {
  const { earlier, vector } = snapshot;
  if (earlier === undefined) return undefined;
  const differing = [...vector].flatMap(([actor, seq]) => (earlier.vector.covers(actor, seq) ? [] : [actor]));
  const writer = new Writer();
  writer.byte(VERSION);
  writer.uint(differing.length);
  for (const actor of differing) {
    writer.actor(actor);
    writer.uint(earlier.vector.get(actor));
  }
  writePackedBody(writer, await packBody(earlier.bytes, codec));
  return seal(writer, placeOf(snapshot));
}

export async function readEarlier(engine: StoreEngine, snapshot: GroupSnapshot): Promise<EarlierEvents | undefined> {
  const bytes = await engine.get(EARLIER_SPACE + encodeGroupId(snapshot.id));
  try {
    const found = bytes && decodeEarlier(bytes, placeOf(snapshot));
    if (found === undefined) return undefined;
    const entries = new Map([...snapshot.vector, ...found.entries]);
    return {
      vector: new VersionVector([...entries].filter(([, seq]) => seq > 0)),
      bytes: await unpackBody(found.body),
    };
  } catch (error) {
    if (error instanceof StorageError) return undefined;
    throw error;
  }
}

interface EarlierRecord {
  readonly entries: readonly (readonly [Actor, number])[];
  readonly body: PackedBody;
}

/** Undefined for a record of a newer version. Throws `CORRUPT` or `UNSUPPORTED_FORMAT`. */
export function decodeEarlier(bytes: Uint8Array, place: string): EarlierRecord | undefined {
  return decodeSealed(() => {
    const reader = new Reader(bytes, 0, checkSeal(bytes, place));
    if (reader.byte() !== VERSION) return undefined;
    const entries = Array.from({ length: reader.count(ACTOR_BYTES) }, () => [reader.actor(), reader.uint()] as const);
    return { entries, body: readPackedBody(reader) };
  });
}

/**
 * Removes the events of old snapshots, and of groups that a released version has deleted.
 *
 * @param alone runs a function between two commits
 */
export async function expireEarlier(
  engine: StoreEngine,
  now: number,
  alone: (work: () => Promise<void>) => Promise<void>,
): Promise<void> {
  const limit = Math.min(PAGE_ENTRIES_MAX, engine.backend.capabilities.atomicOpsMax);
  let after: string | undefined = EARLIER_SPACE;
  while (after !== undefined) {
    const keys: string[] = [];
    for await (const page of engine.backend.scan({ prefix: EARLIER_SPACE, after, limit, values: false })) {
      for (const { key } of page) if (isKey(key)) keys.push(key);
    }
    if (keys.length > 0) await alone(() => removeExpired(engine, keys, now));
    after = keys.at(-1);
  }
}

async function removeExpired(engine: StoreEngine, keys: readonly string[], now: number): Promise<void> {
  const groups = keys.map((key) => key.slice(EARLIER_SPACE.length));
  const expired = (await readSlots(engine, groups)).filter((slots) => {
    const newest = wholeRecords(slots)?.newest;
    return newest?.isApart !== true || Math.abs(now - newest.snapshotAt) >= KEPT_MS;
  });
  if (expired.length > 0) await engine.write(expired.map(({ key }) => ({ op: "del", key: EARLIER_SPACE + key })));
}
