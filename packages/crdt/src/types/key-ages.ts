// Tells the keys of a map that were written since a version from those that were not.
import { applyDelta } from "../kernel/apply.ts";
import { SHAPE_COUNTER, SHAPE_LOG, SHAPE_MAP, SHAPE_REGISTER } from "../kernel/kinds.ts";
import { liveDots } from "../kernel/register.ts";
import type { KernelState } from "../kernel/state.ts";
import { type MapStore, type Store, isAlive, isChainAlive, isLiveRow } from "../kernel/store.ts";
import type { AnyCrdtType } from "../type.ts";
import type { VersionVector } from "../vector.ts";
import { MAPS } from "./changed-keys.ts";
import { STAMP, readStamp } from "./schema-stamp.ts";

/** @internal For the other packages of this project. */
export interface KeyAges {
  /** The keys, removed ones possibly among them. The map may change during the iteration. */
  keys(): Iterable<string>;
  /** Whether a key exists, and the version has every write that makes up its value. */
  isOld(key: string): boolean;
  isEmpty(): boolean;
}

/**
 * Undefined for a type that is not a built-in map.
 *
 * @internal For the other packages of this project.
 */
export function keyAges(type: AnyCrdtType, state: unknown, version: VersionVector): KeyAges | undefined {
  if (Reflect.get(type, "apply") !== applyDelta || !MAPS.includes(type.name)) return undefined;
  const { actors, root } = state as KernelState;
  const map = root as MapStore;
  const isOldDot = ({ actor, seq }: { actor: number; seq: number }): boolean => version.covers(actors.name(actor), seq);
  const isOldStore = (store: Store): boolean => {
    switch (store.shape) {
      case SHAPE_REGISTER:
        return liveDots(store).every(isOldDot);
      case SHAPE_COUNTER:
        return store.rows.every((row) => !isLiveRow(row) || isOldDot({ actor: row.actor, seq: row.last }));
      case SHAPE_LOG:
        return store.entries.every(isOldDot);
      case SHAPE_MAP:
        for (const child of store.children.values()) if (!isOldChain(child)) return false;
        return true;
    }
  };
  const isOldChain = (first: Store | undefined): boolean =>
    first === undefined || (isOldStore(first) && isOldChain(first.sibling));
  const isStamp = (key: string): boolean => key === STAMP && type.name === "rowmap" && readStamp(map).version > 0;
  return {
    keys: () => map.children.keys(),
    isOld(key) {
      const first = map.children.get(key);
      return isChainAlive(first) && isOldChain(first) && !isStamp(key);
    },
    isEmpty: () => !isAlive(map),
  };
}
