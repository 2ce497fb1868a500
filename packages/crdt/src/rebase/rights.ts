// Rebases the operations that spend the rights of a bounded or capped counter.
import { addToCounter } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_GCOUNTER } from "../kernel/kinds.ts";
import { ADDED, RECLAIMED, holdersAt } from "../types/bounded-rights.ts";
import type { Operation } from "../kernel/rebased-operation.ts";

/** Moves the rights that an operation spends from its original actor to the new one. */
export function takeRights({ cursor, details, at, context }: Operation): boolean {
  if (cursor.key === ADDED) return true;
  const map = cursor.parent as Cursor;
  if (cursor.key.startsWith(RECLAIMED) || map.find() === undefined) return false;
  const rights = holdersAt(map);
  let lacking = details.amount - (rights.get(cursor.begin().actor) ?? 0);
  for (const actor of lacking > 0 ? context.retired(at.actor) : []) {
    const taken = Math.min(lacking, rights.get(actor) ?? 0);
    if (taken > 0) addToCounter(map.child(RECLAIMED + actor, KIND_GCOUNTER), taken);
    lacking -= Math.max(0, taken);
  }
  return lacking <= 0;
}
