/**
 * An operation is *outdated* if another node has replaced or removed its result, and the new state has a copy of that write. The copy was
 * made while the server lacked the operation, so the two would count as concurrent.
 */
import type { Cursor } from "../kernel/cursor.ts";
import { OP_DELETE } from "../kernel/delta.ts";
import { SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { kernelRules } from "../kernel/rules.ts";
import type { KernelState } from "../kernel/state.ts";
import { type MapStore, isChainAlive } from "../kernel/store.ts";
import { namedBy, rewriteRemoval } from "./overwrites.ts";

/** See `Rebaser.outdated`. Takes the operations of each event that is to be rebased. */
export function outdatedAmong(
  events: readonly Operation[][],
  safeFrom: number,
  typeName: string,
): (operation: Operation) => boolean {
  // The former state may lack these values because of an own removal, which can still be refused. A `clear` has the empty key.
  const spared = new Set(
    events
      .flat()
      .filter(({ cursor }) => shapeOf(cursor.kind) === SHAPE_MAP)
      .map(topOf),
  );
  const removed = new Set(
    events.flatMap((operations, index) => operations.filter((each) => isRemoved(each, index >= safeFrom))).map(topOf),
  );
  const isReplaced = [...kernelRules.values()].find((rules) => rules.isReplaced)?.isReplaced;
  return (operation) =>
    !spared.has(topOf(operation)) &&
    !spared.has("") &&
    (removed.has(topOf(operation)) || !!isReplaced?.(operation, typeName));
}

/**
 * The copy removes what the original had replaced, and adds nothing. So the write keeps its id, and a check sees no change. A root cannot
 * be removed; see `replaced.ts`.
 */
export function rewriteOutdated(operation: Operation): boolean {
  const { cursor, former, details } = operation;
  return rewriteRemoval({
    ...operation,
    cursor: cursor.parent as Cursor,
    former: former.parent as Cursor,
    details: { ...details, code: OP_DELETE },
  });
}

function topOf({ path, key }: Operation): string {
  return path.keys[0] ?? key;
}

/**
 * Whether both states lack the top-level key. Unless `isSafe`, the removal in the former state may be missing, and may have been undone.
 * That does not matter if the new state has had a value that the operation replaces: a removal that counts has taken that.
 */
function isRemoved(operation: Operation, isSafe: boolean): unknown {
  const { cursor, context } = operation;
  const has = ({ root }: KernelState): boolean => isChainAlive((root as MapStore).children.get(topOf(operation)));
  return (
    cursor.parent &&
    !has(cursor.state) &&
    !has(context.former) &&
    (isSafe || [...namedBy(operation)].some(([actor, seq]) => context.successorOf({ actor, seq })))
  );
}
