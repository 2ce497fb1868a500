/**
 * Where something stands among its siblings: text whose order by code units is theirs. Between any two there is always
 * room for another, so nothing has to be renumbered. None ends with the lowest digit: nothing would fit before it.
 */
export const DIGITS = "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz";
const BASE = 64;
const LOWEST = "-";
const MIDDLE = "U";
const PATTERN = /^[-0-9A-Z_a-z]*[0-9A-Z_a-z]$/;

/** Digits of a hybrid time: 54 bits. */
const TIME_DIGITS = 9;

/** Digits of chance at the end, so that two replicas that insert at one place do not choose the same position. */
const SALT_DIGITS = 3;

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
  let position = midpoint(previous, next);
  // What follows the salt must stay below: never with all of `position` at its beginning.
  while (next.startsWith(position)) position = midpoint(position, next);
  position += saltDigits(salt);
  return position.length > POSITION_LENGTH_MAX ? next : position;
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
    return previous === undefined || place > previous ? place : midpoint(previous, undefined) + saltDigits(salt);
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
  let time = 0;
  for (let index = 0; index < TIME_DIGITS; index++) {
    time = time * BASE + DIGITS.indexOf(position.charAt(index) || LOWEST);
  }
  return time;
}

/** A number in base 64; empty for 0. */
export function digits(value: number): string {
  let text = "";
  for (let rest = value; rest > 0; rest = Math.floor(rest / BASE)) text = (DIGITS[rest % BASE] ?? "") + text;
  return text;
}

/** The shortest text between `a` and `b`, near the middle; `a` may be empty, and `b` absent means no end. */
function midpoint(a: string, b: string | undefined): string {
  let shared = 0;
  while (b !== undefined && shared < b.length && (a[shared] ?? LOWEST) === b[shared]) shared++;
  if (b !== undefined && shared > 0) return b.slice(0, shared) + midpoint(a.slice(shared), b.slice(shared));
  const low = a === "" ? 0 : DIGITS.indexOf(a.charAt(0));
  const high = b === undefined ? BASE : DIGITS.indexOf(b.charAt(0));
  if (high - low > 1) return DIGITS.charAt((low + high) >> 1);
  if (b !== undefined && b.length > 1) return b.charAt(0);
  return DIGITS.charAt(low) + midpoint(a.slice(1), undefined);
}

// FNV-1a, mixed once more: neighbouring events must not be neighbours here.
function saltDigits(salt: string): string {
  let hash = 0x811c9dc5;
  for (let index = 0; index < salt.length; index++) hash = Math.imul(hash ^ salt.charCodeAt(index), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) >>> 0;
  let text = "";
  for (let count = 0; count < SALT_DIGITS; count++) {
    text += DIGITS.charAt(1 + (hash % (BASE - 1)));
    hash = Math.floor(hash / (BASE - 1));
  }
  return text;
}
