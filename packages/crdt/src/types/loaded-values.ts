/**
 * Counts and list elements that several replicas load into a new row from one source are read once. Each replica writes them
 * as increments and insertions, and notes `[[field, count or ids of elements], …]` in an LWW register under the row's key,
 * which keeps concurrent writes. A removal of the row takes the values and the note of each replica together.
 */
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveDots } from "../kernel/register.ts";
import { type MapStore, type RegisterStore, type Store, inChain } from "../kernel/store.ts";
import type { ListMutator } from "../list/list-cursor.ts";
import { listBody } from "../list/list-format.ts";
import { ListOrder } from "../list/list-order.ts";
import type { Value } from "../value.ts";
import { isEqualValue } from "../value-equality.ts";
import type { StoredRow } from "./row-version.ts";

/** What each replica has loaded into each field, in one order everywhere; undefined unless several have. */
function loadsOf(first: Store | undefined): Map<string, unknown[]> | undefined {
  const register = inChain(first, KIND_LWW) as RegisterStore | undefined;
  if (register?.more === undefined) return undefined;
  const loads = new Map<string, unknown[]>();
  for (const entry of liveDots(register).flatMap(({ value }): unknown => value)) {
    const [field, load] = Array.isArray(entry) ? (entry as unknown[]) : [];
    if (typeof field === "string") loads.set(field, [...(loads.get(field) ?? []), load]);
  }
  return loads;
}

/** By how much a counter is too high. Counts that differ do not come from one source, and add up. */
function excess(loads: readonly unknown[]): number {
  const repeated = loads.filter((count, at) => Number.isSafeInteger(count) && loads.indexOf(count) < at);
  return (repeated as number[]).reduce((sum, count) => sum + count, 0);
}

/** The ids of the elements that equal the one which another replica loaded at the same position. */
function copies(loads: readonly unknown[], ids: readonly string[], elements: readonly unknown[]): Set<unknown> {
  const byId = new Map<unknown, unknown>(ids.map((id, at) => [id, elements[at]]));
  const lists = loads.filter((load): load is unknown[] => Array.isArray(load));
  const isCopy = (id: unknown, at: number, earlier: readonly unknown[][]): boolean =>
    byId.has(id) && earlier.some((other) => byId.has(other[at]) && isEqualValue(byId.get(other[at]), byId.get(id)));
  return new Set(lists.flatMap((list, place) => list.filter((id, at) => isCopy(id, at, lists.slice(0, place)))));
}

/** A row with its merged fields, without repeated values. `first` is what the map has under its key. */
export function readOnce(row: StoredRow, first: Store | undefined): StoredRow {
  const loads = loadsOf(first);
  if (loads === undefined) return row;
  const fields = inChain(first, KIND_MAP) as MapStore | undefined;
  const corrected = [...loads].flatMap(([field, load]): [string, Value][] => {
    const [value, store] = [row[field], fields?.children.get(field)];
    if (typeof value === "number" && store !== undefined) return [[field, value - excess(load)]];
    const body = listBody(inChain(store, KIND_MAP));
    if (body === undefined || !Array.isArray(value)) return [];
    const ids = ListOrder.of(body).ids(0, Infinity);
    const hidden = copies(load, ids, value);
    return [[field, Object.freeze(value.filter((_, at) => !hidden.has(ids[at]))) as Value]];
  });
  return Object.freeze({ ...row, ...Object.fromEntries(corrected) });
}

/** Makes the mutators of a row's merged fields agree with {@link readOnce}. */
export function changeOnce(fields: unknown, first: Store | undefined): void {
  for (const [field, load] of loadsOf(first) ?? []) {
    const mutator = (fields as Record<string, object | undefined>)[field] ?? {};
    if ("indexOfId" in mutator) {
      // Unlike a decrement, a deletion may be made by several replicas.
      const list = mutator as ListMutator<unknown, unknown>;
      for (const id of copies(load, list.ids(), list.range())) list.delete(list.indexOfId(id as string));
    } else if ("increment" in mutator) {
      // A counter's `update` decides by `get` too.
      const counter = mutator as unknown as { get: () => number };
      const sum = counter.get.bind(counter);
      counter.get = () => sum() - excess(load);
    }
  }
}
