import { type Derivation, derive, lend } from "../derived/derived.ts";
import { firstIndex } from "../first-index.ts";
import type { Value } from "../value.ts";
import type { Cursor } from "./cursor.ts";
import { elementKey, showElement } from "./element.ts";
import { type KeyedItems, NO_ITEMS, type PlacedItem, keyCounter, patchedItems } from "./kept-reads.ts";
import { KIND_DWFLAG } from "./kinds.ts";
import { countChildren, liveChildren, mapAt } from "./map-view.ts";
import { isEveryTrue } from "./register.ts";
import { type MapStore, NO_ACTOR, type RegisterStore, type Store, inChain } from "./store.ts";

/** Reads a set. Elements come in no particular order. */
export interface SetView<T> {
  /** Returns whether an element is in the set. */
  has(element: T): boolean;
  readonly size: number;
  /** Iterates over the elements. */
  values(): IterableIterator<T>;
}

/** What every set reads: a map whose registers say which elements are in. */
export class SetCursor<T> implements SetView<T> {
  protected readonly cursor: Cursor;
  readonly #child: number;

  constructor(cursor: Cursor, child: number) {
    this.cursor = cursor;
    this.#child = child;
  }

  get size(): number {
    const map = mapAt(this.cursor);
    return map !== undefined && this.#child === KIND_DWFLAG ? countFlagged(map) : countChildren(map, this.#child);
  }

  has(element: T): boolean {
    return isMember(this.register(elementKey(element)), this.#child);
  }

  *values(): Generator<T, undefined, undefined> {
    for (const element of members(mapAt(this.cursor), this.#child)) yield element as T;
    return undefined;
  }

  /** The register of an element, when it has a live write. */
  protected register(key: string): RegisterStore | undefined {
    const store = inChain(mapAt(this.cursor)?.children.get(key), this.#child) as RegisterStore | undefined;
    return store === undefined || store.actor === NO_ACTOR ? undefined : store;
  }
}

function isMember(register: RegisterStore | undefined, child: number): boolean {
  if (register === undefined) return false;
  return child !== KIND_DWFLAG || isEveryTrue(register);
}

function* members(map: MapStore | undefined, child: number): Generator<Value, void, undefined> {
  for (const [key, store] of liveChildren(map, child)) {
    if (isMember(store as RegisterStore, child)) yield showElement(key);
  }
}

const countFlagged = /* @__PURE__ */ keyCounter((first) => hasMember(first, KIND_DWFLAG));

function hasMember(first: Store | undefined, child: number): boolean {
  const register = inChain(first, child) as RegisterStore | undefined;
  return register?.actor !== NO_ACTOR && isMember(register, child);
}

function elementsOf(child: number): Derivation<MapStore, KeyedItems<Value>> {
  const read = (key: string): Value => lend(showElement(key));
  return {
    build({ children }) {
      const keys = [...children.keys()].filter((key) => hasMember(children.get(key), child)).sort();
      return { keys, items: Object.freeze(keys.map(read)) };
    },
    update(former, { children }, changed) {
      const { keys } = former;
      const [removed, placed]: [number[], PlacedItem<Value>[]] = [[], []];
      for (const key of [...new Set(changed)].sort()) {
        const at = firstIndex(keys.length, (index) => (keys[index] as string) >= key);
        const wasThere = keys[at] === key;
        if (wasThere === hasMember(children.get(key), child)) continue;
        if (wasThere) removed.push(at);
        else placed.push({ index: at - removed.length + placed.length, key, item: read(key) });
      }
      return patchedItems(former, removed, placed);
    },
  };
}

/** By the kind of the registers. */
const derivations: Derivation<MapStore, KeyedItems<Value>>[] = [];

/** The elements of a set, frozen: in the order of their keys, the same on every replica. */
export function readSet(store: Store | undefined, child: number): readonly Value[] {
  if (store === undefined) return NO_ITEMS;
  return derive(store as MapStore, (derivations[child] ??= elementsOf(child))).items;
}
