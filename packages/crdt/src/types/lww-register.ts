import type { Cursor } from "../kernel/cursor.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_LWW } from "../kernel/kinds.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal, writeRegister } from "../kernel/register.ts";
import type { RegisterStore, Store } from "../kernel/store.ts";
import type { Storable, Value } from "../value.ts";
import { REGISTER_RULES } from "../rebase/registers.ts";
import { kernelType } from "./on-kernel.ts";

/** Reads a register. */
export interface LwwRegisterView<T> {
  /** The value, `undefined` before the first write. */
  get(): T | undefined;
}

/** Changes a register. */
export interface LwwRegisterMutator<T> extends LwwRegisterView<T> {
  /** Sets the value. Throws `LIMIT_EXCEEDED`, or a `TypeError` with the path of a part that is not a {@link Value}. */
  set(value: T): void;
}

class LwwRegisterCursor<T> implements LwwRegisterMutator<T> {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get(): T | undefined {
    return readRegister(this.#cursor.find()) as T | undefined;
  }

  set(value: T): void {
    writeRegister(this.#cursor, value);
  }
}

/** The value that is read of a register. */
export function readRegister(store: Store | undefined): Value | undefined {
  const stored = (store as RegisterStore | undefined)?.value;
  return stored === UNDONE ? undefined : reveal(stored);
}

const dynamic: NestableType<
  unknown,
  LwwRegisterMutator<unknown>,
  LwwRegisterView<unknown>
> = /* @__PURE__ */ kernelType(
  "lww",
  { kind: KIND_LWW, bind: (cursor) => new LwwRegisterCursor(cursor), read: readRegister },
  ["set", "get"],
  REGISTER_RULES,
);

/**
 * Returns the type of a register in which the last write wins, by hybrid time and then by actor. A write always wins
 * over the writes that it has seen, regardless of the clocks.
 *
 * Losing concurrent writes are kept until they are overwritten. Otherwise a removal that saw only the winner would
 * leave nothing on one replica and the loser on another.
 */
export function lwwRegister<T extends Value | Storable<T> = Value>(): NestableType<
  T | undefined,
  LwwRegisterMutator<T>,
  LwwRegisterView<T>
> {
  return dynamic as unknown as NestableType<T | undefined, LwwRegisterMutator<T>, LwwRegisterView<T>>;
}
