/**
 * V8 leaves a deleted entry of a `Map` in its hash bucket until the table is full. A key that is set and deleted again and again
 * therefore makes a chain as long as the map, and each search for it walks that chain: 0.2 ms for one write among 10 000 keys.
 * So a large map only *vacates* an entry, by setting it to `undefined`, and deletes many such entries at once.
 */

/** In a smaller map, the chain costs less than its prevention. */
const SIZE_MIN = 512;

/** A map that hides its vacant entries. Maps get this prototype at their first deletion, so that all others stay plain. */
class VacatingMap extends Map<string, unknown> {
  /** Has every vacant key, and may have others. */
  declare vacated: string[];
  declare vacancies: number;

  override get size(): number {
    return super.size - this.vacancies;
  }

  override has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  override set(key: string, value: unknown): this {
    if (this.vacancies > 0 && this.get(key) === undefined && super.has(key)) this.vacancies--;
    return super.set(key, value);
  }

  override delete(key: string): boolean {
    if (!this.has(key)) return false;
    super.set(key, undefined);
    this.vacancies++;
    if (this.vacated.push(key) > this.size) this.purge();
    return true;
  }

  override clear(): void {
    this.purge();
    super.clear();
  }

  purge(): void {
    for (const key of this.vacated) if (!this.has(key)) super.delete(key);
    this.vacated = [];
    this.vacancies = 0;
  }

  override keys(): MapIterator<string> {
    this.purge();
    return super.keys();
  }

  override values(): MapIterator<unknown> {
    this.purge();
    return super.values();
  }

  override entries(): MapIterator<[string, unknown]> {
    this.purge();
    return super.entries();
  }

  override [Symbol.iterator](): MapIterator<[string, unknown]> {
    return this.entries();
  }

  override forEach(visit: (value: unknown, key: string, map: Map<string, unknown>) => void): void {
    this.purge();
    super.forEach(visit);
  }
}

/**
 * Deletes a key at a cost that does not depend on how often it was deleted before. The map must have no value `undefined`. A key
 * that is set again may keep its former place in the order. An iteration that is under way may still give the key, without a value.
 *
 * @internal For the other packages of this project.
 */
export function deleteKey(map: Map<string, NonNullable<unknown>>, key: string): void {
  if (map.size >= SIZE_MIN && !(map instanceof VacatingMap) && map.has(key))
    Object.assign(Object.setPrototypeOf(map, VacatingMap.prototype), { vacated: [], vacancies: 0 });
  map.delete(key);
}
