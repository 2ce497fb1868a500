// Finds the increments that a rebased removal cancels: those that its original had seen.
//
// A counter has one row for each actor, with the sum of that actor's increments. The examples are tests in `rewrite.test.ts`.
// In them, a and x are keys of a table whose field `stock` is a counter.
import { actorNode } from "../actor.ts";
import type { Dot } from "../dotted-version-vector.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_MAP, isSigned } from "../kernel/kinds.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import type { CancelledRow, Cancels } from "../kernel/removal.ts";
import { type CounterRow, type CounterStore, type MapStore, inChain, isLiveRow } from "../kernel/store.ts";
import { type SeenCounters, dotsOf, isRepetition } from "./overwrites.ts";

/** A counter's row in the new state, with what the former state knows of it. */
interface TracedRow {
  readonly row: CounterRow;
  /** The original of its last increment. */
  readonly last: Dot;
  /** The row of that original's actor in the former state. */
  readonly twin: CounterRow | undefined;
  /** The removal that has cancelled increments of `twin`. */
  readonly remover: Dot | undefined;
}

export const seenCounters: SeenCounters = (operation, first, former, original) => {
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
  const twin = former?.rows.find((other) => context.former.actors.name(other.actor) === last.actor);
  const name = twin && context.former.actors.names[twin.remover];
  const traced: TracedRow = { row, last, twin, remover: name && { actor: name, seq: twin.removerSeq } };
  if (hasCarriedValues(operation, traced)) return { ...row };
  const named =
    original.find((cancelled) => actors[cancelled.actor] === last.actor) ?? cancelledEarlier(operation, store, traced);
  if (named === undefined || named.last < start) return undefined;
  if (last.seq <= named.last) return { ...row };
  return last.actor === actor ? partOfOriginalRow(operation, row, named) : partOfRebasedRow(operation, traced, named);
}

/**
 * Initial values that a correction has taken over belong to an event which has no increment in the former state.
 *
 * Example: insert x with a stock of 5 (refused); update x; another tab deletes x. The deletion names the increment of the insertion,
 * but must cancel that of the update's copy.
 */
function hasCarriedValues(operation: Operation, { last, twin, remover }: TracedRow): boolean {
  const { context } = operation;
  const isCarried = !twin || twin.last < last.seq || (twin.start > last.seq && wasCancelled(operation, remover));
  const hasOmitted = context.refusedTimes.size > 0;
  return isCarried && hasOmitted && !isRepetition(operation) && context.formerVector.covers(last.actor, last.seq);
}

/**
 * The original could not name what an omitted or lost removal had already cancelled.
 *
 * Example: another node adds 5 to a; delete a (refused); insert a; delete a. The second deletion names no increment, but cancels the 5.
 */
function cancelledEarlier(
  operation: Operation,
  store: CounterStore,
  { row, twin, remover }: TracedRow,
): CancelledRow | undefined {
  const { context } = operation;
  const hasOmitted = context.refusedTimes.size > 0;
  const isUnnamed = isRepetition(operation) || hasOmitted || (remover && context.isLost(remover));
  if (!twin || !isUnnamed || !wasCancelled(operation, remover)) return undefined;
  const isEnded = !isRepetition(operation) || isSigned(store.kind) || hasBegunAfterRemoval(operation, store, row, twin);
  return { ...twin, last: Math.max(twin.cancelled, isEnded ? twin.start - 1 : 0), total: twin.baseline };
}

/**
 * The named total still applies to a row that was not rebased.
 *
 * Example: another node adds 5 to a, and then 2. A deletion that has seen only the 5 leaves a stock of 2.
 */
function partOfOriginalRow(operation: Operation, row: CounterRow, named: CancelledRow): CancelledRow | undefined {
  return isRepetition(operation) && named.last <= row.cancelled ? undefined : { ...named, actor: row.actor };
}

/**
 * A rebased row has other totals than the original names. For a repetition, they follow from what the former state has left of it.
 *
 * Example: add 5 to a, and then 2. Another tab's deletion that has seen only the 5 is set aside.
 */
function partOfRebasedRow(
  operation: Operation,
  { row, last, twin }: TracedRow,
  named: CancelledRow,
): CancelledRow | false | undefined {
  if (!isRepetition(operation)) return false;
  const cancelled = row.last - (last.seq - named.last);
  if (twin?.last !== last.seq || cancelled <= row.cancelled) return undefined;
  return { ...row, last: cancelled, total: row.total - (twin.total - twin.baseline) };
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
