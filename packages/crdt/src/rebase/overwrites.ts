// Rebases register writes and removals. Each replaces only what the original had seen, so concurrent values survive.
import { type Actor, actorNode } from "../actor.ts";
import { type Cursor, noteChange, writeKey } from "../kernel/cursor.ts";
import { OP_CLEAR, OP_DELETE } from "../kernel/delta.ts";
import { SHAPE_LOG, SHAPE_MAP, SHAPE_REGISTER } from "../kernel/kinds.ts";
import { keepForRollback, liveDots, setDots, writeGiven } from "../kernel/register.ts";
import { type Cancels, applyRemoval, reattach, writeCancels, writeRemoval } from "../kernel/removal.ts";
import {
  type MapStore,
  type RegisterDot,
  type RegisterStore,
  type Store,
  inChain,
  isChainAlive,
  prune,
} from "../kernel/store.ts";
import { copyChain } from "../kernel/store-copy.ts";
import type { Operation } from "../kernel/rebased-operation.ts";

export function dotsOf(store: Store | undefined): readonly RegisterDot[] {
  if (store?.shape === SHAPE_REGISTER) return liveDots(store);
  return store?.shape === SHAPE_LOG ? store.entries : [];
}

/** For each actor, the highest event that an operation names. */
export function namedBy({ details, actors }: Pick<Operation, "details" | "actors">): Map<Actor, number> {
  return new Map(details.actors.map((actor, index) => [actors[actor] as Actor, details.seqs[index] as number]));
}

/** The keys that lead to what an operation replaces or removes. */
export function placeOf({ path, key, details }: Pick<Operation, "path" | "key" | "details">): string[] {
  return details.code === OP_CLEAR ? [...path.keys] : [...path.keys, key];
}

/**
 * The dots of a store that the original had seen: those that it names, and older ones that are gone from the former state.
 * The original could not name the latter if an event that is now lost had already replaced them. One that only writes
 * unknown to the original have replaced was concurrent, and must survive if those are omitted.
 */
function seenDots(
  { cursor, at, context }: Operation,
  place: readonly string[],
  named: ReadonlyMap<Actor, number>,
  store: Store | undefined,
  former: Store | undefined,
  onlyNamed = false,
): RegisterDot[] {
  let alive: Set<string> | undefined;
  return dotsOf(store).filter((dot) => {
    const { actor, seq } = context.originOf({ actor: cursor.state.actors.name(dot.actor), seq: dot.seq });
    if (seq <= (named.get(actor) ?? 0)) return true;
    if (context.onlyOwn && actorNode(actor) !== actorNode(at.actor)) return false;
    if (onlyNamed || dot.time >= at.time || !context.formerVector.covers(actor, seq)) return false;
    alive ??= new Set(dotsOf(former).map((other) => context.former.actors.name(other.actor) + other.seq));
    return !alive.has(actor + seq) && !context.isConcurrent?.({ actor, seq }, place);
  });
}

/** Whether a removal has no original, and stands for what the former state had removed; see `Rebaser.removeAgain`. */
export function isRepetition({ at }: Operation): boolean {
  return at.seq === 0;
}

/** The live writes that a register write replaces in the new state. */
export function replacedDots(operation: Operation, onlyNamed = false): RegisterDot[] {
  const { cursor, former, at } = operation;
  return seenDots(
    operation,
    placeOf(operation),
    namedBy(operation).set(at.actor, at.seq),
    cursor.find(),
    former.find(),
    onlyNamed,
  );
}

/** @param merges for the update of a row, which lacks the fields of concurrent writes: only named writes are replaced */
export function rewriteWrite(operation: Operation, given: unknown, merges = false): void {
  const { cursor } = operation;
  const transaction = cursor.begin();
  const { delta, seq, time } = transaction;
  const { state } = cursor;
  const own = state.own(transaction);
  const seen = replacedDots(operation, merges).filter(({ actor }) => actor !== own);
  cursor.writePath(delta);
  delta.uint(1 + seen.length);
  for (const dot of seen) {
    cursor.open.actors.write(delta, state.actors, dot.actor, own);
    delta.uint(dot.seq);
  }
  const value = writeGiven(delta, given);
  const register = cursor.ensure(transaction) as RegisterStore;
  const kept = liveDots(register).filter(({ actor }) => actor !== own && !seen.some((dot) => dot.actor === actor));
  keepForRollback(register, transaction);
  setDots(register, state.actors, [...kept, { actor: own, seq, time, value }]);
  const map = cursor.parent?.find() as MapStore | undefined;
  if (map !== undefined) noteChange(transaction, map, cursor.key);
  cursor.open.endOperation(delta, map);
}

/** The counter rows that a removal had seen of the stores under one key; undefined if that cannot be determined. */
export type SeenCounters = (
  operation: Operation,
  first: Store | undefined,
  former: Store | undefined,
  original: readonly Cancels[] | undefined,
) => Cancels[] | undefined;

/**
 * Returns false if `seenCounters` fails. A removal that finds nothing is written too: the server may lose the event that has replaced
 * its target, and the next rebase must then remove that.
 */
export function rewriteRemoval(operation: Operation, seenCounters: SeenCounters = () => []): boolean {
  const { cursor, former, details, key } = operation;
  const map = cursor.find() as MapStore | undefined;
  const [formerMap, cancels] = [former.find() as MapStore | undefined, new Map(details.cancels)];
  // It follows its actor's writes, even if it found them removed.
  const named = namedBy(operation).set(operation.at.actor, operation.at.seq);
  const vector = new Map<number, number>();
  const observe = (first: Store | undefined, formerFirst: Store | undefined, place: string[]): void => {
    for (let store = first; store !== undefined; store = store.sibling) {
      const twin = inChain(formerFirst, store.kind);
      for (const { actor, seq } of seenDots(operation, place, named, store, twin))
        vector.set(actor, Math.max(seq, vector.get(actor) ?? 0));
      for (const [name, child] of store.shape === SHAPE_MAP ? store.children : [])
        observe(child, (twin as MapStore | undefined)?.children.get(name), [...place, name]);
    }
  };
  const found: [string, Cancels[]][] = [];
  for (const name of details.code === OP_DELETE ? [key] : (map?.children.keys() ?? [])) {
    const [first, twin] = [map?.children.get(name), formerMap?.children.get(name)];
    const seen = seenCounters(operation, first, twin, cancels.get(name));
    if (seen === undefined) return false;
    // Under a key that the former state has, a missing value may have been merged into a later one. Entries of a log never are.
    const isLog = first?.shape === SHAPE_LOG && first.sibling === undefined;
    if (!isRepetition(operation) || isLog || !isChainAlive(twin)) observe(first, twin, [...operation.path.keys, name]);
    if (isRepetition(operation) && vector.size + seen.length === 0) return true;
    found.push([name, seen]);
  }
  remove(cursor, details.code, found, vector);
  return true;
}

function remove(
  cursor: Cursor,
  code: number,
  found: readonly (readonly [string, readonly Cancels[]])[],
  vector: ReadonlyMap<number, number>,
): void {
  const transaction = cursor.begin();
  const { delta, seq } = transaction;
  const [own, map] = [cursor.state.own(transaction), cursor.find() as MapStore | undefined];
  const listed = found.filter(([, cancels]) => code === OP_DELETE || cancels.length > 0);
  writeRemoval(cursor, delta, code === OP_DELETE ? found[0]?.[0] : undefined, vector, own);
  if (code !== OP_DELETE) delta.uint(listed.length);
  for (const [key, cancels] of listed) {
    if (code !== OP_DELETE) writeKey(delta, key);
    writeCancels(cursor, delta, cancels, own);
  }
  for (const [key, cancels] of found) {
    const first = map?.children.get(key);
    if (map === undefined || first === undefined) continue;
    // `applyRemoval` cannot be rolled back, so it works on a copy.
    transaction.onRollback(reattach, map, key, first);
    map.children.set(
      key,
      copyChain(first, map, (actor) => actor),
    );
    applyRemoval(cursor.state.actors, map, key, { vector, cancels }, { actor: own, seq });
  }
  if (map !== undefined) prune(map);
  cursor.open.endOperation(delta, map);
}
