// The entries of a version vector with many actors, kept so that copying and comparing cost only as much as has changed.
import type { Actor } from "./actor.ts";

/** In `changes`: the base has an entry that this vector lacks. */
const ABSENT = -1;

/** Entries that copies share. They never change, so whatever is computed from them can be cached. */
export interface VectorBase {
  readonly actors: readonly Actor[];
  readonly seqs: readonly number[];
  readonly index: ReadonlyMap<Actor, number>;
}

const totals = new WeakMap<VectorBase, number>();
/** For two bases, the actors of which the first has more events. */
const leads = new WeakMap<VectorBase, WeakMap<VectorBase, readonly Actor[]>>();

/** A shared base, and the entries that differ from it. */
export class LongVector {
  declare readonly base: VectorBase;
  readonly #changes: Map<Actor, number>;
  declare size: number;

  constructor(base: VectorBase, changes: Map<Actor, number> = new Map(), size: number = base.actors.length) {
    this.base = base;
    this.#changes = changes;
    this.size = size;
  }

  get(actor: Actor): number {
    return Math.max(0, this.#entry(actor));
  }

  #entry(actor: Actor): number {
    return this.#changes.get(actor) ?? entryOf(this.base, actor);
  }

  set(actor: Actor, seq: number): void {
    this.size += Number(seq !== ABSENT) - Number(this.#entry(actor) !== ABSENT);
    this.#changes.set(actor, seq);
  }

  delete(actor: Actor): void {
    this.set(actor, ABSENT);
  }

  clone(): LongVector {
    return new LongVector(this.base, new Map(this.#changes), this.size);
  }

  /** Each use walks the changes, and a new base walks all entries. The square root balances the two costs. */
  get needsNewBase(): boolean {
    return this.#changes.size > 4 * Math.sqrt(this.size);
  }

  /** Each changed actor, with its number of events in the base and here. */
  changes(): [actor: Actor, before: number, after: number][] {
    return Array.from(this.#changes, ([actor, seq]) => [
      actor,
      Math.max(0, entryOf(this.base, actor)),
      Math.max(0, seq),
    ]);
  }

  total(): number {
    const ofBase = totals.get(this.base) ?? this.base.seqs.reduce((sum, seq) => sum + seq, 0);
    totals.set(this.base, ofBase);
    return this.changes().reduce((sum, [, before, after]) => sum + after - before, ofBase);
  }

  /** The actors of which this vector has more events than `other`. */
  aheadOf(other: LongVector): Actor[] {
    const candidates = new Set([...leadOf(this.base, other.base), ...this.#changes.keys(), ...other.#changes.keys()]);
    return [...candidates].filter((actor) => this.get(actor) > other.get(actor));
  }

  *entries(): Generator<[Actor, number], undefined, undefined> {
    const { actors, seqs, index } = this.base;
    for (let at = 0; at < actors.length; at++) {
      const actor = actors[at] as Actor;
      const seq = this.#changes.get(actor) ?? (seqs[at] as number);
      if (seq !== ABSENT) yield [actor, seq];
    }
    for (const [actor, seq] of this.#changes) if (seq !== ABSENT && !index.has(actor)) yield [actor, seq];
    return undefined;
  }
}

function entryOf({ index, seqs }: VectorBase, actor: Actor): number {
  const at = index.get(actor);
  return at === undefined ? ABSENT : (seqs[at] as number);
}

function leadOf(base: VectorBase, other: VectorBase): readonly Actor[] {
  if (base === other) return [];
  const known = leads.get(base) ?? new WeakMap<VectorBase, readonly Actor[]>();
  const lead = known.get(other) ?? base.actors.filter((actor, at) => (base.seqs[at] as number) > entryOf(other, actor));
  leads.set(base, known.set(other, lead));
  return lead;
}
