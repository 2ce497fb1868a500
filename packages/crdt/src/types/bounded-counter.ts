import { type Actor, parseActor } from "../actor.ts";
import { CrdtError } from "../error.ts";
import { addToCounter, checkInteger, findRow } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_GCOUNTER, KIND_MAP } from "../kernel/kinds.ts";
import type { KernelState } from "../kernel/state.ts";
import type { CounterStore, MapStore } from "../kernel/store.ts";
import { incrementRewriter } from "../rebase/increments.ts";
import { isRepetition } from "../rebase/overwrites.ts";
import { takeRights } from "../rebase/rights.ts";
import type { CrdtType } from "../type.ts";
import { ADDED, HANDED, RECLAIMED, TAKEN, holdersIn, readBounded, rightsIn } from "./bounded-rights.ts";
import { kernelType } from "./on-kernel.ts";

/** Reads a bounded counter. */
export interface BoundedCounterView {
  /** Returns increments minus decrements, which is never below 0. */
  get(): number;
  /** Returns the amount that an actor may decrement. */
  rights(actor: Actor): number;
  /**
   * Returns all actors with rights; `Node.ownerOf` names their members. The rights of a stopped process stay unusable until they are
   * reclaimed.
   */
  holders(): ReadonlyMap<Actor, number>;
}

/** Changes a bounded counter. */
export interface BoundedCounterMutator extends BoundedCounterView {
  /** Adds `amount`, and gives this actor the rights to it. Throws as `gCounter` does. */
  increment(amount?: number): void;
  /**
   * Subtracts `amount`. Throws `INSUFFICIENT_RIGHTS` if this actor has fewer rights, regardless of the counter's value.
   */
  decrement(amount?: number): void;
  /** Transfers rights of this actor to another. Throws `INSUFFICIENT_RIGHTS`. */
  transfer(to: Actor, amount: number): void;
  /**
   * Takes over all known rights of a stopped actor, and returns their amount. Without a roster, a member that has
   * caught up with all others may reclaim from its own earlier processes and what it has inherited, and the first voter from a
   * removed member. Other calls fail with `NO_MEMBERSHIP`. So do all calls for the rights of another member's running process, or of a
   * member that is not linked and has neither left nor been removed.
   *
   * The bound holds only if that actor never writes again, all its writes are known here, and no other actor reclaims
   * the same rights concurrently. Do not reclaim from an earlier incarnation of this node without checking: it may
   * still run from a copy of the data.
   */
  reclaim(from: Actor): number;
}

export class BoundedCounterCursor implements BoundedCounterMutator {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get(): number {
    return readBounded(this.#cursor.find());
  }

  rights(actor: Actor): number {
    return rightsIn(this.#cursor.find() as MapStore, this.#cursor.state.actors, actor);
  }

  holders(): ReadonlyMap<Actor, number> {
    return holdersIn(this.#cursor.find() as MapStore, this.#cursor.state.actors);
  }

  increment(amount = 1): void {
    this.#add(ADDED, amount);
  }

  decrement(amount = 1): void {
    this.#spend(TAKEN, amount);
  }

  transfer(to: Actor, amount: number): void {
    this.#spend(HANDED + parseActor(to), amount);
  }

  reclaim(from: Actor): number {
    const amount = this.rights(parseActor(from));
    this.#cursor.begin().checkMembership?.(from);
    this.#add(RECLAIMED + from, Math.max(0, amount));
    return Math.max(0, amount);
  }

  #spend(key: string, amount: number): void {
    checkAmount(amount);
    const { actor } = this.#cursor.begin();
    const rights = this.rights(actor);
    if (amount > rights) {
      const remedy =
        amount > this.get()
          ? ""
          : '; "holders" lists the rights of others, and "reclaim" takes those of a stopped process';
      throw new CrdtError(
        "INSUFFICIENT_RIGHTS",
        `this actor may subtract ${rights} of the counter, not ${amount}${remedy}`,
      );
    }
    this.#add(key, amount);
  }

  #add(key: string, amount: number): void {
    checkAmount(amount);
    const transaction = this.#cursor.begin();
    if (amount === 0) return;
    const cursor = this.#cursor.child(key, KIND_GCOUNTER);
    const store = cursor.find() as CounterStore | undefined;
    const row = store === undefined ? undefined : findRow(store, this.#cursor.state.own(transaction));
    if (!Number.isSafeInteger((row?.total ?? 0) + amount)) throw new RangeError("the counter is exhausted");
    addToCounter(cursor, amount);
  }
}

export function checkAmount(amount: number): void {
  checkInteger(amount);
  if (amount < 0) throw new RangeError(`an amount must not be negative: ${amount}`);
}

const { nesting: _, ...ofWholeGroups } = kernelType<number, BoundedCounterMutator, BoundedCounterView>(
  "boundedcounter",
  { kind: KIND_MAP, bind: (cursor) => new BoundedCounterCursor(cursor), read: readBounded },
  ["increment", "decrement", "transfer", "reclaim", "get", "rights", "holders"],
  // Nothing is ever removed from it, so there is no removal to repeat.
  {
    rewriter: () => incrementRewriter((operation) => !isRepetition(operation) && takeRights(operation)),
    completeRemains: () => false,
  },
);

/**
 * A counter that never goes below 0 on any replica, even during a partition. An increment gives its actor the rights to
 * decrement that amount, and `transfer` moves rights. See Balegas, Serra, Duarte, Ferreira, Rodrigues, Preguiça,
 * Shapiro, Najafzadeh: "Extending Eventually Consistent Cloud Databases for Enforcing Numeric Invariants", 2015.
 *
 * It cannot be nested in a map, because a removal would revoke rights that are in use. `cappedCounter` can be nested.
 */
export const boundedCounter: CrdtType<KernelState, number, BoundedCounterMutator, BoundedCounterView> = ofWholeGroups;
