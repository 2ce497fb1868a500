// Entries in the order of their texts, as a list of short sorted blocks.
import type { Run } from "./ordered-runs.ts";
import { type Bounds, isWithin } from "./range.ts";

/** Moving the entries of such a block takes less time than a search, and a million entries need few enough blocks. */
const BLOCK_MAX = 128;

interface Block extends Run {
  /** The only list that may change it. */
  readonly owner: object;
}

export class SortedEntries {
  /** None is empty. Blocks are not merged: one goes with its last entry. */
  #blocks: Block[] = [];
  /** For each block, a text that is above all in the block before it, and not above any of its own. */
  #starts: string[] = [];
  readonly #owner = {};

  constructor({ texts, keys }: Run = { texts: [], keys: [] }) {
    for (let at = 0; at < texts.length; at += BLOCK_MAX) {
      const end = at + BLOCK_MAX;
      this.#blocks.push({ texts: texts.slice(at, end), keys: keys.slice(at, end), owner: this.#owner });
      this.#starts.push(texts[at] as string);
    }
  }

  get isEmpty(): boolean {
    return this.#blocks.length === 0;
  }

  /** A list that shares the blocks until it changes them. This one must not change any more. */
  successor(): SortedEntries {
    const next = new SortedEntries();
    [next.#blocks, next.#starts] = [this.#blocks.slice(), this.#starts.slice()];
    return next;
  }

  set(text: string, key: string): void {
    if (this.isEmpty) this.#insertBlock(0, [text], [key]);
    const index = this.#blockOf(text);
    const { texts, keys } = this.#own(index);
    const at = countBelow(texts, text);
    if (texts[at] === text) return void (keys[at] = key);
    texts.splice(at, 0, text);
    keys.splice(at, 0, key);
    if (texts.length <= BLOCK_MAX) return;
    // Ascending texts leave full blocks behind.
    const from = at === BLOCK_MAX && index === this.#blocks.length - 1 ? at : BLOCK_MAX / 2;
    this.#insertBlock(index + 1, texts.splice(from), keys.splice(from));
  }

  delete(text: string): void {
    if (this.isEmpty) return;
    const index = this.#blockOf(text);
    const { texts, keys } = this.#own(index);
    const at = countBelow(texts, text);
    if (texts[at] !== text) return;
    texts.splice(at, 1);
    keys.splice(at, 1);
    if (texts.length > 0) return;
    this.#blocks.splice(index, 1);
    this.#starts.splice(index, 1);
  }

  /** The key of the first entry within bounds. */
  first({ low, high }: Bounds): string | undefined {
    const index = this.#blockOf(low);
    let block = this.#blocks[index];
    let at = block === undefined ? 0 : countBelow(block.texts, low);
    if (at === block?.texts.length) [block, at] = [this.#blocks[index + 1], 0];
    return block !== undefined && (high === undefined || (block.texts[at] as string) < high)
      ? block.keys[at]
      : undefined;
  }

  /** Returns a function that gives the next entry within bounds, in one array that is used again. */
  reader(bounds: Bounds, reverse: boolean): () => readonly [text: string, key: string] | undefined {
    const [blocks, edge, step] = [this.#blocks, reverse ? bounds.high : bounds.low, reverse ? -1 : 1];
    const entry: [string, string] = ["", ""];
    let index = edge === undefined ? blocks.length - 1 : this.#blockOf(edge);
    let block = blocks[index];
    const texts = block?.texts ?? [];
    let at = (edge === undefined ? texts.length : countBelow(texts, edge)) - Number(reverse);
    return () => {
      if (at < 0 || at === block?.texts.length) {
        block = blocks[(index += step)];
        at = reverse ? (block?.texts.length ?? 0) - 1 : 0;
      }
      if (block === undefined) return undefined;
      entry[0] = block.texts[at] as string;
      entry[1] = block.keys[at] as string;
      at += step;
      return isWithin(entry[0], bounds) ? entry : undefined;
    };
  }

  /** The first block also takes all texts below its start. */
  #blockOf(text: string): number {
    const starts = this.#starts;
    let [low, high] = [1, starts.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (text < (starts[middle] as string)) high = middle;
      else low = middle + 1;
    }
    return low - 1;
  }

  #own(index: number): Block {
    const block = this.#blocks[index] as Block;
    if (block.owner === this.#owner) return block;
    return (this.#blocks[index] = { texts: block.texts.slice(), keys: block.keys.slice(), owner: this.#owner });
  }

  #insertBlock(index: number, texts: string[], keys: string[]): void {
    this.#blocks.splice(index, 0, { texts, keys, owner: this.#owner });
    this.#starts.splice(index, 0, texts[0] as string);
  }
}

function countBelow(texts: readonly string[], text: string): number {
  let [low, high] = [0, texts.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((texts[middle] as string) < text) low = middle + 1;
    else high = middle;
  }
  return low;
}
