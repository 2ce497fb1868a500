// Decides where a JSON file has its rows: at the top, or in an array within an object.
import { type FileLine, ROW_CHARS_MAX } from "./file-line.ts";
import { readJsonRow, sizeTrouble } from "./json-row.ts";
import { JsonWrapper } from "./json-wrapper.ts";
import { invalidFile } from "./opened-file.ts";
import { readJson } from "./read-json.ts";

/** The rows of one part are parsed together. */
const PART_CHARS = 1 << 16;

export interface JsonOptions {
  readonly file: string;
  readonly isMapped: boolean;
  readonly arrayAt: string | undefined;
  /** Whether the caller expects files without rows. */
  readonly allowEmpty: boolean;
  readonly keyFields: readonly string[];
  /** Whether the only object of the file yields a row, although it lacks a key field. */
  isRow(line: FileLine): boolean;
}

/** The rows of a text that comes in parts, in batches. Throws `INVALID_FILE`. */
export async function* readJsonFile(
  texts: AsyncIterable<string>,
  options: JsonOptions,
): AsyncGenerator<readonly FileLine[], undefined> {
  const { file, isMapped, arrayAt } = options;
  const [parts, first, head] = [inParts(texts), new JsonWrapper(), [] as string[]];
  try {
    for (let length = 0; arrayAt === undefined && length <= ROW_CHARS_MAX;) {
      const { value: part } = await parts.next();
      if (part === undefined) break;
      head.push(part);
      length += part.length;
      first.read(part);
      if (first.state === "followed" || first.arrays.has("")) break;
    }
    const text = head.join("");
    const sole = first.state === "followed" ? undefined : soleObject(first, text);
    const isWrapper = sole !== undefined && !isRow(first, sole, text, options);
    const objection = first.objection(options.allowEmpty);
    if (isWrapper && objection !== undefined && first.state === "closed" && text.length <= ROW_CHARS_MAX) {
      yield [{ line: sole.line, row: undefined, trouble: refusalOf(first, objection) }];
      return undefined;
    }
    const path = isWrapper && objection === undefined ? first.possible[0] : arrayAt;
    const all = (async function* (): AsyncGenerator<string> {
      yield* head.splice(0);
      yield* parts;
    })();
    if (path !== undefined) return yield* readJson(unwrap(all, path, options), file, isMapped);
    for await (const lines of readJson(all, file, isMapped))
      yield sole === undefined ? lines : lines.map((line) => ({ ...sole, ...line }));
    return undefined;
  } finally {
    await parts.return(undefined);
  }
}

type Sole = Omit<FileLine, "row">;

/** Undefined unless a text is an object with an array that could hold rows. */
function soleObject(object: JsonWrapper, text: string): Sole | undefined {
  const { names, candidates, possible } = object;
  if (names.size === 0 || candidates.length + possible.length === 0) return undefined;
  const line = text.slice(0, text.indexOf("{")).split(/\r\n?|\n/).length;
  return { line, hint: hintOf(object), mayHideRows: candidates.length > 0 };
}

function isRow(object: JsonWrapper, sole: Sole, text: string, options: JsonOptions): boolean {
  if (options.keyFields.every((field) => object.names.has(field))) return true;
  return sizeTrouble(text) === undefined && options.isRow({ ...sole, ...readJsonRow(text, options.isMapped) });
}

function refusalOf(object: JsonWrapper, objection: string): string {
  return `is an object that yields no row, and ${objection}${hintOf(object)}`;
}

function hintOf(object: JsonWrapper): string {
  return `; if the rows are within it, ${remedy(object)}`;
}

async function* inParts(texts: AsyncIterable<string>): AsyncGenerator<string, undefined> {
  for await (const text of texts)
    for (let at = 0; at < text.length; at += PART_CHARS) yield text.slice(at, at + PART_CHARS);
  return undefined;
}

async function* unwrap(parts: AsyncIterable<string>, path: string, options: JsonOptions): AsyncGenerator<string> {
  const wrapper = new JsonWrapper(path);
  const broken = (reason: string): Error => invalidFile(options.file, undefined, reason);
  for await (const part of parts) {
    const text = wrapper.read(part);
    if (wrapper.arrays.has("")) throw broken("is an array itself: omit the option arrayAt");
    if (wrapper.state === "followed")
      throw broken("has more text after the object with its rows: import each object separately");
    // What follows a long array is seen only now.
    const isInferred = options.arrayAt === undefined && wrapper.arrays.has(path);
    const objection = isInferred ? wrapper.objection(options.allowEmpty) : undefined;
    if (objection !== undefined) throw broken(refusalOf(wrapper, objection));
    yield text;
  }
  if (wrapper.state === "open") throw broken("lacks the } of its object: the file seems to be truncated");
  if (!wrapper.arrays.has(path)) throw broken(`has no array at ${JSON.stringify(path)}: ${remedy(wrapper)}`);
}

function remedy({ possible }: JsonWrapper): string {
  const paths = possible.slice(0, 5).map((path) => JSON.stringify(path));
  return `set the option arrayAt to ${paths.join(" or ") || "the name of an array of objects"}`;
}
