/** Passes the keys that a type reports to two sets. */
export class TappedKeys extends Set<string> {
  readonly #keys: Set<string>;
  readonly #watched: Set<string> | undefined;

  constructor(keys: Set<string>, watched: Set<string> | undefined) {
    super();
    this.#keys = keys;
    this.#watched = watched;
  }

  override add(key: string): this {
    this.#keys.add(key);
    this.#watched?.add(key);
    return this;
  }
}
