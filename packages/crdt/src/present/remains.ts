// The *remains* of removals in a kernel state are the cancelled rows of counters, with the keys above them, and undone entries of logs.
import { isEmpty } from "../kernel/join.ts";
import { SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { isHiding, visibleEntries } from "../kernel/log.ts";
import type { Scope } from "../kernel/scope.ts";
import { KernelState } from "../kernel/state.ts";
import { copyContent } from "../kernel/store-copy.ts";
import {
  type CounterRow,
  type CounterStore,
  type LogStore,
  type MapStore,
  NO_ACTOR,
  type Store,
  attach,
  createStore,
  isLiveRow,
} from "../kernel/store.ts";
import type { VersionVector } from "../vector.ts";

/** A state as a replica at some vector may get it. */
export class WithoutRemains {
  readonly #state: KernelState;
  /** By the index of an actor. */
  readonly #known: readonly number[];

  constructor(state: KernelState, known: VersionVector) {
    this.#state = state;
    this.#known = state.actors.names.map((name) => known.get(name));
  }

  #knows(actor: number, seq: number): boolean {
    return (this.#known[actor] ?? 0) >= seq;
  }

  /** A replica that still counts a cancelled row may also have later increments of it, so it needs the cancelled amount. */
  #keeps(row: CounterRow): boolean {
    if (isLiveRow(row)) return true;
    return this.#knows(row.actor, row.start) && (row.remover === NO_ACTOR || !this.#knows(row.remover, row.removerSeq));
  }

  /** Whether the replica gets anything of the stores under one key. */
  shows(first: Store | undefined): boolean {
    return someLeaf(first, (store) => store.shape !== SHAPE_COUNTER || store.rows.some((row) => this.#keeps(row)));
  }

  get hasRemains(): boolean {
    return someLeaf(this.#state.root, (store) =>
      store.shape === SHAPE_COUNTER
        ? store.rows.some((row) => !this.#keeps(row))
        : store.shape === SHAPE_LOG && store.hasUndone,
    );
  }

  /** A copy of a part of the state. It shares rows with the original, so encode it before that changes. */
  copy(scope?: Scope): KernelState {
    const { root, actors } = this.#state;
    const copy = new KernelState(root.kind);
    for (const name of actors.names) copy.actors.intern(name);
    this.#fill(copy.root, root, scope);
    return copy;
  }

  #fill(copy: Store, store: Store, scope: Scope | undefined): void {
    if (store.shape === SHAPE_MAP) this.#fillMap(copy as MapStore, store, scope);
    else if (store.shape === SHAPE_LOG) this.#fillLog(copy as LogStore, store, scope);
    else if (store.shape !== SHAPE_COUNTER) copyContent(store, copy, (actor) => actor);
    else
      (copy as CounterStore).rows = store.rows.filter(
        (row) => this.#keeps(row) && !(scope && this.#knows(row.actor, row.last)),
      );
  }

  #fillMap(copy: MapStore, map: MapStore, scope: Scope | undefined): void {
    for (const key of (scope?.keys ?? map.children).keys()) {
      for (let store = map.children.get(key); store !== undefined; store = store.sibling) {
        const child = createStore(store.kind, copy, key);
        this.#fill(child, store, scope?.keys.get(key));
        if (!isEmpty(child)) attach(copy, key, child);
      }
    }
  }

  /** An undone entry keeps its place, because a join takes all entries of an event or none. */
  #fillLog(copy: LogStore, log: LogStore, scope: Scope | undefined): void {
    const shown = log.hasUndone ? new Set(visibleEntries(log)) : undefined;
    copy.entries = log.entries
      .filter(({ actor, seq }) => !(scope && this.#knows(actor, seq)))
      .map((entry) => (shown?.has(entry) === false && !isHiding(entry) ? { ...entry, value: null } : entry));
  }
}

/** Whether a register, counter or log under one key, at any depth, passes a test. */
function someLeaf(first: Store | undefined, test: (store: Exclude<Store, MapStore>) => boolean): boolean {
  for (let store = first; store !== undefined; store = store.sibling) {
    if (store.shape !== SHAPE_MAP) {
      if (test(store)) return true;
    } else for (const child of store.children.values()) if (someLeaf(child, test)) return true;
  }
  return false;
}
