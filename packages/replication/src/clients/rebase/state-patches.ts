/**
 * A set-aside state that differs little from an earlier one of its epoch, its base, is stored as a patch. Its type is then
 * `patch:NAME`, and its body: uint serial of the base, then until the end (bytes to insert, uint offset in the base, uint length to copy).
 * The type `aligned:NAME` has two such lists after the serial: as `bytes`, one for the head of the state; and one for its rest, which
 * copies from the result of `alignState`.
 * A base that is removed before its patches stays in the note `bEPOCH.SERIAL.`.
 */
import { CrdtError, Reader, Writer, alignState, malformed } from "@coppice/crdt";

type Stored = { readonly type: string; readonly body: Uint8Array };

const PATCH = "patch:";
const ALIGNED = "aligned:";
/** Shorter common parts are not found. */
const BLOCK = 32;

export function baseNoteName(epoch: number, serial: number): string {
  return `b${epoch}.${serial}.`;
}

/** The serial of a patch's base; undefined for a whole state. */
export function baseOf({ type, body }: Stored): number | undefined {
  return type.startsWith(PATCH) || type.startsWith(ALIGNED) ? new Reader(body).uint() : undefined;
}

/** Each byte is shifted out after {@link BLOCK} steps, so the result depends only on the last block. */
function roll(hash: number, byte: number): number {
  const mixed = Math.imul(byte + 1, 0x9e3779b1);
  return ((hash << 1) + (mixed ^ (mixed >>> 15))) | 0;
}

export function makePatch(serial: number, base: Uint8Array, { type, body }: Stored): Stored {
  const [writer, aligned] = [new Writer(), tryToAlign(base, body)];
  writer.uint(serial);
  if (aligned !== undefined) writer.bytes(differenceOf(base.subarray(0, 2 * aligned.head.length), aligned.head));
  writer.raw(differenceOf(aligned?.body ?? base, body.subarray(aligned?.head.length)));
  return { type: (aligned ? ALIGNED : PATCH) + type, body: writer.take() };
}

/** Undefined for a document, and any other state that is no map. */
function tryToAlign(base: Uint8Array, body: Uint8Array): ReturnType<typeof alignState> | undefined {
  try {
    return alignState(base, body);
  } catch (error) {
    if (error instanceof CrdtError) return undefined;
    throw error;
  }
}

function differenceOf(base: Uint8Array, body: Uint8Array): Uint8Array {
  const blocks = new Map<number, number>();
  for (let [end, hash] = [1, 0]; end <= base.length; end++) {
    hash = roll(hash, base[end - 1] as number);
    if (end % BLOCK === 0 && !blocks.has(hash)) blocks.set(hash, end - BLOCK);
  }
  const writer = new Writer();
  let done = 0;
  const copy = (at: number, offset: number, length: number): void => {
    writer.bytes(body.subarray(done, at));
    writer.uint(offset);
    writer.uint(length);
    done = at + length;
  };
  for (let [end, hash] = [1, 0]; end <= body.length; end++) {
    hash = roll(hash, body[end - 1] as number);
    const at = end - BLOCK;
    const offset = at < done ? undefined : blocks.get(hash);
    if (offset === undefined) continue;
    let length = 0;
    while (at + length < body.length && body[at + length] === base[offset + length]) length++;
    if (length >= BLOCK) copy(at, offset, length);
  }
  copy(body.length, 0, 0);
  return writer.take();
}

/** Throws `MALFORMED`. */
export function applyPatch(base: Uint8Array, { type, body }: Stored): Stored {
  const [reader, writer] = [new Reader(body), new Writer(base.length)];
  const isAligned = type.startsWith(ALIGNED);
  reader.uint();
  if (isAligned) applyDifference(base, new Reader(reader.bytes()), writer);
  applyDifference(isAligned ? alignState(base, writer.peek()).body : base, reader, writer);
  return { type: type.slice((isAligned ? ALIGNED : PATCH).length), body: writer.take() };
}

function applyDifference(base: Uint8Array, reader: Reader, writer: Writer): void {
  while (reader.left > 0) {
    writer.raw(reader.bytes());
    const [offset, length] = [reader.uint(), reader.uint()];
    if (offset + length > base.length) throw malformed("a patch reaches beyond its base");
    writer.raw(base.subarray(offset, offset + length));
  }
}
