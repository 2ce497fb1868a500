import type { Cursor } from "../kernel/cursor.ts";
import { elementKey } from "../kernel/element.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_DWFLAG, KIND_TWOPSET } from "../kernel/kinds.ts";
import { repeatChildRegister, writeChildRegister } from "../kernel/register.ts";
import { SetCursor, type SetView, readSet } from "../kernel/set-cursor.ts";
import { gcInfo } from "../kernel/collect.ts";
import type { Storable, Value } from "../value.ts";
import { kernelType } from "./on-kernel.ts";

/** Changes a two-phase set. */
export interface TwoPSetMutator<T> extends SetView<T> {
  /** Adds an element, unless it is there or was removed; returns whether it is there now. Throws as `orSet` does. */
  add(element: T): boolean;
  /** Removes an element permanently, and returns whether it existed. A missing element cannot be removed. */
  delete(element: T): boolean;
}

class TwoPSetCursor<T> extends SetCursor<T> implements TwoPSetMutator<T> {
  constructor(cursor: Cursor) {
    super(cursor, KIND_DWFLAG);
  }

  add(element: T): boolean {
    const key = elementKey(element);
    this.cursor.begin();
    const register = this.register(key);
    if (register === undefined) writeChildRegister(this.cursor, key, KIND_DWFLAG, true);
    else if (this.has(element)) repeatChildRegister(this.cursor, key, register);
    else return false;
    return true;
  }

  delete(element: T): boolean {
    const key = elementKey(element);
    this.cursor.begin();
    const [register, wasThere] = [this.register(key), this.has(element)];
    if (wasThere) writeChildRegister(this.cursor, key, KIND_DWFLAG, false);
    else if (register?.value === false) repeatChildRegister(this.cursor, key, register);
    return wasThere;
  }
}

const dynamic: NestableType<readonly unknown[], TwoPSetMutator<unknown>, SetView<unknown>> = kernelType(
  "twopset",
  { kind: KIND_TWOPSET, bind: (cursor) => new TwoPSetCursor(cursor), read: (store) => readSet(store, KIND_DWFLAG) },
  ["add", "delete", "has"],
  { gcInfo },
);

/**
 * Returns the type of a set whose elements can be added once and removed once. Each removed element leaves a permanent
 * tombstone.
 */
export function twoPSet<T extends Value | Storable<T> = Value>(): NestableType<
  readonly T[],
  TwoPSetMutator<T>,
  SetView<T>
> {
  return dynamic as unknown as NestableType<readonly T[], TwoPSetMutator<T>, SetView<T>>;
}
