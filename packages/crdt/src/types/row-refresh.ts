/**
 * A *refresh* is what the write of an equal row leaves where rows expire: `true` in a flag under the row's key. It counts for the
 * row's age, as every write under that key does. No reader looks at it, so it changes no value and revives no deleted row.
 */
import type { Cursor } from "../kernel/cursor.ts";
import type { Operations } from "../kernel/delta-reader.ts";
import { KIND_DWFLAG } from "../kernel/kinds.ts";
import { writeChildRegister } from "../kernel/register.ts";
import type { KernelState } from "../kernel/state.ts";
import { type StateVisitor, walk } from "../kernel/state-walk.ts";
import { type MapStore, NO_ACTOR, type Store } from "../kernel/store.ts";
import type { AnyCrdtType } from "../type.ts";
import type { RowMapMutator, RowMapView } from "./row-map.ts";

const KIND_REFRESH = KIND_DWFLAG;

type Rows = RowMapMutator<unknown, unknown>;

/**
 * Refreshes a row that exists. Does nothing if a wrapped type hides the place of the rows.
 *
 * @internal For the other packages of this project.
 */
export function refreshRow(rows: RowMapView<unknown>, key: string): void {
  const { cursor } = rows as { readonly cursor?: Cursor };
  if (cursor !== undefined) writeChildRegister(cursor, key, KIND_REFRESH, true, false);
}

/**
 * The operations of a map of rows, with a `set` that refreshes an equal row.
 *
 * @internal For the other packages of this project.
 */
export function refreshingRows(mutator: unknown): Pick<Rows, "get" | "has" | "delete" | "clear" | "set"> {
  const rows = mutator as Rows;
  return {
    get: (key) => rows.get(key),
    has: (key) => rows.has(key),
    delete: (key) => rows.delete(key),
    clear: () => rows.clear(),
    set(key, row, ...rest) {
      const differs = rows.set(key, row, ...rest);
      if (!differs) refreshRow(rows, key);
      return differs;
    },
  };
}

export function isRefresh({ name }: Pick<AnyCrdtType, "name">, operations: Operations, index: number): boolean {
  const { kinds, paths, values } = operations;
  return (
    name === "rowmap" && kinds[index] === KIND_REFRESH && paths[index]?.keys.length === 0 && values[index] === true
  );
}

/**
 * Summarizes the writes in a map of rows, except refreshes. If a later state of the same replica has the same summary, it has no newer
 * write and as many older ones, so its value is the same.
 *
 * @internal For the other packages of this project.
 */
export function summarizeRows(state: unknown): string {
  const { actors, root } = state as KernelState;
  const latest = new Map<number, number>();
  let count = 0;
  const dot = (actor: number, seq: number): void => {
    count++;
    if (actor !== NO_ACTOR && seq > (latest.get(actor) ?? 0)) latest.set(actor, seq);
  };
  const row: StateVisitor["row"] = (_, { actor, last, remover, removerSeq }) => {
    dot(actor, last);
    dot(remover, removerSeq);
  };
  const visitor: StateVisitor = { count() {}, child() {}, dot, row };
  for (const first of (root as MapStore).children.values()) {
    for (let store: Store | undefined = first; store !== undefined; store = store.sibling)
      if (store.kind !== KIND_REFRESH) walk(store, visitor);
  }
  return [count, ...Array.from(latest, ([actor, seq]) => actors.name(actor) + seq).toSorted()].join();
}
