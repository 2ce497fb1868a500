// Dates and bytes cannot be frozen. A kept value records those that it has handed out, to notice when a caller changes one.
import { isBytes, isDate } from "../realm.ts";

/** What a date weighs, and bytes beyond their length: about the memory that a loan holds. */
export const LOAN_WEIGHT = 64;

/** Loans up to this weight are compared at each read, and their dates are not watched. */
const LIGHT_WEIGHT = 64 * LOAN_WEIGHT;

/** Counts the calls of setters on all watched dates. While it stands still, those need no comparison. */
let dateWrites = 0;

const COUNTING_SETTERS = /* @__PURE__ */ countingSetters();

function countingSetters(): (readonly [name: string, PropertyDescriptor])[] {
  const names = Object.getOwnPropertyNames(Date.prototype).filter((name) => name.startsWith("set"));
  return names.map((name) => {
    const setter = Reflect.get(Date.prototype, name) as (...parts: number[]) => number;
    function value(this: Date, ...parts: number[]): number {
      dateWrites++;
      return setter.apply(this, parts);
    }
    return [name, { value, configurable: true, writable: true }];
  });
}

/**
 * Gives a date setters of its own, which are not enumerable. Another prototype would be cheaper, but libraries compare that.
 * Returns false for a date that a caller has frozen, whose inherited setters still work.
 */
function watch(date: Date): boolean {
  return (
    Object.hasOwn(date, "setTime") ||
    COUNTING_SETTERS.every(([name, setter]) => Reflect.defineProperty(date, name, setter))
  );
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
  /** The dates in so many of the first items are watched, and were intact at `#comparedAt`. */
  #watched = 0;
  #comparedAt = dateWrites;

  /** Adds every date and byte array in plain data that was just copied. */
  addAll(data: unknown): void {
    if (typeof data !== "object" || data === null) return;
    if (isDate(data)) this.#add(data, 0);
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
    // A part that keeps changing would otherwise be compared several times in each read.
    if (this.#items.at(-1) === part) this.#watched = Math.min(this.#watched, this.#items.length - 1);
    else this.#items.push(part);
    this.weight += part.weight;
    this.bytesWeight += part.bytesWeight;
  }

  /**
   * Whether nothing was changed. Bytes are compared only up to a weight. Watching a date takes as long as a thousand comparisons, so
   * it begins only here, and only among many.
   */
  areIntact(bytesWeightMax: number, watchesDates: boolean = this.weight > LIGHT_WEIGHT): boolean {
    const items = this.#items;
    const skipsBytes = this.bytesWeight === 0 || this.bytesWeight > bytesWeightMax;
    const first = skipsBytes && this.#comparedAt === dateWrites ? this.#watched : 0;
    let areWatched = watchesDates;
    for (let index = first; index < items.length; index++) {
      const item = items[index] as Loan | Loans;
      if (item instanceof Loans) {
        if (!item.areIntact(Infinity, watchesDates)) return false;
        areWatched &&= item.#watched === item.#items.length;
      } else if (!Object.is(fingerprintOf(item.lent), item.fingerprint)) return false;
      else areWatched &&= ArrayBuffer.isView(item.lent) || watch(item.lent);
    }
    if (areWatched) [this.#watched, this.#comparedAt] = [items.length, dateWrites];
    return true;
  }
}

/** Below this length, a view of words costs more than it saves. */
const WORDS_FROM = 256;

/** The time of a date, or a checksum, which spares a second copy of the bytes. A change within one word always changes it. */
function fingerprintOf(lent: Date | Uint8Array): number {
  if (!ArrayBuffer.isView(lent)) return lent.getTime();
  const { length } = lent;
  const words = length < WORDS_FROM || lent.byteOffset % 4 !== 0 ? 0 : 2 * (length >>> 3);
  let sum = length;
  if (words > 0) {
    const view = new Int32Array(lent.buffer, lent.byteOffset, words);
    // The processor computes two sums at once.
    let other = 0;
    for (let at = 0; at < words; at += 2) {
      sum = mixed(sum, view[at] as number);
      other = mixed(other, view[at + 1] as number);
    }
    sum = mixed(sum, other);
  }
  for (let at = 4 * words; at < length; at++) sum = mixed(sum, lent[at] as number);
  return sum;
}

function mixed(sum: number, word: number): number {
  return Math.imul(((sum << 5) | (sum >>> 27)) ^ word, 0x9e3779b1);
}
