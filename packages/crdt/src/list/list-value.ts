// The value of a list: a frozen array, in which only the changed elements are read again.
import { type Derivation, derive } from "../derived/derived.ts";
import { frozenItems } from "../derived/same-items.ts";
import { type KeyedItems, NO_ITEMS, type PlacedItem, patchedItems } from "../kernel/kept-reads.ts";
import type { MapStore } from "../kernel/store.ts";
import { elementOfKey } from "./list-format.ts";
import { ListOrder } from "./list-order.ts";

interface ListValue<Element> {
  /** While a body has the same order object, unchanged elements keep their order among each other. */
  readonly order: ListOrder;
  elements: KeyedItems<Element>;
}

/** Up to so many ids, a search for each is faster than one pass with a set. */
const SEARCHES_MAX = 8;

/** Returns a function that reads the body of a list. */
export function listReader<Element>(
  read: (body: MapStore, id: string) => Element,
): (body: MapStore | undefined) => readonly Element[] {
  const derivation: Derivation<MapStore, ListValue<Element>> = {
    build(body, former) {
      const order = ListOrder.of(body);
      const keys = order.ids(0, Infinity);
      const items = keys.map((id) => read(body, id));
      return { order, elements: { keys, items: frozenItems(items, former?.elements.items) } };
    },
    update(held, body, changed) {
      const order = ListOrder.of(body);
      if (order !== held.order) return undefined;
      const indexes = new Map<string, number>();
      for (const id of changed.map(elementOfKey)) if (id !== undefined) indexes.set(id, order.indexOf(id));
      const placed: PlacedItem<Element>[] = [];
      for (const [key, index] of indexes) if (index >= 0) placed.push({ index, key, item: read(body, key) });
      placed.sort((a, b) => a.index - b.index);
      held.elements = patchedItems(held.elements, formerIndexes(held.elements.keys, indexes), placed);
      return held;
    },
  };
  return (body) => (body === undefined ? NO_ITEMS : derive(body, derivation).elements.items);
}

/** Where the changed elements were, in ascending order. `indexes` says where they are now, which is often the same. */
function formerIndexes(ids: readonly string[], indexes: ReadonlyMap<string, number>): number[] {
  if (indexes.size > SEARCHES_MAX) return [...ids.keys()].filter((index) => indexes.has(ids[index] as string));
  return Array.from(indexes, ([id, index]) => (ids[index] === id ? index : ids.indexOf(id)))
    .filter((index) => index >= 0)
    .sort((a, b) => a - b);
}
