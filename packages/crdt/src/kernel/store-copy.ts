// Copies parts of one state into another, which numbers its actors differently.
import { SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, SHAPE_REGISTER } from "./kinds.ts";
import { KernelState } from "./state.ts";
import {
  type CounterStore,
  type LogStore,
  type MapStore,
  NO_ACTOR,
  type RegisterStore,
  type Store,
  createStore,
} from "./store.ts";

/** Returns the index in the copy's state for the index of an actor in the original's. */
export type ActorMapping = (actor: number) => number;

export function copyState({ root, actors }: KernelState): KernelState {
  const copy = new KernelState(root.kind);
  for (const name of actors.names) copy.actors.intern(name);
  copyContent(root, copy.root, (actor) => actor);
  return copy;
}

/** Copies a store and its siblings. Values are shared, because they never change. */
export function copyChain(store: Store, parent: MapStore, mapping: ActorMapping): Store {
  const copy = createStore(store.kind, parent, store.shape === SHAPE_MAP ? store.key : "");
  copyContent(store, copy, mapping);
  if (store.sibling !== undefined) copy.sibling = copyChain(store.sibling, parent, mapping);
  return copy;
}

/** Fills an empty store of the same kind. */
export function copyContent(store: Store, copy: Store, mapping: ActorMapping): void {
  if (store.shape === SHAPE_REGISTER) {
    if (store.actor === NO_ACTOR) return;
    const more = store.more?.map((dot) => ({ ...dot, actor: mapping(dot.actor) }));
    (copy as RegisterStore).assign(mapping(store.actor), store, store.value, more);
  } else if (store.shape === SHAPE_COUNTER) {
    (copy as CounterStore).rows = store.rows.map((row) => ({
      ...row,
      actor: mapping(row.actor),
      remover: row.remover === NO_ACTOR ? NO_ACTOR : mapping(row.remover),
    }));
  } else if (store.shape === SHAPE_LOG) {
    (copy as LogStore).entries = store.entries.map((entry) => ({ ...entry, actor: mapping(entry.actor) }));
    (copy as LogStore).hasUndone = store.hasUndone;
  } else {
    const map = copy as MapStore;
    map.irregular = store.irregular;
    for (const [key, child] of store.children) map.put(key, copyChain(child, map, mapping));
  }
}
