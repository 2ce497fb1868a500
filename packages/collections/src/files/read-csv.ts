/**
 * Reads CSV as people save it: with commas, semicolons, tabs or bars, line ends of any system, empty lines, and text above
 * the header.
 */
import { unescapeCell } from "./cell-escape.ts";
import { CellReader, type Cells, CsvTrouble, type Parser, isFilled } from "./csv-cells.ts";
import { HEAD_ROWS, type HeaderNames, columnsOf, describeHeader, findHeader, freeName } from "./csv-header.ts";
import { type FileLine, ROW_CHARS_MAX } from "./file-line.ts";
import { LineEnds } from "./line-ends.ts";

/** What is read before it is decided how a file is written. */
const SAMPLE_CHARS = 1 << 16;
/** The lines from which the delimiter is inferred. */
const SNIFFED_LINES = 200;
/** Of two that do as well, the first. Some people put a space behind each, or behind most. */
const DELIMITERS = [",", ", ", ";", "; ", "\t", "|"];

export interface CsvOptions extends HeaderNames {
  readonly delimiter: string | undefined;
  /** The names for a file without a header. */
  readonly columns: readonly string[] | undefined;
  readonly fromLine: number | undefined;
  /** False if a cell cannot be a value of a merged field. */
  readonly suits: (field: string, cell: string) => boolean;
  /** The cell that means null. */
  readonly nullValue: string | undefined;
  /** Whether a file without any text is one without rows. */
  readonly allowEmpty: boolean;
  /** Called before the first row, with the number of rows above the header. */
  readonly onHeader: (delimiter: string, skipped: number, header: Cells) => void;
}

/** The rows of a text that comes in parts, in batches, as objects by the names of their columns. Throws `CsvTrouble`. */
export async function* readCsv(
  texts: AsyncIterable<string>,
  options: CsvOptions,
): AsyncGenerator<readonly FileLine[], undefined> {
  const { default: parser } = await import("papaparse");
  let sample = "";
  let reader: CsvReader | undefined;
  for await (const text of texts) {
    if (reader !== undefined) {
      yield reader.read(text, false);
      continue;
    }
    sample += text;
    if (sample.length < SAMPLE_CHARS) continue;
    reader = new CsvReader(parser, sample, options);
    yield reader.read(sample, false);
  }
  if (reader !== undefined) yield reader.read("", true);
  else if (sample.trim() !== "") yield new CsvReader(parser, sample, options).read(sample, true);
  else if (!options.allowEmpty)
    throw new CsvTrouble(`is empty: it needs at least a ${options.columns === undefined ? "header" : "row"}`);
  return undefined;
}

class CsvReader {
  readonly #lineEnds: LineEnds;
  readonly #cells: CellReader;
  readonly #delimiter: string;
  readonly #options: CsvOptions;
  #isFirst = true;
  /** The rows above the option `fromLine`. */
  #above = 0;
  #header: Cells | undefined;
  /** The names, up to the last column that has one. */
  #columns: readonly string[] = [];
  /** The names under which the option `row` gets the filled cells of columns without one, by index. */
  readonly #unnamed = new Map<number, string>();
  /** Quotation marks mean nothing in a file that has them around every string. */
  #quotesAll = false;

  constructor(parser: Parser, sample: string, options: CsvOptions) {
    this.#options = options;
    // A cell of the first row may have line breaks of another kind.
    const ends = sample.slice(0, SAMPLE_CHARS).replaceAll(QUOTED, "") + sample;
    this.#lineEnds = new LineEnds(ends);
    const text = new LineEnds(ends).normalise(sample, true);
    this.#delimiter = options.delimiter ?? TOLD.exec(text)?.[1] ?? findDelimiter(parser, text, options);
    this.#cells = new CellReader(parser, this.#delimiter);
  }

  /** The rows that are complete with this part. */
  read(part: string, isLast: boolean): readonly FileLine[] {
    let text = this.#lineEnds.normalise(part, isLast);
    // Counted as a line, and read as none.
    if (this.#isFirst) text = text.replace(TOLD, "\n");
    this.#isFirst = false;
    const all = this.#cells.read(text, isLast).filter((row) => this.#isRow(row));
    const rows = all.filter(({ line }) => line >= (this.#options.fromLine ?? 1));
    this.#above += all.length - rows.length;
    const start = this.#header !== undefined || (rows.length === 0 && !isLast) ? 0 : this.#readHeader(rows);
    return rows.slice(start).map((row) => this.#toLine(row));
  }

  #isRow(row: Cells): boolean {
    return (
      row.trouble !== undefined || isFilled(row) || (row.source?.includes('"') === true && row.cells.join("") !== "")
    );
  }

  /** Returns the index of the first row after the header. */
  #readHeader(rows: readonly Cells[]): number {
    const { wanted, onHeader, columns: given } = this.#options;
    if (given !== undefined) return this.#name(given, rows[0]);
    const header = findHeader(rows, this.#options);
    if (header === undefined) throw describeHeader(rows, wanted ?? []);
    const columns = this.#columnsOf(header, rows.slice(rows.indexOf(header) + 1));
    if (wanted?.every((name) => columns.includes(name)) === false) throw describeHeader([header], wanted);
    this.#header = header;
    this.#columns = columns.slice(0, columns.findLastIndex((name) => name !== "") + 1);
    const taken = new Map(columns.map((name) => [name, 1]));
    for (const [index, name] of wanted === undefined ? columns.entries() : [])
      if (name === "" && index > 0) this.#unnamed.set(index, freeName(`column_${index + 1}`, taken));
    this.#quotesAll = this.#cells.quotedCells(header).every((isQuoted, index) => isQuoted || columns[index] === "");
    onHeader(this.#delimiter, this.#above + rows.indexOf(header), { line: header.line, cells: this.#columns });
    return rows.indexOf(header) + 1;
  }

  /** A column of text such as `Votes` is not the counter `votes`. */
  #columnsOf(header: Cells, rows: readonly Cells[]): readonly string[] {
    const { fields, suits, nullValue } = this.#options;
    const unsuited = columnsOf(header, this.#options).filter((field, index) => {
      const filled = rows
        .map(({ cells }) => cells[index]?.trim() ?? "")
        .filter((cell) => cell !== "" && cell !== nullValue);
      return filled.length > 0 && !filled.some((cell) => suits(field, unescapeCell(cell)));
    });
    return columnsOf(header, { ...this.#options, fields: fields.filter((field) => !unsuited.includes(field)) });
  }

  /** Takes the option `columns` for the header. */
  #name(columns: readonly string[], first: Cells | undefined): 0 {
    const { wanted, onHeader } = this.#options;
    const lacking = wanted?.find((name) => !columns.includes(name));
    if (lacking !== undefined)
      throw new TypeError(`columns lacks the key field ${lacking}: add it, or set the option row`);
    this.#header = { line: 0, cells: columns };
    this.#columns = columns.slice(0, columns.findLastIndex((name) => name !== "") + 1);
    this.#quotesAll = first !== undefined && this.#cells.quotedCells(first).every(Boolean);
    onHeader(this.#delimiter, this.#above, this.#header);
    return 0;
  }

  #toLine(row: Cells): FileLine {
    const { line, cells, source = "" } = row;
    const { wanted, nullValue } = this.#options;
    const columns = this.#columns;
    const trouble = row.trouble ?? this.#strayReturn(row);
    if (trouble !== undefined) return { line, row: undefined, trouble };
    const marks = source.includes('"') ? this.#cells.quotedCells(row) : undefined;
    const valueAt = (index: number): string | null =>
      nullValue !== undefined && cells[index] === nullValue && marks?.[index] !== true
        ? null
        : unescapeCell(cells[index] ?? "");
    // Only the option row can use a first column without a name, where data frames write row numbers.
    const entries = columns.flatMap((name, index) =>
      name === "" && (index > 0 || wanted !== undefined || this.#options.columns !== undefined)
        ? []
        : [[name, valueAt(index)] as const],
    );
    for (const [index, name] of this.#unnamed) if (cells[index]?.trim()) entries.push([name, valueAt(index)]);
    const isShort = cells.length < columns.length;
    return {
      line,
      doubt: this.#strayCell(row) ?? this.#doubtOf(row),
      cut:
        isShort && !source.endsWith("\n")
          ? `has ${cells.length} of ${columns.length} cells and no line end: the file seems to be truncated`
          : undefined,
      row: Object.fromEntries(entries),
      quoted: marks === undefined || this.#quotesAll ? undefined : new Set(columns.filter((_, index) => marks[index])),
      missing: isShort ? new Set(columns.slice(cells.length)) : undefined,
    };
  }

  #strayReturn(row: Cells): string | undefined {
    const { cells, source = "" } = row;
    if (
      source.includes("\r") &&
      this.#cells.quotedCells(row).some((isQuoted, at) => !isQuoted && cells[at]?.includes("\r"))
    ) {
      return "has a carriage return, which may end a line: save the file with one kind of line end, or quote the cell";
    }
    return undefined;
  }

  #doubtOf({ cells, source = "" }: Cells): string | undefined {
    if (
      this.#options.columns?.every((name, at) => name === "" || name.toLowerCase() === cells[at]?.trim().toLowerCase())
    )
      return "is a header: omit the option columns, or set fromLine to the line after it";
    const isHeader = cells[0] === this.#header?.cells[0] && source.trimEnd() === this.#header?.source?.trimEnd();
    if (!isHeader) return undefined;
    // A title passes for a header of one column.
    const remedy = `; if line ${this.#header?.line} is not the header, set the option fromLine`;
    return `repeats the header${cells.length === 1 ? remedy : ""}`;
  }

  #strayCell({ cells }: Cells): string | undefined {
    const columns = this.#columns;
    // In a line that is longer than the header, the cells may have moved.
    const fits = cells.length <= (this.#header?.cells.length ?? 0);
    const given = this.#options.columns;
    const isNamed = (index: number): boolean =>
      given?.[index] !== undefined || (columns[index] ?? "") !== "" || (fits && this.#unnamed.has(index));
    const stray = cells.findIndex((cell, index) => index > 0 && !isNamed(index) && cell.trim() !== "");
    if (stray < 0) return undefined;
    const where = `${JSON.stringify(cells[stray]?.slice(0, 80))} is in column ${stray + 1}, which has no name`;
    const remedy =
      given === undefined
        ? `header, set the option fromLine if line ${this.#header?.line} is not the header`
        : "option columns";
    return `${where}: name the column in the ${remedy}, or quote the cell that contains the delimiter`;
  }
}

/** How a file tells Excel what parts its cells. */
const TOLD = /^"?sep=(.)"?\n/i;

/** The delimiter that gives most rows so many cells. Commas come late, because they are also within numbers. */
function delimiterOfWidth(parser: Parser, head: string, width: number): string {
  const found = ["\t", ";", "|", ","].map((mark) => {
    const outside = head.replaceAll(/"[^"]*"/g, '""');
    const isPadded = /[,;]/.test(mark) && 2 * outside.split(`${mark} `).length > outside.split(mark).length + 1;
    const delimiter = isPadded ? `${mark} ` : mark;
    const rows = new CellReader(parser, delimiter).read(head, true).filter(({ cells }) => cells.length > 1);
    return { delimiter, score: rows.length + rows.filter(({ cells }) => cells.length === width).length };
  });
  return found.reduce((best, next) => (next.score > best.score ? next : best), { delimiter: ",", score: 0 }).delimiter;
}

/** A quoted cell, whatever the delimiter is. It may end beyond the sample. */
const QUOTED = /"(?<=(?:^|[,;] ?|[\t|\r\n])")[^"]*(?:""[^"]*)*(?:$|"(?= *(?:[,;\t|\r\n]|$)))/g;

/** The first lines, without those within cells, which could be taken for rows with another delimiter. */
function headOf(sample: string, fromLine: number): string {
  // If the sample ends before that line, the lines above it must do.
  const text = (
    sample
      .split("\n")
      .slice(fromLine - 1)
      .join("\n") || sample
  ).replace(/^\n+/, "");
  const head = text.split("\n", SNIFFED_LINES).join("\n").slice(0, ROW_CHARS_MAX);
  const isCut = head.length < text.length || sample.length >= SAMPLE_CHARS;
  // A title may begin with a stray mark.
  const isCell = (cell: string, at: number): boolean => cell.endsWith('"') || (isCut && at > head.indexOf("\n"));
  return head.replaceAll(QUOTED, (cell, at: number) => (cell.includes("\n") && isCell(cell, at) ? '"text"' : cell));
}

/** Whether tabs only end the cells of another delimiter. Some programs add them, so that spreadsheets keep long numbers as text. */
function tabsEndCells(head: string): boolean {
  return /\t"?[,;|]/.test(head) && !/\t(?!"?(?:[,;|]|$))/m.test(head);
}

/** The delimiter by which the header has the columns that are wanted, or else most of the first rows are as wide as it is. */
function findDelimiter(parser: Parser, sample: string, known: CsvOptions): string {
  const head = headOf(sample, known.fromLine ?? 1);
  if (known.columns !== undefined) return delimiterOfWidth(parser, head, known.columns.length);
  const found = DELIMITERS.filter((mark) => mark !== "\t" || !tabsEndCells(head)).map((delimiter) => {
    const rows = new CellReader(parser, delimiter).read(head, true).filter(isFilled).slice(0, HEAD_ROWS);
    const header = known.wanted && findHeader(rows, known);
    const likely = header ?? findHeader(rows, { ...known, wanted: undefined });
    const names = likely?.cells ?? [];
    const isPadded = names.length > 1 && names.slice(1).every((name) => name.startsWith(" "));
    const width = names.length;
    const even = rows.filter(({ cells }) => cells.length === width).length / (rows.length || 1);
    const isAtFromLine = known.fromLine !== undefined && likely === rows[0] && width > 1 && even > 0.5;
    const rank = (header === undefined ? 0 : 2) + (isAtFromLine ? 1 : 0);
    return { delimiter, score: 1e6 * rank + width * even - (isPadded ? 0.01 : 0) };
  });
  // The first of those that are equal.
  return found.reduce((best, next) => (next.score > best.score ? next : best)).delimiter;
}
