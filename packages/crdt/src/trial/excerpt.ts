// Copies the parts of a state that events name, so that the events can be applied without changing the state.
import { ensureChild } from "../kernel/apply.ts";
import { OP_DELETE } from "../kernel/delta.ts";
import type { Operations, Path } from "../kernel/delta-reader.ts";
import { SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { KernelState } from "../kernel/state.ts";
import { type ActorMapping, copyChain, copyContent } from "../kernel/store-copy.ts";
import { type MapStore, type Store, attach, createStore, markIrregular } from "../kernel/store.ts";
import { LayeredActors } from "./layered-actors.ts";

/** A map of the original, of which an excerpt has some keys. */
export interface PartialMap {
  readonly source: MapStore;
  readonly parent: PartialMap | undefined;
  /** The keys that were taken, each with the maps under it that are partial. The excerpt has all else that is under the key. */
  readonly taken: Map<string, PartialMap[]>;
  /** The keys that were named since a view has last shown the map. */
  readonly named: Set<string>;
}

/**
 * A private state with the registers, counters and logs that operations write, and all that is under the keys that they remove.
 * An operation has the same effect on these as it would have in the original. The original is only read.
 */
export class Excerpt {
  readonly state: KernelState;
  /** Undefined if the excerpt has the whole state. */
  root: PartialMap | undefined;
  readonly #mapping: ActorMapping;
  readonly #isForMeasuring: boolean;

  /**
   * @param isForMeasuring whether the state will be encoded. It then has only its own actors, and only the last entry of a log that
   *   is appended to. Otherwise its actors have the indexes of the original.
   */
  constructor({ root, actors }: KernelState, isForMeasuring = false) {
    const state = new KernelState(root.kind);
    this.state = isForMeasuring ? state : Object.assign(state, { actors: new LayeredActors(actors) });
    this.#mapping = isForMeasuring ? (actor) => state.actors.intern(actors.name(actor)) : (actor) => actor;
    this.#isForMeasuring = isForMeasuring;
    if (root.shape === SHAPE_MAP) this.root = partialMap(root, undefined);
    else this.#copyLeaf(root, this.state.root);
  }

  /** Takes what operations name. For a `clear` of the root, the caller chooses between {@link takeKey} and {@link takeAll}. */
  take({ length, paths, keys, kinds, details }: Operations): void {
    // Removals come first, so that a removed log is not shortened.
    for (let index = 0; index < length; index++) {
      if ((kinds[index] as number) >= 0) continue;
      const path = paths[index] as Path;
      const isDelete = details[index]?.code === OP_DELETE;
      const depth = path.keys.length - Number(!isDelete);
      const map = depth < 0 ? undefined : this.#descend(path, depth);
      if (map !== undefined) this.#takeWhole(map, path.keys[depth] ?? (keys[index] as string));
    }
    for (let index = 0; index < length; index++) {
      const path = paths[index] as Path;
      const map = (kinds[index] as number) < 0 ? undefined : this.#descend(path, path.keys.length);
      if (map !== undefined) this.#takeLeaves(map, keys[index] as string);
    }
  }

  /** Takes all that is under a top-level key. */
  takeKey(key: string): void {
    if (this.root !== undefined) this.#takeWhole(this.root, key);
  }

  takeAll(): void {
    if (this.root !== undefined) this.#takeRest(this.root);
    this.root = undefined;
  }

  /** The map at the first keys of a path. Undefined if the original has nothing there that the excerpt lacks. */
  #descend({ keys, kinds }: Path, depth: number): PartialMap | undefined {
    let map = this.root;
    for (let level = 0; level < depth && map !== undefined; level++)
      map = this.#takeLeaves(map, keys[level] as string).find(({ source }) => source.kind === kinds[level]);
    return map;
  }

  /** Takes the children under a key that are not maps, and returns the others. */
  #takeLeaves(map: PartialMap, key: string): PartialMap[] {
    map.named.add(key);
    let inner = map.taken.get(key);
    if (inner !== undefined) return inner;
    map.taken.set(key, (inner = []));
    for (let store = map.source.children.get(key); store !== undefined; store = store.sibling) {
      if (store.shape === SHAPE_MAP) inner.push(partialMap(store, map));
      else attach(this.#copyOf(map), key, this.#copyLeaf(store, createStore(store.kind, undefined, key)));
    }
    return inner;
  }

  #takeWhole(map: PartialMap, key: string): void {
    map.named.add(key);
    const inner = map.taken.get(key);
    map.taken.set(key, []);
    for (const each of inner ?? []) this.#takeRest(each);
    const first = inner === undefined ? map.source.children.get(key) : undefined;
    if (first === undefined) return;
    const copy = this.#copyOf(map);
    copy.put(key, copyChain(first, copy, this.#mapping));
  }

  #takeRest(map: PartialMap): void {
    for (const key of map.source.children.keys()) this.#takeWhole(map, key);
  }

  /** Call only to add a child, because a state has no empty maps. */
  #copyOf({ source, parent }: PartialMap): MapStore {
    const copy = (parent ? ensureChild(this.#copyOf(parent), source.key, source.kind) : this.state.root) as MapStore;
    if (source.irregular) markIrregular(copy);
    return copy;
  }

  #copyLeaf(store: Store, copy: Store): Store {
    if (store.shape !== SHAPE_LOG || copy.shape !== SHAPE_LOG) copyContent(store, copy, this.#mapping);
    else if (!this.#isForMeasuring) Object.assign(copy, { entries: [...store.entries], hasUndone: store.hasUndone });
    else copy.entries = store.entries.slice(-1).map((entry) => ({ ...entry, actor: this.#mapping(entry.actor) }));
    return copy;
  }
}

function partialMap(source: MapStore, parent: PartialMap | undefined): PartialMap {
  return { source, parent, taken: new Map(), named: new Set() };
}
