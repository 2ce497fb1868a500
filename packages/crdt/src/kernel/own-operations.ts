// Operations that change this actor's part of a register or counter alone. They are in the format of `delta.ts`,
// so every node applies them; only undo, loads and rebases make them.
import type { Actor } from "../actor.ts";
import type { KernelState } from "./state.ts";
import type { Cursor } from "./cursor.ts";
import { keepForRollback, liveDots, setDots, writeGiven, writeRegister } from "./register.ts";
import { removeKey, writeRemoval } from "./removal.ts";
import { type MapStore, type RegisterDot, type RegisterStore, isAlive } from "./store.ts";
import type { Transaction } from "../type.ts";

/** The state's index of the actor that writes through a cursor. */
export function ownActor(at: Cursor): number {
  return at.state.own(at.transaction as Transaction);
}

/** The actors under which a writer with an undo history has written before the rebase that has made a state. */
export const formerActors: WeakMap<KernelState, Set<Actor>> = new WeakMap();

/** Whether an actor writes through a cursor, or has done so before a rebase. */
export function isOwnActor(at: Cursor, actor: number): boolean {
  return actor === ownActor(at) || formerActors.get(at.state)?.has(at.state.actors.name(actor)) === true;
}

export function dotsAt(at: Cursor): readonly RegisterDot[] {
  const register = at.find() as RegisterStore | undefined;
  return register === undefined ? [] : liveDots(register);
}

function mapAbove(at: Cursor): MapStore | undefined {
  return at.parent?.find() as MapStore | undefined;
}

/** Whether it is under a key with nothing else: a removal takes all that is under a key. */
export function isRemovable(at: Cursor): boolean {
  for (let store = mapAbove(at)?.children.get(at.key); store !== undefined; store = store.sibling) {
    if (store.kind !== at.kind && isAlive(store)) return false;
  }
  return at.parent !== undefined;
}

/** Removes the key under which the cursor is. */
export function remove(at: Cursor): void {
  removeKey(at.parent as Cursor, at.key);
}

function dotsOfOthers(at: Cursor): RegisterDot[] {
  return dotsAt(at).filter((dot) => !isOwnActor(at, dot.actor));
}

function formerDots(at: Cursor): RegisterDot[] {
  return dotsAt(at).filter(({ actor }) => actor !== ownActor(at) && isOwnActor(at, actor));
}

/** Writes into a register without overwriting the writes of others. */
export function writeOwn(at: Cursor, value: unknown): void {
  if (dotsOfOthers(at).length === 0) return writeRegister(at, value);
  // A write replaces only that of its own actor.
  if (formerDots(at).length > 0 && isRemovable(at)) removeOwn(at);
  const others = dotsAt(at).filter((dot) => dot.actor !== ownActor(at));
  const { delta, seq, time } = at.begin();
  at.writePath(delta);
  // It names no overwritten dots.
  delta.byte(1);
  replaceDots(at, [...others, { actor: ownActor(at), seq, time, value: writeGiven(delta, value) }]);
}

/** Removes this actor's write from a register that {@link isRemovable}. */
export function removeOwn(at: Cursor): void {
  const others = dotsOfOthers(at);
  if (others.length === 0) return remove(at);
  const { delta, seq } = at.begin();
  const removed = new Map(formerDots(at).map((dot) => [dot.actor, dot.seq])).set(ownActor(at), seq);
  writeRemoval(at.parent ?? at, delta, at.key, removed, ownActor(at));
  // It cancels no counters.
  delta.uint(0);
  replaceDots(at, others);
}

function replaceDots(at: Cursor, dots: readonly RegisterDot[]): void {
  const transaction = at.begin();
  const register = at.find() as RegisterStore;
  const before = dotsAt(at);
  keepForRollback(register, transaction);
  setDots(register, at.state.actors, dots);
  at.end(transaction);
  at.recorder?.wrote(at, before);
}
