/**
 * Counts that several replicas load into a new row from one source are read once. Each replica writes them as increments,
 * and notes `[[field, count], …]` in an LWW register under the row's key, which keeps concurrent writes. A removal of the
 * row takes the counts and the note of each replica together.
 */
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveDots } from "../kernel/register.ts";
import { type MapStore, type RegisterDot, type RegisterStore, type Store, inChain } from "../kernel/store.ts";
import type { StoredRow } from "./row-version.ts";

/** What one replica has loaded into one field. */
export type Load = readonly [field: string, count: number];

/** The writes of the note. `first` is what the map has under the row's key. */
export function noteOf(first: Store | undefined): readonly RegisterDot[] {
  const register = inChain(first, KIND_LWW) as RegisterStore | undefined;
  return register === undefined ? [] : liveDots(register);
}

export function loadsOf(note: readonly RegisterDot[]): Load[] {
  return note
    .flatMap(({ value }): unknown => value)
    .filter(
      (load): load is Load => Array.isArray(load) && typeof load[0] === "string" && Number.isSafeInteger(load[1]),
    );
}

/** By how much counters are too high, if any is. Counts that differ do not come from one source, and add up. */
export function excessOf(note: readonly RegisterDot[]): Map<string, number> | undefined {
  if (note.length === 0) return undefined;
  const loads = loadsOf(note);
  let excess: Map<string, number> | undefined;
  for (const [at, [field, count]] of loads.entries()) {
    if (loads.findIndex((other) => other[0] === field && other[1] === count) === at) continue;
    excess ??= new Map();
    excess.set(field, (excess.get(field) ?? 0) + count);
  }
  return excess;
}

/** A row with its merged fields, without repeated counts. */
export function readOnce(row: StoredRow, first: Store | undefined): StoredRow {
  const excess = excessOf(noteOf(first));
  if (excess === undefined) return row;
  const fields = inChain(first, KIND_MAP) as MapStore | undefined;
  const corrected = [...excess].flatMap(([field, amount]): [string, number][] => {
    const value = row[field];
    return typeof value === "number" && fields?.children.has(field) === true ? [[field, value - amount]] : [];
  });
  return Object.freeze({ ...row, ...Object.fromEntries(corrected) });
}

/** Makes the mutators of a row's merged fields agree with {@link readOnce}. */
export function changeOnce(fields: unknown, first: Store | undefined): void {
  for (const [field, amount] of excessOf(noteOf(first)) ?? []) {
    const mutator = (fields as Record<string, object | undefined>)[field] ?? {};
    if (!("increment" in mutator)) continue;
    // A counter's `update` decides by `get` too.
    const counter = mutator as unknown as { get: () => number };
    const sum = counter.get.bind(counter);
    counter.get = () => sum() - amount;
  }
}
