// Dates and bytes cannot be frozen. A kept value records those that it has handed out, to notice when a caller changes one.
import { isBytes, isDate } from "../realm.ts";

/** What a date weighs, and bytes beyond their length: about the memory that a loan holds. */
export const LOAN_WEIGHT = 64;

/** Loans up to this weight are compared at each read. */
const LIGHT_WEIGHT = 64 * LOAN_WEIGHT;

/** Counts the calls of setters on all lent dates. While it stands still, many dates need no comparison. */
let dateWrites = 0;

/** The prototype of lent dates. It inherits `constructor`, so they still equal other dates in strict comparisons. */
const LENT_DATE: object = /* @__PURE__ */ countingPrototype();

function countingPrototype(): object {
  const prototype = Object.create(Date.prototype) as object;
  for (const name of Object.getOwnPropertyNames(Date.prototype)) {
    if (!name.startsWith("set")) continue;
    const setter = Reflect.get(Date.prototype, name) as (...parts: number[]) => number;
    function value(this: Date, ...parts: number[]): number {
      dateWrites++;
      return setter.apply(this, parts);
    }
    Object.defineProperty(prototype, name, { value, configurable: true, writable: true });
  }
  return prototype;
}

/** One date or byte array, and its fingerprint when it was handed out. */
interface Loan {
  readonly lent: Date | Uint8Array;
  readonly fingerprint: number;
}

/** The loans in one kept value. Some may be in parts that the value no longer has. */
export class Loans {
  weight = 0;
  /** The part of `weight` that is bytes. Only a comparison shows that bytes have changed. */
  bytesWeight = 0;
  readonly #items: (Loan | Loans)[] = [];
  #comparedAt = dateWrites;

  /** Adds every date and byte array in plain data that was just copied. */
  addAll(data: unknown): void {
    if (typeof data !== "object" || data === null) return;
    if (isDate(data)) this.#add(Object.setPrototypeOf(data, LENT_DATE) as Date, 0);
    else if (isBytes(data)) this.#add(data, LOAN_WEIGHT + data.length);
    else for (const item of Object.values(data)) this.addAll(item);
  }

  #add(lent: Date | Uint8Array, bytesWeight: number): void {
    this.#items.push({ lent, fingerprint: fingerprintOf(lent) });
    this.weight += bytesWeight || LOAN_WEIGHT;
    this.bytesWeight += bytesWeight;
  }

  /** Adds the loans of a part. */
  include(part: Loans): void {
    this.#items.push(part);
    this.weight += part.weight;
    this.bytesWeight += part.bytesWeight;
  }

  /** Whether nothing was changed. Bytes are compared only up to a weight. */
  areIntact(bytesWeightMax: number): boolean {
    const skipsBytes = this.bytesWeight === 0 || this.bytesWeight > bytesWeightMax;
    if (skipsBytes && this.weight > LIGHT_WEIGHT && this.#comparedAt === dateWrites) return true;
    for (const item of this.#items) {
      const isIntact =
        item instanceof Loans ? item.areIntact(Infinity) : Object.is(fingerprintOf(item.lent), item.fingerprint);
      if (!isIntact) return false;
    }
    this.#comparedAt = dateWrites;
    return true;
  }
}

/** Below this length, a view of words costs more than it saves. */
const WORDS_FROM = 256;

/** The time of a date, or a checksum, which spares a second copy of the bytes. A change within one word always changes it. */
function fingerprintOf(lent: Date | Uint8Array): number {
  if (!ArrayBuffer.isView(lent)) return lent.getTime();
  const { length } = lent;
  const words = length < WORDS_FROM || lent.byteOffset % 4 !== 0 ? 0 : length >>> 2;
  let sum = length;
  if (words > 0) {
    const view = new Int32Array(lent.buffer, lent.byteOffset, words);
    for (let at = 0; at < words; at++) sum = mixed(sum, view[at] as number);
  }
  for (let at = 4 * words; at < length; at++) sum = mixed(sum, lent[at] as number);
  return sum;
}

function mixed(sum: number, word: number): number {
  return Math.imul(((sum << 5) | (sum >>> 27)) ^ word, 0x9e3779b1);
}
