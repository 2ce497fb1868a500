/** Reads JSON Lines: an object on each line. */
import { type FileLine, ROW_CHARS_MAX, TOO_LONG } from "./file-line.ts";
import { readJsonRow } from "./json-row.ts";
import { LineEnds } from "./line-ends.ts";

/** The objects of a text that comes in parts, in batches; empty lines are none. */
export async function* readJsonl(
  texts: AsyncIterable<string>,
  isMapped: boolean,
): AsyncGenerator<readonly FileLine[], undefined> {
  let line = 0;
  let rest = "";
  let isTooLong = false;
  let lineEnds: LineEnds | undefined;
  for await (const text of texts) {
    if (lineEnds === undefined && /[\r\n]/.test(text)) lineEnds = new LineEnds(text);
    const lines = (rest + (lineEnds?.normalise(text, false) ?? text)).split("\n");
    rest = lines.pop() ?? "";
    const read: FileLine[] = [];
    for (const content of lines) {
      line++;
      if (isTooLong) isTooLong = false;
      else if (content.trim() !== "") read.push(readLine(content, line, isMapped));
    }
    if (rest.length > ROW_CHARS_MAX) {
      // What follows of this line is passed over.
      if (!isTooLong) read.push({ line: line + 1, row: undefined, trouble: TOO_LONG });
      isTooLong = true;
      rest = "";
    }
    yield read;
  }
  if (!isTooLong && rest.trim() !== "") yield [readLine(rest, line + 1, isMapped)];
  return undefined;
}

function readLine(text: string, line: number, isMapped: boolean): FileLine {
  const read = readJsonRow(text, isMapped);
  if (read.row !== undefined || !/^\s*(?:\[|\{\s*$)/.test(text)) return { line, ...read };
  const trouble = 'is not an object: write each row on one line, or set the option format to "json"';
  return { line, row: undefined, trouble };
}
