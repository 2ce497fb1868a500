// Rebases the operations of a map of rows.
import { type Actor, actorNode } from "../actor.ts";
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { liveDots, reveal } from "../kernel/register.ts";
import type { KernelRules } from "../kernel/rules.ts";
import type { RegisterStore } from "../kernel/store.ts";
import { merge, withoutRefusedFields } from "../types/row-version.ts";
import { mayBeLost } from "./dependencies.ts";
import { NESTED_RULES, nestedRewriter } from "./nested.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { replacedDots } from "./overwrites.ts";
import { NestedOmissions } from "./omissions.ts";
import { completeRows } from "./remains.ts";

export const ROW_RULES: KernelRules = {
  ...NESTED_RULES,
  rewriter: rowRewriter,
  completeRemains: completeRows,
  omissions: (facts, read) => new NestedOmissions(facts, read, true),
};

/** Separates the fields of a table's key. A row moves to another partition by a change of the first. */
const KEY_SEPARATOR = "\0";

/**
 * After a lost move of another node, the row is still at its origin, so an update must not insert it. If it was moved away and back, an
 * update must not keep the older row from leaving.
 *
 * @param insertedAt the time of the row that the update has changed
 */
function mayFollowLostMove(operation: Operation, insertedAt: number, register: RegisterStore | undefined): boolean {
  const { key, details, actors: names, at } = operation;
  if (!key.includes(KEY_SEPARATOR) || (register && (merge(liveDots(register))?.base ?? 0) >= insertedAt)) return false;
  return details.actors.some((index, place) => {
    const actor = names[index] as Actor;
    return (
      actorNode(actor) !== actorNode(at.actor) && mayBeLost(operation, { actor, seq: details.seqs[place] as number })
    );
  });
}

function rowRewriter(): (operation: Operation) => boolean {
  const rewrite = nestedRewriter((operation) => {
    const { key, value: stored, cursor, at, context } = operation;
    const [value, register] = [reveal(stored), cursor.find() as RegisterStore | undefined];
    if (Array.isArray(value) && value[1] < at.time && mayFollowLostMove(operation, value[1] as number, register))
      return undefined;
    if (register === undefined && Array.isArray(value) && value[3] === true && context.carries?.(key)) return value[0];
    const written = withoutRefusedFields(value, register, at, context);
    // The update has become an insertion of the row that its writer saw.
    if (Array.isArray(value) && written === value[0] && value[1] < at.time) context.carries?.(key);
    return written;
  });
  // Rows that the event inserts, and that exist because their deletion is omitted. Initial values would add to their values.
  const undeleted = new Set<string | undefined>();
  return (operation) => {
    const { cursor, key, value, path, context } = operation;
    if (undeleted.has(path.keys[0])) return false;
    const isInsertion = cursor.kind === KIND_MVREGISTER && path.keys.length === 0 && !Array.isArray(reveal(value));
    if (isInsertion && context.refusedTimes.size > 0 && replacedDots(operation).length > 0) undeleted.add(key);
    return rewrite(operation);
  };
}
