/** Whether two arrays have the very same items, so that the former can stand for the other. */
export function hasSameItems(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index++) if (!Object.is(a[index], b[index])) return false;
  return true;
}

/** Freezes new items, unless `former` has the same ones. */
export function frozenItems<Item>(items: Item[], former: readonly Item[] | undefined): readonly Item[] {
  return former !== undefined && hasSameItems(items, former) ? former : Object.freeze(items);
}
