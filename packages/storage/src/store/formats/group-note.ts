/**
 * A note of a group: its value under `m` + the first letter of its name + group key + the rest of its name. So the notes of one
 * kind are listed without reading the others. The value is the version 1, the note's bytes, and a seal (see checksum.ts).
 */
import { Writer } from "@coppice/crdt";
import type { Op } from "../../backend.ts";
import { newerFormat } from "../../error.ts";
import { type GroupId, decodeGroupKey, encodeGroupId } from "../../group-id.ts";
import { checkSeal, seal } from "../../checksum.ts";
import type { GroupNote } from "../storage-types.ts";
import { NOTE_SPACE } from "./store-keys.ts";

const VERSION = 1;

/** Without an id, how the keys of all notes with that first letter begin. */
export function noteKey(id: GroupId | undefined, name: string): string {
  if (!/^[a-z][\w.]*$/.test(name)) throw new TypeError(`a note cannot have the name ${JSON.stringify(name)}`);
  return NOTE_SPACE + name.charAt(0) + (id === undefined ? "" : encodeGroupId(id) + name.slice(1));
}

export function encodeNote({ id, name, bytes }: GroupNote): Op {
  const key = noteKey(id, name);
  if (bytes === undefined) return { op: "del", key };
  const writer = new Writer(bytes.length + 8);
  writer.byte(VERSION);
  writer.raw(bytes);
  return { op: "put", key, value: seal(writer, key) };
}

/** Throws `CORRUPT`, or `UNSUPPORTED_FORMAT` for a record of a newer version. */
export function decodeNote(value: Uint8Array, key: string): GroupNote {
  const [end, nameAt] = [checkSeal(value, key), key.lastIndexOf("!") + 1];
  if (value[0] !== VERSION) throw newerFormat("a note", value[0]);
  const id = decodeGroupKey(key.slice(2, nameAt));
  return { id, name: key.charAt(1) + key.slice(nameAt), bytes: value.subarray(1, end) };
}
