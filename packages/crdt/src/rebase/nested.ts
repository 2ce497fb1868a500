// Rebases the operations of the types that have parts: any of these can be a counter, a log, a list or a tree.
import { actorNode } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { collect, gcInfo } from "../kernel/collect.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, isSigned, shapeOf } from "../kernel/kinds.ts";
import { recountRows } from "../kernel/recount.ts";
import { reveal } from "../kernel/register.ts";
import type { CancelledRow, Cancels } from "../kernel/removal.ts";
import type { KernelRules } from "../kernel/rules.ts";
import {
  type CounterRow,
  type CounterStore,
  type MapStore,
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
    const seen = live.map((row) =>
      seenRow(operation, store as CounterStore, row, named?.rows ?? [], twin as CounterStore),
    );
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

/** An undo puts increments, log entries and grants back as new ones. So the former state may lack originals that count. */
function mayBeUndone({ former, path, key, context }: Operation): boolean {
  if (!context.lacksUndo && !context.onlyOwn) return false;
  const twin = (former.find() as MapStore | undefined)?.children.get(key);
  return path.keys.includes(CAPPED) || isChainAlive(twin);
}

/** Whether what the former state has cancelled of a counter's row was cancelled before a removal, as far as that can be told. */
function wasCancelled({ cursor, path, key, at }: Operation, remover: Dot | undefined): boolean {
  if (remover?.actor === at.actor) return remover.seq < at.seq;
  // A row that was written again may have been removed again.
  const row = (cursor.state.root as MapStore).children.get(path.keys[0] ?? key);
  return dotsOf(inChain(row, KIND_MVREGISTER)).every(({ time }) => time <= at.time);
}

/**
 * The row of a grow-only counter also begins again when an undo lowers it, and then takes over what is left. That was not the case if
 * the later increments alone make up the former state's row. A node knows only its own increments completely.
 */
function hasBegunAfterRemoval(
  { cursor, at, context }: Operation,
  store: CounterStore,
  row: CounterRow,
  twin: CounterRow,
): boolean {
  const originOf = ({ actor, last }: CounterRow): Dot =>
    context.originOf({ actor: cursor.state.actors.name(actor), seq: last });
  const { actor, seq } = originOf(row);
  if (actorNode(actor) !== actorNode(at.actor)) return false;
  const later = store.rows.filter((other) => originOf(other).actor === actor && originOf(other).seq > seq);
  return (
    seq >= twin.start ||
    later.reduce((sum, { total, baseline }) => sum + total - baseline, 0) >= twin.total - twin.baseline
  );
}

/** The part of a counter's row that a removal had seen; false if that cannot be determined. */
function seenRow(
  operation: Operation,
  store: CounterStore,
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
  // Initial values that a correction has taken over belong to an event which has no increment in the former state.
  const isCarried = !twin || twin.last < last.seq || (twin.start > last.seq && wasCancelled(operation, remover));
  const hasOmitted = context.refusedTimes.size > 0;
  if (isCarried && hasOmitted && !isRepetition(operation) && context.formerVector.covers(last.actor, last.seq))
    return { ...row };
  const isUnnamed = isRepetition(operation) || hasOmitted || (remover && context.isLost(remover));
  if (twin && isUnnamed && wasCancelled(operation, remover)) {
    const isEnded =
      !isRepetition(operation) || isSigned(store.kind) || hasBegunAfterRemoval(operation, store, row, twin);
    named ??= { ...twin, last: Math.max(twin.cancelled, isEnded ? twin.start - 1 : 0), total: twin.baseline };
  }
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
