/**
 * Finds the values of a row that a schema misreads by coercion or replaces with a fallback, as `z.coerce.boolean()` does with
 * "f" and `.catch(0)` with "5". What a program parses itself is left to it. A generic coercion never settles an
 * ambiguous cell.
 */
import { isEqualValue } from "@coppice/crdt";
import { isRecord } from "../copy-of.ts";
import { readTruth } from "./cell-boolean.ts";
import { ORDER_REMEDY } from "./cell-date.ts";
import { ABSENT, FILLED, type FileStyle, isReadingOf, readAs } from "./cell-readings.ts";
import { isCoercible, isSpelledOut, mayBeSwapped, styleOfDate } from "./coerced-dates.ts";
import { Convention, Unclear } from "./convention.ts";
import { type Coercion, converterOf } from "./declared-coercion.ts";
import type { Path, RowProbe } from "./row-probe.ts";

/** A string, number or null that the schema has changed. */
interface Leaf {
  readonly path: Path;
  readonly content: string | number | null;
  readonly result: unknown;
}

/** The value to write in place of a misread one, `ABSENT`, or an `Unclear`. */
export interface Correction {
  readonly path: Path;
  readonly value: unknown;
}

/** One line of a file. */
export interface LineContext {
  readonly style: FileStyle;
  readonly isCsv: boolean;
  readonly schema: unknown;
  readonly probe: RowProbe;
  /** The values as the file has them. */
  readonly written: Readonly<Record<string, unknown>>;
}

/** No schema parses or accepts this, so its result is a fallback. A string would also reach the schema's own parser. */
const NONSENSE = (): void => {};

const NO_DATE = new Unclear(new Date(0), "is not a date; a date is written as 2026-01-31");

const NO_ORDER = new Unclear(
  new Date(0),
  `is not a date with a clear order of day and month: ${ORDER_REMEDY}, or write it as 2026-01-31`,
);
const NO_TRUTH =
  "is neither true nor false: convert it with the option row, or in CSV set the option nullValue if it means no value";

const HOUR_MS = 3_600_000;

/** The corrections for a row, given the schema's output for it. The number of validations does not depend on its size. */
export function findCorrections(given: unknown, output: unknown, context: LineContext): Correction[] {
  const found: Leaf[] = [];
  collect(given, output, [], found);
  const leaves = found.filter((leaf) => !isAsWritten(leaf, context.style));
  const corrections = new Map(leaves.length === 0 ? [] : byResults(leaves, context));
  // A transform can make a misread value look as it is written.
  const doubtful = new Set([...leaves, ...found.filter(({ result }) => typeof result === "string")]);
  for (const [leaf, value] of byDeclarations([...doubtful], corrections, context)) corrections.set(leaf, value);
  return Array.from(corrections, ([leaf, value]) => ({ path: leaf.path, value: located(leaf, value) }));
}

function converterAt({ path, content }: Leaf, { schema }: LineContext): ReturnType<typeof converterOf> {
  return typeof content === "string" ? converterOf(schema, path, content) : undefined;
}

/** Finds the coercions that their results do not reveal, as behind `z.string()` or before a transform. */
function byDeclarations(
  leaves: readonly Leaf[],
  known: ReadonlyMap<Leaf, unknown>,
  context: LineContext,
): Map<Leaf, unknown> {
  const values = new Map<Leaf, unknown>();
  const typed: Leaf[] = [];
  for (const leaf of leaves) {
    const coercion = leaf.content === "" ? undefined : converterAt(leaf, context);
    if (typeof coercion !== "object" || (known.has(leaf) && coercion.to !== "boolean")) continue;
    const value = meantBy({ ...leaf, content: coercion.text }, coercion.to, context.style);
    if (value === undefined) continue;
    values.set(leaf, value instanceof Unclear ? new Unclear(leaf.content, value.reason) : value);
    if (!(value instanceof Unclear) && !coercion.needsText) typed.push(leaf);
  }
  const accepted = context.probe.results(typed, (leaf) => values.get(leaf));
  for (const [leaf, value] of values) {
    if (value instanceof Unclear || accepted.has(leaf)) continue;
    // The text that JavaScript coerces to this value.
    values.set(leaf, value instanceof Date ? value.toISOString() : typeof value === "number" ? String(value) : "");
  }
  return values;
}

/** The value of a text that coercion would misread, or an `Unclear`. Undefined if coercion may have the text. */
function meantBy(leaf: Leaf, to: Coercion["to"], style: FileStyle): unknown {
  const [text, field] = [String(leaf.content).trim(), fieldOf(leaf)];
  if (to === "boolean") {
    const truth = readTruth(text) ?? (style.line?.origins?.hasText(text) === false || new Unclear(text, NO_TRUTH));
    return truth === true ? undefined : truth;
  }
  if (to === "number") {
    const reading = readAs(0, text, field, style);
    return reading === Number(text) ? undefined : reading;
  }
  if (!mayBeSwapped(text, field, styleOfDate(text, field, style)) || Number.isNaN(Date.parse(text))) return undefined;
  // Only the option swaps such a date, because one mistyped line can decide what is inferred.
  return (style.orders.given && readAs(new Date(0), text, field, style)) ?? NO_ORDER;
}

/** Finds the texts that are true only because a schema of any library takes all that is not empty for true. */
function ofTruths(blind: readonly Leaf[], context: LineContext): [Leaf, unknown][] {
  const texts = blind.filter(
    (leaf) => leaf.result === true && typeof leaf.content === "string" && converterAt(leaf, context) === undefined,
  );
  return [...context.probe.results(texts, () => Number.NaN)].flatMap(([leaf, result]): [Leaf, unknown][] => {
    const value = result === false ? meantBy(leaf, "boolean", context.style) : undefined;
    return value === undefined ? [] : [[leaf, value]];
  });
}

function byResults(leaves: readonly Leaf[], context: LineContext): [Leaf, unknown][] {
  const isBlind = keepsResult(leaves, () => NONSENSE, context);
  const nulls = leaves.filter((leaf) => leaf.content === null || (context.isCsv && isBlankAsZero(leaf)));
  const filled = leaves.filter(({ content }) => content !== null);
  // A coerced boolean is true for anything, just as a fallback.
  const hidden = new Set(filled.filter((leaf) => !isPlainCoercion(leaf) && isBlind.has(leaf)));
  const parsed = filled.filter(
    (leaf) => !hidden.has(leaf) && (isCell(leaf) ? coerced(leaf) !== NONSENSE : isPlainCoercion(leaf)),
  );
  return [
    ...ofNulls(nulls, isBlind, context),
    ...ofFallbacks([...hidden], context),
    ...ofTruths([...hidden], context),
    ...ofCoercions(parsed, context),
  ];
}

function collect(value: unknown, result: unknown, path: Path, leaves: Leaf[]): void {
  if (value === result) return;
  if (Array.isArray(value)) {
    if (!Array.isArray(result) || result.length !== value.length) return;
    value.forEach((item, index) => collect(item, result[index], [...path, index], leaves));
  } else if (isRecord(value)) {
    if (!isRecord(result)) return;
    for (const key of Object.keys(value))
      if (Object.hasOwn(result, key) && value[key] !== result[key])
        collect(value[key], result[key], [...path, key], leaves);
  } else if (typeof value === "string" || typeof value === "number" || value === null) {
    leaves.push({ path, content: value, result });
  }
}

/** Whether it is the whole text of a field. Other values are corrected only where no transform follows their coercion. */
function isCell({ path, content }: Leaf): boolean {
  return path.length === 1 && typeof content === "string";
}

function fieldOf({ path }: Leaf): string {
  return String(path[0]);
}

/** Whether a result needs no second look, as that of `trim`, or 5 for "5". */
function isAsWritten(leaf: Leaf, style: FileStyle): boolean {
  const { content, result } = leaf;
  if (content === null) return result === undefined;
  if (typeof content === "number") return typeof result === "number";
  if (typeof result === "string") return !isCell(leaf) || readingsOf(leaf, style).length === 0;
  const field = fieldOf(leaf);
  return isReadingOf(result, content, field, result instanceof Date ? styleOfDate(content, field, style) : style);
}

function readingsOf(leaf: Leaf, style: FileStyle): unknown[] {
  const [{ content, result }, field] = [leaf, fieldOf(leaf)];
  const values = isCell(leaf)
    ? FILLED.slice(1).map((read) => read(content, field, style))
    : [readAs(result, content, field, style)];
  return values.filter((value) => value !== undefined && value !== ABSENT);
}

/** The leaves that have the same result for another value. */
function keepsResult(leaves: readonly Leaf[], offer: (leaf: Leaf) => unknown, { probe }: LineContext): Set<Leaf> {
  const results = [...probe.results(leaves, offer)];
  return new Set(results.filter(([leaf, result]) => isEqualValue(result, leaf.result)).map(([leaf]) => leaf));
}

function isBlankAsZero(leaf: Leaf): boolean {
  return isCell(leaf) && leaf.result === 0 && String(leaf.content).trim() === "";
}

/** Coercion makes 0 or 1970 of null. An optional field gets no value instead; a null of JSON may otherwise be 0 or false. */
function ofNulls(leaves: readonly Leaf[], isBlind: ReadonlySet<Leaf>, context: LineContext): [Leaf, unknown][] {
  // Only coercion and fallbacks make the same of null and of false.
  const madeUp = [...keepsResult(leaves, () => false, context)];
  const fields = madeUp.filter(({ path }) => path.length === 1);
  const optional = context.probe.results(fields, () => undefined);
  return madeUp.flatMap((leaf): [Leaf, unknown][] => {
    if (optional.has(leaf)) return [[leaf, ABSENT]];
    const isMisread = leaf.path.length === 1 || leaf.result === false || isPlainCoercion(leaf);
    const mayBeMeant = !context.isCsv && (typeof leaf.result === "number" || typeof leaf.result === "boolean");
    return isMisread && !mayBeMeant && !isBlind.has(leaf) ? [[leaf, notOfKind(leaf)]] : [];
  });
}

/** A fallback applies only if the schema keeps none of a value's readings, not even with another value of the same type. */
function ofFallbacks(leaves: readonly Leaf[], { style, isCsv, probe }: LineContext): Map<Leaf, unknown> {
  // JSON has types of its own, so a value that is not clearly meant as another type is just invalid.
  const counts = (reading: unknown): boolean => isCsv || !(reading instanceof Unclear);
  const open = new Map(leaves.map((leaf) => [leaf, readingsOf(leaf, style).filter(counts)]));
  const chosen = new Map<Leaf, unknown>();
  while (open.size > 0) {
    for (const [leaf, readings] of open) if (readings.length === 0) open.delete(leaf);
    const offers = new Map([...open].map(([leaf, readings]) => [leaf, readings.shift()]));
    for (const [leaf, result] of probe.results([...offers.keys()], (each) => exampleOf(offers.get(each)))) {
      const offer = offers.get(leaf);
      const isKept = isEqualValue(result, exampleOf(offer));
      if (isKept || (!chosen.has(leaf) && kindOf(result) === kindOf(exampleOf(offer)))) chosen.set(leaf, offer);
      if (isKept) open.delete(leaf);
    }
  }
  return chosen;
}

/** JavaScript's reading of a number or date stands, unless it is a guess, or the options or the file show another. */
function ofCoercions(leaves: readonly Leaf[], context: LineContext): [Leaf, unknown][] {
  const { probe } = context;
  const offers = new Map<Leaf, unknown>();
  for (const leaf of leaves) {
    const reading = betterReading(leaf, context);
    if (reading !== undefined && !isEqualValue(reading, coerced(leaf))) offers.set(leaf, reading);
  }
  // A transform may follow the coercion. The schema then makes the same of a cell and of JavaScript's reading of it.
  const changed = [...offers.keys()].filter((leaf) => !isPlainCoercion(leaf));
  const transformed = keepsResult(changed, coerced, context);
  for (const leaf of changed) if (!transformed.has(leaf)) offers.delete(leaf);
  // A parser for strings may agree with JavaScript, but unlike coercion it does not take an object that wraps one.
  const guesses = [...offers.keys()].filter(
    (leaf) => typeof leaf.content === "string" && offers.get(leaf) instanceof Unclear,
  );
  const coercing = keepsResult(guesses, ({ content }) => Object(content), context);
  for (const leaf of guesses) if (!coercing.has(leaf) || converterAt(leaf, context) === "own") offers.delete(leaf);

  const results = probe.results([...offers.keys()], (leaf) => exampleOf(offers.get(leaf)));
  const refused = [...offers.keys()].filter((leaf) => !results.has(leaf));
  const misread = [...keepsResult(refused, coerced, context)];
  const taken = [...results].filter(([leaf, result]) => kindOf(result) === kindOf(leaf.result));
  return [
    ...taken.map(([leaf]): [Leaf, unknown] => [leaf, offers.get(leaf)]),
    ...misread.map((leaf): [Leaf, unknown] => {
      const offer = offers.get(leaf);
      return [
        leaf,
        new Unclear(coerced(leaf), offer instanceof Unclear ? offer.reason : "is accepted only if it is misread"),
      ];
    }),
  ];
}

/** Undefined where the importer knows no better than JavaScript. */
function betterReading(leaf: Leaf, { style: ofFile, written }: LineContext): unknown {
  const { content, result } = leaf;
  const text = String(content).trim();
  const style = result instanceof Date ? styleOfDate(text, fieldOf(leaf), ofFile) : ofFile;
  if (result instanceof Date && style.epoch === undefined) {
    const wasText = leaf.path.length === 1 && typeof written[fieldOf(leaf)] === "string";
    if (typeof content === "number" ? mayBeMilliseconds(content, wasText) : /^\d{4}$/.test(text)) return undefined;
  }
  const field = fieldOf(leaf);
  const reading = readAs(result, content, field, style);
  if (reading !== undefined && !(reading instanceof Unclear)) return reading;
  if (!(result instanceof Date)) return reading ?? (/^[+-]?\d{16,}$/.test(text) ? notOfKind(leaf) : undefined);
  if (mayBeSwapped(text, field, style)) return reading ?? NO_ORDER;
  if (reading === undefined && isSpelledOut(text) && (isCell(leaf) || /\b(?:GMT|UTC)\b/.test(text))) return undefined;
  if (Number.isFinite(Number(text)) || !isCoercible(text, field, style)) return reading ?? NO_DATE;
  // A day is midnight UTC, as the unambiguous days of its column are.
  const day = readAs(result, content, field, { ...style, orders: new Convention("mdy") });
  return day instanceof Date ? day : undefined;
}

/**
 * Seconds, 20260131 and the days of a spreadsheet would all be odd times early in 1970, and microseconds after 5138.
 * A small number counts only if JSON has it as one: a text such as `(5)` is an amount.
 */
function mayBeMilliseconds(number: number, wasText: boolean): boolean {
  const size = Math.abs(number);
  if (size < 1e4) return !wasText && Number.isInteger(size);
  return size >= 1e10 ? size < 1e14 : size % HOUR_MS === 0;
}

/** What JavaScript makes of a value where one like its result is wanted. */
function coerced({ content, result }: Leaf): unknown {
  if (typeof result === "number") return Number(content);
  return result instanceof Date ? new Date(content ?? 0) : NONSENSE;
}

function isPlainCoercion(leaf: Leaf): boolean {
  return isEqualValue(coerced(leaf), leaf.result);
}

function notOfKind({ result }: Leaf): Unclear {
  return new Unclear(result, `is not a ${kindOf(result).toLowerCase()}`);
}

/** Adds the place within a list or an object to a reason. */
function located({ path, content }: Leaf, value: unknown): unknown {
  if (!(value instanceof Unclear) || path.length === 1) return value;
  const place = path.slice(1).map(String).join(".");
  return new Unclear(value.example, `has ${JSON.stringify(content).slice(0, 80)} at .${place}, which ${value.reason}`);
}

export function exampleOf(value: unknown): unknown {
  return value instanceof Unclear ? value.example : value;
}

export function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
