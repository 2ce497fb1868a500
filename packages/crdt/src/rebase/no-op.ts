// Events that change nothing. Such an event follows the whole frontier of its group, and so replaces it.
import type { AnyCrdtType, Transaction } from "../type.ts";
import { rebaserOf } from "./rebaser.ts";

/**
 * Writes an event that leaves the value as it is, and that all releases accept. Writes nothing for registers, flags, logs,
 * Automerge documents and custom types, which have no such event.
 *
 * @internal For the other packages of this project.
 */
export function writeNoOp(type: AnyCrdtType, state: unknown, transaction: Transaction): void {
  rebaserOf(type)?.writeNoOp?.(state, transaction);
}
