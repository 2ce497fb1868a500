// Operations that change this actor's part of a register or counter alone. They are in the format of `delta.ts`,
// so every node applies them; only undo, loads and rebases make them.
import { type Cursor, noteChange } from "./cursor.ts";
import { keepForRollback, liveDots, setDots, writeGiven, writeRegister } from "./register.ts";
import { removeKey, writeRemoval } from "./removal.ts";
import { type MapStore, type RegisterDot, type RegisterStore, isAlive } from "./store.ts";
import type { Transaction } from "../type.ts";

/** The state's index of the actor that writes through a cursor. */
export function ownActor(at: Cursor): number {
  return at.state.own(at.transaction as Transaction);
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
  return dotsAt(at).filter((dot) => dot.actor !== ownActor(at));
}

/** Writes into a register without overwriting the writes of others. */
export function writeOwn(at: Cursor, value: unknown): void {
  const others = dotsOfOthers(at);
  if (others.length === 0) return writeRegister(at, value);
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
  writeRemoval(at.parent ?? at, delta, at.key, new Map([[ownActor(at), seq]]), ownActor(at));
  // It cancels no counters.
  delta.uint(0);
  replaceDots(at, others);
}

function replaceDots(at: Cursor, dots: readonly RegisterDot[]): void {
  const transaction = at.begin();
  const register = at.find() as RegisterStore;
  const before = dotsAt(at);
  const map = mapAbove(at);
  keepForRollback(register, transaction);
  setDots(register, at.state.actors, dots);
  if (map !== undefined) noteChange(transaction, map, at.key);
  at.open.endOperation(transaction.delta, map);
  at.touch(transaction);
  at.recorder?.wrote(at, before);
}
