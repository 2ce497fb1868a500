// Estimates the memory that a write takes once it is applied, without applying it.
import type { AnyCrdtType } from "@coppice/crdt";
import { createDecoder, hasContent, readVarUint8Array } from "lib0/decoding";
import { TAG_BYTES, jsonMemory, yjsMemory } from "../../../node/heap/yjs-memory.ts";
import { isBuiltIn } from "../../../clients/serving/group-sizes.ts";
import { automergeMemory } from "./automerge-memory.ts";

/** No write takes more than this multiple of its size, except in Automerge. */
export const EXPANSION_MAX = 256;

export function isYjs({ name }: AnyCrdtType): boolean {
  return name === "yjs" || name === "yjs-history";
}

export function isAutomerge(typeName: string | undefined): boolean {
  return typeName === "automerge";
}

/** A high estimate for the delta of an event. A custom type is taken to encode as the built-in ones do, or as JSON. */
export function deltaMemory(type: AnyCrdtType, delta: Uint8Array): number {
  if (type.name === "sealed") return delta.length;
  if (isBuiltIn(type)) return builtInMemory(delta);
  if (!isYjs(type) && !isAutomerge(type.name)) return builtInMemory(delta) + jsonMemory(delta);
  const memoryOf = isYjs(type) ? yjsMemory : automergeMemory;
  let bytes = delta.length;
  try {
    for (const updates = createDecoder(delta); hasContent(updates);) bytes += memoryOf(readVarUint8Array(updates));
  } catch {
    // The type refuses it.
  }
  return bytes;
}

/** Each operation and object has tags, which text lacks. */
function builtInMemory(delta: Uint8Array): number {
  let tags = 0;
  for (let at = 0; at < delta.length; at++) if ((delta[at] as number) < 16) tags++;
  return delta.length + TAG_BYTES * tags;
}
