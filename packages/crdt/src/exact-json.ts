/**
 * Reads JSON exactly. JavaScript rounds numbers that a double cannot hold: a 64-bit id would come back as another one. Such
 * a number is refused, with the ways to send it.
 */

/**
 * Only lists and objects with one of these can hold a number that is rounded: 16 digits in a row, or an exponent of three digits. It must stand where
 * a value can begin, because many a UUID has such an exponent.
 */
const MAY_BE_ROUNDED = /[[,:]\s*-?(?:[\d.]{16}|[\d.]+[eE][+-]?\d{3})/;
const NUMBER = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
/** What `toPrecision` takes. */
const DIGITS_MAX = 100;

/**
 * The value of a JSON text. Throws `SyntaxError` for what is no JSON, `RangeError` for a number that would be rounded.
 *
 * @internal For the other packages of this project.
 */
export function parseExactJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (typeof value === "number" || MAY_BE_ROUNDED.test(text)) {
    for (const part of outsideStrings(text)) for (const [literal] of part.matchAll(NUMBER)) checkExact(literal);
  }
  return value;
}

/**
 * Why a text could not be read, to follow the name of where it stands: `is not JSON: …`.
 *
 * @internal For the other packages of this project.
 */
export function jsonTrouble(cause: unknown): string {
  const { message } = cause as Error;
  return cause instanceof RangeError ? `has a number that cannot be kept: ${message}` : `is not JSON: ${message}`;
}

/** The parts of a valid JSON text between its strings. */
function* outsideStrings(text: string): Generator<string> {
  let start = 0;
  for (;;) {
    const open = text.indexOf('"', start);
    yield text.slice(start, open < 0 ? undefined : open);
    if (open < 0) return;
    let close = text.indexOf('"', open + 1);
    while (isEscaped(text, close)) close = text.indexOf('"', close + 1);
    start = close + 1;
  }
}

function isEscaped(text: string, at: number): boolean {
  let first = at;
  while (text.charAt(first - 1) === "\\") first--;
  return (at - first) % 2 === 1;
}

function checkExact(literal: string): void {
  const value = Number(literal);
  if (Number.isFinite(value) && isKept(literal, value)) return;
  const isInteger = /^-?\d+$/.test(literal);
  const shown = literal.length > 40 ? `${literal.slice(0, 40)}…` : literal;
  const advice = isInteger ? `as {"$bigint": "${shown}"}, or as a string: "${shown}"` : `as a string: "${shown}"`;
  throw new RangeError(`${shown} would become ${value}; give it ${advice}`);
}

/**
 * Whether a number is the one that was written. Integers must be written back digit by digit. Other numbers are doubles to
 * those who write them, often with more digits than needed (0.10000000000000001 is 0.1).
 */
function isKept(literal: string, value: number): boolean {
  const written = decimalOf(literal);
  if (written === decimalOf(String(value))) return true;
  const digits = written.split("e", 1)[0]?.length ?? 0;
  return !/^-?\d+$/.test(literal) && digits <= DIGITS_MAX && written === decimalOf(value.toPrecision(digits));
}

/** The significant digits of a number and the power of ten behind them: `15e-1` for `1.50`. The sign is left out. */
function decimalOf(literal: string): string {
  const [, whole = "", fraction = "", exponent = "0"] = /^-?(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(literal) ?? [];
  const all = (whole + fraction).replace(/^0+/, "");
  const digits = withoutEndingZeros(all);
  return digits === "" ? "0" : `${digits}e${Number(exponent) - fraction.length + all.length - digits.length}`;
}

function withoutEndingZeros(digits: string): string {
  let end = digits.length;
  while (digits.charAt(end - 1) === "0") end--;
  return digits.slice(0, end);
}
