// Measures how much events would add to the encoded size of a state.
import { Reader } from "../codec.ts";
import { DeltaReader, Operations } from "../kernel/delta-reader.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { SHAPE_MAP } from "../kernel/kinds.ts";
import { KernelState } from "../kernel/state.ts";
import type { MapStore } from "../kernel/store.ts";
import type { Stamp } from "../type.ts";
import { type ActorMapping, copyChain, copyContent } from "../kernel/store-copy.ts";

/**
 * Applies consecutive events to a copy of the top-level keys that they name. The original state is never changed.
 *
 * @internal For the other packages of this project.
 */
export class Growth {
  readonly #type: AnyNestableType;
  readonly #original: KernelState;
  readonly #copy: KernelState;
  readonly #copied = new Set<string>();
  readonly #weigh: ((part: unknown) => number) | undefined;

  /** @param weigh a second measure, of a state that has only an event's keys */
  constructor(type: AnyNestableType, state: unknown, weigh?: (part: unknown) => number) {
    this.#weigh = weigh;
    this.#type = type;
    this.#original = state as KernelState;
    this.#copy = new KernelState(type.nesting.kind);
  }

  /** Returns the encoded size of the event's keys before and after it, and their gain in weight. Throws `CrdtError` `MALFORMED`. */
  apply(delta: Uint8Array, at: Stamp): readonly [before: number, after: number, gain: number] {
    const { root } = this.#copy;
    const operations = new Operations();
    new DeltaReader(new Reader(delta), at, root).read(operations);
    const keyAt = (_: unknown, index: number): string =>
      root.shape === SHAPE_MAP ? (operations.paths[index]?.keys[0] ?? operations.keys[index] ?? "") : "";
    const keys = [...new Set(Array.from({ length: operations.length }, keyAt))];
    const uncopied = keys.filter((key) => !this.#copied.has(key));
    for (const key of uncopied) this.#copied.add(key);
    copyKeys(this.#original, this.#copy, uncopied);
    const [before, weightBefore] = this.#sizeOf(keys);
    this.#type.apply(this.#copy, delta, at);
    const [after, weightAfter] = this.#sizeOf(keys);
    return [before, after, weightAfter - weightBefore];
  }

  #sizeOf(keys: readonly string[]): [bytes: number, weight: number] {
    const part = new KernelState(this.#copy.root.kind);
    copyKeys(this.#copy, part, keys);
    return [this.#type.encode(part).length, this.#weigh?.(part) ?? 0];
  }
}

/** For a state that is not a map, any key stands for the whole. */
function copyKeys(from: KernelState, to: KernelState, keys: readonly string[]): void {
  const mapping: ActorMapping = (actor) => to.actors.intern(from.actors.name(actor));
  const map = to.root as MapStore;
  for (const key of keys) {
    if (from.root.shape !== SHAPE_MAP) return copyContent(from.root, to.root, mapping);
    const first = from.root.children.get(key);
    if (first !== undefined) map.put(key, copyChain(first, map, mapping));
  }
}
