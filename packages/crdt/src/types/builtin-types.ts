import { boundedCounter } from "./bounded-counter.ts";
import { cappedCounter } from "./capped-counter.ts";
import { cappedBody } from "./capped-format.ts";
import { inColumns } from "../columns/in-columns.ts";
import { dwFlag, ewFlag } from "./flag.ts";
import { gCounter } from "./g-counter.ts";
import { gSet } from "./g-set.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { type AnyNestableType, type NestableType, type Nesting, partOf } from "../kernel/kernel-type.ts";
import { ABSENT, recordReader } from "../kernel/kept-reads.ts";
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveChild, liveKeys, mapAt } from "../kernel/map-view.ts";
import { writeChildRegister } from "../kernel/register.ts";
import { clearMap, removeKey } from "../kernel/removal.ts";
import { type Store, isAlive, isChainAlive } from "../kernel/store.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import { type Elements, LIST_OPERATIONS, ListCursor } from "../list/list-cursor.ts";
import { listBody } from "../list/list-format.ts";
import { listReader } from "../list/list-value.ts";
import { lwwMap } from "./lww-map.ts";
import { lwwRegister } from "./lww-register.ts";
import { mvRegister } from "./mv-register.ts";
import { orLog } from "./or-log.ts";
import { orSet } from "./or-set.ts";
import { pnCounter } from "./pn-counter.ts";
import { type StoredRow, rowMapOf } from "./row-map.ts";
import { rwSet } from "./rw-set.ts";
import { sealedLog } from "../sealed/sealed-log.ts";
import { tree } from "./tree.ts";
import { twoPSet } from "./two-p-set.ts";
import type { AnyCrdtType } from "../type.ts";
import { kernelType } from "./on-kernel.ts";
import { heldInElement, shownOf, typeConflict } from "./type-conflict.ts";

/** Reads a map whose children's types are not declared here. */
export interface DynamicMapView {
  /** Returns the value of a key. If replicas disagree on its type, it is the child with the lowest kind. */
  get(key: string): unknown;
  /** Returns whether a key exists. */
  has(key: string): boolean;
  /** Iterates over the keys. */
  keys(): IterableIterator<string>;
}

/** Changes a map whose children's types are not declared here: each access names the type. */
export interface DynamicMapMutator extends DynamicMapView {
  /** Returns the mutator of a key's child of the given type. Throws `TYPE_CONFLICT` if its value has another type. */
  at<Mutator>(key: string, type: NestableType<unknown, Mutator, unknown>): Mutator;
  /** Removes a key, and returns whether it existed. */
  delete(key: string): boolean;
  /** Removes all known keys. */
  clear(): void;
}

class DynamicMapCursor implements DynamicMapMutator {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get(key: string): unknown {
    return readChain(mapAt(this.#cursor)?.children.get(key));
  }

  has(key: string): boolean {
    return [...BY_KIND.keys()].some((kind) => liveChild(mapAt(this.#cursor), key, kind) !== undefined);
  }

  keys(): IterableIterator<string> {
    return liveKeys(mapAt(this.#cursor));
  }

  at<Mutator>(key: string, type: NestableType<unknown, Mutator, unknown>): Mutator {
    checkType(shownOf(mapAt(this.#cursor)?.children.get(key)), type, key);
    return type.nesting.bind(this.#cursor.child(key, type.nesting.kind));
  }

  delete(key: string): boolean {
    return removeKey(this.#cursor, key);
  }

  clear(): void {
    clearMap(this.#cursor);
  }
}

function typeOf(store: Store): AnyNestableType | undefined {
  if (store.kind === KIND_MAP) {
    if (listBody(store) !== undefined) return dynamicList;
    if (cappedBody(store) !== undefined) return cappedCounter;
  }
  return BY_KIND.get(store.kind);
}

function nestingOf(store: Store): Nesting<unknown, unknown> | undefined {
  return typeOf(store)?.nesting;
}

/** Only one type is shown at a place, so a write of another would hide what is there, or be hidden by it. */
function checkType(shown: Store | undefined, type: AnyNestableType, key: string | number): void {
  const held = shown && typeOf(shown);
  // Lists and capped counters are stored as maps. All other maps read alike.
  const wanted = [dynamicList, cappedCounter].find(({ name }) => name === type.name) ?? BY_KIND.get(type.nesting.kind);
  if (shown !== undefined && held !== undefined && held !== wanted) throw typeConflict(key, shown, type.name);
}

function readChain(first: Store | undefined, exceptKind?: number): unknown {
  const store = shownOf(first, exceptKind);
  return store && nestingOf(store)?.read(store);
}

const readMap = recordReader((map, key) => {
  const first = map?.children.get(key);
  return isChainAlive(first) ? readChain(first) : ABSENT;
});

const dynamicMap: Nesting<unknown, DynamicMapMutator> = {
  kind: KIND_MAP,
  bind: (cursor) => new DynamicMapCursor(cursor),
  read: readMap,
  part: (map, key) => {
    const store = shownOf(map?.children.get(key));
    return store && partOf(nestingOf(store) ?? { read: () => undefined }, store);
  },
};

const DYNAMIC_OPERATIONS = ["get", "has", "delete", "clear"];
const dynamicOrMap: AnyNestableType = kernelType<unknown, DynamicMapMutator>(
  "ormap",
  dynamicMap,
  DYNAMIC_OPERATIONS,
  NESTED_RULES,
);
const dynamicStruct: AnyNestableType = kernelType<unknown, DynamicMapMutator>(
  "struct",
  dynamicMap,
  DYNAMIC_OPERATIONS,
  NESTED_RULES,
);

/** Rows are shown with whatever stands beside them under their key. */
const dynamicRowMap: AnyNestableType = rowMapOf({
  bind: dynamicMap.bind,
  complete: (row, fields) =>
    fields === undefined || !isAlive(fields) ? row : Object.freeze({ ...row, ...(readMap(fields) as StoredRow) }),
});

/** Elements are inserted as values, and shown as whatever was written in them. */
const dynamicElements: Elements<unknown, unknown, unknown> = {
  read: ({ children }, id) => readChain(children.get(id), KIND_LWW) ?? readChain(children.get(id)),
  write: (body, id, data) => writeChildRegister(body, id, KIND_LWW, data),
  bind: (body, id) => lwwRegister().nesting.bind(body.child(id, KIND_LWW)),
};

const readList = listReader(dynamicElements.read);

class DynamicListCursor extends ListCursor<unknown, unknown, unknown> {
  override at(index: number, type?: AnyNestableType): unknown {
    if (type === undefined) return super.at(index);
    const id = this.idAt(index);
    checkType(heldInElement(mapAt(this.body), id), type, index);
    return type.nesting.bind(this.body.child(id, type.nesting.kind));
  }
}

const dynamicList: AnyNestableType = kernelType(
  "list",
  {
    kind: KIND_MAP,
    bind: (cursor) => new DynamicListCursor(cursor, dynamicElements),
    read: (store) => readList(listBody(store)),
  },
  LIST_OPERATIONS,
  NESTED_RULES,
);

const LEAVES: readonly AnyNestableType[] = [
  gCounter,
  pnCounter,
  lwwRegister(),
  mvRegister(),
  ewFlag,
  dwFlag,
  gSet(),
  twoPSet(),
  orSet(),
  rwSet(),
  orLog(),
  tree(),
];

/** How a child is read when nothing but its kind is known. */
const BY_KIND: ReadonlyMap<number, AnyNestableType> = new Map(
  [...LEAVES, dynamicOrMap].map((type) => [type.nesting.kind, type]),
);

/**
 * All built-in types, for a node that stores and shows any group of its peers. `ormap`, `struct` and `list` have no
 * declared shape here, so their values are built from the stored data. Encrypted groups are `sealedLog`.
 */
export const builtinTypes: readonly AnyCrdtType[] = [
  ...LEAVES,
  lwwMap(),
  dynamicOrMap,
  dynamicStruct,
  dynamicRowMap,
  boundedCounter,
  cappedCounter,
  inColumns(dynamicList),
  sealedLog,
];
