// Compares the stores of two kernel states by what a reader sees. Dots and actors do not count.
import { counterValue } from "../kernel/counter.ts";
import { KIND_MVREGISTER, KIND_TREE, SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { visibleEntries } from "../kernel/log.ts";
import { liveDots, reveal } from "../kernel/register.ts";
import type { MapStore, Store } from "../kernel/store.ts";
import { ListOrder } from "../list/list-order.ts";
import { readLimits, readUsed } from "../types/capped-grants.ts";
import { valuesOf } from "../types/mv-register.ts";
import { STAMP, readStamp } from "../types/schema-stamp.ts";
import { type Place as TreePlace, TreePlaces } from "../types/tree-places.ts";
import { valueAt } from "../types/tree-value.ts";
import { restored } from "../undo/register-values.ts";
import { isEqualValue } from "../value-equality.ts";
import { type Place, ofKind, rowIn } from "./place.ts";

/** Undefined stands for a store that is not alive. */
export function isSame(place: Place, one: Store | undefined, other: Store | undefined): boolean {
  if (one === other || one === undefined || other === undefined) return one === other;
  if (one.shape === SHAPE_MAP) return isSameMap(place, one, other as MapStore);
  return isEqualValue(contentOf(place, one), contentOf(place, other as typeof one));
}

/** Compares the stores under one key of a map. */
export function isSameKey(map: Place, key: string, one: readonly Store[], other: readonly Store[]): boolean {
  if (one === other || one.length !== other.length) return one === other;
  return one.every((store) => isSame(map.child(key, store.kind), store, ofKind(other, store.kind)));
}

function contentOf({ at, parent }: Place, store: Exclude<Store, MapStore>): unknown {
  if (store.shape === SHAPE_COUNTER) return counterValue(store);
  if (store.shape === SHAPE_LOG) return visibleEntries(store).map(({ value }) => reveal(value));
  if (store.kind !== KIND_MVREGISTER) return restored(at, liveDots(store));
  if (parent?.isTable === true) return rowIn(store);
  return [valuesOf(liveDots(store)), parent?.mayBeTable === true && rowIn(store)];
}

function isSameMap(place: Place, one: MapStore, other: MapStore): boolean {
  if (place.at.kind === KIND_TREE) return isSameTree(one, other);
  if (place.isCapped) return [readLimits, readUsed].every((read) => read(one).sum === read(other).sum);
  const isSameAt = (key: string): boolean => isSameKey(place, key, place.stores(one, key), place.stores(other, key));
  if (!place.isList) return isEqualValue(readStamp(one), readStamp(other)) && keysOf(one, other).every(isSameAt);
  const [order, otherOrder] = [ListOrder.of(one), ListOrder.of(other)];
  if (order.length !== otherOrder.length) return false;
  const ids = order.ids(0, Infinity);
  return isEqualValue(ids, otherOrder.ids(0, Infinity)) && ids.every(isSameAt);
}

/** The keys of two maps, except that of a schema's stamp. */
export function keysOf(one: MapStore | undefined, other: MapStore | undefined): string[] {
  const keys = [...(one?.children.keys() ?? [])];
  for (const key of other?.children.keys() ?? []) if (one?.children.has(key) !== true) keys.push(key);
  const hasStamp = readStamp(one).version > 0 || readStamp(other).version > 0;
  return hasStamp ? keys.filter((key) => key !== STAMP) : keys;
}

/** Works without recursion, because a chain of nodes may be longer than the stack is deep. */
function isSameTree(one: MapStore, other: MapStore): boolean {
  const pairs: [TreePlace, TreePlace][] = [[TreePlaces.of(one).top, TreePlaces.of(other).top]];
  for (const [node, twin] of pairs) {
    if (node.id !== twin.id || node.childCount !== twin.childCount) return false;
    if (!isEqualValue(valueAt(one, node.id), valueAt(other, node.id))) return false;
    const twins = twin.allChildren;
    for (const [index, child] of node.allChildren.entries()) pairs.push([child, twins[index] as TreePlace]);
  }
  return true;
}
