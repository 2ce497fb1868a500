// Finds the header of a CSV file, which may have text above it, and the names of its columns.
import { unescapeCell } from "./cell-escape.ts";
import { type Cells, CsvTrouble, isFilled } from "./csv-cells.ts";
import { countLines } from "./text-source.ts";

/** Where the header is looked for. */
export const HEAD_ROWS = 20;

/** The names that a header is recognized by. */
export interface HeaderNames {
  /** Columns that the header must have; undefined where any will do. */
  readonly wanted: readonly string[] | undefined;
  /** Fields that a column may name in another letter case. */
  readonly fields: readonly string[];
  /** Whether the caller vouches for the file, so that a line which names the key cannot be data. */
  readonly isIntact?: boolean | undefined;
}

export function findHeader(
  rows: readonly Cells[],
  { wanted, fields, isIntact = false }: HeaderNames,
): Cells | undefined {
  const first = rows.slice(0, HEAD_ROWS);
  if (wanted !== undefined) {
    const others = fields.filter((field) => !wanted.includes(field));
    const find = (matches: typeof isAlike): Cells | undefined =>
      first.find(
        ({ cells }, index) =>
          wanted.every((name) => cells.some((cell) => cell === name || matches(cell.trim(), name))) &&
          (isIntact || namesField(cells, others) || !continuesTable(first, index)),
      );
    return find(Object.is) ?? find(isAlike);
  }
  // A title fills one cell. So does the header of a data frame with one column, but that is the second of two.
  const isHeader = ({ cells }: Cells): boolean => widthOf(cells) > 1 || (cells.length === 2 && cells[0] === "");
  return first.find(isHeader) ?? first[0];
}

function widthOf(cells: readonly string[]): number {
  return cells.filter((cell) => cell.trim() !== "").length;
}

function namesField(cells: readonly string[], fields: readonly string[]): boolean {
  const names = new Set(fields.map((field) => field.toLowerCase()));
  return cells.some((cell) => names.has(cell.trim().toLowerCase()));
}

/** Whether a row seems to be data, as `ID,Indonesia` is below `code,name`: no empty line separates it from one as wide. */
function continuesTable(rows: readonly Cells[], index: number): boolean {
  let { line } = rows[index] as Cells;
  const width = widthOf((rows[index] as Cells).cells);
  for (let at = index - 1; at >= 0; at--) {
    const { cells, source = "\n", line: first } = rows[at] as Cells;
    if (first + countLines(source, 0, source.length) < line) return false;
    // A title is as wide as a single column.
    if (widthOf(cells) >= width && (width > 1 || at < index - 1)) return true;
    line = first;
  }
  return false;
}

export function describeHeader(rows: readonly Cells[], wanted: readonly string[]): CsvTrouble {
  const first = rows.find(isFilled);
  if (first === undefined) return new CsvTrouble("holds no rows");
  const missing = wanted.map((name) => JSON.stringify(name)).join(" and ");
  const remedy =
    "name it in the header, set the option fromLine to the line of the header, map the columns with the option row, or set the option delimiter; a file without a header needs the option columns";
  return new CsvTrouble(`no header has a column ${missing}, but ${listOfNames(first.cells)}: ${remedy}`, first.line);
}

/** The first names of a header, for a message. */
export function listOfNames(names: readonly string[]): string {
  const shown = names.slice(0, HEAD_ROWS).map((name) => JSON.stringify(name.trim().slice(0, 80)));
  return shown.join(", ") + (names.length > HEAD_ROWS ? ", …" : "");
}

function isAlike(left: string, right: string): boolean {
  return left.toLowerCase() === right.toLowerCase();
}

/** The first of `name`, `name_2`, `name_3` and so on that is not in `taken`, which maps names to their last number. */
export function freeName(name: string, taken: Map<string, number>): string {
  let [free, number] = [name, taken.get(name) ?? 1];
  while (taken.has(free)) free = `${name}_${++number}`;
  taken.set(free, 1).set(name, number);
  return free;
}

export function columnsOf({ cells, line }: Cells, { fields, wanted }: HeaderNames): readonly string[] {
  const known = new Set(fields);
  const names = cells.map((cell) => unescapeCell(known.has(cell) ? cell : cell.trim()));
  const named = new Set(names);
  const unnamed = new Map(
    fields.toReversed().flatMap((field) => (named.has(field) ? [] : [[field.toLowerCase(), field]])),
  );
  const columns = names.map((name) => (known.has(name) ? name : (unnamed.get(name.toLowerCase()) ?? name)));
  const taken = new Map(columns.map((name) => [name, 1]));
  const unused = new Set(columns);
  return columns.map((name) => {
    if (name === "" || unused.delete(name)) return name;
    if (wanted === undefined) return freeName(name, taken);
    throw new CsvTrouble(
      `two columns are named ${JSON.stringify(name)}: rename one, or choose with the option row`,
      line,
    );
  });
}
