// The value of a tree: frozen nodes, of which only the changed ones and those above them are made again.
import { type Derivation, derive } from "../derived/derived.ts";
import { frozenItems } from "../derived/same-items.ts";
import { NO_ITEMS } from "../kernel/kept-reads.ts";
import { KIND_LWW } from "../kernel/kinds.ts";
import { reveal } from "../kernel/register.ts";
import { type MapStore, type RegisterStore, type Store, inChain } from "../kernel/store.ts";
import type { Value } from "../value.ts";
import { VALUE } from "./tree-format.ts";
import { type Place, TreePlaces, nodeAt } from "./tree-places.ts";

/** A node as it is read, with its children in the order in which they were placed. */
export interface TreeNode<T> {
  readonly id: string;
  readonly value: T | undefined;
  readonly children: readonly TreeNode<T>[];
}

type Nodes = readonly TreeNode<unknown>[];

export function valueAt(map: MapStore | undefined, id: string): Value | undefined {
  const register = inChain(nodeAt(map, id)?.children.get(VALUE), KIND_LWW) as RegisterStore | undefined;
  return reveal(register?.value);
}

/** Works without recursion, because a chain of nodes may be longer than the stack is deep. */
function show(map: MapStore, isWhole: boolean): Nodes {
  const { top } = TreePlaces.of(map);
  // Parents come before their children. A node has no list of children here if the former one still holds.
  const outdated: [Place, Place[] | undefined][] = [[top, top.allChildren]];
  for (const [, children] of outdated) {
    for (const child of children ?? []) {
      if (isWhole || child.hasNewChildren) outdated.push([child, child.allChildren]);
      else if (child.hasNewValue) outdated.push([child, undefined]);
    }
  }
  for (const [place, children] of outdated.reverse()) showNode(place, valueAt(map, place.id), children);
  return (top.shown as TreeNode<unknown>).children;
}

function showNode(place: Place, value: unknown, below: readonly Place[] | undefined): void {
  const former = place.shown as TreeNode<unknown> | undefined;
  const nodes = below?.map(({ shown }) => shown as TreeNode<unknown>);
  const formerChildren = former?.children ?? NO_ITEMS;
  const children = nodes === undefined ? formerChildren : frozenItems(nodes, formerChildren);
  if (former?.children !== children || !Object.is(former.value, value))
    place.shown = Object.freeze({ id: place.id, value, children });
  place.hasNewValue = place.hasNewChildren = false;
}

const TREE_VALUE: Derivation<MapStore, Nodes> = {
  build: (map) => show(map, true),
  update: (_, map) => show(map, false),
};

export function readTree(store: Store | undefined): Nodes {
  return store === undefined ? NO_ITEMS : derive(store as MapStore, TREE_VALUE);
}
