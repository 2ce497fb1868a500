/** Parts a text of CSV into cells, row by row. The grammar is papaparse's; here is what a file in parts and broken rows need. */
import type Papa from "papaparse";
import { ROW_CHARS_MAX, TOO_LONG } from "./file-line.ts";
import { LongRow } from "./long-row.ts";
import { countLines } from "./text-source.ts";

export type Parser = typeof Papa;

/** The cells of a row. */
export interface Cells {
  /** Where it begins, counted from 1. */
  readonly line: number;
  readonly cells: readonly string[];
  /** The row as it is written, with its line end. */
  readonly source?: string;
  /** Why it cannot be read. */
  readonly trouble?: string;
}

/** A file that is no CSV, or has not the columns that it needs. */
export class CsvTrouble extends Error {
  readonly line: number | undefined;

  constructor(message: string, line?: number) {
    super(message);
    this.line = line;
  }
}

/** Whether any cell of a row has content. */
export function isFilled({ cells }: Cells): boolean {
  return cells.some((cell) => cell.trim() !== "");
}

const WINDOW_MIN = 1 << 6;
const WINDOW_MAX = 1 << 14;

const QUOTES = 'has a quotation mark that is not closed, or is not written twice ("") within a quoted cell';
/** Nothing tells the lines of such a cell from rows that follow a stray quotation mark, so the import stops. */
const ENDLESS = `${TOO_LONG}, and ${QUOTES}`;

/** Reads a text whose lines end in line feeds, part by part. */
export class CellReader {
  readonly #parser: Parser;
  readonly #delimiter: string;
  /** Where the delimiter has a space behind it: matches quoted cells, to keep them, and the spaces that begin a cell. */
  readonly #padding: RegExp | undefined;
  #line: number;
  /** The begin of a row that is not complete yet. */
  #rest = "";
  /** The row whose remainder is being discarded. */
  #long: LongRow | undefined;

  constructor(parser: Parser, delimiter: string, line: number = 1) {
    this.#parser = parser;
    const mark = /^([,;]) $/.exec(delimiter)?.[1];
    this.#delimiter = mark ?? delimiter;
    const quoted = `"(?<=(?:^|\\n|${mark} *)")[^"]*(?:""[^"]*)*(?:$|"(?= *(?:[${mark}\\r\\n]|$)))`;
    this.#padding = mark === undefined ? undefined : new RegExp(`(${quoted})|(?<=${mark}) +`, "g");
    this.#line = line;
  }

  /** The rows that are complete with this part. Throws `CsvTrouble` if an oversized row has no certain end. */
  read(part: string, isLast: boolean): readonly Cells[] {
    const rows: Cells[] = [];
    let text = this.#rest + (this.#long === undefined ? part : this.#afterLongRow(this.#long, part, isLast));
    if (this.#padding !== undefined) text = text.replace(this.#padding, "$1");
    const end = isLast ? text.length : text.lastIndexOf("\n") + 1;
    let at = 0;
    // After a stray quotation mark papaparse searches all of its input. Small windows keep many such rows linear.
    for (let size = WINDOW_MIN; at < end;) {
      // Where files were joined. Papaparse would drop the mark without counting it.
      if (text[at] === "\u{feff}") at++;
      const stop = text.indexOf("\n", at + size) + 1 || end;
      const length = this.#parse(text.slice(at, stop), stop === end && isLast, rows);
      at += length;
      if (length === 0 && stop === end) break;
      if (length === 0) size *= 2;
      else size = rows.at(-1)?.trouble === undefined ? Math.min(2 * size, WINDOW_MAX) : WINDOW_MIN;
    }
    this.#rest = text.slice(at);
    if (this.#rest.length <= ROW_CHARS_MAX) return rows;
    rows.push({ line: this.#line, cells: [], trouble: TOO_LONG });
    const begun = this.#rest;
    [this.#rest, this.#long] = ["", this.#longRow()];
    return [...rows, ...this.read(begun, isLast)];
  }

  #longRow(): LongRow {
    return new LongRow(this.#line, this.#delimiter, this.#padding !== undefined);
  }

  #afterLongRow(row: LongRow, part: string, isLast: boolean): string {
    const length = row.read(part);
    this.#line += countLines(part, 0, length);
    if (row.state === "broken" || (isLast && row.state === "quoted")) throw new CsvTrouble(ENDLESS, row.line);
    if (row.state === "ended") this.#long = undefined;
    return part.slice(length);
  }

  /**
   * Reads whole lines up to a broken row, of which only the first line is consumed, as it may have swallowed others.
   * Returns the number of characters consumed.
   *
   * @param isFinal whether a quoted cell that is open at the end stays open
   */
  #parse(text: string, isFinal: boolean, rows: Cells[]): number {
    let end = 0;
    this.#parser.parse<string[]>(text, {
      delimiter: this.#delimiter,
      newline: "\n",
      step: ({ data, errors, meta }, parser) => {
        const from = end;
        if (errors.length > 0) {
          parser.abort();
          if (!isFinal && errors.every(({ code }) => code === "MissingQuotes")) return;
          if (text.length - from > ROW_CHARS_MAX && this.#longRow().read(text.slice(from)) > ROW_CHARS_MAX)
            throw new CsvTrouble(ENDLESS, this.#line);
          end = text.indexOf("\n", from) + 1 || text.length;
          rows.push({ line: this.#line++, cells: [], trouble: QUOTES });
        } else if (meta.cursor > from) {
          end = meta.cursor;
          rows.push({ line: this.#line, cells: withoutReturn(data, text, end), source: text.slice(from, end) });
          this.#line += countLines(text, from, end);
        }
      },
    });
    return end;
  }

  /** Which cells of a row are in quotation marks. Papaparse does not report that. */
  quotedCells({ cells, source = "" }: Cells): readonly boolean[] {
    let at = 0;
    return cells.map((cell) => {
      const isQuoted = source[at] === '"';
      at += cell.length + (isQuoted ? cell.split('"').length + 1 : 0);
      at = source.indexOf(this.#delimiter, at) + this.#delimiter.length;
      return isQuoted;
    });
  }
}

/** Single lines may end as on Windows, where two files were joined. */
function withoutReturn(cells: readonly string[], text: string, end: number): readonly string[] {
  const last = cells.at(-1) ?? "";
  if (!last.endsWith("\r") || text.slice(end - 3, end) === '"\r\n' || text.slice(end - 2, end) === '"\n') return cells;
  return [...cells.slice(0, -1), last.slice(0, -1)];
}
