// A cell is a part of a group that only one client changes, so the right final value is that of its last write.
import { partsOf, rowKey } from "./groups.ts";

export type CellValue = string | number | undefined;

export interface Place {
  readonly group: string;
  /** Unique within the group. */
  readonly name: string;
  readonly kind: "counter" | "log" | "text" | "row" | "field" | "set" | "list";
  /** Finds the cell in a value of the group. */
  read(value: unknown): CellValue;
}

/** How many cells fit into one counter. */
export const DIGITS = 24;

/** A digit in base 4 with the digits -1, 0, 1 and 2, which shows an increment that is undone or applied too often. */
export function digit(number: number, position: number): number {
  let [rest, found] = [number, 0];
  for (let index = 0; index <= position; index++) {
    found = ((((rest + 1) % 4) + 4) % 4) - 1;
    rest = (rest - found) / 4;
  }
  return found;
}

export function initialValue({ kind }: Place): CellValue {
  return kind === "row" || kind === "field" ? undefined : 0;
}

function occurrences(entries: unknown, entry: string): number {
  return ((entries ?? []) as readonly unknown[]).filter((each) => each === entry).length;
}

export function counterDigit(group: string, position: number): Place {
  return { group, name: `digit ${position}`, kind: "counter", read: (value) => digit(value as number, position) };
}

export function logEntry(group: string, entry: string): Place {
  return { group, name: entry, kind: "log", read: (value) => occurrences(value, entry) };
}

function textOf(value: unknown): string {
  return (value as { body?: string }).body ?? "";
}

export function word(group: string, text: string): Place {
  return { group, name: text, kind: "text", read: (value) => textOf(value).split(text).length - 1 };
}

/** The cells within one row. */
export function rowCells(group: string, id: string) {
  const key = rowKey(partsOf(group)[1], id);
  const place = (kind: Place["kind"], name: string, field: string, read: (content: unknown) => CellValue): Place => ({
    group,
    name: `${id} ${name}`,
    kind,
    read: (value) => read((value as Record<string, Record<string, unknown>>)[key]?.[field]),
  });
  return {
    title: () => place("row", "title", "title", (title) => title as CellValue),
    field: (name: string) => place("field", name, name, (content) => content as CellValue),
    tag: (tag: string) => place("set", `tag ${tag}`, "tags", (tags) => occurrences(tags, tag)),
    item: (item: string) => place("list", `item ${item}`, "items", (items) => occurrences(items, item)),
    digit: (position: number) =>
      place("counter", `digit ${position}`, "count", (count) => digit(Number(count ?? 0), position)),
  };
}
