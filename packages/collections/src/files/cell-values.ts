/**
 * Converts the cells of a file to the values of a schema. Standard Schema does not reveal types, so the readings of a cell
 * are offered to the schema until it accepts one. A cell stays a string if the schema accepts that: `007` is not 7.
 */
import { CrdtError, type StandardIssue, isEqualValue } from "@coppice/crdt";
import { copyOf, isRecord } from "../copy-of.ts";
import type { TableDefinition } from "../table/definition.ts";
import { pathOf, setAt, validateChange } from "../table/foreign-values.ts";
import { without } from "../table/read-row.ts";
import { orderShown } from "./cell-date.ts";
import { decimalShown } from "./cell-number.ts";
import {
  ABSENT,
  EMPTY,
  EMPTY_NOT_NULL,
  FILLED,
  type FileStyle,
  MISSING,
  NULL,
  QUOTED_EMPTY,
  type Reading,
} from "./cell-readings.ts";
import { type Correction, exampleOf, findCorrections, kindOf } from "./coerced-values.ts";
import { type Convention, Unclear } from "./convention.ts";
import { type FileLine, isShortened } from "./file-line.ts";
import { RowProbe, type Validated } from "./row-probe.ts";

type Row = Readonly<Record<string, unknown>>;

/** A line whose cells could be read. */
export type ReadLine = FileLine & { readonly row: Row };

/** A line that the schema refuses, or that is ambiguous. */
export class CellError extends Error {
  /** The field at fault, if it is a single one. */
  readonly field: string | undefined;

  constructor(message: string, field?: string) {
    super(message);
    this.field = field;
  }
}

interface Cell {
  readonly field: string;
  readonly content: unknown;
  readonly readings: readonly Reading[];
  /** The reading that is tried first. */
  readonly first: number;
  reading: number;
  unclear: Unclear | undefined;
  /** The schema's message for the most telling of the refused readings. */
  refusal: string | undefined;
}

/** A line whose cells were converted. */
export interface LineValues {
  /** The row to write. */
  readonly given: Row;
  /** The schema's output for it. */
  readonly output: Row;
  /** Required fields without a column. They were validated with their stored values, which `given` lacks. */
  readonly borrowed: readonly string[];
}

type Converted = LineValues & { readonly cells: readonly Cell[] };

/** The existing row that a line refers to. */
type FindRow = (given: Row) => Row | undefined;

/** What the reader of a file's cells is given. */
interface CellEnvironment {
  readonly style: FileStyle;
  /** Whether an empty string is an empty cell, as in CSV, and whether that may be a null. */
  readonly empty: "string" | "null" | "absent";
  /** Whether the first reading that the schema accepts is final. */
  readonly trustsSchema: boolean;
  readonly findRow: FindRow;
}

/** Reads the lines of one file. */
export class CellValues {
  readonly #definition: TableDefinition;
  readonly #style: FileStyle;
  readonly #empty: readonly Reading[] | undefined;
  readonly #trustsSchema: boolean;
  readonly #findRow: FindRow;
  /** The reading that each field needed last, as most rows are alike. */
  readonly #last = new Map<readonly Reading[], Map<string, number>>();
  /** Columns whose cells resemble numbers or dates, but are something else. */
  readonly #unrelated = new Set<string>();
  /** The stored row of the present line, if it has values that the schema refuses. The line may keep those. */
  #foreign: Row | undefined;

  constructor(definition: TableDefinition, environment: CellEnvironment) {
    const { style, empty, trustsSchema, findRow } = environment;
    this.#trustsSchema = trustsSchema;
    this.#findRow = findRow;
    this.#definition = definition;
    this.#style = style;
    this.#empty = { string: undefined, null: EMPTY, absent: EMPTY_NOT_NULL }[empty];
  }

  /** Collects the decimal marks and date orders of some lines, from those columns only that hold numbers or dates. */
  learn(lines: readonly ReadLine[]): void {
    const { decimals, orders, own } = this.#style;
    for (const line of lines) {
      let trial: { readonly values: LineValues | undefined } | undefined;
      const read = (): LineValues | undefined => (trial ??= { values: this.#tried(line) }).values;
      for (const field in line.row) {
        const content = line.row[field];
        if (
          typeof content !== "string" ||
          !/^\s*[+\u2212(-]?[\d.,\uff10-\uff19]/.test(content) ||
          this.#unrelated.has(field)
        )
          continue;
        if (decimals.given === undefined) this.#note(decimals, own.decimals, decimalShown, read, line, field);
        if (orders.given === undefined) this.#note(orders, own.orders, orderShown, read, line, field);
      }
    }
  }

  #note<Choice extends string>(
    ofFile: Convention<Choice>,
    own: Convention<Choice>,
    shownBy: (cell: string) => Choice | undefined,
    read: () => LineValues | undefined,
    source: ReadLine,
    field: string,
  ): void {
    const text = source.row[field] as string;
    const choice = shownBy(text);
    if (choice === undefined) return;
    const original = source.origins?.originalOf(field, text);
    const to = original === undefined ? ofFile : own;
    const inFile = source.origins?.unsure.has(field) === true ? undefined : shownBy(original ?? text);
    const isKnown = to.has(field, choice) && (inFile === undefined || ofFile.overall.has(inFile));
    const line = isKnown ? undefined : read();
    if (line === undefined) return;
    const values = [line.given[field], line.output[field]];
    if (!values.some((value) => typeof value === "number" || value instanceof Date))
      return void this.#unrelated.add(field);
    to.add(field, choice);
    if (inFile === undefined) return;
    // A default of `row` has no cell, and so decides nothing for other fields.
    ofFile.overall.add(inFile);
    to.overall.add(choice);
  }

  /** Undefined for a bad line, which is reported when it is read in earnest. */
  #tried(line: ReadLine): Converted | undefined {
    try {
      return this.#style.decimals.trial(() => this.#style.orders.trial(() => this.#read(line)));
    } catch {
      return undefined;
    }
  }

  /** Throws `CellError`. */
  read(line: ReadLine): LineValues {
    const { given, output, borrowed, cells } = this.#read(line);
    this.#checkOrigins(line, output);
    for (const cell of cells) {
      if (cell.unclear !== undefined) throw cellError(cell, ` ${cell.unclear.reason}`);
      // One date that a trusted schema refuses must not take the later ones away from it.
      if (this.#trustsSchema && given[cell.field] instanceof Date) continue;
      if (cell.reading !== cell.first) this.#remember(cell);
    }
    for (const field of this.#definition.keyFields) {
      if (this.#empty === undefined || !isShortened(given[field]) || line.quoted?.has(field) === true) continue;
      const remedy = "save the file again with that column formatted as text";
      throw new CellError(
        `${field} "${String(given[field])}" is a number that a spreadsheet has shortened: ${remedy}`,
        field,
      );
    }
    return { given, output, borrowed };
  }

  /** Throws `CellError` if a value depends on whether the option `row` has passed a text on or has written it. */
  #checkOrigins(line: ReadLine, output: Row): void {
    const { origins } = line;
    if (origins === undefined || origins.unsure.size === 0) return;
    origins.assumed = "kept";
    const other = this.#tried(line);
    const cell = other?.cells.find(
      ({ field, unclear }) =>
        origins.unsure.has(field) && (unclear !== undefined || !isEqualValue(output[field], other.output[field])),
    );
    if (cell === undefined) return;
    const remedy = "return a value, which the readers number and date give to row";
    throw cellError(cell, ` may be a cell of the line, or another that the option row has rewritten: ${remedy}`);
  }

  #read(line: ReadLine): Converted {
    const given: Record<string, unknown> = { ...line.row };
    this.#foreign = undefined;
    this.#style.line = line;
    try {
      return this.#convert(line, given);
    } catch (error) {
      // A schema's own parser may throw for the empty string that `""` is at first.
      if (!(error instanceof CellError) && line.quoted !== undefined) return this.#read({ ...line, quoted: undefined });
      const held = error instanceof CellError ? this.#findRow(given) : undefined;
      const plain = held && without(held, this.#definition.fieldNames);
      if (plain === undefined || this.#validate(plain).issues === undefined) throw error;
      this.#foreign = plain;
      return this.#convert(line, { ...line.row });
    }
  }

  /** Converts the cells of `given` in place. */
  #convert(line: ReadLine, given: Record<string, unknown>): Converted {
    for (const field of this.#definition.fieldNames) delete given[field];
    const cells = Object.keys(given).map((field) => this.#cellOf(line, field, given));
    const borrowed: string[] = [];
    let output = this.#accepted(given, cells, borrowed);
    if (output !== given && !this.#trustsSchema) output = this.#corrected(line.row, given, cells, output);
    for (const field of borrowed) delete given[field];
    return { given, output, borrowed, cells };
  }

  #remember({ field, readings, reading }: Cell): void {
    this.#last.set(readings, (this.#last.get(readings) ?? new Map<string, number>()).set(field, reading));
  }

  #cellOf(line: ReadLine, field: string, given: Record<string, unknown>): Cell {
    const content = given[field];
    const readings = this.#readingsOf(line, field, content);
    const last = this.#last.get(readings)?.get(field) ?? 0;
    const value = last === 0 ? undefined : this.#value(readings, last, content, field);
    const first = value === undefined ? 0 : last;
    const cell = { field, content, readings, first, reading: first, unclear: undefined, refusal: undefined };
    if (first > 0) put(given, cell, value);
    else if (readings !== FILLED) put(given, cell, this.#value(readings, 0, content, field));
    return cell;
  }

  #readingsOf({ quoted, missing }: ReadLine, field: string, content: unknown): readonly Reading[] {
    if (content === null) return NULL;
    if (content !== "" || this.#empty === undefined) return FILLED;
    if (missing?.has(field) === true) return MISSING;
    return quoted?.has(field) === true && !this.#trustsSchema ? QUOTED_EMPTY : this.#empty;
  }

  #value(readings: readonly Reading[], index: number, content: unknown, field: string): unknown {
    return readings[index]?.(content, field, this.#style);
  }

  #validate(given: Row): Validated {
    const result = this.#definition.schema["~standard"].validate(given);
    if (result instanceof Promise) {
      result.catch(() => undefined);
      throw new TypeError("the schema of a table must validate synchronously");
    }
    if (result.issues === undefined || this.#foreign === undefined) return result as { readonly value?: Row };
    try {
      return { value: validateChange(this.#definition.schema, given, () => this.#foreign) as Row };
    } catch (error) {
      if (error instanceof CrdtError) return { issues: error.cause as readonly StandardIssue[] };
      throw error;
    }
  }

  /** Changes the readings of refused cells until the schema accepts the row, and returns its output. */
  #accepted(given: Record<string, unknown>, cells: readonly Cell[], borrowed: string[]): Row {
    for (;;) {
      const { value: output = {}, issues } = this.#validate(given);
      const refused = new Map<Cell, string>();
      let lacking: Map<string, string> | undefined;
      const byField = issues && new Map(cells.map((cell) => [cell.field, cell]));
      for (const issue of issues ?? []) {
        const path = pathOf(issue).map(String);
        const cell = byField?.get(path[0] ?? "");
        const message = `${issue.message} (at .${path.join(".")})`;
        if (path[0] === undefined) throw new CellError(issue.message);
        if (cell === undefined) (lacking ??= new Map<string, string>()).set(path[0], message);
        else refused.set(cell, path.length > 1 ? message : issue.message);
      }
      if (issues?.length === 0) throw new CellError("the schema refuses the row");
      for (const cell of issues === undefined ? cells : []) {
        if (cell.content === "" && cell.readings !== FILLED && isMadeUp(given[cell.field], output[cell.field])) {
          refused.set(cell, "a value is required");
        } else if (typeof cell.content === "string" && isBitAsDate(given[cell.field], output[cell.field])) {
          refused.set(cell, "is not a date");
        }
      }
      // The key comes first, so that the stored row can be found if another cell fails.
      const keys = [...refused].filter(([{ field }]) => this.#definition.keyFields.includes(field));
      if (refused.size > 0)
        for (const [cell, message] of keys.length > 0 ? keys : refused) this.#advance(given, cell, message);
      else if (lacking === undefined) return output;
      else this.#borrow(given, lacking, borrowed);
    }
  }

  /** Takes required fields that have no column in CSV from the existing row. Throws the schema's message where it cannot. */
  #borrow(given: Record<string, unknown>, lacking: ReadonlyMap<string, string>, borrowed: string[]): void {
    const held = this.#empty === undefined ? undefined : this.#findRow(given);
    for (const [field, message] of lacking) {
      if (held?.[field] === undefined || borrowed.includes(field)) throw new CellError(message, field);
      given[field] = held[field];
      borrowed.push(field);
    }
  }

  /** Tries the next reading of a refused cell. */
  #advance(given: Record<string, unknown>, cell: Cell, message: string): void {
    const { field, content, readings, first } = cell;
    // "Too small" for the number says more than "expected number" for the string or for a later reading.
    if (cell.refusal === undefined || (readings === FILLED && typeof given[field] === "number")) cell.refusal = message;
    for (let index = cell.reading === first ? 0 : cell.reading + 1; index < readings.length; index++) {
      const value = index === first ? undefined : this.#value(readings, index, content, field);
      if (value === undefined) continue;
      cell.reading = index;
      return put(given, cell, value);
    }
    const number = readings === FILLED ? this.#value(readings, 1, content, field) : undefined;
    const remedy =
      number instanceof Unclear ? `; it ${number.reason}` : remedyFor(content, cell.refusal, this.#empty !== undefined);
    throw cellError(cell, `: ${cell.refusal}${remedy}`);
  }

  /** Replaces the values that the schema accepts only by coercion, or hides with a fallback or a default. */
  #corrected(written: Row, given: Record<string, unknown>, cells: readonly Cell[], accepted: Row): Row {
    const probe = new RowProbe(given, (row) => this.#validate(row));
    const { schema } = this.#definition;
    const context = { style: this.#style, isCsv: this.#empty !== undefined, probe, written, schema };
    const defaults = cells
      .filter(({ field, readings, reading }) => readings === EMPTY && reading === 0 && accepted[field] !== undefined)
      .map(({ field }) => ({ path: [field] }));
    const nulls = [...probe.results(defaults, () => null)].filter(([, result]) => result === null);
    let output = accepted;
    let open = cells.filter(({ field, content, unclear }) => {
      return (content !== "" || this.#empty === undefined) && unclear === undefined && given[field] !== accepted[field];
    });
    let corrections = nulls.map(([{ path }, value]): Correction => ({ path, value }));
    // A second round is for the values within a list or an object that the first has read from a string.
    for (let round = 0; round < 2 && open.length + corrections.length > 0; round++) {
      const values = Object.fromEntries(open.map(({ field }) => [field, given[field]]));
      corrections = [...corrections, ...findCorrections(values, output, context)];
      if (corrections.length === 0) break;
      open = apply(corrections.splice(0), given, cells);
      output = this.#validate(given).value ?? output;
    }
    return output;
  }
}

/** Changes `given`, but not the lists and objects that it holds. Returns the cells that became such a value. */
function apply(corrections: readonly Correction[], given: Record<string, unknown>, cells: readonly Cell[]): Cell[] {
  const byField = new Map(cells.map((cell) => [cell.field, cell]));
  const parsed: Cell[] = [];
  Object.assign(given, copyOf(given));
  for (const { path, value } of corrections) {
    setAt(given, path, value === ABSENT ? undefined : exampleOf(value));
    const cell = byField.get(String(path[0]));
    if (cell === undefined) continue;
    if (value instanceof Unclear) cell.unclear ??= value;
    // The later cells of a column with a misread number are converted at once.
    else if (path.length === 1 && typeof value === "number") cell.reading = 1;
    else if (path.length === 1 && (Array.isArray(value) || isRecord(value))) parsed.push(cell);
  }
  return parsed;
}

function put(given: Record<string, unknown>, cell: Cell, value: unknown): void {
  cell.unclear = value instanceof Unclear ? value : undefined;
  if (value === ABSENT) delete given[cell.field];
  else given[cell.field] = exampleOf(value);
}

/** The content of a cell, for a message. */
export function shown(content: unknown): string {
  const isPlain = content === null || ["string", "number", "boolean"].includes(typeof content);
  const text = isPlain ? JSON.stringify(content) : `(${kindOf(content)})`;
  return text.length > 80 ? `${text.slice(0, 80)}…` : text;
}

function cellError({ field, content, readings }: Cell, reason: string): CellError {
  const empty = readings === MISSING ? "is missing, as the line has too few cells" : "is empty";
  const state = content === "" ? empty : content === undefined ? "has no value" : shown(content);
  return new CellError(`${field} ${state}${reason}`, field);
}

export function remedyFor(content: unknown, refusal: string, isCsv: boolean): string {
  if (isCsv && typeof content === "string" && /^(?:NA|N\/A|NaN|NULL|None|\\N)$/i.test(content)) {
    return `; if it means no value, set the option nullValue to ${JSON.stringify(content)}`;
  }
  return /\bdate\b/i.test(refusal) ? "; a date is written as 2026-01-31" : "";
}

/** Whether coercion made a date in 1970 of a word such as "no". */
function isBitAsDate(given: unknown, output: unknown): boolean {
  return typeof given === "boolean" && output instanceof Date && output.getTime() === Number(given);
}

/** Whether a schema made something of nothing: `Number(null)` is 0, and `String(undefined)` is a string. */
function isMadeUp(given: unknown, output: unknown): boolean {
  if (given === undefined) return output === "undefined";
  return given === null ? output !== null : typeof output !== "string";
}
