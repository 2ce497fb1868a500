import { CollectionError } from "../error.ts";

/** A file that is being read. */
export interface OpenedFile {
  readonly name: string;
  /** In bytes, where it is known. */
  readonly size: number | undefined;
  readonly chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** Of a file that was opened by its path. It may be called at any time, and does not reject. */
  readonly close?: () => Promise<void>;
}

/** An error about a file that cannot be read, or not from a line on. */
export function invalidFile(file: string, line: number | undefined, reason: string, cause?: unknown): CollectionError {
  const place = line === undefined ? file : `${file}, line ${line}`;
  return new CollectionError("INVALID_FILE", `${place}: ${reason}`, cause === undefined ? undefined : { cause });
}
