// A sequence that finds an item by its index, and the index of an item, in logarithmic time: a counted B-tree.

const CHILDREN_MAX = 32;

/** An item of the sequence, or a branch above items. */
export interface Counted {
  /** How many indexes it takes. An item takes 1, or 0 if it only marks a place. */
  readonly count: number;
  parent: Branch | undefined;
}

export class Branch implements Counted {
  count = 0;
  parent: Branch | undefined = undefined;
  readonly children: Counted[];

  constructor(children: Counted[]) {
    this.children = children;
    for (const child of children) {
      child.parent = this;
      this.count += child.count;
    }
  }
}

/** Items of count 1 are `Item`s. Branches are not merged: one goes when it is empty. */
export class CountedTree<Item extends Counted> {
  #root: Branch;
  readonly #end: Counted;

  /** @param end a marker that stays behind all items */
  constructor(end: Counted) {
    this.#root = new Branch([end]);
    this.#end = end;
  }

  get length(): number {
    return this.#root.count;
  }

  /** The item at an index. */
  at(index: number): Item | undefined {
    if (index < 0 || index >= this.length) return undefined;
    let [node, rest]: [Counted, number] = [this.#root, index];
    while (node instanceof Branch) {
      for (node of node.children) {
        if (rest < node.count) break;
        rest -= node.count;
      }
    }
    return node as Item;
  }

  /** Inserts an item directly before the one at an index, or at the end. */
  insertAt(index: number, item: Item): void {
    this.insertBefore(this.at(index) ?? this.#end, item);
  }

  insertBefore(next: Counted, item: Counted): void {
    const branch = next.parent as Branch;
    insertAt(branch.children, branch.children.indexOf(next), item);
    item.parent = branch;
    addCount(branch, item.count);
    if (branch.children.length > CHILDREN_MAX) this.#split(branch);
  }

  #split(branch: Branch): void {
    const parent = branch.parent ?? (this.#root = new Branch([branch]));
    const half = new Branch(branch.children.splice(0, CHILDREN_MAX / 2));
    branch.count -= half.count;
    addCount(parent, -half.count);
    this.insertBefore(branch, half);
  }

  remove(item: Counted): void {
    const branch = item.parent as Branch;
    branch.children.splice(branch.children.indexOf(item), 1);
    addCount(branch, -item.count);
    if (branch.children.length === 0) this.remove(branch);
  }

  /** How many indexes are taken before an item. */
  indexOf(item: Counted): number {
    let index = 0;
    for (let node = item; node.parent !== undefined; node = node.parent) {
      for (const sibling of node.parent.children) {
        if (sibling === node) break;
        index += sibling.count;
      }
    }
    return index;
  }

  /** The items from index `start` up to, but not including, `end`. */
  range(start: number, end: number): Item[] {
    const items: Counted[] = [];
    gather(this.#root, start, end, items);
    return items as Item[];
  }
}

/** Near the end, where most insertions are, this is several times faster than `splice`. */
export function insertAt<Item>(items: Item[], index: number, item: Item): void {
  if (items.length - index > CHILDREN_MAX) return void items.splice(index, 0, item);
  for (let at = items.length; at > index; at--) items[at] = items[at - 1] as Item;
  items[index] = item;
}

function addCount(branch: Branch, count: number): void {
  for (let at: Branch | undefined = branch; at !== undefined; at = at.parent) at.count += count;
}

function gather(branch: Branch, start: number, end: number, items: Counted[]): void {
  let index = 0;
  for (const child of branch.children) {
    if (index >= end) return;
    if (child.count > 0 && index + child.count > start) {
      if (child instanceof Branch) gather(child, start - index, end - index, items);
      else items.push(child);
    }
    index += child.count;
  }
}
