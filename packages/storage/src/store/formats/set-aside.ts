/**
 * A state of an epoch that another has superseded, kept because it held writes that were nowhere else: its value under
 * `o` + group key + uint(epoch), and uint(serial) if it has one.
 *
 * | field   | bytes                         |
 * |---------|-------------------------------|
 * | magic   | 4: `CGSU`                     |
 * | version | 1: 1                          |
 * | type    | string                        |
 * | vector  | see `VersionVector`           |
 * | time    | uint: highest hybrid time     |
 * | kept at | uint: Unix ms                 |
 * | body    | bytes: the complete state     |
 * | seal    | 4: CRC-32, see checksum.ts      |
 */
import { Reader, VersionVector, Writer } from "@coppice/crdt";
import { StorageError, newerFormat } from "../../error.ts";
import { decodeGroupKey, decodeUint, encodeGroupId, encodeUint } from "../../group-id.ts";
import type { GroupSnapshot, SetAsideState } from "../storage-types.ts";
import { checkSeal, decodeSealed, seal } from "../../checksum.ts";
import { SUPERSEDED_SPACE } from "./store-keys.ts";

const MAGIC = [0x43, 0x47, 0x53, 0x55] as const;
const VERSION = 1;

export function supersededKey(group: string, epoch: number, serial?: number): string {
  return SUPERSEDED_SPACE + group + encodeUint(epoch) + (serial === undefined ? "" : encodeUint(serial));
}

export function encodeSuperseded(
  state: GroupSnapshot & Pick<SetAsideState, "serial">,
  keptAt: number,
): { key: string; value: Uint8Array } {
  const key = supersededKey(encodeGroupId(state.id), state.epoch, state.serial);
  const writer = new Writer(state.body.length + 256);
  for (const byte of MAGIC) writer.byte(byte);
  writer.byte(VERSION);
  writer.string(state.type);
  state.vector.encode(writer);
  writer.uint(state.time);
  writer.uint(keptAt);
  writer.bytes(state.body);
  return { key, value: seal(writer, key) };
}

/** Throws `CORRUPT`, or `UNSUPPORTED_FORMAT` for a record of a newer version. */
export function decodeSuperseded(bytes: Uint8Array, key: string): SetAsideState {
  const end = checkSeal(bytes, key);
  if (end < 5 || MAGIC.some((byte, index) => bytes[index] !== byte)) {
    throw new StorageError("CORRUPT", "no superseded state");
  }
  if (bytes[4] !== VERSION) {
    throw newerFormat("a superseded state", bytes[4]);
  }
  return decodeSealed(() => {
    // Numbers have no "!", group keys end with one.
    const group = key.slice(SUPERSEDED_SPACE.length, key.lastIndexOf("!") + 1);
    const { value: epoch, end: serialAt } = decodeUint(key, SUPERSEDED_SPACE.length + group.length);
    const serial = serialAt < key.length ? { serial: decodeUint(key, serialAt).value } : {};
    const reader = new Reader(bytes, 5, end);
    const [type, vector] = [reader.string(), VersionVector.decode(reader)];
    const [time, keptAt] = [reader.uint(), reader.uint()];
    return { id: decodeGroupKey(group), type, epoch, ...serial, vector, time, keptAt, body: reader.bytes() };
  });
}
