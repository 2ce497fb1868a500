// Events that change nothing. Such an event follows the whole frontier of its group, and so replaces it.
import { Cursor, writeKey } from "./kernel/cursor.ts";
import { OP_CHILD, OP_CLEAR } from "./kernel/delta.ts";
import { KIND_TWOPSET, SHAPE_COUNTER, SHAPE_MAP } from "./kernel/kinds.ts";
import { kernelRules } from "./kernel/rules.ts";
import { KernelState } from "./kernel/state.ts";
import { rebaserOf } from "./rebase/kernel-rebaser.ts";
import type { AnyCrdtType, Transaction } from "./type.ts";

/**
 * Writes an event that leaves the value as it is, and that all releases accept. Writes nothing for registers, flags, logs,
 * Automerge documents and custom types, which have no such event.
 *
 * @internal For the other packages of this project.
 */
export function writeNoOp(type: AnyCrdtType, state: unknown, transaction: Transaction): void {
  const rebaser = rebaserOf(type);
  const { delta } = transaction;
  if (rebaser?.noOp !== undefined) return delta.raw(rebaser.noOp);
  if (rebaser === undefined || !(state instanceof KernelState)) return;
  const { root } = state;
  if (root.shape === SHAPE_COUNTER)
    return kernelRules.get(type.name)?.add?.(new Cursor(state, transaction, root.kind), 0);
  if (root.shape !== SHAPE_MAP) return;
  // Clears a child without having observed anything. Subscribers are given its key, so that is one which they know.
  const [key] = root.children.keys();
  if (key !== undefined) {
    delta.byte(OP_CHILD + KIND_TWOPSET);
    writeKey(delta, key);
  }
  delta.raw(Uint8Array.of(OP_CLEAR, 0, 0));
}
