/** Reads as a copy of a map with some keys changed, without copying it. The base may change only in those keys. */
export class LayeredMap<Item> implements ReadonlyMap<string, Item> {
  /** Undefined for a deleted key. */
  readonly changes: Map<string, Item | undefined> = new Map();
  size: number;
  readonly #base: ReadonlyMap<string, Item>;

  constructor(base: ReadonlyMap<string, Item>) {
    this.#base = base;
    this.size = base.size;
  }

  change(key: string, item: Item | undefined): void {
    this.size += Number(item !== undefined) - Number(this.has(key));
    this.changes.set(key, item);
  }

  get(key: string): Item | undefined {
    return this.changes.has(key) ? this.changes.get(key) : this.#base.get(key);
  }

  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  keys(): MapIterator<string> {
    const base = this.#base;
    const differing = [...this.changes.keys()].filter((key) => base.has(key) !== this.has(key));
    if (differing.length === 0) return base.keys();
    const deleted = new Set(differing.filter((key) => base.has(key)));
    const kept = deleted.size === 0 ? [...base.keys()] : [...base.keys()].filter((key) => !deleted.has(key));
    return kept.concat(differing.filter((key) => !deleted.has(key))).values();
  }

  *values(): MapIterator<Item> {
    for (const key of this.keys()) yield this.get(key) as Item;
  }

  *entries(): MapIterator<[string, Item]> {
    for (const key of this.keys()) yield [key, this.get(key) as Item];
  }

  [Symbol.iterator](): MapIterator<[string, Item]> {
    return this.entries();
  }

  forEach(fn: (item: Item, key: string, map: ReadonlyMap<string, Item>) => void): void {
    for (const [key, item] of this) fn(item, key, this);
  }
}
