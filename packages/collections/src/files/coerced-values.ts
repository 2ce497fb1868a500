// Finds the values within a cell that a schema misreads by coercion or replaces with a fallback, as `z.coerce.boolean()` does with "f".
import { isEqualValue } from "@coppice/crdt";
import { copyOf, isRecord } from "../copy-of.ts";
import { setAt, valueAt } from "../table/foreign-values.ts";
import { type FileStyle, readAs } from "./cell-readings.ts";
import { Unclear } from "./convention.ts";

/** No schema parses this string, so its result is the schema's fallback. */
export const NONSENSE = "\0?";

/** Numbers that are a plausible date only as milliseconds: from 1973 to 5138. */
const [MILLISECONDS_MIN, MILLISECONDS_MAX] = [1e11, 1e14];

/** A string, number or null whose type the schema has changed. */
interface Leaf {
  readonly path: readonly PropertyKey[];
  readonly content: string | number | null;
  readonly result: unknown;
}

/** One field of a line. */
export interface CellContext {
  readonly field: string;
  readonly style: FileStyle;
  /** The schema's output for the line with another value of this field; undefined if it refuses that. */
  readonly outputFor: (value: unknown) => unknown;
}

/**
 * Returns `value` with the misread parts converted, or an `Unclear` if one of them cannot be. A part that the schema parses
 * itself stays as it is.
 */
export function withoutCoercion(value: unknown, result: unknown, context: CellContext): unknown {
  const leaves = new Map<string, Leaf[]>();
  collect(value, result, [], leaves);
  let corrected = value;
  // The elements of an array are tried together, because each attempt validates the whole row.
  for (const alike of leaves.values()) {
    const offers = offersFor(corrected, alike, context);
    if (offers.size === 0) continue;
    const output = context.outputFor(replaced(corrected, offers));
    if (output === undefined && acceptsResults(corrected, [...offers.keys()], context))
      return new Unclear(value, "has a value that the schema accepts only if it is misread");
    for (const [leaf, offer] of offers) {
      const expected = leaf.content === null ? leaf.result : exampleOf(offer);
      if (kindOf(valueAt(output, leaf.path)) !== kindOf(expected)) offers.delete(leaf);
      else if (offer instanceof Unclear) return new Unclear(value, reasonFor(leaf, offer));
    }
    corrected = replaced(corrected, offers);
  }
  return corrected;
}

function collect(value: unknown, result: unknown, path: readonly PropertyKey[], leaves: Map<string, Leaf[]>): void {
  if (value === result) return;
  if (Array.isArray(value)) {
    if (!Array.isArray(result) || result.length !== value.length) return;
    value.forEach((item, index) => collect(item, result[index], [...path, index], leaves));
  } else if (isRecord(value)) {
    if (!isRecord(result)) return;
    for (const key of Object.keys(value))
      if (Object.hasOwn(result, key)) collect(value[key], result[key], [...path, key], leaves);
  } else if (typeof value === "string" || typeof value === "number" || value === null) {
    if (kindOf(value) === kindOf(result)) return;
    const place = JSON.stringify(path.map((step) => (typeof step === "number" ? 0 : step)));
    const leaf = { path, content: value, result };
    if (leaves.get(place)?.push(leaf) === undefined) leaves.set(place, [leaf]);
  }
}

/** What to offer the schema in place of each leaf that it may have misread. */
function offersFor(value: unknown, alike: readonly Leaf[], context: CellContext): Map<Leaf, unknown> {
  const { field, style, outputFor } = context;
  const offers = new Map<Leaf, unknown>();
  let fallback: { readonly output: unknown; readonly path: Leaf["path"] } | undefined;
  for (const leaf of alike) {
    const { content, result, path } = leaf;
    const reading = readAs(result, content, field, style);
    if ((reading !== undefined && isEqualValue(reading, result)) || isEvident(leaf, style)) continue;
    fallback ??= { output: outputFor(replaced(value, new Map([[leaf, NONSENSE]]))), path };
    const isFallback = fallback.output !== undefined && isEqualValue(valueAt(fallback.output, fallback.path), result);
    const isCoerced = isEqualValue(coerced(content, result), result);
    if (reading !== undefined) {
      if (isFallback || isCoerced) offers.set(leaf, reading);
    } else if (isCoerced && (!isFallback || result === true)) {
      // Only coercion accepts false where it accepted null.
      offers.set(leaf, new Unclear(content === null ? false : result, `is not a ${kindOf(result).toLowerCase()}`));
    }
  }
  return offers;
}

/** Whether the schema takes the type that it produces, so that it has refused a reading for its value. */
function acceptsResults(value: unknown, leaves: readonly Leaf[], { outputFor }: CellContext): boolean {
  const results = leaves.filter(
    ({ content, result }) => content !== null && isEqualValue(coerced(content, result), result),
  );
  return (
    results.length > 0 && outputFor(replaced(value, new Map(results.map((leaf) => [leaf, leaf.result])))) !== undefined
  );
}

/** Whether a date that JavaScript has parsed leaves no doubt. */
function isEvident({ content, result }: Leaf, { epoch }: FileStyle): boolean {
  if (!(result instanceof Date) || content === null) return false;
  if (typeof content === "string") return isSpelledOut(content) && /\b(?:GMT|UTC)\b/.test(content);
  return epoch === undefined && Math.abs(content) >= MILLISECONDS_MIN && Math.abs(content) < MILLISECONDS_MAX;
}

function replaced(value: unknown, offers: ReadonlyMap<Leaf, unknown>): unknown {
  if (offers.size === 0) return value;
  const holder = copyOf({ value });
  for (const [{ path }, offer] of offers) setAt(holder, ["value", ...path], exampleOf(offer));
  return holder.value;
}

function exampleOf(offer: unknown): unknown {
  return offer instanceof Unclear ? offer.example : offer;
}

function reasonFor({ path, content }: Leaf, { reason }: Unclear): string {
  if (path.length === 0) return reason;
  return `has ${JSON.stringify(content).slice(0, 80)} at .${path.map(String).join(".")}, which ${reason}`;
}

/** What JavaScript makes of a value where one like `result` is wanted; {@link NONSENSE} for other types. */
export function coerced(content: Leaf["content"], result: unknown): unknown {
  if (typeof result === "number") return Number(content);
  if (typeof result === "boolean") return Boolean(content);
  return result instanceof Date ? new Date(content ?? 0) : NONSENSE;
}

/** Whether a date has a year and the name of a month, which leaves no doubt about the day. */
export function isSpelledOut(text: string): boolean {
  return /\d{4}/.test(text) && /\b(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)/i.test(text);
}

export function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
