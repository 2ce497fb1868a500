/** Where the text of a file comes from, in whatever way it is encoded. */
import { abortable } from "@coppice/storage/basics";
import { openFile } from "#files";
import { type OpenedFile, invalidFile } from "./opened-file.ts";

/** A file path, a browser's `File` or `Blob`, or a stream of bytes. */
export type FileSource =
  | string
  | URL
  | Blob
  | ReadableStream<Uint8Array>
  | AsyncIterable<Uint8Array>
  | Iterable<Uint8Array>;

/** Opens a source. Throws `INVALID_FILE` for a path that cannot be read. */
export async function openSource(
  source: FileSource,
  name: string | undefined,
  signal: AbortSignal | undefined,
): Promise<OpenedFile> {
  if (typeof source === "string" || source instanceof URL) {
    const file = await openFile(source);
    return { ...file, name: name ?? file.name, chunks: untilAborted(file.chunks, signal) };
  }
  if (source instanceof Blob) {
    const { name: ownName } = source as { readonly name?: string };
    return { name: name ?? ownName ?? "the file", size: source.size, chunks: chunksOf(source, signal) };
  }
  if (source instanceof ReadableStream) {
    return { name: name ?? "the file", size: undefined, chunks: chunksOf(source, signal) };
  }
  const isBytes = source instanceof Uint8Array;
  if (isBytes || typeof source !== "object" || !(Symbol.asyncIterator in source || Symbol.iterator in source)) {
    throw new TypeError("a file must be a path, a Blob or a stream of bytes");
  }
  return { name: name ?? "the file", size: undefined, chunks: untilAborted(source, signal) };
}

/** Ends a stream that an import has not read. Of the streams of Node.js it closes only files: a request needs its socket for the answer. */
export function closeSource(source: FileSource): void {
  if (source instanceof ReadableStream) source.cancel().catch(() => undefined);
  else if ("fd" in Object(source)) (source as { close?(): void }).close?.();
}

/** A source that stalls must not hold up an abort. */
async function* untilAborted(
  chunks: OpenedFile["chunks"],
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, undefined> {
  if (signal === undefined) return void (yield* chunks);
  const all = untilAborted(chunks, undefined);
  try {
    for (;;) {
      const { value } = await abortable(all.next(), signal);
      if (value === undefined) return undefined;
      yield value;
    }
  } finally {
    const ended = all.return(undefined).catch(() => undefined);
    if (!signal.aborted) await ended;
  }
}

/** Not every browser goes through a stream with `for await`. */
async function* chunksOf(
  source: Blob | ReadableStream<Uint8Array>,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, undefined> {
  const stream: ReadableStream<Uint8Array> = source instanceof Blob ? source.stream() : source;
  const reader = stream.getReader();
  let isDone = false;
  try {
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- one chunk after the other
      const { done, value } = await abortable(reader.read(), signal);
      isDone = done;
      if (value === undefined) return undefined;
      yield value;
    }
  } finally {
    if (!isDone) await reader.cancel().catch(() => undefined);
  }
}

type Decoder = InstanceType<typeof TextDecoder>;

/** How workbooks begin, which are archives. */
const ARCHIVE = [0x50, 0x4b, 3, 4];
const MARKS = { "utf-8": [0xef, 0xbb, 0xbf], "utf-16le": [0xff, 0xfe], "utf-16be": [0xfe, 0xff] };
/** How many characters {@link isMisread} looks at. */
const START_CHARS = 1024;

/**
 * The text of a file, without its byte-order mark: UTF-8, or the encoding that is given. Throws `INVALID_FILE`
 * where it is another one.
 *
 * @param onBytes told how many bytes were read
 */
export async function* readText(
  { name, chunks }: OpenedFile,
  encoding: string | undefined,
  onBytes: (count: number) => void,
): AsyncGenerator<string, undefined> {
  let decoder: Decoder | undefined;
  let head: Uint8Array = new Uint8Array();
  let line = 1;
  let start = "";
  const decode = (bytes: Uint8Array, isLast: boolean): string => {
    decoder ??= decoderFor(name, bytes, encoding);
    let text: string;
    try {
      text = decoder.decode(bytes, { stream: !isLast });
    } catch (cause) {
      const [before = ""] = new TextDecoder(decoder.encoding).decode(withoutRest(bytes)).split("\u{fffd}", 1);
      throw invalidFile(name, line + countLines(before), notTextIn(decoder), cause);
    }
    start += text.slice(0, START_CHARS - start.length);
    if (isMisread(start, decoder, isLast)) throw invalidFile(name, 1, notTextIn(decoder));
    line += countLines(text);
    return text;
  };
  for await (const chunk of chunks) {
    onBytes(chunk.length);
    if (decoder !== undefined) {
      yield decode(chunk, false);
      continue;
    }
    // What a file is can be seen from its first few bytes.
    head = head.length === 0 ? chunk : Uint8Array.from([...head, ...chunk]);
    if (head.length >= ARCHIVE.length) yield decode(head, false);
  }
  yield decode(decoder === undefined ? head : new Uint8Array(), true);
  return undefined;
}

/**
 * UTF-16 and the other encodings decode each other's bytes without an error, and `replace` would then find no row to keep.
 * UTF-16 that is read as another encoding has a NUL in its first line. The reverse has no delimiter or line end.
 */
function isMisread(start: string, { encoding }: Decoder, isLast: boolean): boolean {
  if (!encoding.startsWith("utf-16")) return /^[^\n\r]*\0/.test(start);
  return (isLast || start.length === START_CHARS) && /^[^\t-~]+$/.test(start);
}

function notTextIn({ encoding }: Decoder, marked?: string): string {
  const remedy =
    marked === undefined
      ? `save the file as UTF-8, or name its encoding, such as { encoding: "windows-1252" }, "utf-16le" or "utf-16be"`
      : `its byte-order mark asks for { encoding: "${marked}" }`;
  return `is not text in ${encoding.toUpperCase()}: ${remedy}`;
}

/** Bytes without the end of a character that began in the chunk before. */
function withoutRest(bytes: Uint8Array): Uint8Array {
  const start = bytes.findIndex((byte) => byte >> 6 !== 2);
  return bytes.subarray(start > 0 && start < 4 ? start : 0);
}

function decoderFor(name: string, head: Uint8Array, encoding: string | undefined): Decoder {
  const beginsWith = (bytes: number[]): boolean => bytes.every((byte, index) => head[index] === byte);
  if (beginsWith(ARCHIVE)) throw invalidFile(name, undefined, "is a workbook or an archive: save its sheet as CSV");
  const decoder = createDecoder(encoding);
  const [marked = decoder.encoding] = Object.entries(MARKS).find(([, mark]) => beginsWith(mark)) ?? [];
  if (marked !== decoder.encoding) throw invalidFile(name, 1, notTextIn(decoder, marked));
  return decoder;
}

function createDecoder(encoding: string | undefined): Decoder {
  try {
    return new TextDecoder(encoding, { fatal: true });
  } catch (cause) {
    throw new TypeError(`there is no encoding ${encoding}; common ones are utf-8, utf-16le and windows-1252`, {
      cause,
    });
  }
}

/** The line feeds of a text. */
export function countLines(text: string, from = 0, to: number = text.length): number {
  let count = 0;
  for (let at = text.indexOf("\n", from); at >= 0 && at < to; at = text.indexOf("\n", at + 1)) count++;
  return count;
}
