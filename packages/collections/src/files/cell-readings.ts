/** The values that a cell may stand for, in the order in which they are offered to the schema. */
import { hexToBytes } from "@noble/ciphers/utils.js";
import { isEqualValue, parseExactJson, valueFromJson } from "@coppice/crdt";
import { readWord } from "./cell-boolean.ts";
import { type DateOrder, type DateStyle, readDate, readEpoch } from "./cell-date.ts";
import { type Decimal, readNumber } from "./cell-number.ts";
import { Convention, Unclear } from "./convention.ts";
import type { FileLine } from "./file-line.ts";
import { sizeTrouble } from "./json-row.ts";

/** What is known about the cells of a file. */
export interface FileStyle extends DateStyle {
  readonly decimals: Convention<Decimal>;
  /** The marks whose meaning the format suggests: a decimal point in JSON, and between commas also a thousands comma. */
  presumedMarks: RegExp | undefined;
  /** What the texts show that the option `row` has written itself. They decide only for each other. */
  readonly own: { readonly decimals: Convention<Decimal>; readonly orders: Convention<DateOrder> };
  /** The orders that any text so far shows, whether or not it is stored as a date. */
  readonly seenOrders: Set<DateOrder>;
  /** The line that is being read. */
  line: FileLine | undefined;
}

/** The style in which a text of the present line is written. */
export function styleOfText(text: string, field: string, style: FileStyle): FileStyle {
  const original = style.line?.origins?.originalOf(field, text);
  if (original === undefined) return style;
  // A text that `row` has changed cannot have the format of the file. One that it has joined or added may.
  const pick = <Choice extends string>(own: Convention<Choice>, ofFile: Convention<Choice>): Convention<Choice> =>
    original !== "" || own.has(field) ? own : ofFile;
  const hasPoint = /^[^.,]*\.[^.,]*$/.test(text);
  const decimals = hasPoint ? new Convention<Decimal>(".") : pick(style.own.decimals, style.decimals);
  return { ...style, line: undefined, decimals, orders: pick(style.own.orders, style.orders) };
}

/** Returns a value, an `Unclear`, or undefined if the cell is not written in this way. */
export type Reading = (cell: unknown, field: string, style: FileStyle) => unknown;

/** The reading of a cell that leaves its field out of the row. */
export const ABSENT: unique symbol = Symbol("absent");

const ofText =
  (read: (text: string, field: string, style: FileStyle) => unknown): Reading =>
  (cell, field, style) =>
    typeof cell === "string" ? read(cell, field, style) : undefined;

const readBoolean: Reading = ofText(readWord);

/** Separate from the words, so that a field for numbers and booleans keeps 1 a number. Data frames write 1.0. */
const readBit: Reading = (cell) =>
  typeof cell !== "object" && /^\s*[01](?:\.0)?\s*$/.test(String(cell as string)) ? Number(cell) === 1 : undefined;

const readBigint: Reading = (cell) => {
  if (typeof cell === "number") return Number.isSafeInteger(cell) ? BigInt(cell) : undefined;
  // A data frame writes 1.0 in a column of integers that has gaps.
  const digits = typeof cell === "string" ? /^\s*([+-]?\d{1,10000})(?:(?<!\d{16})\.0)?\s*$/.exec(cell)?.[1] : undefined;
  return digits === undefined ? undefined : BigInt(digits);
};

function readJson(text: string): unknown {
  if (!/^\s*[[{]/.test(text) || sizeTrouble(text) !== undefined) return undefined;
  try {
    return valueFromJson(parseExactJson(text));
  } catch {
    return undefined;
  }
}

/** JSON has the dates within lists and objects as strings; this reading converts those that match a pattern. */
const nestedDates =
  (pattern: RegExp): Reading =>
  (cell, field, style) => {
    let count = 0;
    const revive = (value: unknown): unknown => {
      if (Array.isArray(value)) return value.map(revive);
      if (typeof value === "string" && pattern.test(value)) {
        const date = readDate(value, field, style);
        return date instanceof Date && ++count > 0 ? date : value;
      }
      if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype)
        return value;
      return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, revive(item)]));
    };
    const revived = revive(typeof cell === "string" ? readJson(cell) : cell);
    return count > 0 ? revived : undefined;
  };

/** PostgreSQL's `bytea`. */
function readHex(text: string): Uint8Array | undefined {
  if (text.length % 2 > 0 || !/^\\x[\da-f]*$/i.test(text)) return undefined;
  return hexToBytes(text.slice(2));
}

/** A one-dimensional array of PostgreSQL: `{a,"b c",NULL}`. */
function readArray(text: string): (string | null)[] | undefined {
  if (!text.startsWith("{") || !text.endsWith("}")) return undefined;
  const items: (string | null)[] = [];
  let end = text === "{}" ? 2 : 1;
  for (const [all, quoted, bare] of text.slice(1).matchAll(/(?:"((?:[^"\\]|\\.)*)"|([^\s",{}\\]+))(?:,|\}$)/gsy)) {
    items.push(bare === "NULL" ? null : (bare ?? quoted?.replaceAll(/\\(.)/gs, "$1") ?? ""));
    end += all.length;
  }
  return end === text.length ? items : undefined;
}

function readNumberArray(text: string): unknown {
  const items = readArray(text)?.map((item) => (item === null ? null : (readJson(`[${item}]`) as unknown[])?.[0]));
  return items?.every((item) => item === null || typeof item === "number") === true ? items : undefined;
}

const asNumber = ofText((text, field, style) =>
  readNumber(text, field, styleOfText(text, field, style).decimals, style.presumedMarks),
);
const asDate = ofText((text, field, style) => readDate(text, field, styleOfText(text, field, style)));

/** An array of PostgreSQL whose elements all have one reading. */
const arrayOf = (read: Reading): Reading =>
  ofText((text, field, style) => {
    const items = readArray(text)?.map((item) => (item === null ? null : read(item, field, style)));
    if (items === undefined || items.includes(undefined)) return undefined;
    const unclear = items.find((item) => item instanceof Unclear);
    if (unclear === undefined) return items;
    return new Unclear(
      items.map((item) => (item instanceof Unclear ? item.example : item)),
      unclear.reason,
    );
  });

/** The reading of a cell that has the type of `like`; for any other type, the first reading that is a simple value. */
export function readAs(like: unknown, cell: unknown, field: string, style: FileStyle): unknown {
  const read = (reading: Reading): unknown => reading(cell, field, style);
  if (typeof like === "number") return read(asNumber);
  if (typeof like === "bigint") return read(readBigint);
  if (typeof like === "boolean") return read(readBoolean) ?? read(readBit);
  if (like instanceof Date) return read(asDate) ?? readEpoch(cell, style);
  return read(asNumber) ?? read(readBoolean) ?? read(asDate);
}

/** Whether a value that a schema made of a cell is what the cell says. */
export function isReadingOf(value: unknown, cell: string, field: string, style: FileStyle): boolean {
  if (typeof value === "number") return Object.is(asNumber(cell, field, style), value);
  const readings = value instanceof Date ? [asDate] : FILLED;
  return value !== undefined && readings.some((read) => isEqualValue(read(cell, field, style), value));
}

/** For a cell with content. The first reading is the cell as it is. */
export const FILLED: readonly Reading[] = [
  (cell) => cell,
  asNumber,
  readBoolean,
  asDate,
  readBigint,
  readBit,
  ofText(readJson),
  nestedDates(/^\d{4}-\d\d-\d\dT/),
  // Later, because a schema may want days as strings beside its times.
  nestedDates(/^\d{4}-\d\d-\d\d/),
  ofText(readHex),
  ofText(readArray),
  ofText(readNumberArray),
  arrayOf(readBoolean),
  arrayOf(asDate),
  (cell, _field, style) => readEpoch(cell, style),
  ofText((text) => (text.trim() === "" ? ABSENT : undefined)),
];

/** For an empty cell. */
export const EMPTY: readonly Reading[] = [() => ABSENT, () => null, () => ""];
/** For `""`, in a file that quotes cells only where necessary. */
export const QUOTED_EMPTY: readonly Reading[] = [() => "", () => ABSENT, () => null];
/** For an empty cell of a file that marks nulls in another way. */
export const EMPTY_NOT_NULL: readonly Reading[] = [() => ABSENT, () => "", () => null];
/** For JSON's `null`, and for a cell that equals the option `nullValue`. */
export const NULL: readonly Reading[] = [() => null, () => ABSENT];
/** For a cell after the end of a short line. */
export const MISSING: readonly Reading[] = [() => ABSENT];
