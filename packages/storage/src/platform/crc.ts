// CRC-32 (ISO-HDLC) in plain code, one byte at a time. `crc-slices.ts` is faster.

/** What each byte makes of the remainder. */
export const CRC_TABLE: Int32Array = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1;
  return crc;
});

/** The CRC-32 of the bytes from `start` to `end`, continued from `seed`. */
export function crcOfBytes(bytes: Uint8Array, end: number, seed: number, start = 0): number {
  let crc = ~seed;
  for (let at = start; at < end; at++) crc = (crc >>> 8) ^ (CRC_TABLE[(crc ^ (bytes[at] as number)) & 255] as number);
  return ~crc >>> 0;
}

/** The CRC-32 of an ASCII text. */
export function crcOfText(text: string): number {
  let crc = -1;
  for (let at = 0; at < text.length; at++) crc = (crc >>> 8) ^ (CRC_TABLE[(crc ^ text.charCodeAt(at)) & 255] as number);
  return ~crc >>> 0;
}
