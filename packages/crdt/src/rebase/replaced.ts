// Outdated writes of flags and multi-value registers, in which time does not decide between concurrent values; see `outdated.ts`.
import type { Actor } from "../actor.ts";
import { KIND_DWFLAG, KIND_MVREGISTER } from "../kernel/kinds.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { reveal } from "../kernel/register.ts";
import type { RegisterDot } from "../kernel/store.ts";
import { STAMP } from "../types/schema-stamp.ts";
import { isEqualValue } from "../value-equality.ts";
import { dotsOf } from "./overwrites.ts";

/** For each rebase, whether the new state lacks writes of an actor before its last one there. */
const gaps = new WeakMap<object, Map<Actor, boolean>>();

/** Whether the former state shows only other writes in the register, all of which count in the new state. */
export function isReplaced(operation: Operation, typeName: string): boolean {
  const { cursor, former, path, key } = operation;
  if (cursor.kind < KIND_MVREGISTER || cursor.kind > KIND_DWFLAG) return false;
  // Rows and schema stamps merge their writes.
  if (key === STAMP || (typeName === "rowmap" && path.keys.length === 0)) return false;
  const dots = dotsOf(former.find());
  return dots.length > 0 && dots.every((dot) => counts(operation, dot));
}

/** The id of a write does not prove that: a trace has the id of an undo that is omitted, and with it the value that the undo puts back. */
function counts(operation: Operation, dot: RegisterDot): boolean {
  const { cursor, context } = operation;
  const actor = context.former.actors.name(dot.actor);
  const copy = context.successorOf({ actor, seq: dot.seq });
  if (copy === undefined) return false;
  const shown = dotsOf(cursor.find()).find(
    (each) => each.seq === copy.seq && cursor.state.actors.name(each.actor) === copy.actor,
  );
  return shown === undefined ? !hasGap(operation, actor) : isEqualValue(reveal(shown.value), reveal(dot.value));
}

function hasGap({ context }: Operation, actor: Actor): boolean {
  const known = gaps.get(context) ?? new Map<Actor, boolean>();
  gaps.set(context, known);
  if (!known.has(actor)) {
    const held = context.actors?.vector.get(actor) ?? 0;
    let seq = context.formerVector.get(actor);
    while (seq > held && !context.successorOf({ actor, seq })) seq--;
    while (seq > held && context.successorOf({ actor, seq })) seq--;
    known.set(actor, seq > held);
  }
  return known.get(actor) as boolean;
}
