// Recognizes the line of sums with which a spreadsheet ends. Its label alone proves nothing, because a row may be called "Total".
import type { FileLine } from "./file-line.ts";

const LABEL = /^\s*(?:(?:grand )?totals?|sum|summe|gesamt|totale|totaal):?\s*$/i;
const DOUBT =
  "has the sums of the lines above it; delete it, skip it in the option row, or set trustSchema to store it";

/** The sums of a column with a decimal point, and with a decimal comma. */
type Sums = [point: number, comma: number];

export class TotalLines {
  /** Null for a column that has had other text than numbers. */
  readonly #sums = new Map<string, Sums | null>();
  #lines = 0;

  /** Call it with each line of CSV in order. Returns the line, with a `doubt` if it is a total. */
  mark(line: FileLine): FileLine {
    const { row } = line;
    if (row === undefined) return line;
    if (this.#lines++ >= 2 && this.#isTotal(row)) return { ...line, doubt: line.doubt ?? DOUBT };
    for (const column in row) {
      const [cell, sums = [0, 0]] = [row[column], this.#sums.get(column)];
      if (sums === null || typeof cell !== "string" || cell === "") continue;
      const [point, comma] = numbersOf(cell);
      const isNumber = !Number.isNaN(point) || !Number.isNaN(comma);
      this.#sums.set(column, isNumber ? [sums[0] + point, sums[1] + comma] : null);
    }
    return line;
  }

  #isTotal(row: Readonly<Record<string, unknown>>): boolean {
    if (!LABEL.test(firstCell(row))) return false;
    return [...this.#sums].some(([column, sums]) =>
      numbersOf(String(row[column])).some(
        (number, kind) => number !== 0 && Math.abs(number - (sums?.[kind] ?? NaN)) < 0.01,
      ),
    );
  }
}

function firstCell(row: Readonly<Record<string, unknown>>): string {
  for (const column in row) if ((row[column] ?? "") !== "") return String(row[column]);
  return "";
}

function numbersOf(cell: string): Sums {
  // Every numeric cell of an import passes here, and most have no grouping or currency.
  const plain = Number(cell);
  if (!Number.isNaN(plain)) return [plain, cell.includes(".") ? Number(cell.replace(".", "")) : plain];
  const digits = cell.replaceAll(/[\s\p{Sc}']/gu, "");
  return [Number(digits.replaceAll(",", "")), Number(digits.replaceAll(".", "").replace(",", "."))];
}
