// Reads the JSON text of one row.
import { jsonTrouble, parseExactJson, valueFromJson } from "@coppice/crdt";
import { isRecord } from "../copy-of.ts";
import { type FileLine, ROW_CHARS_MAX, TOO_LONG } from "./file-line.ts";

const DEPTH_MAX = 64;
/** Each takes two bytes of the 1 MiB that a value may have, but about a hundred while it is parsed. */
const CONTAINERS_MAX = 1 << 19;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi;

type JsonRow = Pick<FileLine, "row" | "trouble" | "undecoded">;

/** Why a text is not worth parsing. Its length alone proves little: escapes shrink, and a schema may drop a long string. */
export function sizeTrouble(text: string): string | undefined {
  if (text.length > ROW_CHARS_MAX) return TOO_LONG;
  if (text.length <= CONTAINERS_MAX) return undefined;
  let [count, isInString] = [0, false];
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === "\\") at++;
    else if (char === '"') isInString = !isInString;
    else if (!isInString && (char === "{" || char === "[")) count++;
  }
  return count > CONTAINERS_MAX ? `has ${count} objects and arrays, too many for a row of 1 MiB: divide it` : undefined;
}

/** @param isMapped whether the option `row` gets the result, and may drop or convert the values that cannot be stored */
export function readJsonRow(text: string, isMapped: boolean): JsonRow {
  const trouble = sizeTrouble(text);
  if (trouble !== undefined) return { row: undefined, trouble };
  try {
    const undecoded = isMapped ? new Map<unknown, string>() : undefined;
    const row =
      undecoded === undefined ? valueFromJson(parseExactJson(text)) : decode(parseKeeping(text), undecoded, 0);
    if (isRecord(row)) return { row, undecoded };
    return { row: undefined, trouble: "is not an object: a row is written as { … }" };
  } catch (error) {
    return { row: undefined, trouble: error instanceof TypeError ? error.message : jsonTrouble(error) };
  }
}

/** A number that would be rounded becomes a string. */
function parseKeeping(text: string): unknown {
  try {
    return parseExactJson(text);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return JSON.parse(text.replace(STRING_OR_NUMBER, (token) => (isExact(token) ? token : `"${token}"`)));
  }
}

function isExact(token: string): boolean {
  try {
    parseExactJson(token);
    return true;
  } catch {
    return false;
  }
}

/** As `valueFromJson`, but a form such as `{"$oid": …}` stays as it is, and is added to `undecoded`. */
function decode(json: unknown, undecoded: Map<unknown, string>, depth: number): unknown {
  if (typeof json !== "object" || json === null || depth === DEPTH_MAX) return valueFromJson(json, depth);
  if (Array.isArray(json)) return json.map((item) => decode(item, undecoded, depth + 1));
  const entries = Object.entries(json);
  // In place, because a copy would double the memory of a large row.
  const record = (): unknown => {
    for (const [name, item] of entries) (json as Record<string, unknown>)[name] = decode(item, undecoded, depth + 1);
    return json;
  };
  if (entries.length !== 1 || entries[0]?.[0].startsWith("$") !== true) return record();
  try {
    return valueFromJson(json, depth);
  } catch (error) {
    const kept = record();
    undecoded.set(kept, (error as Error).message);
    return kept;
  }
}

/** Throws `TypeError` if a value that is to be stored contains one of the undecoded forms of its line. */
export function checkDecoded(value: unknown, undecoded: FileLine["undecoded"], depth = 0): void {
  if (undecoded === undefined || undecoded.size === 0 || depth > DEPTH_MAX) return;
  if (undecoded.has(value)) throw new TypeError(`${undecoded.get(value)}; convert or omit it in the option row`);
  if (Array.isArray(value) || isRecord(value))
    for (const part of Object.values(value)) checkDecoded(part, undecoded, depth + 1);
}
