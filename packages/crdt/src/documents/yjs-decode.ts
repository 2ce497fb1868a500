// Decodes a large update of Yjs in steps. Yjs reads only whole updates, but takes the class that it reads them with.
import * as Y from "yjs";
import { Reader, Writer } from "../codec.ts";
import type { Decoded } from "./yjs-update.ts";

type Cursor = Y.UpdateDecoderV1["restDecoder"];

/** The kind of struct that stands for a gap. */
const SKIP = 10;

/** What `Y.decodeUpdate` returns, with so many structs in each step. Also throws for a gap, and for a repeated client. */
export function* decodeInSteps(update: Uint8Array, structsMax: number): Generator<void, Decoded> {
  const cursor = { arr: update, pos: 0 } as Cursor;
  const uint = (): number => {
    const reader = new Reader(update, cursor.pos);
    const value = reader.uint();
    cursor.pos = reader.at;
    return value;
  };
  const Piece = pieceDecoder(cursor);
  const structs: Decoded["structs"] = [];
  const seen = new Set<number>();
  let room = structsMax;
  for (let clients = uint(); clients > 0; clients--) {
    let left = uint();
    const client = uint();
    let clock = uint();
    // Of two sections of one client, `Y.applyUpdate` takes only the last.
    if (seen.size === seen.add(client).size) throw new RangeError("a client is repeated");
    while (left > 0) {
      const count = Math.min(left, room);
      // One client and no deletions.
      const frame = new Writer();
      for (const number of [1, count, client, clock, 0]) frame.uint(number);
      for (const struct of Y.decodeUpdateV2(frame.take(), Piece).structs) {
        structs.push(struct);
        clock += struct.length;
      }
      left -= count;
      if ((room -= count) > 0) continue;
      room = structsMax;
      yield;
    }
  }
  const deletions = new Uint8Array(1 + update.length - cursor.pos);
  deletions.set(update.subarray(cursor.pos), 1);
  return { structs, ds: Y.decodeUpdate(deletions).ds };
}

/** A decoder that reads the frame of an update from what it is given, and the structs from `cursor`. */
function pieceDecoder(cursor: Cursor): typeof Y.UpdateDecoderV1 {
  const body = new Y.UpdateDecoderV1(cursor);
  class Piece extends Y.UpdateDecoderV1 {
    override readInfo(): number {
      const info = body.readInfo();
      // Yjs would look for its length in the frame.
      if (info === SKIP) throw new RangeError("the update has a gap");
      return info;
    }
  }
  for (const name of STRUCT_READS) Object.assign(Piece.prototype, { [name]: body[name].bind(body) });
  return Piece;
}

const STRUCT_READS = [
  "readLeftID",
  "readRightID",
  "readParentInfo",
  "readString",
  "readTypeRef",
  "readLen",
  "readAny",
  "readBuf",
  "readJSON",
  "readKey",
] as const;
