/**
 * Where the nodes of a tree are: derived from their placements when first needed, and then updated node by node.
 *
 * Placements count from the oldest to the latest. One that would close a cycle with those before it is passed over, and the node
 * stays where it came from, or goes to the top. So of two concurrent moves that together make a cycle, the later has no effect, as
 * in Kleppmann, Mulligan, Gomes, Beresford: "A Highly-Available Move Operation for Replicated Trees", 2021. No log of moves is kept,
 * only the latest of each node.
 *
 * The same result needs no replay in that order. Link the nodes in any order, and give the latest node of each cycle its next
 * choice. The other nodes of that cycle are then below a later node, so none of them is the latest of a further cycle. The refusal
 * therefore holds until one of them changes.
 */
import { deleteKey } from "../delete-key.ts";
import { type Derivation, derive } from "../derived/derived.ts";
import { firstIndex } from "../first-index.ts";
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveChild } from "../kernel/map-view.ts";
import { endPosition, isPosition } from "../kernel/position.ts";
import { type MapStore, type RegisterStore, inChain } from "../kernel/store.ts";
import { type Branch, type Counted, CountedTree } from "../list/counted-tree.ts";
import { PARENT } from "./tree-format.ts";

/** The id that stands for the top level. */
export const TOP = "";

/** Where a node was put, and where it was before: there it goes back when the move would close a cycle. */
interface Placement {
  readonly parent: string;
  readonly from: string;
  /** Between siblings, or the number of a node that its event placed at the end. */
  readonly position: string | number;
  readonly time: number;
  readonly rank: number;
  /** `position` as text, once it was needed. */
  text: string | undefined;
}

/** A node, or the top level, with its place after all moves. */
export class Place implements Counted {
  readonly id: string;
  placement: Placement;
  /** The node above. Undefined for the top level, and while the node waits to be linked. */
  above: Place | undefined = undefined;
  /** In the order in which they are shown. Undefined until there is a child. */
  children: CountedTree<Place> | undefined = undefined;
  /** How many of the placement's two parents were passed over. */
  refusals = 0;
  /** The ids of the nodes that caused those refusals, by their cycle or by their absence. */
  causes: string[] | undefined = undefined;
  /** The node as it was last read. It is outdated while a flag is set. Above a flag, all nodes have `hasNewChildren`. */
  shown: unknown = undefined;
  hasNewValue = true;
  hasNewChildren = true;
  /** Its branch in the `children` of the node above. */
  parent: Branch | undefined = undefined;
  readonly count = 1;

  constructor(id: string, placement: Placement) {
    this.id = id;
    this.placement = placement;
  }

  get childCount(): number {
    return this.children?.length ?? 0;
  }

  get allChildren(): Place[] {
    return this.children?.range(0, Infinity) ?? [];
  }

  get positionText(): string {
    const { position, time } = this.placement;
    return (this.placement.text ??= typeof position === "string" ? position : endPosition(time, position));
  }

  /** Whether it is `other`, or below it. */
  isWithin(other: Place): boolean {
    if (this === other || other.childCount === 0) return this === other;
    for (let at = this.above; at !== undefined; at = at.above) if (at === other) return true;
    return false;
  }
}

export class TreePlaces {
  readonly top: Place = new Place(TOP, placementOf(undefined));
  readonly #places = new Map<string, Place>();
  /** By the id of a cause: the nodes whose refusal it explains. */
  readonly #refused = new Map<string, Set<Place>>();

  static readonly #DERIVATION: Derivation<MapStore, TreePlaces> = {
    build: (map) => new TreePlaces().#update(map, map.children.keys()),
    update: (places, map, changed) => places.#update(map, changed),
  };

  /** The places of a tree as it is now. */
  static of(map: MapStore | undefined): TreePlaces {
    return map === undefined ? new TreePlaces() : derive(map, TreePlaces.#DERIVATION);
  }

  get size(): number {
    return this.#places.size;
  }

  get(id: string): Place | undefined {
    return id === TOP ? this.top : this.#places.get(id);
  }

  #update(map: MapStore, ids: Iterable<string>): this {
    const unlinked = new Set<Place>();
    for (const id of ids) this.#read(id, nodeAt(map, id), unlinked);
    // In this order, most nodes go behind their siblings.
    for (const place of [...unlinked].sort(inOrder)) if (this.#places.get(place.id) === place) this.#link(place);
    return this;
  }

  #read(id: string, node: MapStore | undefined, unlinked: Set<Place>): void {
    let place = this.#places.get(id);
    if (node === undefined) {
      if (place !== undefined) this.#unlinkAll([place, ...place.allChildren], unlinked);
      return deleteKey(this.#places, id);
    }
    const placement = placementOf(node);
    if (place === undefined) this.#places.set(id, (place = new Place(id, placement)));
    else if (isSamePlacement(place.placement, placement)) outdateChildren(place.above);
    if (place.above === undefined || !isSamePlacement(place.placement, placement)) this.#unlinkAll([place], unlinked);
    place.placement = placement;
    place.hasNewValue = true;
  }

  /** Unlinks nodes, and those whose refusals they explain. All of them start again with their first choice. */
  #unlinkAll(places: Place[], unlinked: Set<Place>): void {
    for (const place of places) {
      unlinked.add(place);
      unlink(place);
      for (const cause of place.causes ?? []) {
        const refused = this.#refused.get(cause);
        if (refused?.delete(place) === true && refused.size === 0) this.#refused.delete(cause);
      }
      place.causes = undefined;
      place.refusals = 0;
      const refused = this.#refused.get(place.id);
      if (refused === undefined) continue;
      for (const other of refused) places.push(other);
      this.#refused.delete(place.id);
    }
  }

  #link(first: Place): void {
    for (let place = first; place.above === undefined;) {
      const { parent, from } = place.placement;
      const id = place.refusals === 0 ? parent : place.refusals === 1 ? from : TOP;
      const above = this.get(id);
      if (above === undefined) this.#refuse(place, [id]);
      else if (above.isWithin(place)) place = this.#breakCycle(place, above);
      else link(place, above);
    }
  }

  /** `above` is within `place`. Returns the latest node of that cycle, which is left unlinked. */
  #breakCycle(place: Place, above: Place): Place {
    const cycle: Place[] = [];
    for (let at: Place | undefined = above; at !== undefined; at = at.above) cycle.push(at);
    const latest = cycle.reduce((one, other) => (isEarlier(one, other) ? other : one));
    if (latest !== place) {
      unlink(latest);
      link(place, above);
    }
    const causes = cycle.filter((other) => other !== latest).map(({ id }) => id);
    this.#refuse(latest, causes);
    return latest;
  }

  #refuse(place: Place, causes: readonly string[]): void {
    place.refusals++;
    place.causes = [...(place.causes ?? []), ...causes];
    for (const cause of causes) this.#refused.set(cause, (this.#refused.get(cause) ?? new Set()).add(place));
  }
}

function link(place: Place, above: Place): void {
  const siblings = (above.children ??= new CountedTree<Place>({ count: 0, parent: undefined }));
  const { length } = siblings;
  const isBefore = (index: number): boolean => inOrder(place, siblings.at(index) as Place) < 0;
  siblings.insertAt(length > 0 && isBefore(length - 1) ? firstIndex(length, isBefore) : length, place);
  place.above = above;
  outdateChildren(above);
}

function unlink(place: Place): void {
  place.above?.children?.remove(place);
  outdateChildren(place.above);
  place.above = undefined;
}

function outdateChildren(place: Place | undefined): void {
  for (let at = place; at !== undefined && !at.hasNewChildren; at = at.above) at.hasNewChildren = true;
}

function inOrder(a: Place, b: Place): number {
  const [left, right] = [a.placement, b.placement];
  if (typeof left.position === "number" && typeof right.position === "number") {
    return left.time - right.time || left.position - right.position || (a.id < b.id ? -1 : 1);
  }
  const [one, other] = [a.positionText, b.positionText];
  return (one === other ? a.id < b.id : one < other) ? -1 : 1;
}

function isEarlier(a: Place, b: Place): boolean {
  const difference = a.placement.time - b.placement.time || a.placement.rank - b.placement.rank;
  return difference === 0 ? a.id < b.id : difference < 0;
}

export function nodeAt(map: MapStore | undefined, id: string): MapStore | undefined {
  // The top is no node, though a peer that lies may have written one of that id: it would stand under itself.
  return id === TOP ? undefined : (liveChild(map, id, KIND_MAP) as MapStore | undefined);
}

function placementOf(node: MapStore | undefined): Placement {
  const register = inChain(node?.children.get(PARENT), KIND_LWW) as RegisterStore | undefined;
  const value: unknown = register?.value;
  const [parent, from, position]: unknown[] = Array.isArray(value) ? value : [];
  const index = typeof position === "number" && Number.isSafeInteger(position) && position >= 0 ? position : 0;
  return {
    parent: typeof parent === "string" ? parent : TOP,
    from: typeof from === "string" ? from : TOP,
    position: isPosition(position) ? position : index,
    time: register?.time ?? 0,
    rank: register?.seq ?? 0,
    text: undefined,
  };
}

function isSamePlacement(a: Placement, b: Placement): boolean {
  return (
    a.time === b.time && a.rank === b.rank && a.position === b.position && a.parent === b.parent && a.from === b.from
  );
}
