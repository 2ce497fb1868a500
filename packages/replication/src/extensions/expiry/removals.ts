// Finds the keys of one group from whose values a part was removed. Only events show that; the state keeps nothing of it.
import { type VersionVector, addShrunkKeys, mayHaveParts } from "@coppice/crdt";
import { type KeptRun, lastOf, unpack } from "../../core/events/kept-run.ts";
import { eventsOf } from "../../core/events/run-parts.ts";
import type { GroupEngine } from "../../core/group/engine.ts";

/** The removals since the latest mark. */
export class Removals {
  readonly keys: Set<string> = new Set();
  /** Some events have come only as part of a state, so any key may have been refreshed. */
  isIncomplete = false;
  readonly #hadParts: boolean;
  #read: VersionVector;

  /** @param hadParts false if no value had parts up to that mark */
  constructor(marked: VersionVector, hadParts: boolean) {
    this.#read = marked;
    this.#hadParts = hadParts;
  }

  hasRead(vector: VersionVector): boolean {
    return this.#read.includes(vector);
  }

  /** Reads a run that the engine no longer keeps. Otherwise every burst of writes would begin all lifetimes again. */
  readDropped(kept: KeptRun): void {
    const last = lastOf(kept);
    if (this.#read.covers(last.actor, last.seq)) return;
    for (const event of eventsOf(unpack(kept))) {
      const { actor, seq, delta } = event;
      // The events behind a gap stay unread, so that `read` finds the gap.
      if (seq !== this.#read.get(actor) + 1) continue;
      addShrunkKeys(delta, event, this.keys);
      this.#read.set(actor, seq);
    }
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
  }
}
