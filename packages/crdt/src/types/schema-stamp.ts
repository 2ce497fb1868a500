import type { Actor } from "../actor.ts";
import type { Writer } from "../codec.ts";
import { CrdtError } from "../error.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { mapAt } from "../kernel/map-view.ts";
import { liveDots, writeChildRegister } from "../kernel/register.ts";
import { type MapStore, type RegisterStore, inChain } from "../kernel/store.ts";
import type { Transaction } from "../type.ts";

/** The key under which a map keeps which schema versions wrote to it. */
export const STAMP = "$schema";

/** What a schema leaves in a map that it writes to. */
export interface Stamped {
  readonly version: number;
  readonly writableFrom: number;
}

/** Of all concurrent stamps each highest number: what any version asks for holds. */
export function readStamp(map: MapStore | undefined): Stamped {
  const register = inChain(map?.children.get(STAMP), KIND_MVREGISTER) as RegisterStore | undefined;
  let [version, writableFrom] = [0, 1];
  for (const { value } of register === undefined ? [] : liveDots(register)) {
    const stamp: readonly unknown[] = Array.isArray(value) ? value : [];
    if (typeof stamp[0] === "number") version = Math.max(version, stamp[0]);
    if (typeof stamp[1] === "number") writableFrom = Math.max(writableFrom, stamp[1]);
  }
  return { version, writableFrom };
}

/** Throws `UNSUPPORTED_VERSION` where a newer version does not let this one write. */
export function checkStamp(found: Stamped, version: number): void {
  if (found.writableFrom > version) {
    throw new CrdtError(
      "UNSUPPORTED_VERSION",
      `schema version ${found.version} wrote this map and requires version ${found.writableFrom} or later for writes: this is version ${version}`,
    );
  }
}

/** Leaves a stamp where none says as much. Throws as {@link checkStamp}. */
export function writeStamp(cursor: Cursor, own: Stamped): void {
  const found = readStamp(mapAt(cursor));
  checkStamp(found, own.version);
  if (found.version >= own.version && found.writableFrom >= own.writableFrom) return;
  const version = Math.max(found.version, own.version);
  const writableFrom = Math.max(found.writableFrom, own.writableFrom);
  writeChildRegister(cursor, STAMP, KIND_MVREGISTER, [version, writableFrom]);
}

/** A transaction that does something before the first operation of each event. */
export class StampingTransaction implements Transaction {
  readonly #inner: Transaction;
  readonly #beforeFirst: () => void;
  #serial = -1;

  /** @param beforeFirst may write to the event through `inner`; when it throws, so does the operation */
  constructor(inner: Transaction, beforeFirst: () => void) {
    this.#inner = inner;
    this.#beforeFirst = beforeFirst;
  }

  get actor(): Actor {
    return this.#inner.actor;
  }

  get seq(): number {
    return this.#inner.seq;
  }

  get time(): number {
    return this.#inner.time;
  }

  get delta(): Writer {
    return this.#inner.delta;
  }

  get serial(): number {
    return this.#inner.serial;
  }

  get scratch(): unknown {
    return this.#inner.scratch;
  }

  set scratch(scratch: unknown) {
    this.#inner.scratch = scratch;
  }

  get touched(): Set<string> | undefined {
    return this.#inner.touched;
  }

  begin(): void {
    this.#inner.begin();
    if (this.#serial === this.#inner.serial) return;
    this.#beforeFirst();
    this.#serial = this.#inner.serial;
  }

  get unconfirmedFrom(): number | undefined {
    return this.#inner.unconfirmedFrom;
  }

  replaces(path: readonly string[]): void {
    this.#inner.replaces?.(path);
  }

  repeated(delta: Writer, bytes: number): void {
    this.#inner.repeated?.(delta, bytes);
  }

  checkMembership(from?: Actor): void {
    this.#inner.checkMembership?.(from);
  }

  onRollback<A, B, C>(undo: (first: A, second: B, third: C) => void, first?: A, second?: B, third?: C): void {
    this.#inner.onRollback(undo, first, second, third);
  }
}
