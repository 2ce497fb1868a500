// Finds the events of one actor that only held an intermediate value of a key, as the saves of a draft do.
import { Writer } from "../codec.ts";
import { writeKey } from "../kernel/cursor.ts";
import { OP_CHILD, OP_DELETE } from "../kernel/delta.ts";
import { KIND_MAP } from "../kernel/kinds.ts";
import { STAMP } from "../types/schema-stamp.ts";
import type { WrittenEvent } from "./rebaser.ts";

/** What an event does to a map. */
export interface MapWrite {
  readonly event: WrittenEvent;
  /** The top-level keys that it changes; none stands for all. */
  readonly keys: readonly string[];
  /** Names its registers or fields, if it does nothing but assign them. */
  readonly assigns: string | undefined;
}

/**
 * Deletes what does not exist: a row's field without a name, or a key that is named after the actor. The event of `writeNoOp`
 * would not do, because checks refuse one of its forms, and a rebase makes a real `clear` of the other.
 */
function noOpFor({ event, keys }: MapWrite, hasRows: boolean): Uint8Array {
  const delta = new Writer();
  if (hasRows) {
    delta.byte(OP_CHILD + KIND_MAP);
    writeKey(delta, keys.find((key) => key !== STAMP) ?? "");
  }
  delta.byte(OP_DELETE);
  writeKey(delta, hasRows ? "" : event.actor);
  // It has observed no writes, and cancels no counters.
  delta.raw(Uint8Array.of(0, 0));
  return delta.take();
}

/**
 * Returns a no-op for each event between two that assign the same places, by sequence number. The first of such a series stays,
 * because it names the writes of others that it has replaced.
 */
export function intermediatesAmong(writes: Iterable<MapWrite>, hasRows: boolean): Map<number, Uint8Array> {
  const found = new Map<number, Uint8Array>();
  const latest = new Map<string, MapWrite & { readonly repeats: boolean }>();
  for (const write of writes) {
    const { event, keys, assigns } = write;
    const noOp = noOpFor(write, hasRows);
    if (event.delta.length === noOp.length && noOp.every((byte, at) => byte === event.delta[at])) continue;
    if (keys.length === 0) latest.clear();
    const former = latest.get(keys[0] ?? "");
    const repeats =
      assigns !== undefined && former?.assigns === assigns && keys.every((key) => latest.get(key) === former);
    if (repeats && former.repeats) found.set(former.event.seq, noOp);
    const entry = { ...write, repeats };
    for (const key of keys) latest.set(key, entry);
  }
  return found;
}
