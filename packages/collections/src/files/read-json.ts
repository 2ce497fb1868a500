/** Reads a JSON array of rows, or objects that follow each other. Only the text of one row is held. */
import { type FileLine, ROW_CHARS_MAX, TOO_LONG } from "./file-line.ts";
import { readJsonRow } from "./json-row.ts";
import { invalidFile } from "./opened-file.ts";

/** The rows of a text that comes in parts, in batches. Throws `INVALID_FILE` if the rows cannot be told apart. */
export async function* readJson(
  texts: AsyncIterable<string>,
  file: string,
  isMapped: boolean,
): AsyncGenerator<readonly FileLine[], undefined> {
  const reader = new JsonReader(file, isMapped);
  for await (const text of texts) yield reader.read(text);
  reader.end();
  return undefined;
}

/** What may come next outside a row, and how a message names it. */
const EXPECTED = {
  start: "an array of rows, [{ … }, { … }]",
  item: "a row",
  comma: "a comma or ]",
  object: "a row, { … }",
  end: "the end of the file",
};

/** Finds where each row begins and ends. `JSON.parse` checks what is between. */
class JsonReader {
  readonly #file: string;
  readonly #isMapped: boolean;
  #expected: keyof typeof EXPECTED = "start";
  #line = 1;
  #previous = "";
  #items = 0;
  /** The row that has begun, with its text from earlier parts. */
  #open: { readonly line: number; text: string; isRefused?: true } | undefined;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  constructor(file: string, isMapped: boolean) {
    this.#file = file;
    this.#isMapped = isMapped;
  }

  /** The rows that are complete with this part. */
  read(part: string): FileLine[] {
    const rows: FileLine[] = [];
    let from = 0;
    for (let at = 0; at < part.length; at++) {
      const char = part.charAt(at);
      // Only the next mark ends a value that is neither an object nor an array.
      if (this.#open !== undefined && this.#depth === 0 && !this.#isInString && (char === "," || char === "]"))
        rows.push(...this.#finish(this.#open.line, this.#open.text + part.slice(from, at)));
      if (this.#open === undefined && this.#begins(char)) [this.#open, from] = [{ line: this.#line, text: "" }, at];
      if (this.#open !== undefined && this.#closes(char))
        rows.push(...this.#finish(this.#open.line, this.#open.text + part.slice(from, at + 1)));
      if (char === "\r" || (char === "\n" && this.#previous !== "\r")) this.#line++;
      this.#previous = char;
    }
    const open = this.#open;
    if (open === undefined || open.isRefused) return rows;
    open.text += part.slice(from);
    if (open.text.length <= ROW_CHARS_MAX) return rows;
    // At once, because the import may stop here.
    [open.text, open.isRefused] = ["", true];
    return [...rows, { line: open.line, item: this.#nextItem(), row: undefined, trouble: TOO_LONG }];
  }

  end(): void {
    if (this.#expected === "start")
      throw invalidFile(this.#file, undefined, "is empty: a file without rows contains []");
    if (this.#open !== undefined)
      throw invalidFile(this.#file, this.#open.line, "has a row that is not closed: the file seems to be truncated");
    if (this.#expected === "item" || this.#expected === "comma")
      throw invalidFile(this.#file, this.#line, "lacks the ] of its array: the file seems to be truncated");
  }

  /** Takes a character outside a row. Returns whether it begins one. */
  #begins(char: string): boolean {
    if (char.trim() === "") return false;
    const expected = this.#expected;
    if ((expected === "start" && char === "[") || (expected === "comma" && char === ",")) this.#expected = "item";
    else if ((expected === "item" || expected === "comma") && char === "]") this.#expected = "end";
    else if ((expected === "start" || expected === "object") && char === "{") this.#expected = "object";
    else if (expected === "item" && char !== ",") this.#expected = "comma";
    else throw this.#broken(`expected ${EXPECTED[expected]}, but found ${JSON.stringify(char)}`);
    return this.#expected === "object" || this.#expected === "comma";
  }

  /** Takes a character of a row. Returns whether it closes the outermost bracket. */
  #closes(char: string): boolean {
    if (this.#isInString) {
      if (char === "\n" || char === "\r") throw this.#broken("a string is not closed; a line break is written as \\n");
      this.#isInString = this.#isEscaped || char !== '"';
      this.#isEscaped = !this.#isEscaped && char === "\\";
    } else if (char === '"') this.#isInString = true;
    else if (char === "{" || char === "[") this.#depth++;
    else if (char === "}" || char === "]") return --this.#depth <= 0;
    return false;
  }

  #finish(line: number, text: string): FileLine[] {
    const isRefused = this.#open?.isRefused;
    [this.#open, this.#depth] = [undefined, 0];
    return isRefused ? [] : [{ line, item: this.#nextItem(), ...readJsonRow(text, this.#isMapped) }];
  }

  #nextItem(): number | undefined {
    return this.#expected === "object" ? undefined : ++this.#items;
  }

  #broken(reason: string): Error {
    const place = this.#items === 0 ? "" : ` after item ${this.#items}`;
    return invalidFile(this.#file, this.#line, `is not JSON${place}: ${reason}`);
  }
}
