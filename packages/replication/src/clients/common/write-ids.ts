/**
 * The id of a client's write is its node and its number: the number of its actor plus its sequence number. A rebased copy gets an
 * actor under which it has the same number. So a version vector tells which writes it holds, however often they were rebased.
 */
import { type Actor, type Dot, SEQ_MAX, type VersionVector, actorNode } from "@coppice/crdt";
import type { Run } from "../../core/events/run.ts";
import { NUMBERS, actorNumber } from "./actor-numbering.ts";

const LATER_MAX = 2 ** 16;

export function isSame(one: Dot, other: Dot | undefined): boolean {
  return one.seq === other?.seq && one.actor === other.actor;
}

export function writeNumber({ actor, seq }: Dot): number {
  return (actorNumber(actor) + seq) % NUMBERS;
}

/** The sequence number that a write has under an actor. It is out of range if the actor is unrelated. */
export function seqUnder(actor: Actor, event: Dot): number {
  if (actor === event.actor) return event.seq;
  return actorNode(actor) === actorNode(event.actor) ? event.seq + distance(actor, event.actor) : -Infinity;
}

/** Numbers wrap around, so the result lies within half of their range. */
function distance(from: Actor, to: Actor): number {
  return ((actorNumber(to) - actorNumber(from) + 1.5 * NUMBERS) % NUMBERS) - NUMBERS / 2;
}

/** For the entries that long vectors share: the actors that begin with each prefix. */
const sharedActors = new WeakMap<object, Map<string, readonly Actor[]>>();

/** The actors of a vector that begin with a prefix. */
export function actorsWith(vector: VersionVector, prefix: string): Actor[] {
  const long = vector.shared();
  const matches = (actor: Actor): boolean => actor.startsWith(prefix);
  if (long === undefined) return vector.unshared().filter(matches);
  // Each write of a client causes a search, so the shared entries are searched only once.
  const found = sharedActors.get(long.base) ?? new Map<string, readonly Actor[]>();
  const shared = found.get(prefix) ?? long.base.actors.filter(matches);
  sharedActors.set(long.base, found.set(prefix, shared));
  const changed = long.changes().map(([actor]) => actor);
  return [...shared, ...changed.filter(matches)].filter((actor) => vector.get(actor) > 0);
}

/** Finds writes in a vector that gets no further actors meanwhile. */
export class HeldWrites {
  readonly #vector: VersionVector;
  /** For each actor, the others that may hold its writes. */
  readonly #related = new Map<Actor, Actor[]>();

  constructor(vector: VersionVector) {
    this.#vector = vector;
  }

  /** The event that holds a write: the given one, or else a copy of it or its original. */
  find(event: Dot): Dot | undefined {
    return this.#vector.covers(event.actor, event.seq) ? event : this.findOther(event.actor, event.seq, event.seq);
  }

  /**
   * An event of another actor that holds a write from `first` on. `ours` may be from a backup of the device, which wrote on.
   * Without a limit, an unrelated actor would match too often.
   */
  findLater(actor: Actor, first: number, ours: VersionVector): Dot | undefined {
    return this.findOther(actor, first, ours.get(actor) + LATER_MAX);
  }

  /** An event of another actor that holds one of the writes from `first` to `last`. */
  findOther(actor: Actor, first: number, last: number): Dot | undefined {
    const related =
      this.#related.get(actor) ??
      actorsWith(this.#vector, actorNode(actor)).filter(
        (other) => other !== actor && Math.abs(distance(other, actor)) < SEQ_MAX,
      );
    this.#related.set(actor, related);
    for (const other of related) {
      const shift = distance(other, actor);
      const seq = Math.max(1, first + shift);
      if (seq <= Math.min(last + shift, this.#vector.get(other))) return { actor: other, seq };
    }
    return undefined;
  }
}

export function holdsWrite(vector: VersionVector, event: Dot): boolean {
  return new HeldWrites(vector).find(event) !== undefined;
}

/** Whether consecutive events of an actor include the write with this number. */
export function hasNumber(
  { actor, firstSeq, lastSeq }: Pick<Run, "actor" | "firstSeq" | "lastSeq">,
  number: number,
): boolean {
  const seq = (number - actorNumber(actor) + NUMBERS) % NUMBERS;
  return firstSeq <= seq && seq <= lastSeq;
}

export function holdsNumber(vector: Iterable<readonly [Actor, number]>, number: number): boolean {
  return [...vector].some(([actor, lastSeq]) => hasNumber({ actor, firstSeq: 1, lastSeq }, number));
}

/** Whether `theirs` has copies in place of events of `ours`. A join of both would count these writes twice. */
export function hasCopies(theirs: VersionVector, ours: VersionVector): boolean {
  const held = new HeldWrites(theirs);
  return ours.aheadOf(theirs).some((actor) => held.findLater(actor, theirs.get(actor) + 1, ours));
}
