/**
 * Finds the fields that the option `row` leaves out because their cells are empty. The function reads such a cell, and
 * returns the field for exactly those lines that fill it. The column has the field's name, in any letter case, or its values.
 * A function that copies its line reads all cells, whatever it needs. Where that may be so, its source must set the field.
 */
import { isRecord } from "../copy-of.ts";
import type { AnyRow } from "../table/table-index.ts";
import type { ReadLine } from "./cell-values.ts";
import type { FileLine } from "./file-line.ts";
import { type MakeRow, setsField, watchedLine } from "./watched-line.ts";

/** A column from which a field may come. */
interface Origin {
  readonly field: string;
  readonly column: string;
  readonly isNamesake: boolean;
  /** Whether a line has filled the cell. */
  isFilled?: boolean;
}

export class OptionalColumns {
  readonly #fields: readonly string[];
  readonly #isStored: (field: string) => boolean;
  /** Those that no line has ruled out. */
  #origins: Origin[] | undefined;
  /** Columns with the name of a field that are empty in some, and in all lines of this batch. */
  #sparse: Origin[] = [];
  #blank: Origin[] = [];
  /** Whether the last row had all filled cells under their own names. */
  #seemsCopied = false;
  /** The fields that the function's source sets. */
  readonly #set: ReadonlySet<string>;
  /** Columns that a skipped line fills: the function may read them only to select lines. */
  readonly #selecting = new Set<string>();
  /** Fields without a column of their name that all rows have, but empty: an empty column may be meant for them. */
  #unexplained: string[] | undefined;
  /** The empty cells that the function has read, by line. */
  readonly #read = new Map<number, readonly string[]>();

  /**
   * @param isStored whether any row of the table has a field
   * @param source of the option `row`
   */
  constructor(fields: readonly string[], isStored: (field: string) => boolean, source: string) {
    this.#set = new Set(fields.filter((field) => setsField(source, field)));
    this.#fields = fields;
    this.#isStored = isStored;
  }

  /** Call with each batch before its lines are watched. */
  preview(lines: readonly FileLine[]): void {
    const rows = lines.flatMap(({ row, doubt }) => (row !== undefined && doubt === undefined ? [row] : []));
    const [first] = rows;
    if (first === undefined) return;
    this.#origins ??= this.#fields.filter(this.#isStored).flatMap((field) =>
      Object.keys(first).map((column) => ({
        field,
        column,
        isNamesake: isSameName(column, field),
      })),
    );
    this.#sparse = this.#origins.filter(
      ({ column, isNamesake }) => isNamesake && rows.some((row) => isEmpty(row[column])),
    );
    this.#blank = this.#sparse.filter(({ column }) => rows.every((row) => isEmpty(row[column])));
  }

  /** Calls `make`, and notes what it does with the cells of a line. */
  watch({ line, row: cells, missing = [], doubt }: ReadLine, make: MakeRow): AnyRow | undefined {
    const doubtful = (this.#seemsCopied ? this.#sparse : this.#blank).map(({ field }) => field);
    this.#origins = this.#origins?.filter(({ field }) => this.#set.has(field) || !doubtful.includes(field));
    const empty = (this.#origins ?? []).filter(({ column }) => isEmpty(cells[column]) && !missing.includes(column));
    const read = new Set<string>();
    const watched = watchedLine(cells, [...new Set(empty.map(({ column }) => column))], read);
    const row = make(watched);
    const columns = Object.keys(cells);
    if (row === undefined) {
      for (const column of columns) if (doubt === undefined && !isEmpty(cells[column])) this.#selecting.add(column);
      return undefined;
    }
    this.#unexplained ??= Object.keys(row).filter((field) => !columns.some((column) => isSameName(column, field)));
    this.#unexplained = this.#unexplained.filter((field) => isBlank(row[field]));
    this.#origins = this.#origins?.filter((origin) => fits(origin, cells[origin.column], row));
    for (const origin of this.#origins ?? []) if (Object.hasOwn(row, origin.field)) origin.isFilled = true;
    this.#seemsCopied = columns.every((name) => isEmpty(cells[name]) || Object.hasOwn(row, name));
    if (read.size > 0) this.#read.set(line, [...read]);
    return row;
  }

  mayEmpty(line: number): boolean {
    return this.#read.has(line);
  }

  /** The fields that a line empties. Known only when the whole file has been read. */
  emptied(line: number): string[] {
    const read = this.#read.get(line) ?? [];
    const trustsNames = this.#unexplained?.length === 0;
    const origins = this.#origins?.filter(
      ({ column, isFilled, isNamesake }) =>
        (isFilled ?? (isNamesake && trustsNames && !this.#selecting.has(column))) && read.includes(column),
    );
    return origins?.map(({ field }) => field) ?? [];
  }
}

function isSameName(column: string, field: string): boolean {
  return column.toLowerCase() === field.toLowerCase();
}

function isEmpty(cell: unknown): boolean {
  return cell === "" || cell === null;
}

/** Whether a function may have made a value of an empty cell. */
function isBlank(value: unknown): boolean {
  return Array.isArray(value) || isRecord(value) ? Object.values(value).every(isBlank) : !value;
}

function fits({ field, isNamesake }: Origin, cell: unknown, row: AnyRow): boolean {
  if (!Object.hasOwn(row, field)) return isEmpty(cell);
  return !isEmpty(cell) && (isNamesake || [cell, String(cell).trim(), Number(cell)].includes(row[field]));
}
