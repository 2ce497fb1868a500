import type { Random } from "../simulation/random.ts";

/** Deals items in a random order, each once before any is repeated, so that even a short round has every fault. */
export class Deck<Item> {
  readonly #items: readonly Item[];
  readonly #random: Random;
  #left: Item[] = [];
  #dealt = 0;

  constructor(items: readonly Item[], random: Random) {
    this.#items = items;
    this.#random = random;
  }

  get hasDealtAll(): boolean {
    return this.#dealt >= this.#items.length;
  }

  /** Undefined if the deck has no items. */
  deal(): Item | undefined {
    if (this.#left.length === 0) this.#left = [...this.#items];
    this.#dealt++;
    return this.#left.splice(this.#random.int(this.#left.length), 1)[0];
  }
}
