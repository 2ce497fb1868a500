// Finds the entries of a map that a local write changes, without reading or comparing the others.
import { type Derivation, derive } from "../derived/derived.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import type { KernelState } from "../kernel/state.ts";
import type { MapStore } from "../kernel/store.ts";
import { readEntry } from "./entry.ts";

interface Entries {
  readonly values: Map<string, unknown>;
  /** The former value of each key that was read again. */
  readonly former: Map<string, unknown>;
}

/** Comparing more lent bytes than these would slow each write down. */
const COMPARED_BYTES_MAX = 65_536;

const derivations = new WeakMap<AnyNestableType, Derivation<MapStore, Entries>>();

function derivationOf(type: AnyNestableType): Derivation<MapStore, Entries> {
  const update = (entries: Entries, { children }: MapStore, keys: Iterable<string>): Entries => {
    const { values, former } = entries;
    for (const key of keys) {
      const value = readEntry(type, key, children.get(key));
      if (!former.has(key)) former.set(key, values.get(key));
      if (value === undefined) values.delete(key);
      else values.set(key, value);
    }
    return entries;
  };
  const build = (map: MapStore): Entries => update({ values: new Map(), former: new Map() }, map, map.children.keys());
  return { build, update, comparedBytesMax: COMPARED_BYTES_MAX };
}

/**
 * Call before a write to a map. The returned function lists the entries that may have changed since.
 *
 * @internal For the other packages of this project.
 */
export function entryChanges(
  type: AnyNestableType,
  state: unknown,
): () => [key: string, before: unknown, after: unknown][] {
  const derivation = derivations.get(type) ?? derivationOf(type);
  derivations.set(type, derivation);
  const read = (): Entries => derive((state as KernelState).root as MapStore, derivation);
  const entries = read();
  const { values, former } = entries;
  former.clear();
  return () => {
    const now = read();
    // A large write has all entries read again.
    const keys = now === entries ? former.keys() : new Set([...values.keys(), ...now.values.keys()]);
    return Array.from(keys, (key) => [key, (former.has(key) ? former : values).get(key), now.values.get(key)]);
  };
}
