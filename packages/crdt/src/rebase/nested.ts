// Rebases the operations of the types that have parts: any of these can be a counter, a log, a list or a tree.
import { collect, gcInfo } from "../kernel/collect.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import { recountRows } from "../kernel/recount.ts";
import { reveal } from "../kernel/register.ts";
import type { CancelledRow, Cancels } from "../kernel/removal.ts";
import type { KernelRules } from "../kernel/rules.ts";
import { type CounterRow, type CounterStore, type MapStore, inChain, isLiveRow } from "../kernel/store.ts";
import { CAPPED } from "../types/capped-format.ts";
import { rowOf, versionOf } from "../types/row-version.ts";
import { rewriteAppend } from "./appends.ts";
import { carryListStructure, lacksTarget } from "./dependencies.ts";
import { incrementRewriter } from "./increments.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { NestedOmissions } from "./omissions.ts";
import { type SeenCounters, isRepetition, rewriteRemoval, rewriteWrite } from "./overwrites.ts";
import { hasNoRights } from "./remains.ts";
import { takeRights } from "./rights.ts";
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
    if (shape === SHAPE_MAP) return rewriteRemoval(operation, seenCounters);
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

const seenCounters: SeenCounters = (operation, first, former, original) => {
  const found: Cancels[] = [];
  for (let store = first; store !== undefined; store = store.sibling) {
    const { kind } = store;
    const [twin, named] = [inChain(former, kind), original?.find((cancels) => cancels.kind === kind)];
    const live = store.shape === SHAPE_COUNTER ? store.rows.filter(isLiveRow) : [];
    const seen = live.map((row) => seenRow(operation, row, named?.rows ?? [], twin as CounterStore));
    if (seen.includes(false)) return undefined;
    const rows = seen.filter((row) => typeof row === "object");
    const children = new Map<string, readonly Cancels[]>();
    for (const [key, child] of store.shape === SHAPE_MAP ? store.children : []) {
      const inner = seenCounters(
        operation,
        child,
        (twin as MapStore | undefined)?.children.get(key),
        named?.children.get(key),
      );
      if (inner === undefined) return undefined;
      if (inner.length > 0) children.set(key, inner);
    }
    if (rows.length + children.size > 0) found.push({ kind, rows, children });
  }
  return found;
};

/** The part of a counter's row that a removal had seen; false if that cannot be determined. */
function seenRow(
  operation: Operation,
  row: CounterRow,
  original: readonly CancelledRow[],
  former: CounterStore | undefined,
): CancelledRow | false | undefined {
  const { cursor, actors, context } = operation;
  const actor = cursor.state.actors.name(row.actor);
  const last = context.originOf({ actor, seq: row.last });
  const start = context.originOf({ actor, seq: row.start }).seq;
  let named = original.find((cancelled) => actors[cancelled.actor] === last.actor);
  // The original could not name what an omitted or lost removal had already cancelled.
  const twin = former?.rows.find((other) => context.former.actors.name(other.actor) === last.actor);
  const remover = twin && context.former.actors.names[twin.remover];
  const isUnnamed = isRepetition(operation) || context.refusedTimes.size > 0;
  if (twin && (isUnnamed || (remover && context.isLost({ actor: remover, seq: twin.removerSeq }))))
    named ??= { ...twin, last: Math.max(twin.cancelled, twin.start - 1), total: twin.baseline };
  if (named === undefined || named.last < start) return undefined;
  if (last.seq <= named.last) return { ...row };
  if (isRepetition(operation) && (last.actor !== actor || named.last <= row.cancelled)) return undefined;
  // A rebased row has other totals than the original names.
  return last.actor === actor && { ...named, actor: row.actor };
}
