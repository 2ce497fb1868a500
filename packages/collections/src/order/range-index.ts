// Finds the ranges that contain a text. It is a treap in the order of lower bounds, where each node knows the highest bound below it.
import type { Bounds } from "./range.ts";

/** A range in a {@link RangeIndex}. Only the index may change it. */
export interface IndexedRange<Item> extends Bounds {
  readonly item: Item;
  /** Orders the ranges that have the same lower bound. */
  readonly serial: number;
  readonly priority: number;
  highest: string | undefined;
  left: Tree<Item>;
  right: Tree<Item>;
}

type Tree<Item> = IndexedRange<Item> | undefined;

/** Adding a range, deleting one, and finding each that contains a text take logarithmic time. */
export class RangeIndex<Item> {
  #root: Tree<Item>;
  #added = 0;

  get isEmpty(): boolean {
    return this.#root === undefined;
  }

  add({ low, high }: Bounds, item: Item): IndexedRange<Item> {
    const [serial, priority] = [this.#added++, Math.random()];
    const range = { low, high, item, serial, priority, highest: high, left: undefined, right: undefined };
    const [below, above] = split(this.#root, range);
    this.#root = merge(merge(below, range), above);
    return range;
  }

  delete(range: IndexedRange<Item>): void {
    this.#root = without(this.#root, range);
  }

  /** Adds the item of each range that contains a text to `found`. */
  find(text: string, found: Set<Item>): void {
    collect(this.#root, text, found);
  }
}

function isBelow(text: string, high: string | undefined): boolean {
  return high === undefined || text < high;
}

function precedes<Item>(a: IndexedRange<Item>, b: IndexedRange<Item>): boolean {
  return a.low === b.low ? a.serial < b.serial : a.low < b.low;
}

function collect<Item>(tree: Tree<Item>, text: string, found: Set<Item>): void {
  for (let node = tree; node !== undefined && isBelow(text, node.highest); node = node.right) {
    collect(node.left, text, found);
    if (text < node.low) return;
    if (isBelow(text, node.high)) found.add(node.item);
  }
}

/** Gives a node its children, and returns it. */
function link<Item>(node: IndexedRange<Item>, left: Tree<Item>, right: Tree<Item>): IndexedRange<Item> {
  node.left = left;
  node.right = right;
  node.highest = higher(higher(node.high, left), right);
  return node;
}

function higher<Item>(high: string | undefined, tree: Tree<Item>): string | undefined {
  return tree !== undefined && high !== undefined && isBelow(high, tree.highest) ? tree.highest : high;
}

/** The ranges that precede `at`, and the others. */
function split<Item>(tree: Tree<Item>, at: IndexedRange<Item>): [Tree<Item>, Tree<Item>] {
  if (tree === undefined) return [undefined, undefined];
  const isBefore = precedes(tree, at);
  const [below, above] = split(isBefore ? tree.right : tree.left, at);
  return isBefore ? [link(tree, tree.left, below), above] : [below, link(tree, above, tree.right)];
}

/** All ranges of `a` must precede those of `b`. */
function merge<Item>(a: Tree<Item>, b: Tree<Item>): Tree<Item> {
  if (a === undefined || b === undefined) return a ?? b;
  return a.priority > b.priority ? link(a, a.left, merge(a.right, b)) : link(b, merge(a, b.left), b.right);
}

function without<Item>(tree: Tree<Item>, range: IndexedRange<Item>): Tree<Item> {
  if (tree === undefined) return undefined;
  if (tree === range) return merge(tree.left, tree.right);
  return precedes(tree, range)
    ? link(tree, tree.left, without(tree.right, range))
    : link(tree, without(tree.left, range), tree.right);
}
