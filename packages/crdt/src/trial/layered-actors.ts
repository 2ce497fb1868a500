import type { Actor } from "../actor.ts";
import { ActorTable, NO_ACTOR } from "../kernel/store.ts";

/** Works as a copy of a table of actors, without copying it. What the base interns later is not part of it. */
export class LayeredActors extends ActorTable {
  readonly #base: ActorTable;
  readonly #count: number;
  readonly #added = new ActorTable();

  constructor(base: ActorTable) {
    super();
    this.#base = base;
    this.#count = base.names.length;
  }

  override get names(): readonly Actor[] {
    return this.#base.names.slice(0, this.#count).concat(this.#added.names);
  }

  override indexOf(actor: Actor): number {
    const index = this.#base.indexOf(actor);
    if (index !== NO_ACTOR && index < this.#count) return index;
    const added = this.#added.indexOf(actor);
    return added === NO_ACTOR ? NO_ACTOR : this.#count + added;
  }

  override intern(actor: Actor): number {
    const index = this.indexOf(actor);
    return index === NO_ACTOR ? this.#count + this.#added.intern(actor) : index;
  }

  override name(index: number): Actor {
    return index < this.#count ? this.#base.name(index) : this.#added.name(index - this.#count);
  }
}
