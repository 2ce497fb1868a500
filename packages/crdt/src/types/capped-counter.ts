/**
 * The type `cappedCounter`. It is stored as a map with one child, the body, under `$capped`. Each `raiseLimit` puts a
 * *grant* into the body: a bounded counter of what is left of it, with its size in the register `limit`.
 *
 * A grant counts while that register is there. A removal that saw anything of a grant saw the register, so a grant goes
 * as a whole, with concurrent changes to it, and the bound holds in maps and lists too.
 */
import { type Actor, parseActor } from "../actor.ts";
import { CrdtError } from "../error.ts";
import type { Cursor } from "../kernel/cursor.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_BODY, KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveChildren, mapAt } from "../kernel/map-view.ts";
import { writeChildRegister } from "../kernel/register.ts";
import type { MapStore } from "../kernel/store.ts";
import { uniqueId } from "../kernel/unique-id.ts";
import { NESTED_RULES } from "../rebase/nested.ts";
import { BoundedCounterCursor, checkAmount } from "./bounded-counter.ts";
import { CAPPED, LIMIT, cappedBody } from "./capped-format.ts";
import { type Amounts, type Grant, readGrant, readLimits, readRights, readUsed } from "./capped-grants.ts";
import { kernelType } from "./on-kernel.ts";
import { guardBody } from "./type-conflict.ts";

/** Reads a counter with an upper bound. */
export interface CappedCounterView {
  /** Returns increments minus decrements, which is never above `limit()`. */
  get(): number;
  /** Returns the upper bound, which is initially 0. */
  limit(): number;
  /** Returns the amount that an actor may add. */
  rights(actor: Actor): number;
  /** All actors with rights. */
  holders(): ReadonlyMap<Actor, number>;
}

/** Changes a counter with an upper bound. Amounts are safe integers (`TypeError`) and not negative (`RangeError`). */
export interface CappedCounterMutator extends CappedCounterView {
  /** Raises the limit by `amount`, and gives this actor the right to add as much. Concurrent raises add up. */
  raiseLimit(amount: number): void;
  /** Adds `amount`. Throws `INSUFFICIENT_RIGHTS` if this actor has fewer rights, regardless of the limit. */
  increment(amount?: number): void;
  /** Subtracts `amount`, and gives this actor the right to add it again. Throws `RangeError` for more than `get()`. */
  decrement(amount?: number): void;
  /** Transfers rights of this actor to another. Throws `INSUFFICIENT_RIGHTS`. */
  transfer(to: Actor, amount: number): void;
  /** Takes over the rights of a stopped actor, under the conditions of `boundedCounter`, and returns their amount. */
  reclaim(from: Actor): number;
}

export function readGrants(body: MapStore | undefined): Grant[] {
  return [...liveChildren(body, KIND_MAP)].flatMap(([, map]) => readGrant(map as MapStore) ?? []);
}

/** Makes a grant, with the rights to what is left of it at this actor. */
export function writeGrant(body: Cursor, { id, limit, left }: Grant): void {
  const cursor = body.child(id, KIND_MAP);
  writeChildRegister(cursor, LIMIT, KIND_LWW, limit);
  new BoundedCounterCursor(cursor).increment(left);
}

class CappedCounterCursor implements CappedCounterMutator {
  readonly #body: Cursor;

  constructor(cursor: Cursor) {
    this.#body = cursor.child(CAPPED, KIND_BODY, guardBody);
  }

  get(): number {
    return readUsed(mapAt(this.#body)).sum;
  }

  limit(): number {
    return readLimits(mapAt(this.#body)).sum;
  }

  rights(actor: Actor): number {
    return this.#rights(actor).sum;
  }

  holders(): ReadonlyMap<Actor, number> {
    const rights = new Map<Actor, number>();
    for (const grant of this.#grants()) {
      for (const [actor, amount] of this.#left(grant.id).holders())
        rights.set(actor, (rights.get(actor) ?? 0) + amount);
    }
    return rights;
  }

  raiseLimit(amount: number): void {
    checkAmount(amount);
    if (!Number.isSafeInteger(this.limit() + amount)) throw new RangeError("the limit would exceed the safe integers");
    const id = uniqueId(this.#body);
    if (amount > 0) writeGrant(this.#body, { id, limit: amount, left: amount });
  }

  increment(amount = 1): void {
    this.#spend(amount, (left, part) => left.decrement(part));
  }

  decrement(amount = 1): void {
    checkAmount(amount);
    this.#body.begin();
    if (amount > Math.max(0, this.get()))
      throw new RangeError(`the counter is ${this.get()}: ${amount} cannot be subtracted`);
    this.#divide(amount, readUsed(mapAt(this.#body)), (left, part) => left.increment(part));
  }

  transfer(to: Actor, amount: number): void {
    parseActor(to);
    this.#spend(amount, (left, part) => left.transfer(to, part));
  }

  reclaim(from: Actor): number {
    return this.#grants().reduce((sum, grant) => sum + this.#left(grant.id).reclaim(from), 0);
  }

  #spend(amount: number, use: (left: BoundedCounterCursor, part: number) => void): void {
    checkAmount(amount);
    const { actor } = this.#body.begin();
    const rights = this.rights(actor);
    if (amount > rights) {
      const message = `this actor may add ${rights} to the counter, not ${amount}: it is ${this.get()} of at most ${this.limit()}; get rights with raiseLimit, transfer or reclaim`;
      throw new CrdtError("INSUFFICIENT_RIGHTS", message);
    }
    this.#divide(amount, this.#rights(actor), use);
  }

  /** Divides an amount among the grants, each up to what is `available` of it. */
  #divide(amount: number, available: Amounts, use: (left: BoundedCounterCursor, part: number) => void): void {
    const parts: [string, number][] = [];
    let rest = amount;
    for (const [id, most] of available.byGrant) {
      if (rest === 0) break;
      if (most <= 0) continue;
      parts.push([id, Math.min(rest, most)]);
      rest -= Math.min(rest, most);
    }
    for (const [id, part] of parts) use(this.#left(id), part);
  }

  #rights(actor: Actor): Amounts {
    return readRights(mapAt(this.#body), this.#body.state.actors, actor);
  }

  #grants(): Grant[] {
    return readGrants(mapAt(this.#body));
  }

  #left(id: string): BoundedCounterCursor {
    return new BoundedCounterCursor(this.#body.child(id, KIND_MAP));
  }
}

/**
 * A counter that never exceeds its limit on any replica, even during a partition. The room below the limit is divided
 * among actors as rights. It can be nested. Removing it also removes concurrent changes within the limit that the
 * remover had seen.
 */
export const cappedCounter: NestableType<number, CappedCounterMutator, CappedCounterView> = kernelType(
  "cappedcounter",
  {
    kind: KIND_MAP,
    bind: (cursor) => new CappedCounterCursor(cursor),
    read: (store) => readUsed(cappedBody(store)).sum,
  },
  ["raiseLimit", "increment", "decrement", "transfer", "reclaim", "get", "limit", "rights", "holders"],
  NESTED_RULES,
);
