import type { VersionVector } from "../vector.ts";
import { findRow } from "./counter.ts";
import { SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, SHAPE_REGISTER } from "./kinds.ts";
import { sortEntries } from "./log.ts";
import { liveDots, setDots } from "./register.ts";
import { type Scope, keysIn } from "./scope.ts";
import type { KernelState } from "./state.ts";
import { decodeState } from "./state-codec.ts";
import {
  type ActorTable,
  type CounterRow,
  type CounterStore,
  type LogStore,
  type MapStore,
  NO_ACTOR,
  type RegisterDot,
  type RegisterStore,
  type Store,
  attach,
  createStore,
  inChain,
  isLiveRow,
  markIrregular,
  markKey,
  marks,
} from "./store.ts";

/**
 * Joins another replica's encoded state into `state`: a dot that both have stays; one that only one side has stays
 * unless the other's vector covers it, because there it was removed. All or nothing: on `MALFORMED` nothing changed.
 */
export function joinState(
  state: KernelState,
  body: Uint8Array,
  ourVector: VersionVector,
  theirVector: VersionVector,
  touched?: Set<string>,
): void {
  joinDecoded(state, decodeState(state.root.kind, body, ourVector), ourVector, theirVector, touched);
}

/** The same with a state that was decoded for `ourVector`, and is of no use afterwards. */
export function joinDecoded(
  state: KernelState,
  theirs: KernelState,
  ourVector: VersionVector,
  theirVector: VersionVector,
  touched?: Set<string>,
): void {
  const isBlank = ourVector.size === 0 && state.actors.names.length === 0;
  const join = new Join(state.actors, theirs.actors, ourVector, theirVector);
  if (state.root.shape !== SHAPE_MAP) join.stores(state.root, theirs.root, theirs.scope);
  else if (isBlank) takeOver(state.root, theirs.root as MapStore, touched);
  else join.maps(state.root, theirs.root as MapStore, theirs.scope, touched);
  // A store of cancelled rows may have gone without a mark.
  marks.count++;
  if (join.uncancelled.size > 0) state.uncancelled = join.uncancelled;
}

/** A replica that knew nothing keeps everything, and has just numbered the actors as the other state does. */
function takeOver(
  ours: MapStore,
  { children, irregular, childKind }: MapStore,
  touched: Set<string> | undefined,
): void {
  Object.assign(ours, { children, irregular, childKind, kept: undefined });
  for (const first of children.values()) {
    for (let child: Store | undefined = first; child !== undefined; child = child.sibling) {
      if (child.shape === SHAPE_MAP) child.parent = ours;
    }
  }
  if (touched !== undefined) for (const key of children.keys()) touched.add(key);
}

const SEQ_LIMIT = 2 ** 31;

class Join {
  readonly uncancelled = new Set<CounterRow>();
  readonly #actors: ActorTable;
  /** Our index of each of their actors. */
  readonly #indexes: readonly number[];
  /** By our index: what each side knows of an actor. */
  readonly #ours: readonly number[];
  readonly #theirs: readonly number[];
  #changed = false;

  constructor(actors: ActorTable, others: ActorTable, ourVector: VersionVector, theirVector: VersionVector) {
    this.#actors = actors;
    this.#indexes = others.names.map((name) => actors.intern(name));
    this.#ours = actors.names.map((name) => ourVector.get(name));
    this.#theirs = actors.names.map((name) => theirVector.get(name));
  }

  /** Joins the children of two maps; of theirs only those are left that were new. */
  maps(ours: MapStore, theirs: MapStore | undefined, scope: Scope | undefined, touched?: Set<string>): void {
    // A copy: a child that is attached again stands at the end.
    const keys = scope === undefined ? [...ours.children.keys()] : keysIn(ours, scope);
    for (const key of keys) {
      this.#key(ours, key, theirs?.children.get(key), scope?.keys.get(key), touched);
      theirs?.children.delete(key);
    }
    for (const [key, first] of theirs?.children ?? []) this.#key(ours, key, first, undefined, touched);
  }

  #key(map: MapStore, key: string, theirs: Store | undefined, scope: Scope | undefined, touched?: Set<string>): void {
    const [hasChangedBefore, size] = [this.#changed, map.size];
    this.#changed = false;
    this.#chain(map, key, theirs, scope);
    if (this.#changed) touched?.add(key);
    // A key with only cancelled rows goes without a change that readers see.
    if (this.#changed || map.size !== size) markKey(map, key);
    this.#changed ||= hasChangedBefore;
  }

  #chain(map: MapStore, key: string, theirs: Store | undefined, scope: Scope | undefined): void {
    const own = map.children.get(key);
    // The usual case: one kind under a key, and the same on both sides.
    if (own !== undefined && own.sibling === undefined && (theirs === undefined || isOnly(theirs, own.kind))) {
      this.stores(own, theirs, scope);
      if (isEmpty(own)) map.children.delete(key);
      else if (hasDeadRow(own)) markIrregular(map);
      return;
    }
    this.#mixedChain(map, key, theirs, scope);
  }

  #mixedChain(map: MapStore, key: string, theirs: Store | undefined, scope: Scope | undefined): void {
    const kept: Store[] = [];
    for (let store = map.children.get(key); store !== undefined; store = store.sibling) {
      this.stores(store, inChain(theirs, store.kind), scope);
      kept.push(store);
    }
    for (let store = theirs; store !== undefined; store = store.sibling) {
      const { kind } = store;
      if (kept.some((own) => own.kind === kind)) continue;
      const fresh = createStore(kind, map, key);
      this.stores(fresh, store, undefined);
      kept.push(fresh);
    }
    const remaining = kept.filter((store) => !isEmpty(store));
    map.children.delete(key);
    for (const store of remaining) {
      attach(map, key, store);
      if (hasDeadRow(store)) markIrregular(map);
    }
  }

  /** Joins `theirs`, of the same kind, into `ours`; absent means that nothing is there. */
  stores(ours: Store, theirs: Store | undefined, scope: Scope | undefined): void {
    if (ours.shape === SHAPE_MAP) this.maps(ours, theirs as MapStore | undefined, scope);
    else if (ours.shape === SHAPE_REGISTER) this.#registers(ours, theirs as RegisterStore | undefined);
    else if (ours.shape === SHAPE_COUNTER) this.#counters(ours, theirs as CounterStore | undefined, !!scope);
    else this.#logs(ours, theirs as LogStore | undefined, !!scope);
  }

  #registers(ours: RegisterStore, theirs: RegisterStore | undefined): void {
    if (theirs !== undefined && theirs.more === undefined && ours.more === undefined && theirs.actor !== NO_ACTOR) {
      // The usual case: both have the same one write.
      if (this.#indexes[theirs.actor] === ours.actor && theirs.seq === ours.seq) return;
    }
    const mine = liveDots(ours);
    const other = theirs === undefined ? [] : liveDots(theirs).map((dot) => this.#translate(dot));
    const kept: RegisterDot[] = mine.filter(
      (dot) => dot.seq > (this.#theirs[dot.actor] as number) || other.some((their) => isSame(their, dot)),
    );
    const before = kept.length;
    for (const dot of other) {
      if (dot.seq > (this.#ours[dot.actor] as number) && !mine.some((own) => isSame(own, dot))) kept.push(dot);
    }
    if (kept.length === mine.length && kept.length === before) return;
    setDots(ours, this.#actors, kept);
    this.#changed = true;
  }

  #translate(dot: RegisterDot): RegisterDot {
    const { seq, time, value } = dot;
    return { actor: this.#indexes[dot.actor] as number, seq, time, value };
  }

  #logs(ours: LogStore, theirs: LogStore | undefined, onlyAdds: boolean): void {
    ours.hasUndone ||= theirs?.hasUndone === true;
    // What one event appended is there as a whole or not at all: its actor and number tell.
    const id = (actor: number, seq: number): number => actor * SEQ_LIMIT + seq;
    const present = new Set(theirs?.entries.map((entry) => id(this.#indexes[entry.actor] as number, entry.seq)));
    const kept = ours.entries.filter(
      (entry) =>
        onlyAdds || entry.seq > (this.#theirs[entry.actor] as number) || present.has(id(entry.actor, entry.seq)),
    );
    const before = kept.length;
    const mine = new Set(ours.entries.map((entry) => id(entry.actor, entry.seq)));
    for (const entry of theirs?.entries ?? []) {
      const actor = this.#indexes[entry.actor] as number;
      if (entry.seq > (this.#ours[actor] as number) && !mine.has(id(actor, entry.seq))) kept.push({ ...entry, actor });
    }
    if (kept.length === before && before === ours.entries.length) return;
    ours.entries = kept.length === before ? kept : sortEntries(this.#actors, kept);
    this.#changed = true;
  }

  #counters(ours: CounterStore, theirs: CounterStore | undefined, onlyAdds: boolean): void {
    const rows = new Map<number, CounterRow>();
    for (const row of theirs?.rows ?? []) {
      const actor = this.#indexes[row.actor] as number;
      const remover = row.remover === NO_ACTOR ? NO_ACTOR : (this.#indexes[row.remover] as number);
      rows.set(actor, { ...row, actor, remover });
    }
    const kept: CounterRow[] = [];
    for (const row of ours.rows) {
      const their = rows.get(row.actor);
      const known = this.#theirs[row.actor] as number;
      if (their !== undefined) kept.push(this.#rows(row, their));
      else if (onlyAdds) kept.push(row);
      else if (row.last <= known) this.#changed ||= isLiveRow(row);
      else {
        kept.push(row);
        if (row.start > known || row.cancelled >= known) continue;
        this.uncancelled.add(row);
        this.#changed = true;
      }
    }
    for (const [actor, row] of rows) {
      const known = this.#ours[actor] as number;
      if (findRow(ours, actor) !== undefined || row.last <= known) continue;
      kept.push(row);
      if (row.start <= known && row.cancelled < known) this.uncancelled.add(row);
      this.#changed = true;
    }
    ours.rows = kept;
  }

  #rows(ours: CounterRow, theirs: CounterRow): CounterRow {
    if (ours.start !== theirs.start) {
      // The later run began after its actor had seen all of the earlier one cancelled.
      if (ours.start > theirs.start) return ours;
      this.#changed = true;
      return theirs;
    }
    const later = theirs.last > ours.last ? theirs : ours;
    const cancels = theirs.cancelled > ours.cancelled ? theirs : ours;
    if (later === ours && cancels === ours) return ours;
    this.#changed = true;
    const { actor, start, last, total } = later;
    const { baseline, cancelled, remover, removerSeq } = cancels;
    return { actor, start, last, total, baseline, cancelled, remover, removerSeq };
  }
}

function isOnly(store: Store, kind: number): boolean {
  return store.sibling === undefined && store.kind === kind;
}

function isSame(a: RegisterDot, b: RegisterDot): boolean {
  return a.actor === b.actor && a.seq === b.seq;
}

export function isEmpty(store: Store): boolean {
  if (store.shape === SHAPE_MAP) return store.children.size === 0;
  if (store.shape === SHAPE_LOG) return store.entries.length === 0;
  return store.shape === SHAPE_REGISTER ? store.actor === NO_ACTOR : store.rows.length === 0;
}

function hasDeadRow(store: Store): boolean {
  return store.shape === SHAPE_COUNTER ? !store.rows.every(isLiveRow) : store.shape === SHAPE_MAP && store.irregular;
}
