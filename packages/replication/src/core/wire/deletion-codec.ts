/**
 * The records of a group's deletions, as they are sent and stored:
 *
 *     uint n, n * (uint epoch, byte width, uint m, m * (writer of `width` bytes, uint events, uint32 hash))
 */
import { ACTOR_BYTES, type Reader, SEQ_MAX, type Writer, malformed } from "@coppice/crdt";
import { bytesToHex, hexToBytes } from "../../basics/bytes.ts";
import { readMany } from "./message-codec.ts";
import type { DeletionRecord, Tally } from "./messages.ts";

export function writeDeletions(writer: Writer, records: readonly DeletionRecord[]): void {
  writer.uint(records.length);
  for (const { epoch, width, tallies } of records) {
    writer.uint(epoch);
    writer.byte(width);
    writer.uint(tallies.length);
    for (const tally of tallies) {
      writer.raw(hexToBytes(tally.writer));
      writer.uint(tally.events);
      writer.uint32(tally.hash);
    }
  }
}

/** Throws `MALFORMED`. */
export function readDeletions(reader: Reader): DeletionRecord[] {
  let last = 0;
  return readMany(reader, 3, () => {
    const [epoch, width] = [reader.uintMax(SEQ_MAX, "an epoch"), reader.uintMax(ACTOR_BYTES, "a width")];
    if (epoch <= last) throw malformed("deletions are out of order");
    last = epoch;
    const readTally = (): Tally => ({
      writer: bytesToHex(reader.raw(width)),
      events: reader.uint(),
      hash: reader.uint32(),
    });
    return { epoch, width, tallies: readMany(reader, width + 5, readTally) };
  });
}
