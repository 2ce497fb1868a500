// The type `tree`: nodes that can be moved without ever closing a cycle.
import type { Cursor } from "../kernel/cursor.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_LWW, KIND_MAP, KIND_TREE } from "../kernel/kinds.ts";
import { mapAt } from "../kernel/map-view.ts";
import { endPosition, isPosition, positionBetween } from "../kernel/position.ts";
import { liveDots, reveal, writeChildRegister } from "../kernel/register.ts";
import { removeKey } from "../kernel/removal.ts";
import { type MapStore, type RegisterStore, type Store, inChain, isAlive } from "../kernel/store.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import type { Transaction } from "../type.ts";
import type { Storable, Value } from "../value.ts";
import { PARENT, VALUE } from "./tree-format.ts";
import { kernelType } from "./on-kernel.ts";

/** A node as it is read, with its children in the order in which they were placed. */
export interface TreeNode<T> {
  readonly id: string;
  readonly value: T | undefined;
  readonly children: readonly TreeNode<T>[];
}

/** A node to create, with its descendants. */
export interface NewTreeNode<T> {
  readonly id: string;
  readonly value: T;
  readonly children?: readonly NewTreeNode<T>[];
}

/**
 * Reads a tree. Every method except `has`, `get` and `size` scans all nodes, so for many queries call `value()` once.
 */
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

const TOP = "";

/** Where a node was put, and where it was before: there it goes back when the move would close a cycle. */
interface Placement {
  readonly id: string;
  readonly parent: string;
  readonly from: string;
  readonly position: Position;
  readonly time: number;
  readonly rank: number;
}

/** Between siblings, or the number of a node that its event placed at the end. */
type Position = string | number;

/** A node's place after all moves. */
interface Place {
  readonly parent: string;
  readonly position: Position;
  readonly time: number;
}

class TreeCursor<T> implements TreeMutator<T> {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get size(): number {
    return nodes(mapAt(this.#cursor)).size;
  }

  has(id: string): boolean {
    return nodeAt(mapAt(this.#cursor), id) !== undefined;
  }

  get(id: string): T | undefined {
    return valueOf(nodeAt(mapAt(this.#cursor), id)) as T | undefined;
  }

  parent(id: string): string | undefined {
    return places(mapAt(this.#cursor)).get(id)?.parent || undefined;
  }

  children(id: string = TOP): readonly string[] {
    return childrenOf(places(mapAt(this.#cursor)), id).map(([child]) => child);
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
    this.#assertNode(id || undefined);
    this.#assertNode(parent);
    const found = this.#places();
    for (let at: string | undefined = parent; at !== undefined && at !== TOP; at = found.get(at)?.parent) {
      if (at === id) throw new RangeError(`the node ${JSON.stringify(id)} cannot move under itself`);
    }
    const gap = before === undefined ? undefined : gapBefore(found, parent, before, id);
    this.#place(transaction, id, parent, found.get(id)?.parent ?? TOP, gap);
  }

  delete(id: string): boolean {
    this.#cursor.begin();
    if (!this.has(id)) return false;
    const found = this.#places();
    const isUnder = (node: string): boolean => {
      for (let at: string | undefined = node; at !== undefined && at !== TOP; at = found.get(at)?.parent)
        if (at === id) return true;
      return false;
    };
    for (const node of [...found.keys()].filter(isUnder)) removeKey(this.#cursor, node);
    return true;
  }

  fromJSON(nodes: readonly NewTreeNode<T>[], parent: string = TOP): void {
    // Without recursion, as in `readTree`; parents come before their children.
    const pending = nodes.map((node) => ({ node, under: parent })).toReversed();
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      const { id, value, children = [] } = next.node;
      this.create(id, value, next.under);
      for (const child of children.toReversed()) pending.push({ node: child, under: id });
    }
  }

  #places(): ReadonlyMap<string, Place> {
    return places(mapAt(this.#cursor));
  }

  /**
   * Writes a placement: in a gap, or at the end by the event's time and the node's number in the event. Concurrent insertions can leave
   * a gap without room. The siblings behind it then get new positions too, as few as necessary.
   */
  #place(transaction: Transaction, id: string, parent: string, from: string, gap?: Gap): void {
    const { open } = this.#cursor;
    const index = open.nextPlace();
    const positions = gap && positionsIn(gap, `${transaction.actor} ${transaction.seq} ${index}`);
    writeChildRegister(this.#node(id), PARENT, KIND_LWW, [parent, from, positions?.[0] ?? index]);
    const shifted = gap?.behind.slice(0, positions && positions.length - 1) ?? [];
    for (const [at, [sibling]] of shifted.entries())
      writeChildRegister(this.#node(sibling), PARENT, KIND_LWW, [
        parent,
        parent,
        positions?.[at + 1] ?? open.nextPlace(),
      ]);
    // A new placement can let a move take effect that a cycle had undone.
    const found = shifted.length > 0 ? this.#places() : undefined;
    if (found && shifted.some(([sibling]) => found.get(sibling)?.parent !== parent))
      throw new RangeError(`no position fits before ${JSON.stringify(shifted[0]?.[0])}: move that node first`);
  }

  #node(id: string): Cursor {
    return this.#cursor.child(id, KIND_MAP);
  }

  #assertNode(id: string | undefined): void {
    if (id !== TOP && (id === undefined || !this.has(id)))
      throw new RangeError(`no node has the id ${JSON.stringify(id)}`);
  }
}

function nodeAt(map: MapStore | undefined, id: string): MapStore | undefined {
  // The top is no node, though a peer that lies may have written one of that id: it would stand under itself.
  if (id === TOP) return undefined;
  const node = inChain(map?.children.get(id), KIND_MAP) as MapStore | undefined;
  return node !== undefined && isAlive(node) ? node : undefined;
}

function nodes(map: MapStore | undefined): ReadonlyMap<string, MapStore> {
  const found = new Map<string, MapStore>();
  for (const id of map?.children.keys() ?? []) {
    const node = nodeAt(map, id);
    if (node !== undefined) found.set(id, node);
  }
  return found;
}

function valueOf(node: MapStore | undefined): Value | undefined {
  const register = inChain(node?.children.get(VALUE), KIND_LWW) as RegisterStore | undefined;
  return reveal(register?.value);
}

/** Where a node goes: behind a position, and before these siblings. */
interface Gap {
  readonly previous: string;
  readonly behind: readonly (readonly [string, Place])[];
}

function gapBefore(found: ReadonlyMap<string, Place>, parent: string, before: string, id: string): Gap {
  const siblings = childrenOf(found, parent).filter(([sibling]) => sibling !== id);
  const index = siblings.findIndex(([sibling]) => sibling === before);
  if (index < 0) throw new RangeError(`${JSON.stringify(before)} is not a child of ${JSON.stringify(parent)}`);
  const previous = siblings[index - 1]?.[1];
  return { previous: previous === undefined ? "" : positionText(previous), behind: siblings.slice(index) };
}

/** The positions of a node and of the siblings that must make room for it. Undefined if all of them must go to the end. */
function positionsIn({ previous, behind }: Gap, salt: string): string[] | undefined {
  for (const [shifted, [, place]] of behind.entries()) {
    const [next, positions] = [positionText(place), [] as string[]];
    while (positions.length <= shifted && positions.at(-1) !== next)
      positions.push(positionBetween(positions.at(-1) ?? previous, next, salt));
    if (positions.at(-1) !== next) return positions;
  }
  return undefined;
}

/** The children of a node, in order. */
function childrenOf(found: ReadonlyMap<string, Place>, id: string): [string, Place][] {
  return [...found].filter(([, place]) => place.parent === id).sort(inOrder);
}

function inOrder([a, left]: readonly [string, Place], [b, right]: readonly [string, Place]): number {
  if (typeof left.position === "number" && typeof right.position === "number") {
    return left.time - right.time || left.position - right.position || (a < b ? -1 : 1);
  }
  const [one, other] = [positionText(left), positionText(right)];
  if (one !== other) return one < other ? -1 : 1;
  return a < b ? -1 : 1;
}

function positionText({ position, time }: Place): string {
  return typeof position === "string" ? position : endPosition(time, position);
}

function placement(id: string, node: MapStore): Placement {
  const register = inChain(node.children.get(PARENT), KIND_LWW) as RegisterStore | undefined;
  const [top] = register === undefined ? [] : liveDots(register);
  const value: unknown = top?.value;
  const [parent, from, position]: unknown[] = Array.isArray(value) ? value : [];
  const [time, rank] = [top?.time ?? 0, top?.seq ?? 0];
  const index = typeof position === "number" && Number.isSafeInteger(position) && position >= 0 ? position : 0;
  return {
    id,
    parent: typeof parent === "string" ? parent : TOP,
    from: typeof from === "string" ? from : TOP,
    position: isPosition(position) ? position : index,
    time,
    rank,
  };
}

/**
 * Where each node is. Placements count from the oldest to the latest; one that would close a cycle with those
 * before it is passed over, and the node stays where it came from, or goes to the top. So of two concurrent moves that
 * together make a cycle, the later has no effect, as in Kleppmann, Mulligan, Gomes, Beresford: "A Highly-Available Move
 * Operation for Replicated Trees", 2021; but no log of moves is kept, only the latest of each node.
 */
function places(map: MapStore | undefined): ReadonlyMap<string, Place> {
  const found = new Map<string, Place>();
  const all = nodes(map);
  // Nodes with something under them so far: no other node can be above its own parent.
  const parents = new Set<string>();
  const isFree = (id: string, parent: string): boolean => {
    if (parent !== TOP && (parent === id || !all.has(parent))) return false;
    if (!parents.has(id)) return true;
    for (let at: string | undefined = parent; at !== undefined && at !== TOP; at = found.get(at)?.parent) {
      if (at === id) return false;
    }
    return true;
  };
  const order = [...all].map(([id, node]) => placement(id, node));
  order.sort((a, b) => a.time - b.time || a.rank - b.rank || (a.id < b.id ? -1 : 1));
  for (const { id, parent, from, position, time } of order) {
    const under = [parent, from].find((above) => isFree(id, above)) ?? TOP;
    found.set(id, { parent: under, position, time });
    parents.add(under);
  }
  return found;
}

// Without recursion: a chain of nodes may be longer than the stack is deep.
function readTree(store: Store | undefined): readonly TreeNode<unknown>[] {
  const map = store as MapStore | undefined;
  const found = [...places(map)].sort(inOrder);
  const lists = new Map<string, TreeNode<unknown>[]>([[TOP, []]]);
  const made = found.map(([id]) => {
    const children: TreeNode<unknown>[] = [];
    lists.set(id, children);
    return { id, value: valueOf(nodeAt(map, id)), children };
  });
  for (const [index, [, { parent }]] of found.entries()) lists.get(parent)?.push(made[index] as TreeNode<unknown>);
  for (const node of made) Object.freeze(node);
  for (const list of lists.values()) Object.freeze(list);
  return lists.get(TOP) ?? [];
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
