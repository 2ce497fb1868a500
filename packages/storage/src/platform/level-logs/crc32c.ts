/** CRC-32C (Castagnoli), by which LevelDB checks what it writes. */
const TABLE = new Int32Array(4 * 256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  TABLE[byte] = crc;
}
// Three more tables take four bytes in one step, as in `crc-slices.ts`: a start after a crash checks the whole log.
for (let index = 256; index < TABLE.length; index++) {
  const crc = TABLE[index - 256] as number;
  TABLE[index] = (crc >>> 8) ^ (TABLE[crc & 255] as number);
}

/** As LevelDB stores it: rotated and moved, because the checksum of bytes that hold checksums would be a weak one. */
export function maskedCrc32c(bytes: Uint8Array, from: number, end: number): number {
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = -1;
  let at = from;
  for (const last = Math.min(end, bytes.length) - 4; at <= last; at += 4) {
    crc ^= words.getInt32(at, true);
    crc =
      (TABLE[768 + (crc & 255)] as number) ^
      (TABLE[512 + ((crc >>> 8) & 255)] as number) ^
      (TABLE[256 + ((crc >>> 16) & 255)] as number) ^
      (TABLE[crc >>> 24] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] as number)) & 255] as number);
  return masked(crc);
}

/** Where a type, 0 or 1, ends what begins at `from` and is followed by its own checksum; undefined when not before `end`. */
export function crc32cMatches(bytes: Uint8Array, from: number, end: number): number | undefined {
  let crc = -1;
  for (let at = from; at < end; at++) {
    crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] as number)) & 255] as number);
    if ((bytes[at] as number) > 1) continue;
    const stored =
      (bytes[at + 1] as number) |
      ((bytes[at + 2] as number) << 8) |
      ((bytes[at + 3] as number) << 16) |
      ((bytes[at + 4] as number) << 24);
    if (stored >>> 0 === masked(crc)) return at;
  }
  return undefined;
}

function masked(crc: number): number {
  return (((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0;
}
