/**
 * The order of a list's elements: derived from its body when first needed, and then updated key by key.
 *
 * Positions form the tree of Weidner, Kleppmann: "The Art of the Fugue: Minimizing Interleaving in Collaborative Text
 * Editing", 2023, in which each position of a span is a right child of the one before. In a span that is handed out
 * *backwards*, each is a left child of the one behind it, so that insertions at the front of a list need no anchor each. What one replica inserts into one
 * gap is one subtree, so nothing concurrent comes between. The tree can be as deep as the list is long, so it is kept
 * flat, with a marker at each end of a span.
 */
import type { Actor } from "../actor.ts";
import { deleteKey } from "../delete-key.ts";
import { type Derivation, derive } from "../derived/derived.ts";
import { KIND_LWW } from "../kernel/kinds.ts";
import { type MapStore, type RegisterStore, type Stored, inChain } from "../kernel/store.ts";
import { type Counted, CountedTree, insertAt } from "./counted-tree.ts";
import {
  AFTER,
  ANCHOR,
  BEFORE,
  MOVED,
  RUN_LENGTH_MAX,
  SPAN_LENGTH,
  elementOfKey,
  isListPosition,
  numberOf,
  positionIn,
  spanOf,
} from "./list-format.ts";

/** What stands in a span: an element, or the start of another span. */
interface Entry extends Counted {
  /** Three times the number of a position; one less for a span before it, one more for a span after it. */
  readonly offset: number;
  readonly id: string;
}

/** A span is the entry of its own start. */
interface Span extends Entry {
  /** As it was when the span was placed. */
  readonly anchor: string | undefined;
  /** By offset, then by id. */
  entries: Entry[];
  readonly outer: Span | undefined;
  readonly end: Counted;
  /** Who may hand out more of its positions, and how many it has. Not stored: after a load, new spans begin. */
  owner: Actor | undefined;
  used: number;
  isBackwards: boolean;
}

/** Up to so many, the entries of a span are copied at each insertion: an array that grows reserves room for sixteen more. */
const FEW_ENTRIES = 8;

function newSpan(id: string, offset: number, anchor?: string, outer?: Span): Span {
  const end = { count: 0, parent: undefined };
  return {
    count: 0,
    parent: undefined,
    offset,
    id,
    anchor,
    entries: [],
    outer,
    end,
    owner: undefined,
    used: 0,
    isBackwards: false,
  };
}

export class ListOrder {
  readonly #body: MapStore;
  readonly #top = newSpan("", 0);
  readonly #tree = new CountedTree<Entry>(this.#top.end);
  readonly #spans = new Map<string, Span>();
  /** The positions of the elements that are not where they were inserted. */
  readonly #moved = new Map<string, string>();

  static readonly #DERIVATION: Derivation<MapStore, ListOrder> = {
    build: (body) => new ListOrder(body),
    update: (order, _body, changed) => (order.#catchUp(changed) ? order : undefined),
  };

  /** The order of a body as it is now. */
  static of(body: MapStore): ListOrder {
    return derive(body, ListOrder.#DERIVATION);
  }

  private constructor(body: MapStore) {
    this.#body = body;
    for (const key of body.children.keys()) this.#update(key);
  }

  get length(): number {
    return this.#tree.length;
  }

  ids(start: number, end: number): string[] {
    return this.#tree.range(start, end).map((entry) => entry.id);
  }

  indexOf(id: string): number {
    const entry = isListPosition(id) ? this.#find(id) : undefined;
    return entry === undefined ? -1 : this.#tree.indexOf(entry);
  }

  /**
   * A new position before the element at `index`, or at the end.
   *
   * @param createSpan stores a new span with this anchor, and returns its id
   */
  newPosition(index: number, actor: Actor, createSpan: (anchor: string | undefined) => string): string {
    const previous = this.#positionAt(index - 1);
    const hasDescendant = index < this.length && this.#tree.indexOf(this.#endOfDescendants(previous)) > index;
    // The new position is a left child of the next element if that descends from the previous one, else a right child of this.
    const beside = hasDescendant ? this.#positionAt(index) : previous;
    let span = beside === undefined ? this.#top : this.#span(spanOf(beside));
    const isAtEdge = span.owner === actor && (!hasDescendant || this.#tree.indexOf(span) === index);
    if (!isAtEdge || span.isBackwards !== hasDescendant || span.used === RUN_LENGTH_MAX) {
      // A second insertion in a row before the writer's own one is taken for the start of a run.
      const isBackwards = isAtEdge && hasDescendant && (span.isBackwards || span.used === 1);
      span = this.#span(createSpan(beside && (hasDescendant ? BEFORE : AFTER) + beside));
      Object.assign(span, { owner: actor, used: 0, isBackwards });
    }
    return positionIn(span.id, span.isBackwards ? SPAN_LENGTH - ++span.used : span.used++);
  }

  /** What follows the last descendant of a position, or of the top. */
  #endOfDescendants(position: string | undefined): Counted {
    if (position === undefined) return this.#top.end;
    const [{ entries, end }, number] = [this.#span(spanOf(position)), numberOf(position)];
    return (number < RUN_LENGTH_MAX ? undefined : entries[lowerBound(entries, 3 * number + 2, "")]) ?? end;
  }

  /** False where an anchor has come or gone under a span with content: then the order has to be built again. */
  #catchUp(changed: readonly string[]): boolean {
    for (const key of changed) this.#update(elementOfKey(key));
    return changed.every((key) => !key.startsWith(ANCHOR) || this.#updateSpan(key.slice(1)));
  }

  /** Drops an empty span whose anchor has changed, as after a rollback; false for any other whose anchor has. */
  #updateSpan(id: string): boolean {
    const span = this.#spans.get(id);
    if (span === undefined || span.anchor === this.#anchor(id)) return true;
    if (span.entries.length > 0 || span.outer === this.#top) return false;
    this.#remove(span.outer as Span, span);
    this.#tree.remove(span.end);
    return this.#spans.delete(id);
  }

  #remove({ entries }: Span, entry: Entry): void {
    entries.splice(entries.indexOf(entry, lowerBound(entries, entry.offset, entry.id)), 1);
    this.#tree.remove(entry);
  }

  /** Puts an element where the body says, or takes it out. */
  #update(id: string | undefined): void {
    if (!isListPosition(id)) return;
    const former = this.#find(id);
    if (former !== undefined) {
      this.#remove(this.#span(spanOf(this.#moved.get(id) ?? id)), former);
    }
    if (this.#read(id) === undefined) return deleteKey(this.#moved, id);
    const target = this.#read(MOVED + id);
    const position = isListPosition(target) ? target : id;
    if (position === id) this.#moved.delete(id);
    else this.#moved.set(id, position);
    this.#insert(this.#span(spanOf(position)), { count: 1, parent: undefined, offset: 3 * numberOf(position), id });
  }

  #find(id: string): Entry | undefined {
    const position = this.#moved.get(id) ?? id;
    const entries = this.#spans.get(spanOf(position))?.entries;
    const entry = entries?.[lowerBound(entries, 3 * numberOf(position), id)];
    return entry?.count === 1 && entry.id === id ? entry : undefined;
  }

  /** Returns what follows the entry. */
  #insert(span: Span, entry: Entry): Counted {
    const { entries, end } = span;
    const index = lowerBound(entries, entry.offset, entry.id);
    const next = entries[index] ?? end;
    if (entries.length < FEW_ENTRIES) span.entries = entries.toSpliced(index, 0, entry);
    else insertAt(entries, index, entry);
    this.#tree.insertBefore(next, entry);
    return next;
  }

  #span(id: string): Span {
    return this.#spans.get(id) ?? this.#placeSpan(id);
  }

  /** Places a span, and those above it first; without recursion, because they can be very many. */
  #placeSpan(id: string): Span {
    const anchors = new Map<string, string | undefined>();
    let above: string | undefined = id;
    while (above !== undefined && !this.#spans.has(above) && !anchors.has(above)) {
      const anchor = this.#anchor(above);
      anchors.set(above, anchor);
      above = anchor && spanOf(anchor.slice(1));
    }
    // Only a faulty peer writes a cycle. All of it goes to the top, so that it does not matter where it was entered.
    let isInCycle = above !== undefined && anchors.has(above);
    for (const [name, anchor] of [...anchors].toReversed()) {
      const isAtTop = anchor === undefined || isInCycle;
      const parent = isAtTop ? this.#top : this.#span(spanOf(anchor.slice(1)));
      const offset = isAtTop ? 0 : 3 * numberOf(anchor) + (anchor.startsWith(BEFORE) ? -1 : 1);
      const span = newSpan(name, offset, anchor, parent);
      this.#tree.insertBefore(this.#insert(parent, span), span.end);
      this.#spans.set(name, span);
      if (name === above) isInCycle = false;
    }
    return this.#span(id);
  }

  #anchor(span: string): string | undefined {
    const anchor = this.#read(ANCHOR + span);
    return typeof anchor === "string" && isListPosition(anchor.slice(1)) ? anchor : undefined;
  }

  #positionAt(index: number): string | undefined {
    const id = this.#tree.at(index)?.id;
    return id === undefined ? undefined : (this.#moved.get(id) ?? id);
  }

  #read(key: string): Stored {
    return (inChain(this.#body.children.get(key), KIND_LWW) as RegisterStore | undefined)?.value;
  }
}

/** The index of the first entry that is not before this offset and id. */
function lowerBound(entries: readonly Entry[], offset: number, id: string): number {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const entry = entries[middle] as Entry;
    if (entry.offset < offset || (entry.offset === offset && entry.id < id)) low = middle + 1;
    else high = middle;
  }
  return low;
}
