// Finds the keys of one group from whose values a part was removed. Only events show that; the state keeps nothing of it.
import { type VersionVector, addShrunkKeys, mayHaveParts } from "@coppice/crdt";
import { eventsOf } from "../../core/events/run-parts.ts";
import type { GroupEngine } from "../../core/group/engine.ts";

/** Well below the bytes of recent events that an engine keeps. */
const UNREAD_BYTES_MAX = 4096;

/** The removals since the latest mark. */
export class Removals {
  readonly keys: Set<string> = new Set();
  /** Some events have come only as part of a state, so any key may have been refreshed. */
  isIncomplete = false;
  readonly #hadParts: boolean;
  #read: VersionVector;
  #readBytes = 0;

  /** @param hadParts false if no value had parts up to that mark */
  constructor(marked: VersionVector, hadParts: boolean) {
    this.#read = marked;
    this.#hadParts = hadParts;
  }

  hasRead(vector: VersionVector): boolean {
    return this.#read.includes(vector);
  }

  /** Whether the engine may soon drop events that were not read. */
  isFarBehind(engine: GroupEngine): boolean {
    return Math.abs(engine.appliedBytes - this.#readBytes) > UNREAD_BYTES_MAX;
  }

  read(engine: GroupEngine): void {
    if (this.hasRead(engine.vector)) return;
    const runs = engine.runsSince(this.#read);
    if (runs === undefined) this.isIncomplete ||= this.#hadParts || mayHaveParts(engine.type, engine.state);
    for (const run of runs ?? engine.recent.filter(({ actor, seq }) => !this.#read.covers(actor, seq))) {
      for (const event of eventsOf(run)) {
        const { actor, seq, delta } = event;
        if (!this.#read.covers(actor, seq) && engine.vector.covers(actor, seq)) addShrunkKeys(delta, event, this.keys);
      }
    }
    this.#read = engine.vector.clone();
    this.#readBytes = engine.appliedBytes;
  }
}
