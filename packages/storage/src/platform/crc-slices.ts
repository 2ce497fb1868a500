/**
 * CRC-32 (ISO-HDLC) in plain code, eight bytes at a time ("slicing-by-8": M. E. Kounavis and F. L. Berry, "A Systematic
 * Approach to Building High Performance Software-based CRC Generators", ISCC 2005). For few bytes this beats a call of
 * native code.
 */
import { getInt32 } from "../little-endian.ts";
import { CRC_TABLE, crcOfBytes } from "./crc.ts";

/** Table `n` (from `256 * n` on) holds what a byte makes of the remainder that is followed by `n` more bytes. */
const TABLES = /* @__PURE__ */ createTables();

function createTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  tables.set(CRC_TABLE);
  for (let index = 256; index < tables.length; index++) {
    const crc = tables[index - 256] as number;
    tables[index] = (crc >>> 8) ^ (tables[crc & 255] as number);
  }
  return tables;
}

/** The CRC-32 of the first `end` bytes, continued from `seed`. */
export function crcOf(bytes: Uint8Array, end: number, seed: number): number {
  let crc = ~seed;
  let at = 0;
  for (; at + 8 <= end; at += 8) {
    crc ^= getInt32(bytes, at);
    crc =
      tabled(7, crc & 255) ^
      tabled(6, (crc >>> 8) & 255) ^
      tabled(5, (crc >>> 16) & 255) ^
      tabled(4, crc >>> 24) ^
      tabled(3, bytes[at + 4] as number) ^
      tabled(2, bytes[at + 5] as number) ^
      tabled(1, bytes[at + 6] as number) ^
      tabled(0, bytes[at + 7] as number);
  }
  return crcOfBytes(bytes, end, ~crc, at);
}

function tabled(table: number, byte: number): number {
  return TABLES[256 * table + byte] as number;
}
