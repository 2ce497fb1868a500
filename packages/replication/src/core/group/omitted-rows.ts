// What the writes that a rebase has set aside mean for later writes to the same rows.
import type { Rebaser } from "@coppice/crdt";
import type { RunEvent } from "../events/run-parts.ts";
import type { WriteNote } from "./write-notes.ts";

export type KeysOf = (event: RunEvent, effect?: Parameters<Required<Rebaser<unknown>>["keysOf"]>[2]) => string[];

export class OmittedRows {
  /** The omitted insertions whose initial values a correction may take over. */
  readonly insertions: Map<string, RunEvent> = new Map();
  /** Rows that no update may insert. True if the row is still at the origin of a move, so that only another move may. */
  readonly #absent = new Map<string, boolean>();
  /** Rows whose merged fields have shown an omitted change. */
  readonly #changed = new Set<string>();
  readonly #keysOf: KeysOf;

  constructor(keysOf: KeysOf) {
    this.#keysOf = keysOf;
  }

  bars(event: RunEvent, { removes, carries }: WriteNote = {}): boolean {
    if (carries && this.#keysOf(event, "delete").some((key) => this.#changed.has(key))) return true;
    if (this.#absent.size === 0) return false;
    const whole = this.#wholeRows(event);
    return this.#keysOf(event).some((key) =>
      whole.has(key) ? this.#absent.get(key) && removes === undefined : this.#absent.has(key),
    );
  }

  #wholeRows(event: RunEvent): Set<string> {
    return new Set([...this.#keysOf(event, "insert"), ...this.#keysOf(event, "put")]);
  }

  counts(event: RunEvent): void {
    if (this.#absent.size > 0) for (const key of this.#wholeRows(event)) this.#absent.delete(key);
  }

  /** `isRefused`: the server has objected to this very event, so that an update may correct it. */
  setAside(event: RunEvent, isRefused: boolean, isForeign: boolean, { parts, removes, undoes }: WriteNote = {}): void {
    for (const key of this.#keysOf(event, "merge")) {
      this.#changed.add(key);
      this.insertions.delete(key);
    }
    if (undoes) for (const key of this.#keysOf(event)) this.#absent.delete(key);
    for (const key of undoes ? [] : this.#keysOf(event, "insert")) {
      this.#changed.delete(key);
      if (!isForeign) this.insertions.set(key, event);
      if (isForeign || removes !== undefined || (parts && !isRefused)) this.#absent.set(key, removes !== undefined);
    }
  }
}
