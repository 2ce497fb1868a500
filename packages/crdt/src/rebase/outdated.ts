/**
 * An operation is *outdated* if another node has replaced or removed its result, and the new state has a copy of that write. The copy was
 * made while the server lacked the operation, so the two would count as concurrent.
 */
import { SHAPE_MAP, shapeOf } from "../kernel/kinds.ts";
import type { Operation } from "../kernel/rebased-operation.ts";
import { kernelRules } from "../kernel/rules.ts";
import type { KernelState } from "../kernel/state.ts";
import { type MapStore, isChainAlive } from "../kernel/store.ts";
import { placeOf } from "./overwrites.ts";

/** Tells the operations of one event apart. */
export function nameOf({ cursor, path, key }: Operation): string {
  return JSON.stringify([cursor.kind, path.keys, key]);
}

/** See `Rebaser.outdated`. Takes the operations of each event that is to be rebased. */
export function outdatedAmong(events: readonly Operation[][], safeFrom: number, typeName: string): Set<string>[] {
  const isReplaced = [...kernelRules.values()].find((rules) => rules.isReplaced)?.isReplaced;
  /** The places of later own removals. The former state may lack a value because of one, and it can still be refused. */
  const spared = new Set<string>();
  /** The top-level keys that a removal of the new state has taken. */
  const removed = new Set<string | undefined>();
  const isOutdated = (operation: Operation, isSafe: boolean): unknown => {
    const { cursor, path, key, context } = operation;
    const place = [...path.keys, key];
    const has = ({ root }: KernelState): boolean => isChainAlive((root as MapStore).children.get(place[0] as string));
    if (shapeOf(cursor.kind) === SHAPE_MAP) spared.add(JSON.stringify(placeOf(operation)));
    if ([...place, ""].some((_, depth) => spared.has(JSON.stringify(place.slice(0, depth))))) return false;
    if (isSafe && cursor.parent && !has(cursor.state) && !has(context.former)) removed.add(place[0]);
    return removed.has(place[0]) || isReplaced?.(operation, typeName);
  };
  return events
    .toReversed()
    .map(
      (operations, back) =>
        new Set(
          operations
            .toReversed()
            .filter((each) => isOutdated(each, events.length - back > safeFrom))
            .map(nameOf),
        ),
    )
    .toReversed();
}
