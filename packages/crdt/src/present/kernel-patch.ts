// Finds out whether events of a kernel type show removed content, and makes the patch that replaces them; see `scope.ts`.
import { Reader, Writer } from "../codec.ts";
import { findMap } from "../kernel/apply.ts";
import { DeltaReader, type Details, Operations, PLAIN, type Path, WRITE } from "../kernel/delta-reader.ts";
import { OP_DELETE } from "../kernel/delta.ts";
import { SHAPE_LOG, SHAPE_MAP, SHAPE_REGISTER } from "../kernel/kinds.ts";
import { liveDots } from "../kernel/register.ts";
import { type Scope, VERSION_PATCH, bucketOf, writeScope } from "../kernel/scope.ts";
import { encodeState } from "../kernel/state-codec.ts";
import type { KernelState } from "../kernel/state.ts";
import { type MapStore, type Store, inChain } from "../kernel/store.ts";
import { UNDONE } from "../kernel/recorder.ts";
import type { WrittenEvent } from "../rebase/rebaser.ts";
import type { VersionVector } from "../vector.ts";
import { WithoutRemains } from "./remains.ts";

/** A bucket holds from this many keys to twice as many, on average. More would lengthen a patch, and fewer tell more of a removed key. */
const BUCKET_KEYS = 4;
const MASK_MAX = 2 ** 24 - 1;

/** The keys that events have touched. `undefined` stands for a removal, which can touch all that is below it. */
type Touched = Map<string, Touched | undefined>;

function operationsOf({ root }: KernelState, event: WrittenEvent, operations: Operations): Operations {
  operations.clear();
  new DeltaReader(new Reader(event.delta), event, root).read(operations);
  return operations;
}

/** Whether an operation of a map removes or names anything. A `clear` that has observed nothing is how a no-op is written. */
function isRemoval({ code, seqs, cancels }: Details): boolean {
  return code === OP_DELETE || seqs.length + cancels.length > 0;
}

/** Whether applied events remove something, or write a value that is no longer there. */
export function showsRemoved(state: KernelState, events: Iterable<WrittenEvent>): boolean {
  const { root, actors } = state;
  const [operations, written] = [new Operations(), new Set<Store>()];
  for (const event of events) {
    const { length, paths, keys, kinds, values, details } = operationsOf(state, event, operations);
    written.clear();
    for (let index = 0; index < length; index++) {
      const [kind, detail, value] = [kinds[index] as number, details[index] ?? PLAIN, values[index]];
      const map = root.shape === SHAPE_MAP ? findMap(root, paths[index] as Path) : undefined;
      const store = kind < 0 ? root : inChain(map?.children.get(keys[index] as string), kind);
      if (store === undefined || (store.shape === SHAPE_MAP && isRemoval(detail))) return true;
      if (store.shape === SHAPE_LOG && typeof value === "string" && value.startsWith(UNDONE)) return true;
      if (store.shape !== SHAPE_REGISTER || detail.code !== WRITE) continue;
      const isLive = liveDots(store).some(({ actor, seq }) => seq === event.seq && actors.name(actor) === event.actor);
      // An event may overwrite its own value.
      if (!isLive || written.has(store)) return true;
      written.add(store);
    }
  }
  return false;
}

function touchedBy(state: KernelState, events: Iterable<WrittenEvent>): Touched | undefined {
  // The root is kept under a key, so that it can be removed like any other map.
  const [above, operations] = [new Map([["", new Map()]]) as Touched, new Operations()];
  for (const event of state.root.shape === SHAPE_MAP ? events : []) {
    const { length, paths, keys, kinds, details } = operationsOf(state, event, operations);
    for (let index = 0; index < length; index++) {
      const [isWrite, detail] = [(kinds[index] as number) >= 0, details[index] ?? PLAIN];
      const path = ["", ...(paths[index] as Path).keys];
      if (isWrite || detail.code === OP_DELETE) path.push(keys[index] as string);
      if (isWrite || isRemoval(detail)) touch(above, path, isWrite);
    }
  }
  return above.get("");
}

function touch(tree: Touched, path: readonly string[], isWrite: boolean): void {
  let at: Touched | undefined = tree;
  for (const [depth, key] of path.entries()) {
    if (!isWrite && depth === path.length - 1) at?.set(key, undefined);
    else if (at?.has(key) === false) at.set(key, new Map());
    at = at?.get(key);
  }
}

/** The scope of the stores under one key. Maps of several kinds share it. */
function scopeOf(chains: readonly (Store | undefined)[], touched: Touched, present: WithoutRemains): Scope {
  const maps: MapStore[] = [];
  for (let store of chains)
    for (; store !== undefined; store = store.sibling) if (store.shape === SHAPE_MAP) maps.push(store);
  const size = maps.reduce((sum, { children }) => sum + children.size, 0);
  const mask = Math.min(2 ** Math.floor(Math.log2(Math.max(1, size / BUCKET_KEYS))) - 1, MASK_MAX);
  const [keys, buckets] = [new Map<string, Scope | undefined>(), new Set<number>()];
  for (const [key, below] of touched) {
    const under = maps.map(({ children }) => children.get(key));
    if (under.some((first) => present.shows(first))) keys.set(key, below && scopeOf(under, below, present));
    else buckets.add(bucketOf(key, mask));
  }
  for (const { children } of buckets.size === 0 ? [] : maps)
    children.forEach((first, key) => {
      if (buckets.has(bucketOf(key, mask)) && !keys.has(key) && present.shows(first))
        keys.set(key, scopeOf([], new Map(), present));
    });
  return { keys, buckets, mask };
}

/** A patch for a replica at `known`, which lacks exactly these events. */
export function kernelPatch(state: KernelState, events: Iterable<WrittenEvent>, known: VersionVector): Uint8Array {
  const [touched, present] = [touchedBy(state, events), new WithoutRemains(state, known)];
  const scope = touched && scopeOf([state.root], touched, present);
  const writer = new Writer();
  writer.byte(VERSION_PATCH);
  writeScope(writer, scope);
  writer.raw(encodeState(present.copy(scope), known));
  return writer.take();
}
