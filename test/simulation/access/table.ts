// The map of rows, with a counter field, that one group of each access world holds. Marks and keys are rows, too.
import { type AnyCrdtType, type MutatorOf, pnCounter, rowMap } from "@coppice/crdt";
import type { Content, Operation } from "./content.ts";

const ROWS = rowMap({ tally: pnCounter });
export const TABLE: AnyCrdtType = ROWS;

export function changeTable(
  mutator: unknown,
  mark: string,
  secret: string,
  { id, kind, target, amount, padding }: Operation,
): void {
  const rows = mutator as MutatorOf<typeof ROWS>;
  rows.set(mark, { id });
  // The id makes the row differ, and only a row that differs is written.
  if (padding > 0) rows.set("padding", { text: id.padEnd(padding, "-") });
  if (kind === "set") rows.set(target, { id, secret });
  else if (kind === "delete") rows.delete(target);
  else if (kind === "row") rows.set(id, { id });
  else if (kind === "tally") rows.at(target).tally.increment(amount);
}

export function tableContent(value: unknown): Content {
  const entries = Object.entries(value as Record<string, { readonly id: string; readonly tally: number }>);
  const marks = entries.flatMap(([key]) => (key.startsWith("<") ? key : [])).sort();
  const rows = Object.fromEntries(entries.filter(([key, { id }]) => key === id).sort(([a], [b]) => (a < b ? -1 : 1)));
  const keys = Object.fromEntries(entries.flatMap(([key, { id }]) => (key.length === 1 ? [[key, id]] : [])));
  return { marks, rows, keys, counters: {}, log: [], list: [] };
}
