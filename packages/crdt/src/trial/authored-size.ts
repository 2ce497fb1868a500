// Measures the parts of a state that certain events have written.
import { Writer } from "../codec.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, SHAPE_REGISTER } from "../kernel/kinds.ts";
import { liveDots, reveal, writeStored } from "../kernel/register.ts";
import type { KernelState } from "../kernel/state.ts";
import type { RegisterDot, Store, Stored } from "../kernel/store.ts";
import type { Overlap } from "../rebase/rebaser.ts";
import { timeOf, versionOf } from "../types/row-version.ts";

/**
 * The writer whose numbers are the times of events. An update of a row copies its other fields, which keep only their times.
 *
 * @internal For the other packages of this project.
 */
export const FIELD_TIMES = "";

/** The least that the id of a write, and a row of a counter, take in an encoded state. */
const DOT_BYTES = 4;

/** @internal For the other packages of this project. */
export class AuthoredSize {
  /** The encoded bytes of the parts, with the keys above them. */
  readonly bytes: number;
  /** The bytes that the events have only copied from earlier versions of rows, as far as they say so themselves. */
  copiedBytes = 0;
  readonly #state: KernelState;
  readonly #overlap: Overlap;
  readonly #writer = new Writer();

  /** @param onKey is called for each top-level key that has such parts */
  constructor(typeName: string, state: unknown, overlap: Overlap, onKey?: (key: string, bytes: number) => void) {
    this.#state = state as KernelState;
    this.#overlap = overlap;
    this.bytes = this.#ofStore(this.#state.root, typeName === "rowmap", onKey);
  }

  #ofStore(store: Store, hasRows = false, onKey?: (key: string, bytes: number) => void): number {
    switch (store.shape) {
      case SHAPE_REGISTER:
        return sum(liveDots(store), (dot) => this.#ofDot(dot));
      case SHAPE_LOG:
        return sum(store.entries, (dot) => this.#ofDot(dot));
      case SHAPE_COUNTER:
        return sum(store.rows, ({ actor, start, last }) => (this.#has(actor, start, last) ? DOT_BYTES : 0));
      case SHAPE_MAP:
        return sum(store.children, ([key, first]) => {
          let bytes = 0;
          for (let child: Store | undefined = first; child !== undefined; child = child.sibling) {
            const rows = hasRows && child.shape === SHAPE_REGISTER && child.kind === KIND_MVREGISTER && liveDots(child);
            bytes += rows ? sum(rows, (dot) => this.#ofRow(dot)) : this.#ofStore(child);
          }
          if (bytes === 0) return 0;
          bytes += this.#ofValue(key);
          onKey?.(key, bytes);
          return bytes;
        });
    }
  }

  #ofDot({ actor, seq, value }: RegisterDot): number {
    return this.#has(actor, seq, seq) ? DOT_BYTES + this.#ofValue(value) : 0;
  }

  #ofRow(dot: RegisterDot): number {
    const whole = this.#ofDot(dot);
    const hasTime = (time: number): boolean => this.#overlap(FIELD_TIMES, Math.floor(time), Math.floor(time) + 1) > 0;
    // The caller forgets the numbers that it is not asked about, and the next update of this row will need this one.
    if (whole > 0) hasTime(dot.time);
    const version = versionOf(reveal(dot.value), dot.time);
    if (version === undefined || (version.base === dot.time && version.times.size === 0)) return whole;
    let bytes = whole;
    for (const [field, value] of Object.entries(version.row)) {
      const time = timeOf(version, field);
      if (time === dot.time || hasTime(time) === whole > 0) continue;
      const size = this.#ofValue(field) + this.#ofValue(value);
      bytes += whole > 0 ? -size : size;
    }
    if (whole === 0) return bytes;
    bytes = Math.max(DOT_BYTES, bytes);
    this.copiedBytes += whole - bytes;
    return bytes;
  }

  #has(actor: number, first: number, last: number): boolean {
    return this.#overlap(this.#state.actors.name(actor), first, last + 1) > 0;
  }

  #ofValue(value: Stored): number {
    this.#writer.reset();
    writeStored(this.#writer, value);
    return this.#writer.length;
  }
}

function sum<Item>(items: Iterable<Item>, sizeOf: (item: Item) => number): number {
  let bytes = 0;
  for (const item of items) bytes += sizeOf(item);
  return bytes;
}
