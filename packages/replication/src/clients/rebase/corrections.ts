// Finds the refused writes that their user has corrected: later writes that count have assigned everything that they had assigned.
import { type AnyCrdtType, rebaserOf } from "@coppice/crdt";
import { type RunEvent, eventsOf } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import type { Rebase } from "./rebase.ts";

/** Each confirmed write is compared with the open rounds of its group, so only the newest are followed. */
const ROUNDS_MAX = 1000;

interface Round {
  /** The time of the last refused write to each place that is not corrected yet. */
  readonly places: Map<string, number>;
  readonly done: () => void;
}

export class Corrections {
  readonly #type: AnyCrdtType;
  /** By serial. */
  readonly rounds: Map<number, Round> = new Map();

  constructor(type: AnyCrdtType) {
    this.#type = type;
  }

  /** Calls `done` once all writes that a rebase has set aside are corrected. A further increment or append corrects nothing. */
  follow(serial: number, { aside, lacksEarlier }: Rebase, done: () => void): void {
    const places = new Map<string, number>();
    for (const { event, note } of aside) {
      const written = this.#placesOf(event);
      if (note.reason === undefined || note.isForeign || written.length === 0) return;
      for (const [path, adds] of written) {
        if (adds) return;
        places.set(JSON.stringify(path), event.time);
      }
    }
    if (!lacksEarlier && places.size > 0) this.rounds.set(serial, { places, done });
    const [oldest = 0] = this.rounds.keys();
    if (this.rounds.size > ROUNDS_MAX) this.rounds.delete(oldest);
  }

  #placesOf(event: RunEvent): readonly (readonly [path: readonly string[], adds?: boolean])[] {
    return rebaserOf(this.#type)?.placesOf?.(event.delta, event) ?? [];
  }

  confirmed(run: Run): void {
    for (const event of this.rounds.size > 0 ? eventsOf(run) : [])
      for (const [path, adds] of this.#placesOf(event)) {
        const place = JSON.stringify(path);
        for (const [serial, { places, done }] of adds ? [] : this.rounds) {
          if ((places.get(place) ?? Infinity) <= event.time) places.delete(place);
          if (places.size === 0 && this.rounds.delete(serial)) done();
        }
      }
  }
}
