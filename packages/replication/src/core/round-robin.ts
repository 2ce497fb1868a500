/**
 * Visits the items of a `Set` or `Map` again and again, while it changes. The iterator is kept between the calls, because a
 * new one would first pass the places of all deleted items.
 */
export function roundRobin<Item>(items: Iterable<Item>): () => Item | undefined {
  let cursor: Iterator<Item, undefined> = items[Symbol.iterator]();
  return () => {
    const next = cursor.next();
    if (next.done !== true) return next.value;
    cursor = items[Symbol.iterator]();
    return cursor.next().value;
  };
}
