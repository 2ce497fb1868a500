import "@coppice/storage/dispose-symbols";
import type { StructFields } from "@coppice/crdt";
import { listFiles } from "#files";
import type { Table } from "../table.ts";
import { type BadLine, type FilePlace, importRows } from "./import-rows.ts";

const ENDING = ".jsonl";

/** How far an import of a directory is. */
export interface DirectoryProgress {
  readonly files: number;
  readonly rows: number;
  readonly bytes: number;
  /** The size of all files together. */
  readonly size: number;
}

/** Options of {@link importJsonl}. */
export interface ImportJsonlOptions<Row, Input, Key, Fields extends StructFields, IndexName extends string, Last> {
  /** Opens the table for a file, by its name without `.jsonl`; it is closed when the file is read. */
  readonly open: (name: string) => Promise<Table<Row, Input, Key, Fields, IndexName, Last>>;
  /** Makes a row of a line, as `importRows` has it. */
  readonly row?: (
    line: Readonly<Record<string, unknown>>,
    place: FilePlace & { readonly name: string },
  ) => Partial<Input> | undefined;
  /** Whether a table that has rows is made equal to its file, or skipped. Default true. */
  readonly overwrite?: boolean;
  /** Called with each line that is no row, which is left out. */
  readonly onBad: (line: BadLine) => void;
  readonly onProgress?: (progress: DirectoryProgress) => void;
  readonly signal?: AbortSignal;
}

/** What {@link importJsonl} did. */
export interface ImportedDirectory {
  readonly files: number;
  readonly skipped: number;
  readonly rows: number;
  readonly bad: number;
}

/**
 * Reads a directory of JSON Lines, each file into a table of its own, or a partition of one. A file is read aside and takes
 * the place of what was there in one step. Rejects as `importRows` does.
 */
export async function importJsonl<Row, Input, Key, Fields extends StructFields, IndexName extends string, Last>(
  directory: string | URL,
  options: ImportJsonlOptions<Row, Input, Key, Fields, IndexName, Last>,
): Promise<ImportedDirectory> {
  const { open, row, overwrite = true, onBad, onProgress, signal } = options;
  const found = await listFiles(directory, ENDING);
  const size = found.reduce((sum, file) => sum + file.size, 0);
  const done = { files: 0, skipped: 0, rows: 0, bad: 0 };
  let before = 0;
  for (const file of found) {
    signal?.throwIfAborted();
    const name = file.name.slice(0, -ENDING.length);
    // oxlint-disable-next-line no-await-in-loop -- one after the other: each is held in memory
    using table = await open(name);
    if (!overwrite && table.size > 0) done.skipped++;
    else {
      // oxlint-disable-next-line no-await-in-loop -- as above
      const { rows, bad } = await importRows(table, file.path, {
        replace: true,
        onBad,
        ...(row !== undefined && { row: (line, place) => row(line, { ...place, name }) }),
        onProgress: ({ rows: read, bytes }) =>
          onProgress?.({ files: done.files, rows: done.rows + read, bytes: before + bytes, size }),
        ...(signal !== undefined && { signal }),
      });
      done.files++;
      done.rows += rows;
      done.bad += bad;
    }
    before += file.size;
    onProgress?.({ files: done.files, rows: done.rows, bytes: before, size });
  }
  return done;
}
