import type { Cursor } from "../kernel/cursor.ts";
import { NO_ITEMS } from "../kernel/kept-reads.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { liveDots, reveal, writeRegister } from "../kernel/register.ts";
import type { RegisterDot, RegisterStore, Store } from "../kernel/store.ts";
import type { Storable, Value } from "../value.ts";
import { REGISTER_RULES } from "../rebase/registers.ts";
import { isReplaced } from "../rebase/replaced.ts";
import { kernelType } from "./on-kernel.ts";

/** Reads a register with all its concurrent values. */
export interface MvRegisterView<T> {
  /** All values that no other write has overwritten: one, none, or several that were written concurrently. */
  get(): readonly T[];
}

/** Changes a multi-value register. */
export interface MvRegisterMutator<T> extends MvRegisterView<T> {
  /** Replaces all known values. Throws a `TypeError` with the path of a part that is not a {@link Value}. */
  set(value: T): void;
  /** If there are several values, replaces them with the result of `merge`. Returns whether there were several. */
  resolve(merge: (values: readonly T[]) => T): boolean;
}

class MvRegisterCursor<T> implements MvRegisterMutator<T> {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get(): readonly T[] {
    return readValues(this.#cursor.find()) as readonly T[];
  }

  set(value: T): void {
    writeRegister(this.#cursor, value);
  }

  resolve(merge: (values: readonly T[]) => T): boolean {
    const values = this.get();
    this.#cursor.begin();
    if (values.length < 2) return false;
    this.set(merge(values));
    return true;
  }
}

function readValues(store: Store | undefined): readonly unknown[] {
  if (store === undefined) return NO_ITEMS;
  return Object.freeze(valuesOf(liveDots(store as RegisterStore)));
}

/** A write of an undo may stand for no value, or for several: those behind `UNDONE` in an array. */
export function valuesOf(dots: readonly RegisterDot[]): unknown[] {
  const values: unknown[] = [];
  for (const dot of dots) {
    const value = reveal(dot.value);
    if (Array.isArray(value) && value[0] === UNDONE) for (const item of value.slice(1)) values.push(item);
    else if (value !== UNDONE) values.push(value);
  }
  return values;
}

const dynamic: NestableType<readonly unknown[], MvRegisterMutator<unknown>, MvRegisterView<unknown>> = kernelType(
  "mvregister",
  { kind: KIND_MVREGISTER, bind: (cursor) => new MvRegisterCursor(cursor), read: readValues },
  ["set", "get"],
  { ...REGISTER_RULES, isReplaced },
);

/** A register that shows every value written concurrently, for a program or a person to choose from. */
export function mvRegister<T extends Value | Storable<T> = Value>(): NestableType<
  readonly T[],
  MvRegisterMutator<T>,
  MvRegisterView<T>
> {
  return dynamic as unknown as NestableType<readonly T[], MvRegisterMutator<T>, MvRegisterView<T>>;
}
