// Observes how the option `row` reads the cells of a line.
import type { AnyRow } from "../table/table-index.ts";

export type MakeRow = (cells: AnyRow) => AnyRow | undefined;

/** A copy of a line that adds the given columns to `read` when they are read. */
export function watchedLine(cells: AnyRow, columns: readonly string[], read: Set<string>): AnyRow {
  const line = { ...cells };
  for (const name of columns) {
    let cell = cells[name];
    Object.defineProperty(line, name, {
      get: () => (read.add(name), cell),
      set: (value: unknown) => {
        cell = value;
      },
    });
  }
  return line;
}

/**
 * Whether the source of a function visibly sets a field: by an assignment or in an object that follows a condition, or in a `return`.
 * The calls cannot show that for a column which no line fills, nor tell it from a copy of the line. A doubt removes nothing.
 */
export function setsField(source: string, field: string): boolean {
  const name = field.replaceAll(/[^\p{L}\p{N}_]/gu, ".");
  const condition = String.raw`&&|\|\||\?|(?:\}|null|undefined|void 0)\s*:|return`;
  const inObject = String.raw`(?:${condition})[\s(]*\{(?:[^{}]*,)?\s*["']?${name}["']?\s*[:,}]`;
  const assigned = String.raw`(?:\bif\s*\([^;]*\)|else|&&)[\s({]*[\w$]+(?:\.${name}|\[["']${name}["']\])\s*=[^=]`;
  return new RegExp(`${inObject}|${assigned}`, "u").test(source.replaceAll(/\/\*[^]*?\*\/|\/\/.*/g, ""));
}
