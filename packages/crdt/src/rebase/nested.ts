// Rebases the operations of the types that have parts: any of these can be a counter, a log, a list or a tree.
import { collect, gcInfo } from "../kernel/collect.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import { recountRows } from "../kernel/recount.ts";
import { reveal } from "../kernel/register.ts";
import type { KernelRules } from "../kernel/rules.ts";
import { type MapStore, isChainAlive } from "../kernel/store.ts";
import { CAPPED } from "../types/capped-format.ts";
import { rowOf, versionOf } from "../types/row-version.ts";
import { rewriteAppend } from "./appends.ts";
import { carryListStructure, lacksTarget } from "./dependencies.ts";
import { incrementRewriter } from "./increments.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { NestedOmissions } from "./omissions.ts";
import { rewriteRemoval, rewriteWrite } from "./overwrites.ts";
import { hasNoRights } from "./remains.ts";
import { takeRights } from "./rights.ts";
import { seenCounters } from "./seen-counters.ts";
import { shiftTimesIn } from "./stored-times.ts";

export const NESTED_RULES: KernelRules = {
  rewriter: nestedRewriter,
  completeRemains: hasNoRights,
  omissions: (facts, read) => new NestedOmissions(facts, read, false),
  rowPlaces,
  gcInfo,
  collect,
  recount: recountRows,
};

function rowPlaces(path: readonly string[], value: unknown, writtenAt: number): [string[]][] | undefined {
  const row = versionOf(value, writtenAt);
  if (row === undefined) return undefined;
  // The empty key separates the plain fields of a row from its merged ones.
  if (row.base >= writtenAt) return [[[...path, ""]]];
  return [...row.times].flatMap(([field, time]): [string[]][] => (time < writtenAt ? [] : [[[...path, "", field]]]));
}

/** @param valueOf for a map of rows: what the write of a row stores; undefined if the write must be omitted */
export function nestedRewriter(valueOf?: (operation: Operation) => unknown): (operation: Operation) => boolean {
  const rewriteIncrement = incrementRewriter(
    (operation) => operation.cursor.parent?.parent?.key !== CAPPED || takeRights(operation),
  );
  return (operation) => {
    const shape = shapeOf(operation.cursor.kind);
    if (shape === SHAPE_MAP) return mayBeUndone(operation) || rewriteRemoval(operation, seenCounters);
    if (lacksTarget(operation)) return false;
    if (shape === SHAPE_COUNTER) return rewriteIncrement(operation);
    if (shape === SHAPE_LOG) return rewriteAppend(operation);
    carryListStructure(operation);
    const isRow = valueOf !== undefined && operation.cursor.parent?.parent === undefined;
    const value = isRow ? valueOf(operation) : reveal(operation.value);
    if (isRow && value === undefined) return false;
    const isUpdate = operation.cursor.kind === KIND_MVREGISTER && Array.isArray(value) && rowOf(value) !== undefined;
    rewriteWrite(operation, shiftTimesIn(value, operation), isUpdate);
    return true;
  };
}

/** An undo puts increments, log entries and grants back as new ones. So the former state may lack originals that count. */
function mayBeUndone({ former, path, key, context }: Operation): boolean {
  if (!context.lacksUndo && !context.onlyOwn) return false;
  const twin = (former.find() as MapStore | undefined)?.children.get(key);
  return path.keys.includes(CAPPED) || isChainAlive(twin);
}
