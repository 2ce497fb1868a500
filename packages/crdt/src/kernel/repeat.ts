// On a client, a value that is already there may still be refused. An operation that asks for it is therefore written again.
import type { HybridTime } from "../clock.ts";
import type { Transaction } from "../type.ts";
import type { Cursor } from "./cursor.ts";

/** Calls `write`, which must change no value, if what was written at `time` may be unconfirmed. */
export function repeat(transaction: Transaction, time: HybridTime, write: () => void): void {
  if (time < (transaction.unconfirmedFrom ?? Number.POSITIVE_INFINITY)) return;
  const { delta } = transaction;
  const start = delta.length;
  write();
  transaction.repeated?.(delta, delta.length - start);
}

/** For a call that replaces a whole map. The state does not show what unconfirmed writes have removed, so a rebase repeats that. */
export function repeatRemovals(cursor: Cursor): void {
  const transaction = cursor.begin();
  if (transaction.unconfirmedFrom === undefined) return;
  const path: string[] = [];
  for (let map = cursor; map.parent !== undefined; map = map.parent) path.unshift(map.key);
  transaction.replaces?.(path);
}
