// Rebases the operations that spend the rights of a bounded or capped counter.
import type { Actor } from "../actor.ts";
import { addToCounter } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_GCOUNTER } from "../kernel/kinds.ts";
import type { MapStore } from "../kernel/store.ts";
import { ADDED, RECLAIMED, holdersIn } from "../types/bounded-rights.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { SEQ_MAX } from "../vector.ts";
import type { ActorFacts } from "./rebaser.ts";

/** Moves the rights that an operation spends from its original actor to the new one. */
export function takeRights({ cursor, details, at, context }: Operation): boolean {
  if (cursor.key === ADDED) return true;
  const map = cursor.parent as Cursor;
  if (cursor.key.startsWith(RECLAIMED) || map.find() === undefined) return false;
  const rights = holdersIn(map.find() as MapStore, map.state.actors);
  const own = cursor.begin().actor;
  let lacking = details.amount - (rights.get(own) ?? 0);
  for (const actor of lacking > 0 && context.actors
    ? retired(at.actor, context.actors).filter((other) => other !== own)
    : []) {
    const taken = Math.min(lacking, rights.get(actor) ?? 0);
    if (taken > 0) addToCounter(map.child(RECLAIMED + actor, KIND_GCOUNTER), taken);
    lacking -= Math.max(0, taken);
  }
  return lacking <= 0;
}

/** Of an actor and the actors of its rebased events, those of which no further event can ever reach a member. */
function retired(actor: Actor, { vector, source, request, seqUnder }: ActorFacts): Actor[] {
  return Array.from(vector, ([other]) => other).filter((other) => {
    const held = request.base?.vector.get(other) ?? 0;
    const isRelated = Math.abs(seqUnder(other, { actor, seq: 0 })) < SEQ_MAX;
    return isRelated && (source.vector.get(other) + held === 0 || request.isUnsent({ actor: other, seq: held + 1 }));
  });
}
