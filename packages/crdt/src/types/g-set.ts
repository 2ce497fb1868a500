import type { Cursor } from "../kernel/cursor.ts";
import { elementKey } from "../kernel/element.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_GSET, KIND_LWW } from "../kernel/kinds.ts";
import { repeatChildRegister, writeChildRegister } from "../kernel/register.ts";
import { SetCursor, type SetView, readSet } from "../kernel/set-cursor.ts";
import type { Storable, Value } from "../value.ts";
import { kernelType } from "./on-kernel.ts";

/** Changes a grow-only set. */
export interface GSetMutator<T> extends SetView<T> {
  /**
   * Adds an element, and returns whether it was new. Throws `TypeError` for anything but a {@link Value}, and
   * `LIMIT_EXCEEDED` above 1 024 bytes.
   * In an element other than a string, each byte above 127 counts twice.
   */
  add(element: T): boolean;
}

class GSetCursor<T> extends SetCursor<T> implements GSetMutator<T> {
  constructor(cursor: Cursor) {
    super(cursor, KIND_LWW);
  }

  add(element: T): boolean {
    const key = elementKey(element);
    this.cursor.begin();
    const register = this.register(key);
    if (register === undefined) writeChildRegister(this.cursor, key, KIND_LWW, null);
    else repeatChildRegister(this.cursor, key, register);
    return register === undefined;
  }
}

const dynamic: NestableType<readonly unknown[], GSetMutator<unknown>, SetView<unknown>> = kernelType(
  "gset",
  { kind: KIND_GSET, bind: (cursor) => new GSetCursor(cursor), read: (store) => readSet(store, KIND_LWW) },
  ["add", "has"],
);

/** A set that only grows. In a map it can be removed as a whole, with the elements that the remover had seen. */
export function gSet<T extends Value | Storable<T> = Value>(): NestableType<readonly T[], GSetMutator<T>, SetView<T>> {
  return dynamic as unknown as NestableType<readonly T[], GSetMutator<T>, SetView<T>>;
}
