// The functions with which the option `row` reads numbers and dates in the format of the file.
import type { AnyRow } from "../table/table-index.ts";
import { orderShown, readDate, readEpoch } from "./cell-date.ts";
import { decimalShown, readNumber } from "./cell-number.ts";
import type { FileStyle } from "./cell-readings.ts";
import { CellError, remedyFor, shown } from "./cell-values.ts";
import { Convention, Unclear } from "./convention.ts";
import type { FileLine } from "./file-line.ts";
import { textsIn } from "./text-origins.ts";

/**
 * Functions that read a cell in the format that the options state, or that the other cells of its column show. They return
 * undefined for an empty cell. For an invalid or ambiguous cell they throw, which makes the line bad.
 */
export interface CellReaders {
  /** The number in a column of the line. `text` replaces the cell, for example with the cell without its unit. */
  readonly number: (column: string, text?: string) => number | undefined;
  /** The date in a column of the line. `text` replaces the cell, for example with the cell and the time of another one. */
  readonly date: (column: string, text?: string) => Date | undefined;
}

type Kind = keyof CellReaders;

/** A cell that has one number, and perhaps a unit. */
const AMOUNT = /^\D*(\d[\d.,\s'’]*\d)\D*$/;

/** Makes the readers for the lines of one file. */
export class FileReaders {
  readonly #file: FileStyle;
  /** Has no format for the whole file, since it is not known which columns `row` will read next. */
  readonly #columns: FileStyle;
  #batch: readonly FileLine[] = [];
  #learned = { number: new Set<string>(), date: new Set<string>() };
  #hasDecimalComma: boolean | undefined;

  constructor(style: FileStyle) {
    const [decimals, orders] = [new Convention(style.decimals.given), new Convention(style.orders.given)];
    this.#file = style;
    this.#columns = { ...style, decimals, orders };
  }

  /** Takes the next lines, before `row` gets the first of them. */
  begin(batch: readonly FileLine[]): void {
    this.#batch = batch;
    this.#learned = { number: new Set(), date: new Set() };
    this.#hasDecimalComma ||= undefined;
  }

  /** In a trial, a cell may hold a stored value as JavaScript writes it, and the result is not stored. */
  of(line: AnyRow, { isCsv, isTrial }: { readonly isCsv: boolean; readonly isTrial: boolean }): CellReaders {
    const read = (kind: Kind, column: string, text: unknown): unknown => {
      // Only a filled cell of a column without a name is in the line.
      if (isCsv && !Object.hasOwn(line, column) && !/^column_\d+$/.test(column))
        throw new CellError(`has no column ${shown(column)}`, column);
      const cell = text ?? line[column] ?? "";
      if (typeof cell === "string" && cell.trim() === "") return undefined;
      const value = kind === "number" ? this.#number(column, cell) : this.#date(column, cell);
      if (value !== undefined && !(value instanceof Unclear)) return value;
      if (isTrial) return kind === "number" ? Number(cell) : new Date(cell as string);
      const reason = value?.reason ?? `is not a ${kind}${remedyFor(cell, kind, isCsv)}`;
      throw new CellError(`${column} ${shown(cell)} ${reason}`);
    };
    return {
      number: (column, text) => read("number", column, text) as number | undefined,
      date: (column, text) => read("date", column, text) as Date | undefined,
    };
  }

  #number(column: string, cell: unknown): number | Unclear | undefined {
    if (typeof cell !== "string") return typeof cell === "number" ? cell : undefined;
    const { decimals } = this.#columns;
    const shownBy = (text: string): ReturnType<typeof decimalShown> =>
      decimalShown(text) ?? decimalShown(AMOUNT.exec(text)?.[1] ?? "");
    this.#learn("number", column, shownBy, decimals, this.#file.decimals);
    // Any column may prove to hold numbers, so any cell can speak against what the delimiter suggests.
    this.#hasDecimalComma ??= this.#batch.some(({ row }) => textsIn(row).some((text) => shownBy(text) === ","));
    return readNumber(cell, column, decimals, this.#hasDecimalComma ? undefined : this.#file.presumedMarks);
  }

  #date(column: string, cell: unknown): Date | Unclear | undefined {
    if (cell instanceof Date) return cell;
    this.#learn("date", column, orderShown, this.#columns.orders, this.#file.orders);
    const date = typeof cell === "string" ? readDate(cell, column, this.#columns) : undefined;
    return date ?? readEpoch(cell, this.#columns);
  }

  #learn<Choice extends string>(
    kind: Kind,
    column: string,
    shownBy: (cell: string) => Choice | undefined,
    ofColumns: Convention<Choice>,
    ofFile: Convention<Choice>,
  ): void {
    if (ofColumns.given !== undefined || this.#learned[kind].has(column)) return;
    this.#learned[kind].add(column);
    for (const { row } of this.#batch) {
      const cell = row?.[column];
      const choice = typeof cell === "string" ? shownBy(cell) : undefined;
      if (choice === undefined) continue;
      ofColumns.add(column, choice);
      ofFile.overall.add(choice);
    }
  }
}
