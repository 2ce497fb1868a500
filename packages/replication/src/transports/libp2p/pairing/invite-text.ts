/**
 * The text of an invite: `coppice-invite-1.` and, as Base64url, a JSON object:
 *
 * | field  | holds                                                                                  |
 * |--------|----------------------------------------------------------------------------------------|
 * | `to`   | the addresses of the node that made it, each with its peer id                          |
 * | `for`  | the domains that it replicates; absent for all                                         |
 * | `key`  | the network key, where there is one                                                    |
 * | `code` | what the newcomer presents: 6 bytes that name the invite, then 32 that are its secret   |
 * | `ends` | when it ends, in seconds since 1970                                                    |
 * | `ack`  | 1 if the node answers a used or revoked invite; releases up to 0.2.0 may hang up       |
 */
import { bytesToHex, utf8ToBytes, urlToBase64 } from "../../../basics/bytes.ts";
import { ReplicationError } from "../../../error.ts";

const CODE_ID_BYTES = 6;
export const CODE_BYTES = 38;
const PREFIX = "coppice-invite-1.";
const TEXT_LENGTH_MAX = 16 * 1024;
/** In any letter case, as telephones begin a message with a capital. */
const ENCODED = /coppice-invite-1\.([\w-]+)/i;
const DASHES = /[\u2010-\u2015\u2212]/g;
const NOT_OF_AN_INVITE = /[^\w.-]/g;

/** What an invite code contains. */
export interface Invite {
  /** The addresses of the node that created it. */
  readonly addresses: readonly string[];
  /** The domains to replicate; undefined for all. */
  readonly domains: readonly string[] | undefined;
  readonly networkKey: string | undefined;
  /** The secret that the joining node presents. */
  readonly code: Uint8Array;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
  /** Whether the node that created it answers even if it refuses the code. */
  readonly isAnswered?: true;
}

/** The 12 hexadecimal digits that name an invite. */
export function inviteIdOf(code: Uint8Array): string {
  return bytesToHex(code.subarray(0, CODE_ID_BYTES));
}

export function formatInvite({ addresses, domains, networkKey, code, expiresAt, isAnswered }: Invite): string {
  const fields = {
    to: addresses,
    ...(domains === undefined ? {} : { for: domains }),
    ...(networkKey === undefined ? {} : { key: networkKey }),
    code: toBase64Url(code),
    ends: Math.floor(expiresAt / 1000),
    ack: isAnswered && 1,
  };
  return PREFIX + toBase64Url(utf8ToBytes(JSON.stringify(fields)));
}

/** Parses an invite code, which may be surrounded by other text. Throws `INVALID_OPTIONS` if there is none. */
export function parseInvite(text: string): Invite {
  const { to, for: domains, key, code, ends, ack } = fieldsOf(text);
  const bytes = typeof code === "string" ? fromBase64Url(code) : new Uint8Array(0);
  const isWhole =
    isTexts(to) &&
    to.length > 0 &&
    (domains === undefined || isTexts(domains)) &&
    (key === undefined || typeof key === "string") &&
    bytes.length === CODE_BYTES &&
    typeof ends === "number" &&
    !Number.isNaN(new Date(ends * 1000).getTime());
  if (!isWhole) throw invalidInvite();
  return {
    addresses: to,
    domains,
    networkKey: key,
    code: bytes,
    expiresAt: ends * 1000,
    ...(ack === 1 && { isAnswered: true }),
  };
}

/** As one word, or else with what mail and chat programs put into it: line ends, quotation marks, spaces. */
function fieldsOf(text: string): Record<string, unknown> {
  if (typeof text !== "string" || text.length > TEXT_LENGTH_MAX) throw invalidInvite();
  const oneWord = ENCODED.exec(text)?.[1];
  const joined = ENCODED.exec(unwrapped(text))?.[1];
  let cause: unknown;
  for (const encoded of [oneWord, joined]) {
    if (encoded === undefined) continue;
    try {
      return readObject(new TextDecoder().decode(fromBase64Url(encoded)));
    } catch (error) {
      cause = error;
    }
  }
  if (!text.includes("coppice-space-1.")) throw invalidInvite(cause);
  throw new ReplicationError("INVALID_OPTIONS", "this is the code of a space; pass it to the `join` of openSpaces");
}

/** A text without the characters that no code has. */
export function unwrapped(text: string): string {
  return text.replaceAll(DASHES, "-").replaceAll(NOT_OF_AN_INVITE, "");
}

/** The object that a text begins with: words of the message may follow. */
function readObject(text: string): Record<string, unknown> {
  for (let end = text.indexOf("}"); end >= 0; end = text.indexOf("}", end + 1)) {
    try {
      return JSON.parse(text.slice(0, end + 1)) as Record<string, unknown>;
    } catch {
      // This brace was part of a string.
    }
  }
  throw new SyntaxError("it is truncated");
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === "string" && item !== "");
}

// Not those of `@coppice/crdt`: every command loads this file, and that package would slow their start.
function toBase64Url(bytes: Uint8Array): string {
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** Never throws: other words may follow an invite directly, so any number of digits is accepted. */
function fromBase64Url(text: string): Uint8Array {
  const digits = urlToBase64(text).replaceAll(/[^A-Za-z\d+/]/g, "");
  return Uint8Array.from(atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits), (char) => char.charCodeAt(0));
}

/** The error for a code that is incomplete or mistyped. */
export function invalidInvite(cause?: unknown): ReplicationError {
  const advice = `it is incomplete or mistyped; copy the whole code, which begins with ${PREFIX}`;
  return new ReplicationError("INVALID_OPTIONS", `this is not a valid invite: ${advice}`, { cause });
}
