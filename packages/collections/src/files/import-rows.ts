// Reads the rows of a file into a table.
import type { StructFields } from "@coppice/crdt";
import { checkPut } from "../checked-row.ts";
import type { TableDefinition } from "../definition.ts";
import type { OpenTable } from "../open-table.ts";
import { rowKeyText } from "../row-key.ts";
import type { Table } from "../table.ts";
import type { AnyRow } from "../table-index.ts";
import { transactEach } from "../transaction.ts";
import { nextTurn } from "../turns.ts";
import { type Decimal, type NumberStyle, styleOf } from "./cell-number.ts";
import { CellValues } from "./cell-values.ts";
import type { FileLine } from "./file-line.ts";
import { type FileFormat, formatOf } from "./format.ts";
import { type OpenedFile, invalidFile } from "./opened-file.ts";
import { CsvTrouble, readCsv } from "./read-csv.ts";
import { readJsonl } from "./read-jsonl.ts";
import { type FileSource, openSource, readText } from "./text-source.ts";

const ROWS_PER_TURN = 1000;

/** Where a row of a file stands. */
export interface FilePlace {
  /** The name of the file. */
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
}

/** A line of a file that is no row of the table. */
export interface BadLine extends FilePlace {
  readonly reason: string;
}

/** How far an import is. */
export interface ImportProgress {
  /** Rows that were written. */
  readonly rows: number;
  /** Lines that were left out. */
  readonly bad: number;
  /** Bytes that were read, and the size of the file where it is known. */
  readonly bytes: number;
  readonly size: number | undefined;
}

/** Options of {@link importRows}. */
export interface ImportOptions<Input> {
  /** Default: by the end of the file's name, `.jsonl` or `.ndjson`, and `.csv`, `.tsv` or `.txt`. */
  readonly format?: FileFormat;
  /** Makes a row of what stands in a line: the cells by the names of their columns, or a JSON object. Undefined for none. */
  readonly row?: (line: Readonly<Record<string, unknown>>, place: FilePlace) => Partial<Input> | undefined;
  /** Makes the table equal to the file: reads all of it aside first, so that a file that cannot be read changes nothing. */
  readonly replace?: boolean;
  /** Called with each line that is no row, which is left out. Without it, the first one ends the import. */
  readonly onBad?: (line: BadLine) => void;
  /** Called after each turn. */
  readonly onProgress?: (progress: ImportProgress) => void;
  readonly signal?: AbortSignal;
  /** Of a file that is neither UTF-8 nor UTF-16, such as `windows-1252`. */
  readonly encoding?: string;
  /** What parts the cells of CSV. Default: what the file shows. */
  readonly delimiter?: string;
  /** What parts the numbers of CSV from their fractions. Default: what the file shows. */
  readonly decimal?: Decimal;
  /** What to call the file in messages, where it has no name. */
  readonly name?: string;
}

/**
 * Reads rows from a file into a table: JSON Lines, or CSV with a header, in whatever way people and spreadsheets save them.
 * Rows of keys that are there are made equal to the file's. Resolves to how many were written, and how many lines left out.
 *
 * Rejects with `INVALID_FILE`, which names file, line and reason; what was written before stays. On abort it rejects with the
 * signal's reason.
 */
export async function importRows<Row, Input, Key, Fields extends StructFields, IndexName extends string, Last>(
  table: Table<Row, Input, Key, Fields, IndexName, Last>,
  source: FileSource,
  options: ImportOptions<Input> = {},
): Promise<{ readonly rows: number; readonly bad: number }> {
  const file = await openSource(source, options.name);
  const target = table as unknown as OpenTable;
  const reading = new Import(target.definition, file, options as ImportOptions<AnyRow>);
  if (options.replace === true) await target.replaceAll(reading.checkedRows());
  else await reading.putInto(target);
  return { rows: reading.rows, bad: reading.bad };
}

interface PlacedRow {
  readonly line: number;
  readonly row: AnyRow;
}

/** One file on its way into a table. */
class Import {
  rows = 0;
  bad = 0;
  #bytes = 0;
  readonly #definition: TableDefinition;
  readonly #file: OpenedFile;
  readonly #options: ImportOptions<AnyRow>;

  constructor(definition: TableDefinition, file: OpenedFile, options: ImportOptions<AnyRow>) {
    this.#definition = definition;
    this.#file = file;
    this.#options = options;
  }

  async putInto(table: OpenTable): Promise<void> {
    for await (const batch of this.#batches()) {
      await transactEach(batch, ({ line, row }) => this.#try(line, () => void table.put(row)));
      await this.#turn();
    }
  }

  /** The rows, each checked, for a table that takes all or none. */
  async *checkedRows(): AsyncGenerator<AnyRow, undefined> {
    for await (const batch of this.#batches()) {
      for (const { line, row } of batch) {
        if (this.#try(line, () => void rowKeyText(this.#definition, checkPut(this.#definition, row)))) yield row;
      }
      await this.#turn();
    }
    return undefined;
  }

  async #turn(): Promise<void> {
    const { onProgress, signal } = this.#options;
    onProgress?.({ rows: this.rows, bad: this.bad, bytes: this.#bytes, size: this.#file.size });
    await nextTurn();
    signal?.throwIfAborted();
  }

  /** Does something with a row; whether it could be done. */
  #try(line: number, write: () => void): boolean {
    try {
      write();
    } catch (error) {
      if (!isOfRow(error)) throw error;
      this.#refuse(line, error.message, error);
      return false;
    }
    this.rows++;
    return true;
  }

  #refuse(line: number, reason: string, cause?: unknown): void {
    const { onBad } = this.#options;
    if (onBad === undefined) throw invalidFile(this.#file.name, line, reason, cause);
    this.bad++;
    onBad({ file: this.#file.name, line, reason });
  }

  /** What may be rows, as many at a time as are written in a turn. */
  async *#batches(): AsyncGenerator<readonly PlacedRow[], undefined> {
    let batch: PlacedRow[] = [];
    for await (const lines of this.#lines()) {
      for (const line of lines) {
        const row = this.#rowOf(line);
        if (row !== undefined) batch.push({ line: line.line, row });
        if (batch.length < ROWS_PER_TURN) continue;
        yield batch;
        batch = [];
      }
    }
    yield batch;
    return undefined;
  }

  #values: CellValues | undefined;

  async *#lines(): AsyncGenerator<readonly FileLine[], undefined> {
    const { format, encoding, delimiter, decimal, row, signal } = this.#options;
    signal?.throwIfAborted();
    const text = readText(this.#file, encoding, (count) => (this.#bytes += count));
    if (formatOf(this.#file.name, format) === "jsonl") {
      yield* readJsonl(text);
      return undefined;
    }
    const onSample = (sample: string, mark: string): void => {
      const style: NumberStyle = decimal === undefined ? styleOf(sample, mark) : { decimal };
      this.#values = new CellValues(this.#definition, style);
    };
    const wanted = row === undefined ? this.#definition.keyFields : undefined;
    const fields = row === undefined ? fieldsOf(this.#definition) : [];
    try {
      yield* readCsv(text, { delimiter, wanted, fields, onSample });
    } catch (error) {
      if (error instanceof CsvTrouble) throw invalidFile(this.#file.name, error.line, error.message, error);
      throw error;
    }
    return undefined;
  }

  #rowOf({ line, row: found, trouble = "cannot be read" }: FileLine): AnyRow | undefined {
    if (found === undefined) {
      this.#refuse(line, trouble);
      return undefined;
    }
    const { row: make } = this.#options;
    const row = make === undefined ? found : make(found, { file: this.#file.name, line });
    if (row === undefined || this.#values === undefined) return row;
    try {
      return this.#values.read(row);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#refuse(line, error.message, error);
      return undefined;
    }
  }
}

/** Standard Schema does not tell the fields of an object; Zod and Valibot do, each in its way. */
function fieldsOf({ schema }: TableDefinition): readonly string[] {
  const { shape, entries } = schema as { readonly shape?: object; readonly entries?: object };
  return Object.keys(shape ?? entries ?? {});
}

const OF_ROW: ReadonlySet<string> = new Set([
  "INVALID_GROUP_ID",
  "INVALID_KEY",
  "INVALID_VALUE",
  "LIMIT_EXCEEDED",
  "NOT_LOADED",
  "NOT_UNIQUE",
]);

/** Whether an error is about the row, and not about the table. */
function isOfRow(error: unknown): error is Error {
  const { code } = error as { readonly code?: unknown };
  return error instanceof TypeError || (error instanceof Error && typeof code === "string" && OF_ROW.has(code));
}
