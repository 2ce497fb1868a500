import { type Actor, soleActor } from "./actor.ts";
import { type Reader, type Writer, malformed } from "./codec.ts";
import { LongVector } from "./long-vector.ts";

/** Highest sequence number of an actor: below 2^31, so that it stays a small integer in every engine. */
export const SEQ_MAX: number = 2 ** 31 - 1;

/** Bytes of the smallest encoded entry: an actor and a one-byte sequence number. */
const ENTRY_BYTES_MIN = 17;

/** With up to this many actors, a linear search is faster than a table. */
const FEW = 8;
/** Copies of a vector with more actors share their entries. */
const LONG = 256;
const NOBODY: Actor[] = [];
const NOTHING: number[] = [];

/** The causal order of two points in history. */
export type CausalOrder = "before" | "after" | "equal" | "concurrent";

/**
 * A version vector: for each actor, how many of its events are known, without gaps (events 1 to n).
 * An absent actor counts as 0.
 *
 * Encoded: uint count, then (actor, uint seq) for each, ordered by actor.
 */
export class VersionVector implements Iterable<[Actor, number]> {
  /** Not changed in place while there are few actors, because copies share it. */
  #actors: Actor[] = NOBODY;
  #seqs: number[] = NOTHING;
  /** The index of each actor, when there are many. */
  #index: Map<Actor, number> | undefined;
  /** Replaces the three fields above when a long vector is first copied or compared. */
  #long: LongVector | undefined;

  constructor(entries?: Iterable<readonly [Actor, number]>) {
    if (entries !== undefined) for (const [actor, seq] of entries) this.set(actor, seq);
  }

  /** Number of actors. */
  get size(): number {
    return this.#long === undefined ? this.#actors.length : this.#long.size;
  }

  /** Returns the number of known events of an actor. */
  get(actor: Actor): number {
    if (this.#long !== undefined) return this.#long.get(actor);
    const at = this.#find(actor);
    return at < 0 ? 0 : (this.#seqs[at] as number);
  }

  /** Sets the entry of `actor`. Events 1 to `seq` count as known from here on. */
  set(actor: Actor, seq: number): void {
    if (this.#long !== undefined) return this.#long.set(actor, seq);
    const at = this.#find(actor);
    if (at >= 0) {
      this.#seqs[at] = seq;
    } else if (this.#actors.length < FEW) {
      // `concat` allocates the exact length; `push` and spread reserve room for sixteen more.
      this.#actors = this.#actors.length === 0 ? soleActor(actor) : this.#actors.concat([actor]);
      this.#seqs = this.#seqs.length === 0 ? [seq] : this.#seqs.concat([seq]);
    } else {
      this.#add(actor, seq);
    }
  }

  #add(actor: Actor, seq: number): void {
    if (this.#index === undefined) {
      this.#actors = [...this.#actors];
      this.#index = new Map(this.#actors.map((name, at) => [name, at]));
    }
    this.#index.set(actor, this.#actors.length);
    this.#actors.push(actor);
    this.#seqs.push(seq);
  }

  #find(actor: Actor): number {
    return this.#index === undefined ? this.#actors.indexOf(actor) : (this.#index.get(actor) ?? -1);
  }

  /**
   * The entries of a long vector as a shared base and changes, for reading; undefined for a short vector.
   *
   * @internal For the other packages of this project.
   */
  shared(): LongVector | undefined {
    if (this.#long?.needsNewBase === true) this.#long = new VersionVector(this).shared() ?? this.#long;
    if (this.#index !== undefined && this.#actors.length > LONG) {
      this.#long = new LongVector({ actors: this.#actors, seqs: this.#seqs, index: this.#index });
      [this.#actors, this.#seqs, this.#index] = [NOBODY, NOTHING, undefined];
    }
    return this.#long;
  }

  /**
   * The actors of a vector for which `shared` returns undefined.
   *
   * @internal For the other packages of this project.
   */
  unshared(): readonly Actor[] {
    return this.#actors;
  }

  /**
   * The actors of which this vector has more events than `other`.
   *
   * @internal For the other packages of this project.
   */
  aheadOf(other: VersionVector): Actor[] {
    const ours = this.shared();
    const theirs = ours && other.shared();
    if (ours !== undefined && theirs !== undefined) return ours.aheadOf(theirs);
    const ahead: Actor[] = [];
    for (const [actor, seq] of this) if (seq > other.get(actor)) ahead.push(actor);
    return ahead;
  }

  /**
   * Returns a copy in which these entries are replaced. A 0 removes its entry.
   *
   * @internal For the other packages of this project.
   */
  with(entries: ReadonlyMap<Actor, number>): VersionVector {
    const copy = new VersionVector();
    copy.#long = this.shared()?.clone();
    if (copy.#long === undefined) for (const [actor, seq] of this) if (!entries.has(actor)) copy.set(actor, seq);
    for (const [actor, seq] of entries) {
      if (seq > 0) copy.set(actor, seq);
      else copy.#long?.delete(actor);
    }
    return copy;
  }

  /** Returns whether an event is known. */
  covers(actor: Actor, seq: number): boolean {
    return this.get(actor) >= seq;
  }

  /** Whether everything that `other` knows is known here. */
  includes(other: VersionVector): boolean {
    if (other.#long !== undefined || other.#actors.length > LONG) {
      if (this.size > LONG) return other.aheadOf(this).length === 0;
      for (const [actor, seq] of other) if (this.get(actor) < seq) return false;
      return true;
    }
    for (let at = 0; at < other.#actors.length; at++) {
      if (this.get(other.#actors[at] as Actor) < (other.#seqs[at] as number)) return false;
    }
    return true;
  }

  /** Returns the order of this vector relative to `other`. "before" means that `other` covers this one and more. */
  compare(other: VersionVector): CausalOrder {
    const includes = this.includes(other);
    if (other.includes(this)) return includes ? "equal" : "before";
    return includes ? "after" : "concurrent";
  }

  /** Returns whether both vectors have the same entries. */
  equals(other: VersionVector): boolean {
    return this.includes(other) && other.includes(this);
  }

  /** Takes the higher entry of each actor. */
  merge(other: VersionVector): void {
    if (other.size > LONG) for (const actor of other.aheadOf(this)) this.set(actor, other.get(actor));
    else for (const [actor, seq] of other) if (this.get(actor) < seq) this.set(actor, seq);
  }

  /** Returns a copy. */
  clone(): VersionVector {
    const copy = new VersionVector();
    copy.#long = this.shared()?.clone();
    copy.#actors = this.#index === undefined ? this.#actors : [...this.#actors];
    copy.#seqs = this.#seqs.length === 0 ? NOTHING : [...this.#seqs];
    if (this.#index !== undefined) copy.#index = new Map(this.#index);
    return copy;
  }

  /** The sum of all entries: how many events are known. */
  total(): number {
    if (this.#long !== undefined) return this.#long.total();
    let sum = 0;
    for (const seq of this.#seqs) sum += seq;
    return sum;
  }

  *[Symbol.iterator](): Generator<[Actor, number], undefined, undefined> {
    let at = 0;
    for (; at < this.#actors.length; at++) yield [this.#actors[at] as Actor, this.#seqs[at] as number];
    // The loop's body may have made the vector share its entries. They keep their order.
    if (this.#long !== undefined) for (const entry of this.#long.entries()) if (--at < 0) yield entry;
    return undefined;
  }

  /** Returns the entries by actor. */
  toJSON(): Record<string, number> {
    if (this.#long !== undefined || this.#actors.length > 1)
      return Object.fromEntries([...this].sort(([a], [b]) => (a < b ? -1 : 1)));
    // A list of groups calls this for each, and most have one writer.
    const json: Record<string, number> = {};
    for (const actor of this.#actors) json[actor] = this.#seqs[0] as number;
    return json;
  }

  /**
   * The actors of which an event is known, in order.
   *
   * @internal For the other packages of this project.
   */
  sortedActors(): readonly Actor[] {
    if (this.#long !== undefined) {
      const actors: Actor[] = [];
      for (const [actor, seq] of this.#long.entries()) if (seq !== 0) actors.push(actor);
      return actors.sort();
    }
    // Most vectors that are written very often have one entry.
    if (this.#actors.length < 2 && this.#seqs[0] !== 0) return this.#actors;
    return this.#actors.filter((_, at) => this.#seqs[at] !== 0).sort();
  }

  /** Writes the vector. */
  encode(writer: Writer): void {
    const actors = this.sortedActors();
    writer.uint(actors.length);
    for (const actor of actors) {
      writer.actor(actor);
      writer.uint(this.get(actor));
    }
  }

  /** Reads a vector. Throws `MALFORMED` for entries out of order or out of range. */
  static decode(reader: Reader): VersionVector {
    const count = reader.count(ENTRY_BYTES_MIN);
    const vector = new VersionVector();
    let last = "";
    for (let index = 0; index < count; index++) {
      const actor = reader.actor();
      if (actor <= last) throw malformed("a version vector is out of order");
      last = actor;
      const seq = reader.uintMax(SEQ_MAX, "a sequence number");
      if (seq === 0) throw malformed("a version vector has an empty entry");
      vector.set(actor, seq);
    }
    return vector;
  }
}

/** Reads the sequence number of an event. Throws `MALFORMED`. */
export function readSeq(reader: Reader): number {
  const seq = reader.uintMax(SEQ_MAX, "a sequence number");
  if (seq === 0) throw malformed("sequence numbers begin at 1");
  return seq;
}
