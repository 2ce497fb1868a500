import type { Cursor } from "../kernel/cursor.ts";
import {
  type AnyNestableType,
  type NestableType,
  type NestedMutator,
  type NestedView,
  type Part,
  checkNestable,
} from "../kernel/kernel-type.ts";
import { ABSENT, recordReader } from "../kernel/kept-reads.ts";
import { KIND_MAP } from "../kernel/kinds.ts";
import { type MapStore, inChain } from "../kernel/store.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import type { ValueOf } from "../type.ts";
import { kernelType } from "./on-kernel.ts";
import { guardChild } from "./type-conflict.ts";

/** The declared fields of a struct. */
export interface StructFields {
  readonly [field: string]: AnyNestableType;
}

/** The value of a struct: every declared field, empty if it was never written. */
export type StructValue<Fields extends StructFields> = { readonly [Field in keyof Fields]: ValueOf<Fields[Field]> };

/** Changes a struct: a mutator for each field. */
export type StructMutator<Fields extends StructFields> = {
  readonly [Field in keyof Fields]: NestedMutator<Fields[Field]>;
};

/** Reads a struct: a view for each field. */
export type StructView<Fields extends StructFields> = { readonly [Field in keyof Fields]: NestedView<Fields[Field]> };

/** Throws `TypeError` for what is no record of fields. */
export function checkFields(fields: unknown): void {
  if (typeof fields === "object" && fields !== null) return;
  throw new TypeError(`the fields must be an object of types, such as { total: gCounter }, not ${String(fields)}`);
}

const PLACE = Symbol("place");

interface BoundFields {
  readonly [PLACE]: { readonly cursor: Cursor; readonly mutators: unknown[] };
}

/** No name of a field is special, as with the prototype `null`. That would make V8 store each object as a hash table. */
const INHERITS_NOTHING: object = /* @__PURE__ */ Object.create(null) as object;

/** All mutators of one struct share their getters, and therefore their hidden class, which makes them faster to create. */
function binderOf(fields: readonly (readonly [string, AnyNestableType])[]): (cursor: Cursor) => object {
  const getters = fields.map(([field, { nesting }], index): [string, PropertyDescriptor] => {
    function get(this: BoundFields): unknown {
      const { cursor, mutators } = this[PLACE];
      return (mutators[index] ??= nesting.bind(cursor.child(field, nesting.kind, guardChild)));
    }
    return [field, { enumerable: true, get }];
  });
  return (cursor) => {
    const bound = Object.create(INHERITS_NOTHING) as object;
    Object.defineProperty(bound, PLACE, { value: { cursor, mutators: [] } });
    for (const [field, getter] of getters) Object.defineProperty(bound, field, getter);
    return Object.freeze(bound);
  };
}

/**
 * Returns the type of a record of CRDTs under fixed names. Fields that only a newer program declares are stored and
 * replicated, but not shown.
 *
 * @param fields a nestable type for each field; anything else causes a `TypeError`. A write to a field that has a
 *   value of another type throws `TYPE_CONFLICT`
 */
export function struct<const Fields extends StructFields>(
  fields: Fields,
): NestableType<StructValue<Fields>, StructMutator<Fields> & StructView<Fields>, StructView<Fields>> {
  checkFields(fields);
  const list = Object.entries(fields);
  for (const [field, type] of list) checkNestable(type, `the field ${JSON.stringify(field)}`);
  const nestings = new Map(list.map(([field, { nesting }]) => [field, nesting]));
  const part = (map: MapStore | undefined, key: string): Part | undefined => {
    const nesting = nestings.get(key);
    return nesting && { nesting, store: inChain(map?.children.get(key), nesting.kind) };
  };
  const read = recordReader(
    (map, key) => {
      const field = part(map, key);
      return field === undefined ? ABSENT : field.nesting.read(field.store);
    },
    [...nestings.keys()],
  );
  const type = kernelType<StructValue<Fields>, StructMutator<Fields> & StructView<Fields>, StructView<Fields>>(
    "struct",
    {
      kind: KIND_MAP,
      bind: binderOf(list) as (cursor: Cursor) => StructMutator<Fields> & StructView<Fields>,
      read: (store) => read(store) as StructValue<Fields>,
      part,
      hasFixedKeys: true,
    },
    [],
    NESTED_RULES,
  );
  return { ...type, parts: { fields } };
}
