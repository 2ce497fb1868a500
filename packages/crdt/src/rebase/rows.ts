// Rebases the operations of a map of rows.
import { KIND_MVREGISTER } from "../kernel/kinds.ts";
import { reveal } from "../kernel/register.ts";
import type { KernelRules } from "../kernel/rules.ts";
import type { RegisterStore, Stored } from "../kernel/store.ts";
import { withoutRefusedFields } from "../types/row-version.ts";
import { NESTED_RULES, nestedRewriter } from "./nested.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { replacedDots } from "./overwrites.ts";
import type { RowEffect } from "./rebaser.ts";

export const ROW_RULES: KernelRules = { ...NESTED_RULES, rewriter: rowRewriter, effectOf };

function effectOf(stored: Stored, time: number): RowEffect {
  const value = reveal(stored);
  if (Array.isArray(value)) return value[1] >= time ? "put" : "update";
  return value === undefined ? "delete" : "insert";
}

function rowRewriter(): (operation: Operation) => boolean {
  const rewrite = nestedRewriter(({ key, value: stored, cursor, at, context }) => {
    const [value, register] = [reveal(stored), cursor.find() as RegisterStore | undefined];
    if (register === undefined && Array.isArray(value) && value[3] === true && context.carries?.(key)) return value[0];
    return withoutRefusedFields(value, register, at, context);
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
