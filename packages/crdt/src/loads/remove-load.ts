// Takes a load out of a row by an ordinary removal that observes nothing else. Every release applies it, and several
// replicas may make the same one.
import { amountMax } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_MAP, SHAPE_COUNTER, isSigned } from "../kernel/kinds.ts";
import { ownActor } from "../kernel/own-operations.ts";
import { type CancelledRow, applyRemoval, reattach, writeCancels, writeRemoval } from "../kernel/removal.ts";
import { type CounterRow, type MapStore, type Store, prune } from "../kernel/store.ts";
import { copyChain } from "../kernel/store-copy.ts";
import { type Load, leavesOf } from "./load-note.ts";

/** The first `amount` of a run of the counter `at`. */
export interface LoadedCount {
  readonly at: Cursor;
  readonly row: CounterRow;
  readonly amount: number;
}

/** The counts of a load that no removal has cancelled. */
export function liveCounts(
  note: Cursor,
  { actor, seq, counts = [] }: Load,
  leaves: ReturnType<typeof leavesOf> = leavesOf(note),
): LoadedCount[] {
  const amounts = new Map(counts.map(([amount, ...path]) => [path.join("\0"), amount]));
  return leaves.flatMap(({ at, store, path }) => {
    const row = store.shape === SHAPE_COUNTER ? store.rows.find((each) => each.actor === actor) : undefined;
    const amount = amounts.get(path.join("\0"));
    if (row === undefined || amount === undefined || row.cancelled >= row.start) return [];
    // A removal cancels whole events: replicas would disagree if another one cancelled more of the same event.
    const isWhole = row.start === seq && (row.last > seq || row.total === amount);
    const isValid = isSigned(at.kind) ? Math.abs(amount) <= amountMax(at.kind) : amount >= 0 && amount <= row.total;
    return isWhole && isValid ? { at, row, amount } : [];
  });
}

interface Branch {
  readonly kind: number;
  readonly rows: CancelledRow[];
  readonly children: Map<string, Branch[]>;
}

function cancelsOf(note: Cursor, counts: readonly LoadedCount[]): Branch[] {
  const top: Branch = { kind: 0, rows: [], children: new Map() };
  const branchAt = ({ parent, key, kind }: Cursor): Branch => {
    const { children } = parent === note.parent ? top : branchAt(parent as Cursor);
    const siblings = children.get(key) ?? [];
    const branch = siblings.find((each) => each.kind === kind) ?? { kind, rows: [], children: new Map() };
    if (!siblings.includes(branch)) children.set(key, [...siblings, branch]);
    return branch;
  };
  for (const { at, row, amount } of counts)
    branchAt(at).rows.push({ actor: row.actor, start: row.start, last: row.start, total: amount });
  return top.children.get(note.key) ?? [];
}

/** Cancels counts in the row of a note, and removes all other writes of `load` if it is given. Later increments stay. */
export function removeLoad(note: Cursor, counts: readonly LoadedCount[], load?: Load): void {
  removeUnder(note.parent as Cursor, note.key, cancelsOf(note, counts), load);
}

/** Removes a load from the merged fields alone. Its plain fields and its note stay. */
export function removeInitialValues(note: Cursor, load: Load): void {
  const fields = (note.parent as Cursor).child(note.key, KIND_MAP);
  const [cancels] = cancelsOf(note, liveCounts(note, load));
  for (const field of Array.from((fields.find() as MapStore).children.keys()))
    removeUnder(fields, field, cancels?.children.get(field) ?? [], load);
}

function removeUnder(at: Cursor, key: string, cancels: readonly Branch[], load: Load | undefined): void {
  const transaction = at.begin();
  const { delta, seq } = transaction;
  const actor = ownActor(at);
  const vector = new Map(load && [[load.actor, load.seq]]);
  writeRemoval(at, delta, key, vector, actor);
  writeCancels(at, delta, cancels, actor);
  const map = at.find() as MapStore;
  const first = map.children.get(key) as Store;
  const copy = copyChain(first, map, (same) => same);
  transaction.onRollback(() => reattach(map, key, first));
  map.children.set(key, copy);
  applyRemoval(at.state.actors, map, key, { vector, cancels }, { actor, seq });
  prune(map);
  at.open.endOperation(delta, map);
  at.child(key, 0).touch(transaction);
}
