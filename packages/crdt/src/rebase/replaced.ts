// Outdated writes of flags and multi-value registers, in which time does not decide between concurrent values; see `outdated.ts`.
import { KIND_DWFLAG, KIND_MVREGISTER } from "../kernel/kinds.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { UNDONE } from "../kernel/recorder.ts";
import { reveal } from "../kernel/register.ts";
import type { KernelRules } from "../kernel/rules.ts";
import type { MapStore } from "../kernel/store.ts";
import { STAMP } from "../types/schema-stamp.ts";
import { dotsOf, rewriteWrite } from "./overwrites.ts";
import { REGISTER_RULES } from "./registers.ts";

export const UNTIMED_REGISTER_RULES: KernelRules = { ...REGISTER_RULES, isReplaced, rewriter: () => rewriteRoot };

/** Whether the former state shows only other writes in the register, all of which the new state has. */
export function isReplaced(operation: Operation, typeName: string): boolean {
  const { cursor, former, path, key, at, context } = operation;
  if (cursor.kind < KIND_MVREGISTER || cursor.kind > KIND_DWFLAG) return false;
  // Rows and schema stamps merge their writes. The removal of a key would also take the stores of other kinds under it.
  const isMerged = key === STAMP || (typeName === "rowmap" && path.keys.length === 0);
  if (isMerged || (former.parent?.find() as MapStore | undefined)?.children.get(key)?.sibling) return false;
  const dots = dotsOf(former.find());
  const { actors } = context.former;
  return (
    dots.length > 0 &&
    dots.every(({ actor, seq, time }) => time !== at.time && context.successorOf({ actor: actors.name(actor), seq }))
  );
}

/** The copy of an outdated write has the value that loses against all others. */
function rewriteRoot(operation: Operation): boolean {
  const { cursor, value, context } = operation;
  const loser = cursor.kind === KIND_MVREGISTER ? UNDONE : cursor.kind === KIND_DWFLAG;
  rewriteWrite(operation, context.isOutdated?.(operation) ? loser : reveal(value));
  return true;
}
