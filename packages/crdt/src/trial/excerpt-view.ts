// Shows an excerpt in the place of the parts that it has copied. All other stores are shared with the original, and only read.
import { markChanged } from "../derived/derived.ts";
import type { KernelState } from "../kernel/state.ts";
import { copyContent } from "../kernel/store-copy.ts";
import { type MapStore, type Store, createStore, inChain } from "../kernel/store.ts";
import type { Excerpt, PartialMap } from "./excerpt.ts";
import { LayeredMap } from "./layered-map.ts";
import type { Twins } from "./twins.ts";

interface ShownMap {
  readonly map: MapStore;
  readonly children: LayeredMap<Store>;
  /** While this is the turn of the twins, only the named keys are outdated. */
  turn: number;
}

/**
 * A result must be read before the next call on any view with the same twins. The parameter `state` is that of the
 * excerpt, or a changed copy of it.
 */
export class ExcerptView {
  /** The size of the event that is being shown. */
  eventBytes = 0;
  readonly #excerpt: Excerpt;
  readonly #twins: Twins;
  readonly #shown = new Map<PartialMap, ShownMap>();

  constructor(excerpt: Excerpt, twins: Twins) {
    this.#excerpt = excerpt;
    this.#twins = twins;
  }

  root(state: KernelState): Store {
    const { root } = this.#excerpt;
    return root === undefined ? state.root : this.#map(root, state.root as MapStore, state);
  }

  /** The children under a top-level key. */
  chain(state: KernelState, key: string): Store | undefined {
    return this.#chain(this.#excerpt.root as PartialMap, state.root as MapStore, key, state);
  }

  #chain(map: PartialMap, copy: MapStore | undefined, key: string, state: KernelState): Store | undefined {
    const [inner, copies] = [map.taken.get(key), copy?.children.get(key)];
    if (inner === undefined) return map.source.children.get(key);
    if (inner.length === 0) return copies;
    const stores: Store[] = inner
      .map((each) => this.#map(each, inChain(copies, each.source.kind) as MapStore | undefined, state))
      .filter(({ size }) => size > 0);
    for (let store = copies; store !== undefined; store = store.sibling) {
      const { kind } = store;
      if (inner.some(({ source }) => source.kind === kind)) continue;
      // A store can be in only one chain.
      const other = createStore(kind, undefined, key);
      copyContent(store, other, (actor) => actor);
      stores.push(other);
    }
    for (const [index, store] of stores.entries()) store.sibling = stores[index + 1];
    return stores[0];
  }

  #map(partial: PartialMap, copy: MapStore | undefined, state: KernelState): MapStore {
    const { source, taken, named } = partial;
    const shown = this.#shown.get(partial) ?? this.#begin(partial);
    const { map, children } = shown;
    const turn = this.#twins.turnOf(state);
    if (shown.turn !== turn) {
      const former: unknown = map.children;
      if (former instanceof LayeredMap) for (const key of former.changes.keys()) markChanged(map, key);
      // A write to it throws, since it has only the methods that read.
      map.children = children as unknown as MapStore["children"];
      map.childKind = source.childKind;
      map.irregular = source.irregular;
    }
    map.irregular ||= copy?.irregular === true;
    for (const key of shown.turn === turn ? named : taken.keys()) {
      const first = this.#chain(partial, copy, key, state);
      children.change(key, first);
      markChanged(map, key);
      for (let store = first; store !== undefined; store = store.sibling) {
        map.noteKind(store.kind);
        map.irregular ||= store !== first || (store as Partial<MapStore>).irregular === true;
      }
    }
    shown.turn = turn;
    named.clear();
    this.#twins.count(source, this.eventBytes);
    return map;
  }

  #begin(partial: PartialMap): ShownMap {
    const { source } = partial;
    const shown = { map: this.#twins.standIn(source), children: new LayeredMap(source.children), turn: -1 };
    this.#shown.set(partial, shown);
    return shown;
  }
}
