/**
 * A box is the delta of one event of an encrypted group.
 *
 * | part       | bytes                                                                                              |
 * |------------|----------------------------------------------------------------------------------------------------|
 * | head       | 0x01 for a change; or 0x02 for a checkpoint, and the vector that it covers                         |
 * | ciphertext | a nonce of 24 bytes, the encrypted content, a tag of 16 bytes                                      |
 * | content    | uint time of the event minus that of the inner write; the vector of the boxes that it follows; the |
 * |            | inner delta as bytes, which may be empty; in a checkpoint, the inner state after that delta        |
 *
 * The actor, uint sequence number, uint time and head are associated data, so a box opens only in its own place.
 * If the writer has several keys, the nonce begins with the marks of its second and its last. Releases up to 0.2.0 ignore them.
 * A mark of the key in use fills the nonce up to its tenth byte. Releases up to 0.4.0 write random bytes there.
 */
import { Reader, Writer, malformed } from "../codec.ts";
import type { Stamp } from "../type.ts";
import { VersionVector } from "../vector.ts";

const CHANGE = 1;
const CHECKPOINT = 2;

/** The bytes that encryption adds: the nonce and the tag. */
export const CIPHER_BYTES = 40;
/** The bytes of a nonce that depend only on the keys. The other 112 bits are random. */
const MARKED_BYTES = 10;

/** Cryptography and randomness, which this package takes from outside. */
export interface Cipher {
  /** Derives the key for one purpose from a key of the program. */
  derive(key: Uint8Array, purpose: Uint8Array): Uint8Array;
  /** Returns a nonce, the encrypted bytes and the tag. The nonce begins with `marks`, and the rest of it is random. */
  encrypt(key: Uint8Array, plain: Uint8Array, associated: Uint8Array, marks?: readonly number[]): Uint8Array;
  /** Returns undefined if the key, the bytes or the associated data are wrong. */
  decrypt(key: Uint8Array, sealed: Uint8Array, associated: Uint8Array): Uint8Array | undefined;
  /** Returns a number from 0 up to 1. Nothing secret depends on it. */
  random(): number;
}

export interface Box extends Stamp {
  readonly bytes: Uint8Array;
  /** Undefined unless the box is a checkpoint. */
  readonly covers: VersionVector | undefined;
  readonly headBytes: number;
  /** The key that has last opened the box. */
  key?: Uint8Array | undefined;
}

export interface Checkpoint extends Box {
  readonly covers: VersionVector;
}

export interface Content {
  /** The time of the inner write. It precedes that of the event, which is made after the `mutate` callback. */
  readonly time: number;
  /** Omits the writer's own previous box, which every box follows. */
  readonly follows: VersionVector;
  readonly delta: Uint8Array;
  /** Empty unless the box is a checkpoint. */
  readonly body: Uint8Array;
}

export interface OpenBox extends Content {
  readonly box: Box;
  /** The key that opened the box. */
  readonly key: Uint8Array;
}

export function isCheckpoint(box: Box): box is Checkpoint {
  return box.covers !== undefined;
}

export function damaged(): Error {
  return malformed("an encrypted write is damaged");
}

/** Reads the head, and keeps `bytes`. Throws `MALFORMED`. */
export function readBox({ actor, seq, time }: Stamp, bytes: Uint8Array): Box {
  const reader = new Reader(bytes);
  const kind = reader.byte();
  const covers = kind === CHECKPOINT ? VersionVector.decode(reader) : undefined;
  if ((kind !== CHANGE && kind !== CHECKPOINT) || reader.left < CIPHER_BYTES) throw damaged();
  return { actor, seq, time, bytes, covers, headBytes: reader.at, key: undefined };
}

/**
 * Whether every node drops a box when it has a checkpoint. The relation is transitive, so the boxes that remain do not depend
 * on the order of arrival. The time keeps a checkpoint from erasing writes that are made after it.
 */
export function replaces(checkpoint: Checkpoint, box: Box): boolean {
  const { covers, time } = checkpoint;
  return box.time < time && covers.covers(box.actor, box.seq) && (!isCheckpoint(box) || covers.includes(box.covers));
}

/** Whether the nonces show that one key has encrypted both boxes. False proves nothing. */
export function haveSameKey(one: Box, other: Box): boolean {
  const marks = one.bytes.subarray(one.headBytes, one.headBytes + MARKED_BYTES);
  return marks.every((byte, at) => byte === other.bytes[other.headBytes + at]);
}

/** The most bytes that a change has beside its inner delta. */
export function overheadBytes(follows: number): number {
  // The head, the time, the count of the vector, the length of the delta; and each entry of the vector.
  return CIPHER_BYTES + 1 + 8 + 3 + 5 + follows * 21;
}

/** Valid until the next call. */
function associatedData(writer: Writer, at: Stamp, head: Uint8Array): Uint8Array {
  writer.reset();
  writer.actor(at.actor);
  writer.uint(at.seq);
  writer.uint(at.time);
  writer.raw(head);
  return writer.peek();
}

/** The keys of one group and inner type, the newest first. */
export class BoxKeys {
  declare readonly cipher: Cipher;
  declare readonly list: readonly [Uint8Array, ...Uint8Array[]];
  /** The keys that the group has continued with. Its earlier handles follow this chain. */
  declare successor: BoxKeys | undefined;
  /** Four bytes each of the second, the last and the first key; none for a single key. */
  readonly #marks: readonly number[];
  #nonceStart: readonly number[] | undefined;
  readonly #associated = new Writer();
  readonly #head = new Writer();
  readonly #plain = new Writer();

  constructor(cipher: Cipher, list: readonly [Uint8Array, ...Uint8Array[]]) {
    this.cipher = cipher;
    this.list = list;
    this.#marks = (list.length > 1 ? [1, -1, 0] : []).flatMap((at) => [
      ...cipher.derive(list.at(at) as Uint8Array, new Uint8Array()).subarray(0, 4),
    ]);
  }

  /** Whether the writer of a box has listed this list's first key as an older one. */
  contradicts({ bytes, headBytes }: Box): boolean {
    const first = this.#marks.slice(8).join();
    return [headBytes, headBytes + 4].some((at) => bytes.subarray(at, at + 4).join() === first);
  }

  /** Encrypts with the newest key. With `covers`, the box is a checkpoint. */
  seal(at: Stamp, content: Content, covers: VersionVector | undefined): Box {
    const size = content.delta.length + content.body.length;
    // The reused buffer must not grow to the size of the largest write.
    const plain = size > 1024 ? new Writer(size + 64) : this.#plain;
    const head = this.#head;
    head.reset();
    head.byte(covers === undefined ? CHANGE : CHECKPOINT);
    covers?.encode(head);
    plain.reset();
    plain.uint(at.time - content.time);
    content.follows.encode(plain);
    plain.bytes(content.delta);
    plain.raw(content.body);
    const associated = associatedData(this.#associated, at, head.peek());
    this.#nonceStart ??= [...this.#marks.slice(0, 8), ...this.cipher.derive(this.list[0], Uint8Array.of(1))].slice(
      0,
      MARKED_BYTES,
    );
    const sealed = this.cipher.encrypt(this.list[0], plain.peek(), associated, this.#nonceStart);
    const bytes = new Uint8Array(head.length + sealed.length);
    head.copyTo(bytes, 0);
    bytes.set(sealed, head.length);
    return { actor: at.actor, seq: at.seq, time: at.time, bytes, covers, headBytes: head.length, key: undefined };
  }

  /** Returns undefined if no key fits, or if the content is malformed. */
  open(box: Box): OpenBox | undefined {
    const associated = associatedData(this.#associated, box, box.bytes.subarray(0, box.headBytes));
    for (const key of this.list) {
      const plain = this.cipher.decrypt(key, box.bytes.subarray(box.headBytes), associated);
      if (plain === undefined) continue;
      try {
        const reader = new Reader(plain);
        const time = box.time - reader.uintMax(box.time, "a time");
        return {
          box,
          key,
          time,
          follows: VersionVector.decode(reader),
          delta: reader.bytes(),
          body: reader.raw(reader.left),
        };
      } catch {
        break;
      }
    }
    return undefined;
  }
}
