// Reads and changes a list by index, whatever its elements are.
import type { Cursor, Guard } from "../kernel/cursor.ts";
import { KIND_BODY, KIND_LWW } from "../kernel/kinds.ts";
import { liveChild, mapAt } from "../kernel/map-view.ts";
import { writeChildRegister } from "../kernel/register.ts";
import { clearMap, removeKey } from "../kernel/removal.ts";
import type { MapStore } from "../kernel/store.ts";
import { uniqueId } from "../kernel/unique-id.ts";
import { ANCHOR, EXISTS, LIST, MOVED } from "./list-format.ts";
import { ListOrder } from "./list-order.ts";

/** Reads a list. Indexes count from 0; finding one takes logarithmic time. */
export interface ListView<Element> {
  readonly length: number;
  /** Returns the element at an index, or `undefined`. */
  get(index: number): Element | undefined;
  /** The elements from `start` up to, but not including, `end`: as `Array.prototype.slice`. */
  range(start?: number, end?: number): readonly Element[];
  /** The ids of the same elements. An id is the same on every replica, and stays when its element is moved or changed. */
  ids(start?: number, end?: number): readonly string[];
  /** Returns the current index of the element with an id, or -1. */
  indexOfId(id: string): number;
}

/** Changes a list. An index that is no integer throws `TypeError`, one outside the list `RangeError`. */
export interface ListMutator<Element, ElementMutator, Data = Element> extends ListView<Element> {
  /** Inserts elements, made of plain data, before `index`; at the end if that is the length. */
  insert(index: number, ...elements: readonly Data[]): void;
  /** Inserts elements at the end. */
  push(...elements: readonly Data[]): void;
  /** Replaces the value of an element. The element keeps its id, and survives a concurrent removal. */
  set(index: number, element: Data): void;
  /** The mutator of an element. */
  at(index: number): ElementMutator;
  /** Moves an element so that its index is `to` afterwards. Of concurrent moves the last wins. */
  move(from: number, to: number): void;
  /** Removes `count` elements, 1 by default, from `index` on. */
  delete(index: number, count?: number): void;
  /** Removes all elements that were seen, and frees what earlier insertions and moves have left. */
  clear(): void;
}

/** How the elements of a list are stored under their ids. */
export interface Elements<Element, ElementMutator, Data> {
  readonly read: (body: MapStore, id: string) => Element;
  /** Writes the register under the id last: data that is refused then leaves no element. */
  write(body: Cursor, id: string, data: Data): void;
  bind(body: Cursor, id: string): ElementMutator;
}

export const LIST_OPERATIONS: readonly string[] = [
  "insert",
  "push",
  "set",
  "move",
  "delete",
  "clear",
  "get",
  "range",
  "ids",
  "indexOfId",
];

export class ListCursor<Element, ElementMutator, Data> implements ListMutator<Element, ElementMutator, Data> {
  protected readonly body: Cursor;
  readonly #elements: Elements<Element, ElementMutator, Data>;

  constructor(cursor: Cursor, elements: Elements<Element, ElementMutator, Data>, guard?: Guard) {
    this.body = cursor.child(LIST, KIND_BODY, guard);
    this.#elements = elements;
  }

  get length(): number {
    return this.#order()?.length ?? 0;
  }

  get(index: number): Element | undefined {
    checkInteger(index, "an index");
    return index < 0 ? undefined : this.range(index, index + 1)[0];
  }

  range(start?: number, end?: number): readonly Element[] {
    const body = mapAt(this.body) as MapStore;
    return this.ids(start, end).map((id) => this.#elements.read(body, id));
  }

  ids(start = 0, end: number = this.length): readonly string[] {
    checkInteger(start, "an index");
    if (end !== Infinity) checkInteger(end, "an index");
    const order = this.#order();
    return order?.ids(start < 0 ? start + order.length : start, end < 0 ? end + order.length : end) ?? [];
  }

  indexOfId(id: string): number {
    return this.#order()?.indexOf(id) ?? -1;
  }

  insert(index: number, ...elements: readonly Data[]): void {
    this.body.begin();
    this.#checkIndex(index, 0);
    let next = index;
    for (const element of elements) this.#elements.write(this.body, this.#newPosition(next++), element);
  }

  push(...elements: readonly Data[]): void {
    this.body.begin();
    for (const element of elements) this.#elements.write(this.body, this.#newPosition(this.length), element);
  }

  set(index: number, element: Data): void {
    const id = this.idAt(index);
    if (mapAt(this.body)?.children.get(id)?.sibling !== undefined) removeKey(this.body, id);
    this.#elements.write(this.body, id, element);
  }

  at(index: number): ElementMutator {
    return this.#elements.bind(this.body, this.idAt(index));
  }

  move(from: number, to: number): void {
    this.body.begin();
    const id = this.idAt(from);
    this.#checkIndex(to, 1);
    if (from !== to) writeChildRegister(this.body, MOVED + id, KIND_LWW, this.#newPosition(to > from ? to + 1 : to));
  }

  delete(index: number, count = 1): void {
    this.body.begin();
    checkInteger(count, "a count");
    if (count < 0) throw new RangeError(`a count must not be negative: ${count}`);
    this.#checkIndex(index, count);
    // The record of a move stays: a concurrent `set`, or an undo, brings the element back where it was.
    for (const id of this.ids(index, index + count)) removeKey(this.body, id);
  }

  clear(): void {
    if (clearMap(this.body)) this.create();
  }

  /** Makes the list exist, if it does not. */
  create(): void {
    if (liveChild(mapAt(this.body), EXISTS, KIND_LWW) === undefined)
      writeChildRegister(this.body, EXISTS, KIND_LWW, null);
  }

  protected idAt(index: number): string {
    this.#checkIndex(index, 1);
    return this.ids(index, index + 1)[0] as string;
  }

  #newPosition(index: number): string {
    const { body } = this;
    this.create();
    return (this.#order() as ListOrder).newPosition(index, body.begin().actor, (anchor) => {
      const span = uniqueId(body);
      if (anchor !== undefined) writeChildRegister(body, ANCHOR + span, KIND_LWW, anchor);
      return span;
    });
  }

  /** Throws unless there are `count` elements from `index` on. */
  #checkIndex(index: number, count: number): void {
    checkInteger(index, "an index");
    const { length } = this;
    if (index >= 0 && index + count <= length) return;
    const what = count > 1 ? `the ${count} elements from index ${index} on reach` : `the index ${index} is`;
    throw new RangeError(`${what} outside the list, whose length is ${length}`);
  }

  #order(): ListOrder | undefined {
    const body = mapAt(this.body);
    return body && ListOrder.of(body);
  }
}

function checkInteger(number: unknown, what: string): void {
  if (Number.isInteger(number)) return;
  throw new TypeError(`${what} must be an integer, not ${typeof number === "number" ? number : typeof number}`);
}
