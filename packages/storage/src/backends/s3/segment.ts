/**
 * A segment holds operations in their order: those of one commit in the log, or a part of all entries in a checkpoint.
 *
 * | field   | bytes                                                                      |
 * |---------|----------------------------------------------------------------------------|
 * | version | 1: 1                                                                       |
 * | count   | uint                                                                       |
 * | each    | byte kind; string key or log; then by kind:                                |
 * | 0 put   | bytes value                                                                |
 * | 1 del   | nothing                                                                    |
 * | 2 append | uint seq, bytes value                                                     |
 * | 3 truncate | uint from, uint upto                                                    |
 * | seal    | 4: CRC-32 over the object's name and these bytes                           |
 */
import { Reader, Writer } from "@coppice/crdt";
import type { Op } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { checkSeal, decodeSealed, seal } from "../../checksum.ts";

const VERSION = 1;

export function encodeSegment(name: string, ops: readonly Op[]): Uint8Array {
  const writer = new Writer(1024);
  writer.byte(VERSION);
  writer.uint(ops.length);
  for (const op of ops) {
    if (op.op === "put") {
      writer.byte(0);
      writer.string(op.key);
      writer.bytes(op.value);
    } else if (op.op === "del") {
      writer.byte(1);
      writer.string(op.key);
    } else if (op.op === "append") {
      writer.byte(2);
      writer.string(op.log);
      writer.uint(op.seq);
      writer.bytes(op.value);
    } else {
      writer.byte(3);
      writer.string(op.log);
      writer.uint(op.from);
      writer.uint(op.upto);
    }
  }
  return seal(writer, name);
}

/** Throws `CORRUPT`, or `UNSUPPORTED_FORMAT` for what a newer version wrote. */
export function decodeSegment(name: string, bytes: Uint8Array): readonly Op[] {
  const end = checkSeal(bytes, name);
  if (bytes[0] !== VERSION) throw new StorageError("UNSUPPORTED_FORMAT", `${name} has format ${bytes[0]}`);
  return decodeSealed(() => {
    const reader = new Reader(bytes, 1, end);
    const ops = Array.from({ length: reader.count() }, () => readOp(reader));
    reader.done();
    return ops;
  });
}

function readOp(reader: Reader): Op {
  const kind = reader.byte();
  const name = reader.string();
  if (kind === 0) return { op: "put", key: name, value: reader.bytes() };
  if (kind === 1) return { op: "del", key: name };
  if (kind === 2) return { op: "append", log: name, seq: reader.uint(), value: reader.bytes() };
  if (kind === 3) return { op: "truncate", log: name, from: reader.uint(), upto: reader.uint() };
  throw new StorageError("CORRUPT", `an operation of kind ${kind}`);
}
