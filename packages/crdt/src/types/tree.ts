// The type `tree`: nodes that can be moved without ever closing a cycle.
import type { Cursor } from "../kernel/cursor.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_LWW, KIND_MAP, KIND_TREE } from "../kernel/kinds.ts";
import { mapAt } from "../kernel/map-view.ts";
import { positionBetween } from "../kernel/position.ts";
import { writeChildRegister } from "../kernel/register.ts";
import { removeKey } from "../kernel/removal.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import type { Transaction } from "../type.ts";
import type { Storable, Value } from "../value.ts";
import { PARENT, VALUE } from "./tree-format.ts";
import { type Place, TOP, TreePlaces, nodeAt } from "./tree-places.ts";
import { type TreeNode, readTree, valueAt } from "./tree-value.ts";
import { kernelType } from "./on-kernel.ts";

export type { TreeNode };

/** A node to create, with its descendants. */
export interface NewTreeNode<T> {
  readonly id: string;
  readonly value: T;
  readonly children?: readonly NewTreeNode<T>[];
}

/** Reads a tree. */
export interface TreeView<T> {
  /** Returns whether a node exists. */
  has(id: string): boolean;
  /** Returns the value of a node, or undefined. */
  get(id: string): T | undefined;
  readonly size: number;
  /** The parent's id; `undefined` for a node at the top and for one that is not there. */
  parent(id: string): string | undefined;
  /** The ids of a node's children in order; of those at the top without an id. */
  children(id?: string): readonly string[];
  /** All nodes as plain data: the value of the tree. */
  toJSON(): readonly TreeNode<T>[];
}

/** Changes a tree. */
export interface TreeMutator<T> extends TreeView<T> {
  /**
   * Creates a node under `parent` (by default at the top level) and before the child `before` (by default last). Throws
   * `RangeError` if the id exists, the parent does not, or `before` is not its child.
   */
  create(id: string, value: T, parent?: string, before?: string): void;
  /** Writes a node's value: the last write wins. Throws `RangeError` for an id that is not there. */
  set(id: string, value: T): void;
  /**
   * Moves a node with its descendants to a position as for `create`. Throws `RangeError` for a move below itself, and
   * as `create` does.
   */
  move(id: string, parent?: string, before?: string): void;
  /** Removes a node with its known descendants, and returns whether it existed. */
  delete(id: string): boolean;
  /** Creates nodes from plain data as the last children of `parent`. Throws as `create` does. */
  fromJSON(nodes: readonly NewTreeNode<T>[], parent?: string): void;
}

class TreeCursor<T> implements TreeMutator<T> {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get size(): number {
    return this.#places().size;
  }

  has(id: string): boolean {
    return nodeAt(mapAt(this.#cursor), id) !== undefined;
  }

  get(id: string): T | undefined {
    return valueAt(mapAt(this.#cursor), id) as T | undefined;
  }

  parent(id: string): string | undefined {
    return this.#places().get(id)?.above?.id || undefined;
  }

  children(id: string = TOP): readonly string[] {
    return (this.#places().get(id)?.allChildren ?? []).map((child) => child.id);
  }

  toJSON(): readonly TreeNode<T>[] {
    return readTree(mapAt(this.#cursor)) as readonly TreeNode<T>[];
  }

  create(id: string, value: T, parent: string = TOP, before?: string): void {
    const transaction = this.#cursor.begin();
    if (id === TOP || this.has(id)) throw new RangeError(`the id ${JSON.stringify(id)} is taken`);
    this.#assertNode(parent);
    const gap = before === undefined ? undefined : gapBefore(this.#places(), parent, before, id);
    // The value first: it may be refused.
    writeChildRegister(this.#node(id), VALUE, KIND_LWW, value);
    this.#place(transaction, id, parent, TOP, gap);
  }

  set(id: string, value: T): void {
    this.#cursor.begin();
    this.#assertNode(id || undefined);
    writeChildRegister(this.#node(id), VALUE, KIND_LWW, value);
  }

  move(id: string, parent: string = TOP, before?: string): void {
    const transaction = this.#cursor.begin();
    const places = this.#places();
    const [place, above] = [id === TOP ? undefined : places.get(id), places.get(parent)];
    if (place === undefined || above === undefined) throw noNode(place ? parent : id || undefined);
    if (above.isWithin(place)) throw new RangeError(`the node ${JSON.stringify(id)} cannot move under itself`);
    const gap = before === undefined ? undefined : gapBefore(places, parent, before, id);
    this.#place(transaction, id, parent, place.above?.id ?? TOP, gap);
  }

  delete(id: string): boolean {
    this.#cursor.begin();
    if (!this.has(id)) return false;
    const within = [this.#places().get(id) as Place];
    for (const place of within) for (const child of place.allChildren) within.push(child);
    for (const place of within) removeKey(this.#cursor, place.id);
    return true;
  }

  fromJSON(nodes: readonly NewTreeNode<T>[], parent: string = TOP): void {
    // A chain of nodes may be longer than the stack is deep. Parents come before their children.
    const pending = nodes.map((node) => ({ node, under: parent })).toReversed();
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      const { id, value, children = [] } = next.node;
      this.create(id, value, next.under);
      for (const child of children.toReversed()) pending.push({ node: child, under: id });
    }
  }

  #places(): TreePlaces {
    return TreePlaces.of(mapAt(this.#cursor));
  }

  /**
   * Writes a placement: in a gap, or at the end by the event's time and the node's number in the event. Concurrent insertions can leave
   * a gap without room. The siblings behind it then get new positions too, as few as necessary.
   */
  #place(transaction: Transaction, id: string, parent: string, from: string, gap?: Gap): void {
    const { open } = this.#cursor;
    const index = open.nextPlace();
    const { positions = [], shifted = [] } = gap ? roomIn(gap, `${transaction.actor} ${transaction.seq} ${index}`) : {};
    writeChildRegister(this.#node(id), PARENT, KIND_LWW, [parent, from, positions[0] ?? index]);
    for (const [at, sibling] of shifted.entries())
      writeChildRegister(this.#node(sibling), PARENT, KIND_LWW, [
        parent,
        parent,
        positions[at + 1] ?? open.nextPlace(),
      ]);
    // A new placement can let a move take effect that a cycle had undone.
    if (shifted.some((sibling) => (this.parent(sibling) ?? TOP) !== parent))
      throw new RangeError(`no position fits before ${JSON.stringify(shifted[0])}: move that node first`);
  }

  #node(id: string): Cursor {
    return this.#cursor.child(id, KIND_MAP);
  }

  #assertNode(id: string | undefined): void {
    if (id !== TOP && (id === undefined || !this.has(id))) throw noNode(id);
  }
}

function noNode(id: string | undefined): RangeError {
  return new RangeError(`no node has the id ${JSON.stringify(id)}`);
}

/** Where a node goes: behind a position, and before these siblings. */
interface Gap {
  readonly previous: string;
  readonly behind: Iterable<Place>;
}

function gapBefore(places: TreePlaces, parent: string, before: string, id: string): Gap {
  const next = places.get(before);
  const siblings = next?.above?.id === parent && before !== id ? next.above.children : undefined;
  if (next === undefined || siblings === undefined)
    throw new RangeError(`${JSON.stringify(before)} is not a child of ${JSON.stringify(parent)}`);
  const index = siblings.indexOf(next);
  function* others(start: number, step: number): Generator<Place, undefined> {
    for (let at = start, sibling; (sibling = siblings?.at(at)) !== undefined; at += step)
      if (sibling.id !== id) yield sibling;
  }
  return { previous: others(index - 1, -1).next().value?.positionText ?? "", behind: others(index, 1) };
}

/** The siblings that must make room for a node, and the positions of that node and of them. Without positions, all go to the end. */
function roomIn({ previous, behind }: Gap, salt: string): { positions?: string[]; shifted?: string[] } {
  const shifted: string[] = [];
  for (const { id, positionText: next } of behind) {
    const positions: string[] = [];
    while (positions.length <= shifted.length && positions.at(-1) !== next)
      positions.push(positionBetween(positions.at(-1) ?? previous, next, salt));
    if (positions.at(-1) !== next) return { positions, shifted };
    shifted.push(id);
  }
  return { shifted };
}

const dynamic: NestableType<readonly TreeNode<unknown>[], TreeMutator<unknown>, TreeView<unknown>> = kernelType(
  "tree",
  { kind: KIND_TREE, bind: (cursor) => new TreeCursor(cursor), read: readTree },
  ["create", "set", "move", "delete", "get", "has", "parent", "children", "fromJSON", "toJSON"],
  NESTED_RULES,
);

/**
 * Returns the type of a tree whose nodes have ids, values and a sibling order, and can be moved without forming a
 * cycle. Concurrently appended children are ordered by time. A node under a concurrently removed parent returns to its
 * previous parent, or to the top level.
 */
export function tree<T extends Value | Storable<T> = Value>(): NestableType<
  readonly TreeNode<T>[],
  TreeMutator<T>,
  TreeView<T>
> {
  return dynamic as unknown as NestableType<readonly TreeNode<T>[], TreeMutator<T>, TreeView<T>>;
}
