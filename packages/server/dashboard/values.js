// Values as people read them. `value-json.ts` of the CRDTs defines the JSON in which they arrive.
import { bytes } from "./format.js";

const BYTES_SHOWN = 8;

/** A value that JSON lacks. It is shown without quotes, which tells it from a text. */
class Literal {
  constructor(text) {
    this.text = text;
  }
}

const LITERALS = new Map([
  // In UTC, because a day without a time would be another day in a zone to the west.
  ["$date", (iso) => iso.replace("T", " ").replace(/((:00)?\.000)?Z$/, " UTC")],
  ["$bytes", bytesText],
  ["$bigint", String],
  ["$number", String],
  ["$undefined", () => "undefined"],
]);

function bytesText(base64) {
  const length = Math.floor((base64.length * 3) / 4) - (base64.slice(-2).split("=").length - 1);
  const first = atob(base64.slice(0, 4 * BYTES_SHOWN)).slice(0, BYTES_SHOWN);
  const hex = Array.from(first, (char) => char.charCodeAt(0).toString(16).padStart(2, "0")).join(" ");
  return length === 0 ? "<0 B>" : `<${bytes(length)}: ${hex}${length > BYTES_SHOWN ? " …" : ""}>`;
}

/** Resolves the tags in the JSON of a value. */
export function readValue(json) {
  if (Array.isArray(json)) return json.map(readValue);
  if (!isRecord(json)) return json;
  const entries = Object.entries(json);
  const [tag, content] = entries.length === 1 ? entries[0] : [];
  if (LITERALS.has(tag)) return new Literal(LITERALS.get(tag)(content));
  const fields = tag === "$object" ? Object.entries(content) : entries;
  return Object.fromEntries(fields.map(([key, item]) => [key, readValue(item)]));
}

export function isRecord(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Literal);
}

/** The text of a result of `readValue`: on one line, or with `indent` on a line for each item. */
export function valueText(value, indent) {
  if (value instanceof Literal) return value.text;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const inner = indent === undefined ? undefined : `${indent}  `;
  const [open, close] = Array.isArray(value) ? "[]" : "{}";
  const items = Array.isArray(value)
    ? value.map((item) => valueText(item, inner))
    : Object.entries(value).map(([key, item]) => `${JSON.stringify(key)}: ${valueText(item, inner)}`);
  if (inner === undefined || items.length === 0) return `${open}${items.join(", ")}${close}`;
  return `${open}\n${inner}${items.join(`,\n${inner}`)}\n${indent}${close}`;
}
