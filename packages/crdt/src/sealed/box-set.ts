/**
 * The replicated state of an encrypted group: the boxes that no checkpoint replaces.
 *
 * Encoded: 0x01; uint count of actors; for each, in order, the actor and the uint count of its boxes; for each of those, in
 * order, the uint step from the previous sequence number (from 0 for the first), the uint time, and the box as bytes.
 */
import type { Actor } from "../actor.ts";
import { Reader, Writer } from "../codec.ts";
import { CrdtError } from "../error.ts";
import { SEQ_MAX, type VersionVector } from "../vector.ts";
import { type Box, CIPHER_BYTES, type Checkpoint, damaged, isCheckpoint, readBox, replaces } from "./box.ts";

const VERSION = 1;

export interface BoxSet {
  checkpoints: Checkpoint[];
  changes: Box[];
}

export function boxesOf({ checkpoints, changes }: BoxSet): Box[] {
  return [...checkpoints, ...changes];
}

/** Returns false if a checkpoint replaces the box. A checkpoint makes new arrays, so that a rollback can restore the old ones. */
export function addBox(set: BoxSet, box: Box): boolean {
  for (const checkpoint of set.checkpoints) if (replaces(checkpoint, box)) return false;
  if (isCheckpoint(box)) {
    set.changes = set.changes.filter((other) => !replaces(box, other));
    set.checkpoints = [...set.checkpoints.filter((other) => !replaces(box, other)), box];
  } else set.changes.push(box);
  return true;
}

/** Leaves out the boxes that `known` covers. */
export function encodeBoxes(set: BoxSet, known?: VersionVector): Uint8Array {
  const byActor = new Map<Actor, Box[]>();
  let size = 16;
  for (const box of boxesOf(set)) {
    if (known?.covers(box.actor, box.seq)) continue;
    if (byActor.get(box.actor)?.push(box) === undefined) byActor.set(box.actor, [box]);
    size += box.bytes.length + 16;
  }
  const writer = new Writer(size + 24 * byActor.size);
  writer.byte(VERSION);
  writer.uint(byActor.size);
  for (const [actor, boxes] of [...byActor].sort(([one], [other]) => (one < other ? -1 : 1))) {
    writer.actor(actor);
    writer.uint(boxes.length);
    let previous = 0;
    for (const { seq, time, bytes } of boxes.sort((one, other) => one.seq - other.seq)) {
      writer.uint(seq - previous);
      writer.uint(time);
      writer.bytes(bytes);
      previous = seq;
    }
  }
  return writer.take();
}

/** The boxes are views of `body`. Throws `MALFORMED` or `UNSUPPORTED_VERSION`. */
export function decodeBoxes(body: Uint8Array): Box[] {
  const reader = new Reader(body);
  const version = reader.byte();
  if (version !== VERSION) throw new CrdtError("UNSUPPORTED_VERSION", `unknown state version ${version}`);
  const boxes: Box[] = [];
  for (let actors = reader.count(CIPHER_BYTES), last = ""; actors > 0; actors--) {
    const actor = reader.actor();
    if (actor <= last) throw damaged();
    last = actor;
    for (let count = reader.count(CIPHER_BYTES), seq = 0; count > 0; count--) {
      const step = reader.uintMax(SEQ_MAX - seq, "a sequence number");
      if (step === 0) throw damaged();
      seq += step;
      boxes.push(readBox({ actor, seq, time: reader.uint() }, reader.bytes()));
    }
  }
  reader.done();
  return boxes;
}
