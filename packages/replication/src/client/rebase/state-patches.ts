/**
 * A set-aside state that differs little from an earlier one of its epoch, its base, is stored as a patch. Its type is then
 * `patch:NAME`, and its body: uint serial of the base, then until the end (bytes to insert, uint offset in the base, uint length to copy).
 * A base that is removed before its patches stays in the note `bEPOCH.SERIAL.`.
 */
import { Reader, Writer, malformed } from "@coppice/crdt";

export const PATCH = "patch:";
/** Shorter common parts are not found. */
const BLOCK = 32;

export function baseNoteName(epoch: number, serial: number): string {
  return `b${epoch}.${serial}.`;
}

/** The serial of a patch's base; undefined for a whole state. */
export function baseOf({ type, body }: { readonly type: string; readonly body: Uint8Array }): number | undefined {
  return type.startsWith(PATCH) ? new Reader(body).uint() : undefined;
}

/** Each byte is shifted out after {@link BLOCK} steps, so the result depends only on the last block. */
function roll(hash: number, byte: number): number {
  const mixed = Math.imul(byte + 1, 0x9e3779b1);
  return ((hash << 1) + (mixed ^ (mixed >>> 15))) | 0;
}

export function makePatch(serial: number, base: Uint8Array, body: Uint8Array): Uint8Array {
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
  writer.uint(serial);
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
export function applyPatch(base: Uint8Array, patch: Uint8Array): Uint8Array {
  const [reader, writer] = [new Reader(patch), new Writer(base.length)];
  for (reader.uint(); reader.left > 0;) {
    writer.raw(reader.bytes());
    const [offset, length] = [reader.uint(), reader.uint()];
    if (offset + length > base.length) throw malformed("a patch reaches beyond its base");
    writer.raw(base.subarray(offset, offset + length));
  }
  return writer.take();
}
