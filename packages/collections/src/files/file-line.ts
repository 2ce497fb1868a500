import type { WatchedLine } from "./emptied-fields.ts";
import type { TextOrigins } from "./text-origins.ts";

export interface Position {
  /** Counted from 1. */
  readonly line: number;
  /** The place in a JSON array, which may be on one line. Counted from 1. */
  readonly item?: number | undefined;
  /** Follows the reason if the line is bad. */
  readonly hint?: string | undefined;
}

/** What is read of one line, or of the lines that a row of a table takes. */
export interface FileLine extends Position {
  /** The objects in `row` that resemble a value such as `{"$date": …}` but are none, each with the reason. */
  readonly undecoded?: ReadonlyMap<unknown, string> | undefined;
  /** Its fields; undefined where it could not be read. */
  readonly row: Readonly<Record<string, unknown>> | undefined;
  /** The cells that the option `row` was given, if an empty one may remove a field. */
  readonly cells?: WatchedLine | undefined;
  /** Set if the option `row` has made its fields. */
  readonly origins?: TextOrigins;
  /** Why it could not be read. */
  readonly trouble?: string;
  /** Why it is probably no row, although it has cells. The option `row` may still skip it. */
  readonly doubt?: string | undefined;
  /** Why it is probably truncated. The option `row` may still skip it. */
  readonly cut?: string | undefined;
  /** Whether it is a file's only object, and has an array of objects that may be the rows. */
  readonly mayHideRows?: boolean;
  /** Columns whose quotation marks mean that the cell is a string, exactly as written. */
  readonly quoted?: ReadonlySet<string> | undefined;
  /** Columns after the end of a short line. */
  readonly missing?: ReadonlySet<string> | undefined;
}

/** Whether a cell is a long number as a spreadsheet shortens it. As a key it would stand for many rows. */
export function isShortened(cell: unknown): boolean {
  return typeof cell === "string" && /^\d(?:[.,]\d+)?E\+\d+$/.test(cell);
}

/** Longest row of a file. Larger ones cannot be stored, and a quotation mark that is never closed must not fill the memory. */
export const ROW_CHARS_MAX: number = 1 << 22;
export const TOO_LONG: string = `is longer than ${ROW_CHARS_MAX} characters`;
