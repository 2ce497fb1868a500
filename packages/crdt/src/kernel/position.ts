/**
 * Where something stands among its siblings: text whose order by code units is theirs. Between any two there is always
 * room for another, so nothing has to be renumbered. None ends with the lowest digit: nothing would fit before it.
 */
import { hashOf } from "./hash.ts";

export const DIGITS = "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz";
const BASE = 64;
const LOWEST = "-";
const MIDDLE = "U";
const HIGHEST = "z";
const PATTERN = /^[-0-9A-Z_a-z]*[0-9A-Z_a-z]$/;

/** Digits of a hybrid time: 54 bits. */
const TIME_DIGITS = 9;

/** Digits of chance at the end, so that two replicas that insert at one place do not choose the same position. */
const SALT_DIGITS = 3;

/** Digits that count a run of insertions beside one position. A run gains one digit for each 16 million. */
const RUN_DIGITS = 4;

/** So many of the lowest or highest digits in a row show a run. Fewer are often chance. */
const RUN_SIGNS = 3;

const POSITION_LENGTH_MAX = 1024;

/**
 * Whether a position, as a peer sent it, can be used.
 *
 * @internal For the other packages of this project.
 */
export function isPosition(text: unknown): text is string {
  return typeof text === "string" && text.length <= POSITION_LENGTH_MAX && PATTERN.test(text);
}

/**
 * Behind all that was placed before `time`.
 *
 * @param index counts what one event places at the end
 */
export function endPosition(time: number, index: number): string {
  const count = digits(index + 1);
  return timeDigits(time) + (DIGITS[count.length] ?? "") + count + MIDDLE;
}

/**
 * Between two positions. Equal ones, or such that have no room left within the limit of length, give `next` again:
 * what stands at one position has no order of its own.
 *
 * @param salt what differs in every call: event and place within it
 */
export function positionBetween(previous: string, next: string, salt: string): string {
  if (previous >= next) return next;
  const position = (stepInRun(previous, next) ?? midpoint(previous, next)) + saltDigits(salt);
  return position.length > POSITION_LENGTH_MAX ? next : position;
}

/**
 * Halving costs a bit for each insertion. A run of insertions beside one position leaves the other with the lowest or
 * highest digits just after they part, and from there the run goes on by counting. Every text that begins with the result
 * is between the two.
 */
function stepInRun(previous: string, next: string): string | undefined {
  if (next.startsWith(previous + LOWEST.repeat(RUN_SIGNS))) return step(next, previous.length, -1);
  const shared = sharedLength(previous, next);
  const isAdjacent = DIGITS.indexOf(next.charAt(shared)) === DIGITS.indexOf(previous.charAt(shared)) + 1;
  return isAdjacent && previous.startsWith(HIGHEST.repeat(RUN_SIGNS), shared + 1)
    ? step(previous, shared + 1, 1)
    : undefined;
}

/** Counts in the first digits, at `from` or later, that have room in that direction. So nothing carries out of them. */
function step(position: string, from: number, direction: 1 | -1): string {
  let start = from;
  while (position[start] === (direction === 1 ? HIGHEST : LOWEST)) start++;
  const count = readNumber(position.slice(start), RUN_DIGITS) + direction;
  return position.slice(0, start) + digits(count).padStart(RUN_DIGITS, LOWEST);
}

/** The highest number that {@link TIME_DIGITS} can tell. */
const TIME_MAX = 2 ** 53 - 1;

/**
 * Between two positions; behind all, or before all, where one of them is missing. At an end the time tells the position,
 * so that it does not grow with every item that is put there.
 *
 * @param time the hybrid time
 * @param salt what differs in every call
 *
 * @internal For the other packages of this project.
 */
export function placeBetween(
  previous: string | undefined,
  next: string | undefined,
  time: number,
  salt: string,
): string {
  if (previous !== undefined && next !== undefined) return positionBetween(previous, next, salt);
  if (next === undefined) {
    const after = previous === undefined ? 0 : readTime(previous) + 1;
    const place = timeDigits(Math.min(Math.max(time, after), TIME_MAX)) + saltDigits(salt);
    return previous === undefined || place > previous ? place : step(previous, 0, 1) + saltDigits(salt);
  }
  // Times that fall, behind the lowest digit: before all that is told by a time.
  const before = next.startsWith(LOWEST) ? readTime(next.slice(1)) - 1 : TIME_MAX;
  const place = LOWEST + timeDigits(Math.max(Math.min(TIME_MAX - time, before), 0)) + saltDigits(salt);
  return place < next ? place : positionBetween("", next, salt);
}

/** The position with another time in its first digits. A monotonic `retime` keeps the order of positions. */
export function retimePosition(position: string, retime: (time: number) => number): string {
  const time = readTime(position);
  const corrected = Math.max(0, retime(time));
  return corrected === time ? position : timeDigits(corrected) + (position.slice(TIME_DIGITS) || MIDDLE);
}

function timeDigits(time: number): string {
  return digits(time).padStart(TIME_DIGITS, LOWEST);
}

function readTime(position: string): number {
  return readNumber(position, TIME_DIGITS);
}

/** The number in the first digits of a text; those that it lacks are 0. */
function readNumber(text: string, length: number): number {
  let value = 0;
  for (let index = 0; index < length; index++) value = value * BASE + DIGITS.indexOf(text.charAt(index) || LOWEST);
  return value;
}

/** A number in base 64; empty for 0. */
export function digits(value: number): string {
  let text = "";
  for (let rest = value; rest > 0; rest = Math.floor(rest / BASE)) text = (DIGITS[rest % BASE] ?? "") + text;
  return text;
}

/** How many digits two texts have in common, if `a` goes on with the lowest digit. */
function sharedLength(a: string, b: string): number {
  let shared = 0;
  while (shared < b.length && (a[shared] ?? LOWEST) === b[shared]) shared++;
  return shared;
}

/**
 * A short text between `a` and `b`; `a` may be empty, and `b` absent means no end. `b` never begins with it, so a salt
 * may follow.
 */
function midpoint(a: string, b: string | undefined): string {
  const shared = sharedLength(a, b ?? "");
  if (b !== undefined && shared > 0) return b.slice(0, shared) + midpoint(a.slice(shared), b.slice(shared));
  const low = a === "" ? 0 : DIGITS.indexOf(a.charAt(0));
  const high = b === undefined ? BASE : DIGITS.indexOf(b.charAt(0));
  if (high - low > 1) return DIGITS.charAt((low + high) >> 1);
  return DIGITS.charAt(low) + midpoint(a.slice(1), undefined);
}

// Neighbouring events must not be neighbours here.
function saltDigits(salt: string): string {
  let hash = hashOf(salt);
  let text = "";
  for (let count = 0; count < SALT_DIGITS; count++) {
    text += DIGITS.charAt(1 + (hash % (BASE - 1)));
    hash = Math.floor(hash / (BASE - 1));
  }
  return text;
}
