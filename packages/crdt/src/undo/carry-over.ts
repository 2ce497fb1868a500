// Moves recorded changes into the state that a rebase has made. That state numbers its actors differently, and may lack events.
import type { Actor } from "../actor.ts";
import { Cursor } from "../kernel/cursor.ts";
import { KIND_BODY, KIND_TREE, isSigned } from "../kernel/kinds.ts";
import { formerActors } from "../kernel/own-operations.ts";
import type { KernelState } from "../kernel/state.ts";
import type { RegisterDot } from "../kernel/store.ts";
import { ADDED, TAKEN } from "../types/bounded-rights.ts";
import type { Change, Removal } from "./changes.ts";

export interface Written {
  readonly actor: Actor;
  readonly seq: number;
}

interface Rebased {
  readonly state: unknown;
  /** Returns the event that holds a write now, if that write counts. */
  find(event: Written): Written | undefined;
}

/**
 * What has taken the place of a state.
 *
 * @internal For the other packages of this project.
 */
export type Successor = Rebased | "unrelated";

export class CarryOver {
  readonly state: KernelState;
  readonly #former: KernelState;
  readonly #rebased: Rebased;
  readonly #own: Set<Actor>;
  readonly #isRecorded: (event: Written) => boolean;

  /** @param isRecorded whether the history has recorded an event, and so knows the keys that it has changed */
  constructor(former: KernelState, rebased: Rebased, isRecorded: (event: Written) => boolean) {
    this.#isRecorded = isRecorded;
    this.state = rebased.state as KernelState;
    this.#former = former;
    this.#rebased = rebased;
    this.#own = formerActors.get(this.state) ?? new Set(formerActors.get(former));
    formerActors.set(this.state, this.#own);
  }

  /** The event that holds an own write now. Its actor counts as an own one from then on. */
  own(event: Written): Written | undefined {
    const found = this.#rebased.find(event);
    if (found !== undefined) this.#own.add(found.actor);
    return found;
  }

  /** Rewrites a change in place, and returns its event. Returns undefined if it can no longer be undone. */
  change(change: Change, origin: Written): Written | undefined {
    const event = this.own(origin);
    if (event === undefined || (event.actor !== origin.actor && hasIds(change.at))) return undefined;
    const fields = this.#fieldsOf(change, origin);
    if (fields !== undefined) Object.assign(change, fields, { at: this.#cursor(change.at) });
    return fields && event;
  }

  #fieldsOf(change: Change, origin: Written): object | undefined {
    switch (change.what) {
      case "register": {
        const [before, after] = [this.#dots(change.before), this.#dots(change.after)];
        return before && after && { before, after };
      }
      case "increment": {
        // Only their own actor can lower the sums of a grow-only counter, or spend its rights in a bounded one.
        const { at, wasAlive, actor = origin.actor, seq } = change;
        const isBound = !isSigned(at.kind) && (wasAlive || !at.parent || at.key === ADDED || at.key === TAKEN);
        const event = isBound ? undefined : this.own({ actor, seq });
        return event && { actor: event.actor, seq: event.seq };
      }
      case "counter removed":
      case "entry removed": {
        const sources = this.#sources(change);
        return sources && { sources, ownRow: undefined };
      }
      // Only its own actor can hide an entry, and a grant does not show which events it has counted.
      case "appended":
      case "grant removed":
        return undefined;
      case "repeated":
        return {};
    }
  }

  /** Undefined if the removed value may include an omitted write. */
  #sources({ sources = [] }: Removal): Removal["sources"] | undefined {
    const found: Written[] = [];
    for (const source of sources) {
      const { actor, seq: last, first = last } = source;
      for (let seq = last; seq >= first; seq--) {
        const event = this.#rebased.find({ actor, seq });
        if (event === undefined && (seq === last || !this.#isRecorded({ actor, seq }))) return undefined;
        // No event is missing before one that has kept its actor.
        const isKept = event?.actor === actor;
        if (event !== undefined) found.push(isKept ? { ...source, seq } : event);
        if (isKept) break;
      }
    }
    return found;
  }

  #dots(dots: readonly RegisterDot[]): RegisterDot[] | undefined {
    const found = dots.flatMap(({ actor, seq, time, value }) => {
      const event = this.#rebased.find({ actor: this.#former.actors.name(actor), seq });
      return event === undefined ? [] : { actor: this.state.actors.intern(event.actor), seq: event.seq, time, value };
    });
    return found.length === dots.length ? found : undefined;
  }

  #cursor({ parent, key, kind }: Cursor): Cursor {
    return new Cursor(this.state, undefined, kind, parent && this.#cursor(parent), key);
  }
}

/** Whether a place is in a list, a tree or a capped counter. Their ids name an event, so a copy of that event has other ones. */
function hasIds(at: Cursor | undefined): boolean {
  return at !== undefined && (at.kind === KIND_BODY || at.kind === KIND_TREE || hasIds(at.parent));
}
