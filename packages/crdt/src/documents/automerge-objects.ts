// Reads which objects a change of Automerge creates. `decodeChange` takes more than twice as long as applying the change.
import { bytesToHex } from "@noble/ciphers/utils.js";
import { Reader } from "../codec.ts";

/** The magic number, the checksum and the kind of chunk. */
const HEADER_BYTES = 9;
const HASH_BYTES = 32;
const PARENT_ACTOR = 0x01;
const PARENT_COUNTER = 0x02;
const ACTION = 0x42;
/** The actions that create a map, a list, a text and a table. */
const CREATING: readonly unknown[] = [0, 2, 4, 6];
const CREATE_TEXT = 4;

export interface CreatedObject {
  readonly id: string;
  readonly parent: string;
  readonly isText: boolean;
}

/** @param change as a document returns it, which is valid and not compressed */
export function* createdObjects(change: Uint8Array): Generator<CreatedObject> {
  const reader = new Reader(change, HEADER_BYTES);
  reader.uint();
  reader.raw(reader.uint() * HASH_BYTES);
  const actors = [reader.bytes()];
  // The sequence number, the first counter, the time and the message.
  const [, first] = [reader.uint(), reader.uint(), signed(reader), reader.bytes()];
  for (let left = reader.uint(); left > 0; left--) actors.push(reader.bytes());
  const sizes = Array.from({ length: reader.uint() }, () => [reader.uint(), reader.uint()] as const);
  const columns = new Map(sizes.map(([name, size]) => [name, reader.raw(size)]));
  const [parentActors, parentCounters] = [numbers(columns.get(PARENT_ACTOR)), numbers(columns.get(PARENT_COUNTER))];
  const names: string[] = [];
  const nameOf = (index: number): string => (names[index] ??= bytesToHex(actors[index] ?? new Uint8Array()));
  let counter = first;
  for (const action of numbers(columns.get(ACTION))) {
    const [actor, parentCounter] = [parentActors.next().value, parentCounters.next().value];
    if (CREATING.includes(action)) {
      const parent = parentCounter ? `${parentCounter}@${nameOf(actor ?? 0)}` : "_root";
      yield { id: `${counter}@${nameOf(0)}`, parent, isText: action === CREATE_TEXT };
    }
    counter++;
  }
}

/** A positive count repeats one number, a negative one precedes so many numbers, and zero precedes a count of gaps. */
function* numbers(column: Uint8Array = new Uint8Array()): Generator<number | undefined, undefined> {
  for (const reader = new Reader(column); reader.left > 0;) {
    const count = signed(reader);
    const repeated = count > 0 ? reader.uint() : undefined;
    for (let left = Math.abs(count) || reader.uint(); left > 0; left--) yield count < 0 ? reader.uint() : repeated;
  }
}

/** Reads a signed LEB128 number. */
function signed(reader: Reader): number {
  for (let value = 0, weight = 1; ; weight *= 0x80) {
    const byte = reader.byte();
    if (byte < 0x80) return value + (byte < 0x40 ? byte : byte - 0x80) * weight;
    value += (byte - 0x80) * weight;
  }
}
