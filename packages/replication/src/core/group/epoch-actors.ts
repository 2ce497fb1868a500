import type { Actor } from "@coppice/crdt";

/** An epoch that has dropped out gets another actor, which is always safe. */
const EPOCHS_MAX = 256;

interface ActorSource {
  /** The actor of this process; with `fresh`, one that was never used. */
  actor(fresh: boolean): Actor;
}

/**
 * The actor under which this process writes in each epoch. A restored state holds events of earlier epochs, and a replica may
 * write before that state has arrived. With the same actor in both epochs, two events would have one id.
 */
export class EpochActors {
  readonly #source: ActorSource;
  #first: Actor;
  readonly #later = new Map<number, Actor>();

  constructor(source: ActorSource) {
    this.#source = source;
    this.#first = source.actor(false);
  }

  of(epoch: number = 1): Actor {
    if (epoch === 1) return this.#first;
    let actor = this.#later.get(epoch);
    if (actor === undefined) {
      if (this.#later.size >= EPOCHS_MAX) this.#later.clear();
      this.#later.set(epoch, (actor = this.#source.actor(true)));
    }
    return actor;
  }

  /** Takes other actors for all epochs. */
  renew(): void {
    this.#first = this.#source.actor(true);
    this.#later.clear();
  }
}
