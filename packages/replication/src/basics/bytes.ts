// Bytes from the platform, as text, and hashed.
import { bytesToHex as toHex, hexToBytes as fromHex } from "@noble/ciphers/utils.js";
import { digest } from "lib0/hash/sha256";

// The declared types keep those of the libraries out of this package's declarations.
export const bytesToHex: (bytes: Uint8Array) => string = toHex;
/** Throws `RangeError` for invalid digits. */
export const hexToBytes: (digits: string) => Uint8Array = fromHex;
export const sha256: (bytes: Uint8Array) => Uint8Array = digest;

export function randomBytes(length: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(length));
}

export function utf8ToBytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function bytesToUtf8(bytes: Uint8Array | undefined): string {
  return new TextDecoder().decode(bytes);
}

export function encodeJson(value: unknown): Uint8Array {
  return utf8ToBytes(JSON.stringify(value));
}

export function decodeJson(bytes: Uint8Array): unknown {
  return JSON.parse(bytesToUtf8(bytes));
}

/** Replaces the two digits in which Base64url differs from Base64. */
export function urlToBase64(text: string): string {
  return text.replaceAll("-", "+").replaceAll("_", "/");
}

export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
