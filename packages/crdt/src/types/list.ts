// The type `list`: elements of any nestable type in an order that every replica can change.
import { inColumns } from "../columns/in-columns.ts";
import { type AnyNestableType, type NestableType, type NestedMutator, checkNestable } from "../kernel/kernel-type.ts";
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { writeChildRegister } from "../kernel/register.ts";
import { inChain } from "../kernel/store.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import { type Elements, LIST_OPERATIONS, ListCursor, type ListMutator, type ListView } from "../list/list-cursor.ts";
import { listBody } from "../list/list-format.ts";
import { listReader } from "../list/list-value.ts";
import type { ValueOf } from "../type.ts";
import type { Storable, Value } from "../value.ts";
import { type LwwRegisterMutator, lwwRegister } from "./lww-register.ts";
import { fromJSON } from "./plain-data.ts";
import { kernelType } from "./on-kernel.ts";
import { guardBody, guardElement } from "./type-conflict.ts";

/** The result of {@link list}. */
export type List<Element, ElementMutator, Data = Element> = NestableType<
  readonly Element[],
  ListMutator<Element, ElementMutator, Data>,
  ListView<Element>
>;

/** The plain data for a new element, in which fields may be omitted. A register's value must be complete. */
export type ElementData<Read> = undefined extends Read
  ? Exclude<Read, undefined>
  : Read extends readonly (infer Item)[]
    ? readonly ElementData<Item>[]
    : Read extends Date | Uint8Array
      ? Read
      : { readonly [Field in keyof Read]?: Read[Field] | ElementData<Read[Field]> };

function elementsOf(type: AnyNestableType): Elements<unknown, unknown, unknown> {
  const { nesting } = type;
  const { kind } = nesting;
  // What a reader without the element's type shows while nothing is written in it.
  const blank: unknown = type.name === "struct" ? {} : nesting.read(undefined);
  return {
    read: (body, id): unknown => nesting.read(inChain(body.children.get(id), kind)),
    bind: (body, id): unknown => nesting.bind(body.child(id, kind, guardElement)),
    write(body, id, data) {
      // The element is new, or is being replaced.
      const mutator: unknown = nesting.bind(body.child(id, kind));
      if (kind === KIND_LWW) return (mutator as LwwRegisterMutator<unknown>).set(data);
      fromJSON(type, mutator, data);
      writeChildRegister(body, id, KIND_LWW, blank);
    },
  };
}

/**
 * Returns the type of a list of plain values, or of CRDTs of the type `element`.
 *
 * Concurrent insertions at one position do not interleave. A concurrently moved element ends up in one place, with all
 * its changes. A removal wins over a concurrent move, and over changes within the element.
 *
 * @param element a nestable type; anything else causes a `TypeError`
 */
export function list<T extends Value | Storable<T> = Value>(): List<T, LwwRegisterMutator<T>>;
export function list<Element extends AnyNestableType>(
  element: Element,
): List<Exclude<ValueOf<Element>, undefined>, NestedMutator<Element>, ElementData<ValueOf<Element>>>;
export function list(element: AnyNestableType = lwwRegister()): AnyNestableType {
  checkNestable(element, "what list holds");
  const elements = elementsOf(element);
  const readList = listReader(elements.read);
  const type = kernelType(
    "list",
    {
      kind: KIND_MAP,
      bind: (cursor) => new ListCursor(cursor, elements, guardBody),
      read: (store) => readList(listBody(store)),
    },
    LIST_OPERATIONS,
    NESTED_RULES,
  );
  return { ...inColumns(type), parts: { child: element } };
}
