/**
 * A *twin* stands in for a large map of a state in one trial after the other. It keeps what their reads have derived, such as a
 * value or the order of a list, so a trial reads only the keys that differ from the last one. No reader of the state can reach it.
 */
import { type Derivation, derive, markChanged } from "../derived/derived.ts";
import type { KernelState } from "../kernel/state.ts";
import { MapStore } from "../kernel/store.ts";

/** A map with up to so many keys is read again in each trial, which spares the memory of a twin. */
const SMALL_SIZE_MAX = 16;

/** A twin may hold remains of refused events. It is given up once it has shown so many bytes of events for each key of its map. */
const BYTES_PER_KEY = 256;

interface Twin {
  map: MapStore | undefined;
  shownBytes: number;
}

/** The twins of one check. */
export class Twins {
  readonly #turns = new WeakMap<KernelState, number>();
  #turn = 0;
  readonly #derivation: Derivation<MapStore, Twin> = {
    build: () => ({ map: undefined, shownBytes: 0 }),
    update(twin, _source, changed) {
      if (twin.map !== undefined) for (const key of changed) markChanged(twin.map, key);
      return twin;
    },
  };

  /** Call before a private state is shown. The result changes whenever the twins may have shown another one in between. */
  turnOf(state: KernelState): number {
    if (this.#turns.get(state) !== this.#turn) this.#turns.set(state, ++this.#turn);
    return this.#turn;
  }

  /** The caller gives the result its children, and marks the keys in which the former and the new ones differ from `source`. */
  standIn(source: MapStore): MapStore {
    const create = (): MapStore => new MapStore(source.kind, undefined, source.key);
    return source.size > SMALL_SIZE_MAX ? (derive(source, this.#derivation).map ??= create()) : create();
  }

  /** Counts an event that the stand-in of a map shows. Its trial can go on with a twin that was given up. */
  count(source: MapStore, bytes: number): void {
    if (source.size <= SMALL_SIZE_MAX) return;
    const twin = derive(source, this.#derivation);
    twin.shownBytes += bytes;
    if (twin.shownBytes > BYTES_PER_KEY * source.size) Object.assign(twin, { map: undefined, shownBytes: 0 });
  }
}
