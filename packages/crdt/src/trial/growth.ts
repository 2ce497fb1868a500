// Measures how much events would add to the encoded size of a state.
import { Reader, Writer } from "../codec.ts";
import { applyDelta, ensureChild, findMap } from "../kernel/apply.ts";
import { DeltaReader, Operations, type Path } from "../kernel/delta-reader.ts";
import type { KernelState } from "../kernel/state.ts";
import { StateWriter } from "../kernel/state-codec.ts";
import { Survey, walk } from "../kernel/state-walk.ts";
import type { MapStore } from "../kernel/store.ts";
import type { Stamp } from "../type.ts";
import { Excerpt } from "./excerpt.ts";

/**
 * Applies consecutive events of a built-in type to a copy of the parts that they name. The original state is never changed.
 *
 * @internal For the other packages of this project.
 */
export class Growth {
  readonly #original: KernelState;
  /** What the events so far have named. */
  readonly #all: Excerpt;
  readonly #weigh: ((part: unknown) => number) | undefined;

  /** @param weigh a second measure, of a state that has only the parts of one event */
  constructor(state: unknown, weigh?: (part: unknown) => number) {
    this.#weigh = weigh;
    this.#original = state as KernelState;
    this.#all = new Excerpt(this.#original, true);
  }

  /** Returns the encoded size of the event's parts before and after it, and their gain in weight. Throws `CrdtError` `MALFORMED`. */
  apply(delta: Uint8Array, at: Stamp): readonly [before: number, after: number, gain: number] {
    const all = this.#all.state;
    const operations = new Operations();
    new DeltaReader(new Reader(delta), at, all.root).read(operations);
    this.#all.take(operations);
    const part = new Excerpt(all, true);
    part.take(operations);
    const isIn = ({ root }: KernelState, path: Path): boolean => findMap(root as MapStore, path) !== undefined;
    const paths = [...new Set(operations.paths)].filter((path) => isIn(this.#original, path) || isIn(all, path));
    const [before, weightBefore] = this.#sizeOf(part.state, paths);
    for (const state of [all, part.state]) applyDelta(state, delta, at);
    const [after, weightAfter] = this.#sizeOf(part.state, paths);
    return [before, after, weightAfter - weightBefore];
  }

  /**
   * A removal must get no credit for what the rest of the state may still need. So the maps at `paths` count even if they are
   * empty, and the table of actors does not count.
   */
  #sizeOf(part: KernelState, paths: readonly Path[]): [bytes: number, weight: number] {
    for (const { keys, kinds } of paths)
      keys.reduce((map, key, level) => ensureChild(map as MapStore, key, kinds[level] as number), part.root);
    const [survey, writer] = [new Survey(), new Writer()];
    walk(part.root, survey);
    const visitor = new StateWriter(writer, part.actors.names, survey, undefined);
    const headBytes = writer.length;
    walk(part.root, visitor);
    return [writer.length - headBytes, this.#weigh?.(part) ?? 0];
  }
}
