/**
 * Group ids, their keys and their text form.
 *
 * A key is ASCII (0x21 to 0x7e), injective, prefix-free, and sorts as the ids do: strings before tuples; tuples by
 * element, a shorter one before its extensions; integers before strings; strings by code point.
 *
 * | part            | key                                                                              |
 * |-----------------|----------------------------------------------------------------------------------|
 * | string id       | `s`, text, `!`                                                                   |
 * | tuple id        | `t`, elements, `!`                                                               |
 * | string element  | `s`, text, `!`                                                                   |
 * | integer element | `ip`, uint for n >= 0; `in`, the uint of -n with each digit d as 15 - d otherwise |
 * | text            | UTF-8 bytes: 0x23 to 0x7d as they are, lower as `"` + 2 hex, higher as `~` + 2 hex |
 * | uint            | number of hex digits as one hex digit, then the digits (lower case)              |
 */
import { StorageError } from "./error.ts";

/** A group's name: a string, or a non-empty tuple of strings and safe integers. `"a"` and `["a"]` are two groups. */
export type GroupId = string | readonly (string | number)[];

/** Longest key of a group id, in bytes. */
export const GROUP_KEY_BYTES_MAX = 512;

/** The last part but one in the id of a Yjs subdocument's group. */
export const SUBDOCUMENT_MARK = "~subdocument";

const textEncoder = new TextEncoder();
const PLAIN = /^[#-}]*$/;
const HEX = "0123456789abcdef";
const KEY = Symbol("key");

/**
 * Freezes an id that the caller has made, and lets it remember its key. A write over HTTP needs that key eight times.
 *
 * @internal For the other packages of this project.
 */
export function withKey(id: GroupId): GroupId {
  return typeof id === "string" ? id : Object.freeze(Object.defineProperty(id, KEY, { value: encodeGroupId(id) }));
}

/**
 * The key of a group id. Throws `INVALID_GROUP_ID` for an empty string or tuple, an empty string element, a lone
 * surrogate, a number that is no safe integer, and a key above {@link GROUP_KEY_BYTES_MAX} bytes.
 */
export function encodeGroupId(id: GroupId): string {
  const known = typeof id === "object" ? (id as { readonly [KEY]?: string } | null)?.[KEY] : undefined;
  if (known !== undefined) return known;
  // Joined, it is one flat string. V8 hashes and compares a concatenated one in its runtime.
  const key = [encodeUnfinished(id, false), "!"].join("");
  if (key.length > GROUP_KEY_BYTES_MAX) {
    throw invalid(`its key has ${key.length} bytes, the limit is ${GROUP_KEY_BYTES_MAX}`);
  }
  return key;
}

/**
 * What the keys of all matching ids start with. A tuple matches itself and every tuple that begins with its elements;
 * `[]` matches every tuple. A string matches the string ids that start with it; `""` matches every string id.
 * Throws `INVALID_GROUP_ID` as {@link encodeGroupId} does.
 */
export function encodeGroupPrefix(prefix: GroupId): string {
  return encodeUnfinished(prefix, true);
}

/**
 * Every text that {@link encodeGroupPrefix} makes of a tuple and that the key of a tuple begins with, the shortest first,
 * and the key itself at the end. So whoever is looked for by what is above a group needs one look for each.
 *
 * @internal For the other packages of this project.
 */
export function groupKeyPrefixes(key: string): string[] {
  if (!key.startsWith("t")) return [key];
  const prefixes = ["t"];
  for (let at = 1; at < key.length - 1;) {
    const digits = HEX.indexOf(key.charAt(at + 2));
    if (key.charAt(at) === "s") at = key.indexOf("!", at) + 1;
    else at += 3 + (key.charAt(at + 1) === "p" ? digits : 15 - digits);
    prefixes.push(key.slice(0, at));
  }
  prefixes.push(key);
  return prefixes;
}

let lastDomain: string | number = "";

/** Reads a key. Throws `CORRUPT` for anything that {@link encodeGroupId} does not make. */
export function decodeGroupKey(key: string): GroupId {
  const end = key.length - 1;
  if (key.length > GROUP_KEY_BYTES_MAX || key.charAt(end) !== "!") throw badKey(key);
  if (key.startsWith("s")) return decodeText(key, 1, end);
  if (!key.startsWith("t") || end === 1) throw badKey(key);
  const elements: (string | number)[] = [];
  let at = 1;
  while (at < end) {
    if (key.charAt(at) === "s") {
      const stop = key.indexOf("!", at);
      elements.push(decodeText(key, at + 1, stop));
      at = stop + 1;
    } else {
      const { value, end: stop } = decodeInteger(key, at);
      elements.push(value);
      at = stop;
    }
  }
  if (at !== end) throw badKey(key);
  // A server keeps many ids: those of one domain share its name, and an array that was pushed to has room for sixteen more.
  const domain = elements[0] ?? "";
  if (domain === lastDomain) elements[0] = lastDomain;
  else lastDomain = domain;
  return elements.slice();
}

/** Validates a group id. Throws `INVALID_GROUP_ID` as {@link encodeGroupId} does. */
export function checkGroupId(id: GroupId): void {
  encodeGroupId(id);
}

/** The domain of a group: the first element of a tuple when it is a string, otherwise `""`, the default domain. */
export function domainOf(id: GroupId): string {
  const first = typeof id === "string" ? undefined : id[0];
  return typeof first === "string" ? first : "";
}

/**
 * What the keys of the groups of a domain start with, one or the other; no other key does. In order.
 *
 * @internal For the other packages of this project.
 */
export function encodeDomainPrefixes(domain: string): readonly string[] {
  return domain === "" ? ["s", "ti"] : [encodeGroupPrefix([domain])];
}

/** An unsigned safe integer as a key part: self-delimiting, sorts as the numbers do. */
export function encodeUint(value: number): string {
  const digits = value < 16 ? HEX.charAt(value) : value.toString(16);
  return HEX.charAt(digits.length) + digits;
}

/** Reads an {@link encodeUint} at `at`: the value and where it ends. Throws `CORRUPT`. */
export function decodeUint(key: string, at: number): { value: number; end: number } {
  // Most numbers have one digit, and a start reads one for each journal record.
  const digit = key.charCodeAt(at + 1) - 48;
  if (key.charCodeAt(at) === 49 && digit >= 0 && digit <= 9) return { value: digit, end: at + 2 };
  const end = at + 1 + HEX.indexOf(key.charAt(at) || "?");
  const value = Number.parseInt(key.slice(at + 1, end), 16);
  if (end <= at + 1 || !Number.isSafeInteger(value) || value < 0 || encodeUint(value) !== key.slice(at, end)) {
    throw new StorageError("CORRUPT", `not a number in a key: ${JSON.stringify(key.slice(at))}`);
  }
  return { value, end };
}

/**
 * Formats a group id for display, commands and URLs. The elements of a tuple are joined by `/` (one element is
 * `name/`), and an integer is `:7`. In a string, `%`, `/`, `?`, `#`, spaces, control characters (including direction
 * marks), a leading `:`, and the names `.` and `..` are percent-encoded. {@link parseGroupId} is the exact inverse.
 */
export function formatGroupId(id: GroupId): string {
  if (typeof id === "string") return formatText(id);
  const parts = id.map((element) => (typeof element === "number" ? `:${element + 0}` : formatText(element)));
  return parts.length === 1 ? `${parts[0]}/` : parts.join("/");
}

/** Parses the result of {@link formatGroupId}. Throws `INVALID_GROUP_ID`. */
export function parseGroupId(text: string): GroupId {
  const parts = text.split("/");
  let id: GroupId;
  if (parts.length === 1) id = parseText(text);
  else {
    if (parts.length === 2 && parts[1] === "") parts.pop();
    id = parts.map((part) => (part.startsWith(":") ? parseInteger(part) : parseText(part)));
  }
  checkGroupId(id);
  return id;
}

/**
 * The other group that people would call the same: the tuple `["a", "b"]` for the string `"a/b"`, and the other way round.
 * Undefined for ids that look like no other.
 *
 * @internal For the other packages of this project.
 */
export function lookalikeOf(id: GroupId): GroupId | undefined {
  try {
    if (typeof id === "string") return id.includes("/") ? parseGroupId(id) : undefined;
    const text = id.map((element) => (typeof element === "number" ? `:${element}` : element)).join("/");
    const other = id.length === 1 ? `${text}/` : text;
    checkGroupId(other);
    return other;
  } catch {
    // What it looks like is the id of no group.
    return undefined;
  }
}

function encodeUnfinished(id: GroupId, prefix: boolean): string {
  if (typeof id === "string") return `s${encodeText(id, prefix)}`;
  if (!Array.isArray(id)) throw invalid("it is neither a string nor a tuple");
  if (id.length === 0 && !prefix) throw invalid("it is an empty tuple");
  let key = "t";
  for (const element of id as readonly unknown[]) {
    if (typeof element === "string") key += `s${encodeText(element, false)}!`;
    else if (typeof element === "number") key += encodeInteger(element);
    else throw invalid(`a tuple holds strings and safe integers, not ${typeof element}`);
  }
  return key;
}

function encodeInteger(value: number): string {
  if (!Number.isSafeInteger(value)) throw invalid(`${value} is not a safe integer`);
  if (value >= 0) return `ip${encodeUint(value)}`;
  return `in${complement(encodeUint(-value))}`;
}

function complement(digits: string): string {
  return Array.from(digits, (digit) => HEX.charAt(15 - HEX.indexOf(digit))).join("");
}

function encodeText(text: string, emptyAllowed: boolean): string {
  if (text === "" && !emptyAllowed) throw invalid("a string in it is empty");
  if (PLAIN.test(text)) return text;
  if (!text.isWellFormed()) throw invalid("a string in it has a lone surrogate");
  let key = "";
  for (const byte of textEncoder.encode(text)) {
    if (byte > 0x22 && byte < 0x7e) key += String.fromCharCode(byte);
    else key += (byte < 0x7e ? '"' : "~") + byte.toString(16).padStart(2, "0");
  }
  return key;
}

function decodeInteger(key: string, at: number): { value: number; end: number } {
  const sign = key.slice(at, at + 2);
  if (sign === "ip") return decodeUint(key, at + 2);
  if (sign !== "in") throw badKey(key);
  const end = at + 3 + 15 - HEX.indexOf(key.charAt(at + 2));
  const value = -decodeUint(complement(key.slice(at + 2, end)), 0).value;
  // Each number has one key: this refuses negative zero, and characters that are no digits.
  if (encodeInteger(value) !== key.slice(at, end)) throw badKey(key);
  return { value, end };
}

function decodeText(key: string, start: number, end: number): string {
  const text = key.slice(start, end);
  if (text === "") throw badKey(key);
  if (PLAIN.test(text)) return text;
  try {
    // The escapes are those of percent-encoding with other signs. Each text has one key, so any other form is refused.
    const decoded = decodeURIComponent(text.replaceAll("%", "%25").replace(/["~]/g, "%"));
    if (encodeText(decoded, false) === text) return decoded;
  } catch (cause) {
    throw badKey(key, { cause });
  }
  throw badKey(key);
}

function badKey(key: string, options?: ErrorOptions): StorageError {
  return new StorageError("CORRUPT", `not the key of a group: ${JSON.stringify(key)}`, options);
}

function formatText(text: string): string {
  if (text === "." || text === "..") return text.replaceAll(".", "%2E");
  // encodeURIComponent of one character only: it is applied to what would be ambiguous, the rest stays readable.
  return text.replace(/[%/?#\s\p{Cc}\u202a-\u202e\u2066-\u2069]|^:/gu, (char) =>
    char === ":" ? "%3A" : encodeURIComponent(char),
  );
}

function parseText(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (cause) {
    throw invalid(`${JSON.stringify(text)} has a "%" that is no percent-encoding; write % itself as %25`, { cause });
  }
}

function parseInteger(part: string): number {
  if (!/^:(0|-?[1-9]\d*)$/.test(part)) throw invalid(`${JSON.stringify(part)} is no integer`);
  const value = Number(part.slice(1));
  if (!Number.isSafeInteger(value)) throw invalid(`${part.slice(1)} is not a safe integer`);
  return value;
}

function invalid(reason: string, options?: ErrorOptions): StorageError {
  return new StorageError("INVALID_GROUP_ID", `not a group id: ${reason}`, options);
}
