// Tells a CSV header without rows from the text of an error. The option `row` is not called for that, since it may have side effects.
import { plainName } from "./emptied-fields.ts";

/** Markup, JSON, a status of HTTP, or the word itself. */
const ERROR_START = /^(?:[<{[]|[45]\d\d\b|error\s*(?::|$))/i;

/** Whether a line may be the first of a longer error response. */
export function beginsError(cells: readonly string[]): boolean {
  return ERROR_START.test(cells[0] ?? "");
}

/**
 * Whether a line has the form of a message, and none of its cells is known as a column.
 *
 * @param source the text of the option `row`
 */
export function seemsMessage(
  cells: readonly string[],
  delimiter: string,
  fields: readonly string[],
  source: string,
): boolean {
  const isSentence = delimiter.endsWith(" ") || cells.some((cell) => /^ |\S \S+ \S/.test(cell));
  if (cells.length > 1 && !isSentence && !beginsError(cells)) return false;
  const known = new Set(fields.map(plainName));
  return !cells.some((cell) => cell !== "" && (known.has(plainName(cell)) || mentions(source, cell)));
}

/** As a string, as a property, or in a destructuring. The word in `new Error()` is none of these. */
function mentions(source: string, name: string): boolean {
  const word = name.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  return source.includes(name) && new RegExp(`(?:["'\`.]|[{,]\\s*)${word}(?![\\w(]| \\w)`).test(source);
}
