/**
 * The messages of libp2p's circuit relay v2: https://github.com/libp2p/specs/blob/master/relay/circuit-v2.md. Each is a
 * protocol buffer behind its length. `@libp2p/circuit-relay-v2` does not export its codecs.
 */
import { Reader, Writer } from "@coppice/crdt";
import type { Stream } from "@libp2p/interface";
import { lpStream } from "@libp2p/utils";

/** From a device to the relay: to reserve, or to connect to another device. */
export const HOP_PROTOCOL = "/libp2p/circuit/relay/0.2.0/hop";
/** From the relay to the device that is dialled. */
export const STOP_PROTOCOL = "/libp2p/circuit/relay/0.2.0/stop";

/** Field numbers. */
export const Hop = { type: 1, peer: 2, reservation: 3, limit: 4, status: 5 } as const;
export const Stop = { type: 1, peer: 2, status: 4 } as const;
export const Peer = { id: 1 } as const;
export const Reservation = { expire: 1, address: 2, voucher: 3 } as const;
export const Limit = { duration: 1, data: 2 } as const;

export const HopType = { reserve: 0, connect: 1, status: 2 } as const;
export const StopType = { connect: 0, status: 1 } as const;
export const Status = {
  ok: 100,
  reservationRefused: 200,
  resourceLimitExceeded: 201,
  permissionDenied: 202,
  connectionFailed: 203,
  noReservation: 204,
  malformedMessage: 400,
  unexpectedMessage: 401,
} as const;

const MESSAGE_BYTES_MAX = 16 * 1024;
const VARINT = 0;
const FIXED_64 = 1;
const LENGTH_DELIMITED = 2;
const GROUP_START = 3;
const GROUP_END = 4;
const FIXED_32 = 5;

export type Field = readonly [number: number, value: number | Uint8Array];
/** Of a repeated field, only the last value. */
export type Message = ReadonlyMap<number, number | Uint8Array>;

export function encodeMessage(...fields: readonly Field[]): Uint8Array {
  const writer = new Writer(64);
  for (const [number, value] of fields) {
    writer.uint(number * 8 + (typeof value === "number" ? VARINT : LENGTH_DELIMITED));
    if (typeof value === "number") writer.uint(value);
    else writer.bytes(value);
  }
  return writer.take();
}

/** Unlike `Reader.uint`, accepts padding and all 64 bits, of which a number keeps the highest 53. */
function readVarint(reader: Reader): number {
  for (let [value, shift] = [0, 0]; shift < 70; shift += 7) {
    const byte = reader.byte();
    value += (byte & 127) * 2 ** shift;
    if (byte < 128) return value;
  }
  throw new Error("a varint of over ten bytes");
}

/** Skips the wire types that the specification does not use yet. Throws for bytes that are not a protocol buffer. */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new Reader(bytes);
  const fields = new Map<number, number | Uint8Array>();
  const groups: number[] = [];
  while (reader.left > 0) {
    const key = readVarint(reader);
    const [number, type] = [Math.floor(key / 8), key % 8];
    if (type === VARINT || type === LENGTH_DELIMITED) {
      const value = type === VARINT ? readVarint(reader) : reader.raw(readVarint(reader));
      if (groups.length === 0) fields.set(number, value);
    } else if (type === FIXED_64 || type === FIXED_32) reader.raw(type === FIXED_64 ? 8 : 4);
    else if (type === GROUP_START) groups.push(number);
    else if (type !== GROUP_END || groups.pop() !== number) throw new Error(`a field of wire type ${type}`);
  }
  if (groups.length > 0) throw new Error("a group of fields does not end");
  return fields;
}

/** A field of the message that is embedded in field `outer`. */
export function innerField(message: Message, outer: number, inner: number): number | Uint8Array | undefined {
  const bytes = message.get(outer);
  return bytes instanceof Uint8Array ? decodeMessage(bytes).get(inner) : undefined;
}

export function sendMessage(stream: Stream, ...fields: readonly Field[]): void {
  const writer = new Writer(64);
  writer.bytes(encodeMessage(...fields));
  stream.send(writer.take());
}

/** Reads one message and leaves the bytes behind it in the stream. */
export async function readMessage(stream: Stream, signal: AbortSignal): Promise<Message> {
  return decodeMessage(await readBytes(stream, signal));
}

/** The same, without decoding it. Rejects if it is too long. */
export async function readBytes(stream: Stream, signal: AbortSignal): Promise<Uint8Array> {
  const messages = lpStream(stream, { maxDataLength: MESSAGE_BYTES_MAX });
  const bytes = await messages.read({ signal });
  messages.unwrap();
  return bytes.subarray();
}
