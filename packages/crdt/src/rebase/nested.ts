// Rebases the operations of the types that have parts: any of these can be a counter, a log, a list or a tree.
import type { Dot } from "../dotted-version-vector.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { collect, gcInfo } from "../kernel/collect.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import { recountRows } from "../kernel/recount.ts";
import { reveal } from "../kernel/register.ts";
import type { CancelledRow, Cancels } from "../kernel/removal.ts";
import type { KernelRules } from "../kernel/rules.ts";
import {
  type CounterRow,
  type CounterStore,
  type MapStore,
  type Store,
  inChain,
  isChainAlive,
  isLiveRow,
} from "../kernel/store.ts";
import { CAPPED } from "../types/capped-format.ts";
import { rowOf, versionOf } from "../types/row-version.ts";
import { rewriteAppend } from "./appends.ts";
import { carryListStructure, lacksTarget } from "./dependencies.ts";
import { incrementRewriter } from "./increments.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { NestedOmissions } from "./omissions.ts";
import { type SeenCounters, dotsOf, isRepetition, rewriteRemoval, rewriteWrite } from "./overwrites.ts";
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

/** The stores under the top-level key that an operation concerns. */
function topOf({ state }: Cursor, { path, key }: Operation): Store | undefined {
  return (state.root as MapStore).children.get(path.keys[0] ?? key);
}

/** An undo puts increments and log entries back as new ones. So a key that the former state has may lack originals that count. */
function mayBeUndone(operation: Operation): boolean | undefined {
  const top = operation.context.lacksUndo ? topOf(operation.former, operation) : undefined;
  return top && isChainAlive(top);
}

/** Whether what the former state has cancelled of a counter's row was cancelled before a removal, as far as that can be told. */
function wasCancelled(operation: Operation, remover: Dot | undefined): boolean {
  const { cursor, at } = operation;
  if (remover?.actor === at.actor) return remover.seq < at.seq;
  // A row that was written again may have been removed again.
  return dotsOf(inChain(topOf(cursor, operation), KIND_MVREGISTER)).every(({ time }) => time <= at.time);
}

/** The part of a counter's row that a removal had seen; false if that cannot be determined. */
function seenRow(
  operation: Operation,
  row: CounterRow,
  original: readonly CancelledRow[],
  former: CounterStore | undefined,
): CancelledRow | false | undefined {
  const { cursor, actors, at, context } = operation;
  const actor = cursor.state.actors.name(row.actor);
  const last = context.originOf({ actor, seq: row.last });
  // It follows its actor's increments, even if it found them cancelled.
  if (last.actor === at.actor && last.seq <= at.seq) return { ...row };
  const start = context.originOf({ actor, seq: row.start }).seq;
  let named = original.find((cancelled) => actors[cancelled.actor] === last.actor);
  // The original could not name what an omitted or lost removal had already cancelled.
  const twin = former?.rows.find((other) => context.former.actors.name(other.actor) === last.actor);
  const name = twin && context.former.actors.names[twin.remover];
  const remover = name && { actor: name, seq: twin.removerSeq };
  const isUnnamed = isRepetition(operation) || context.refusedTimes.size > 0 || (remover && context.isLost(remover));
  if (twin && isUnnamed && wasCancelled(operation, remover))
    named ??= { ...twin, last: Math.max(twin.cancelled, twin.start - 1), total: twin.baseline };
  if (named === undefined || named.last < start) return undefined;
  if (last.seq <= named.last) return { ...row };
  if (last.actor === actor)
    return isRepetition(operation) && named.last <= row.cancelled ? undefined : { ...named, actor: row.actor };
  // A rebased row has other totals than the original names. They follow from what the former state has left of it.
  if (!isRepetition(operation)) return false;
  const cancelled = row.last - (last.seq - named.last);
  if (twin?.last !== last.seq || cancelled <= row.cancelled) return undefined;
  return { ...row, last: cancelled, total: row.total - (twin.total - twin.baseline) };
}
