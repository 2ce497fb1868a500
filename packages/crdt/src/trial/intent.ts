// Changes the result of an event into what its writer meant: the result without the concurrent writes that compete with it.
import type { Path } from "../kernel/delta-reader.ts";
import { SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP } from "../kernel/kinds.ts";
import { liveDots, reveal } from "../kernel/register.ts";
import { applyRemoval, observeRows } from "../kernel/removal.ts";
import type { KernelState } from "../kernel/state.ts";
import {
  type MapStore,
  type Moment,
  type RegisterStore,
  type Store,
  inChain,
  prune,
  isLiveRow,
} from "../kernel/store.ts";
import { type StoredRow, timeOf, versionOf } from "../types/row-version.ts";
import { SEQ_MAX } from "../vector.ts";

/** A register that an event has written, or with a negative kind a key that it has removed. */
export interface Target {
  readonly path: Path;
  readonly key: string;
  readonly kind: number;
}

export function mapAtPath(root: Store, { keys, kinds }: Path): MapStore | undefined {
  let map = root as MapStore | undefined;
  for (let level = 0; level < keys.length; level++)
    map = inChain(map?.children.get(keys[level] as string), kinds[level] as number) as MapStore | undefined;
  return map;
}

export function registerAt(root: Store, { path, key, kind }: Target): RegisterStore | undefined {
  const store = root.shape === SHAPE_MAP ? inChain(mapAtPath(root, path)?.children.get(key), kind) : root;
  return store as RegisterStore | undefined;
}

/** Whether any live write in a chain, or below it, passes a test. */
export function hasWrite(first: Store | undefined, test: (actor: number, seq: number) => boolean): boolean {
  for (let store = first; store !== undefined; store = store.sibling) {
    if (store.shape === SHAPE_MAP) {
      for (const child of store.children.values()) if (hasWrite(child, test)) return true;
    } else if (store.shape === SHAPE_COUNTER) {
      if (store.rows.some((row) => isLiveRow(row) && test(row.actor, row.start))) return true;
    } else if ((store.shape === SHAPE_LOG ? store.entries : liveDots(store)).some((dot) => test(dot.actor, dot.seq)))
      return true;
  }
  return false;
}

/** Removes all that is under a key, except what the event itself has written there afterwards. */
export function completeRemoval(state: KernelState, { path, key }: Target, own: number, seq: number): void {
  const map = mapAtPath(state.root, path);
  if (map === undefined) return;
  const vector = new Map<number, number>();
  hasWrite(map.children.get(key), (actor) => {
    vector.set(actor, actor === own ? seq - 1 : SEQ_MAX);
    return false;
  });
  applyRemoval(state.actors, map, key, { vector, cancels: observeRows(map.children.get(key)) }, { actor: own, seq });
  // An empty map would count as a value of the map above.
  prune(map);
}

/**
 * Leaves only the event's write in a register. A write of a row also repeats the fields that its writer has not changed,
 * which may be outdated: `former`, the row before the event, supplies those.
 */
export function completeWrite(register: RegisterStore, own: number, at: Moment, former: StoredRow | undefined): void {
  const dot = liveDots(register).find(({ actor, seq }) => actor === own && seq === at.seq);
  if (dot === undefined) return;
  const version = former && versionOf(reveal(dot.value), at.time);
  if (former === undefined || version === undefined) return register.assign(own, at, dot.value, undefined);
  const fields = Object.keys({ ...former, ...version.row }).flatMap((field) => {
    const source = timeOf(version, field) >= at.time ? version.row : former;
    return Object.hasOwn(source, field) ? [[field, source[field]] as const] : [];
  });
  register.assign(own, at, Object.freeze(Object.fromEntries(fields)) as StoredRow, undefined);
}
