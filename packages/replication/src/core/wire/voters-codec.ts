// The messages `voters` and `level`.
import { type Reader, type Writer, malformed } from "@coppice/crdt";
import { readDigest, readFlag, readMany, readStrings, writeStrings } from "./message-codec.ts";
import { LEVEL_BUCKETS_MAX, type LevelMessage, SEAT_STATES, type Seat, type VotersMessage } from "./messages.ts";

export function writeVoters(writer: Writer, message: VotersMessage): void {
  for (const flag of [message.isQuestion, message.mayVote, message.isLevel]) writer.byte(Number(flag));
  writer.uint(message.stamp);
  writer.uint(message.seats.length);
  for (const { peer, serial, state, isExcused } of message.seats) {
    writer.string(peer);
    writer.uint(serial);
    writer.byte(SEAT_STATES.indexOf(state));
    writer.byte(Number(isExcused));
  }
  writer.uint(message.held.length);
  for (const set of [...message.held, message.candidates]) writeStrings(writer, set);
}

export function readVoters(reader: Reader): VotersMessage {
  return {
    kind: "voters",
    isQuestion: readFlag(reader),
    mayVote: readFlag(reader),
    isLevel: readFlag(reader),
    stamp: reader.uint(),
    seats: readMany(reader, 4, readSeat),
    held: readMany(reader, 1, readStrings),
    candidates: readStrings(reader),
  };
}

function readSeat(reader: Reader): Seat {
  const [peer, serial] = [reader.string(), reader.uintMax(2 ** 52, "a serial")];
  const state = SEAT_STATES[reader.uintMax(SEAT_STATES.length - 1, "a seat")] ?? "abstains";
  return { peer, serial, state, isExcused: readFlag(reader) };
}

export function writeLevel(writer: Writer, { round, stamp, sums }: LevelMessage): void {
  for (const number of [round, stamp, sums.length / 2]) writer.uint(number);
  for (const lane of sums) writer.uint32(lane);
}

export function readLevel(reader: Reader): LevelMessage {
  const [round, stamp, digests] = [reader.uint(), reader.uint(), readMany(reader, 8, readDigest)];
  if (digests.length > LEVEL_BUCKETS_MAX) throw malformed("too many buckets");
  return { kind: "level", round, stamp, sums: digests.flat() };
}
