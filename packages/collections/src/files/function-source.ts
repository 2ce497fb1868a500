/**
 * The source of a function in a form that regular expressions can take apart. It has no comments and no needless spaces.
 * Names and strings consist of word characters. The content of each pair of brackets is folded into a number, so
 * `f(a, [b]) && c` becomes `f(1)&&c`, and a pattern sees one level at a time.
 */

const COMMENT = /\/\*[^]*?\*\/|\/\/.*/;
const STRING = /"(?:[^"\\]|\\[^])*"|'(?:[^'\\]|\\[^])*'|`[^`$\\]*`/;
const TEMPLATE = /`(?:[^`\\$]|\\[^]|\$(?!\{)|\$\{[^`{}]*\})*`/;
const REGEXP = /\/(?<=(?:[(,=:[!&|?{;>]|\breturn)\s*\/)(?:[^/\\[\n]|\\.|\[(?:[^\]\\]|\\.)*\])+\/[a-z]*/;
const NAME = /(?:[\p{ID_Continue}$]|\\u)+/u;
const TOKEN = new RegExp([COMMENT, STRING, TEMPLATE, REGEXP, NAME].map(({ source }) => source).join("|"), "gu");
/** Where a statement ends without a semicolon. */
const STATEMENT_END = /(?<=[\w)\]}"#])(?<!\b(?:if|for|while)\s*\(\d+\)|\belse)\s*\n\s*(?=\w)|(?<=\})\s*(?=\w)/g;

export class FunctionSource {
  /** Empty if the source cannot be read. */
  readonly text: string;
  readonly #folded: string[] = [];

  constructor(source: string) {
    const plain = source
      .replaceAll(TOKEN, simplified)
      .replaceAll(/\?\.(?=\[)|\?(?=\.\D)/g, "")
      .replaceAll(/(?<=\w)\["(\w+)"\]/g, ".$1");
    const outer: string[] = [];
    let text = "";
    for (const part of plain.split(/([()[\]{}])/)) {
      if (/^[([{]$/.test(part)) {
        outer.push(text + part);
        text = "";
      } else if (/^[)\]}]$/.test(part)) text = `${outer.pop() ?? "`"}${this.#folded.push(tidied(text)) - 1}${part}`;
      else text += part;
    }
    // A backtick remains of nested templates.
    this.text = outer.length > 0 || (plain + text).includes("`") ? "" : tidied(text);
  }

  /** The content of the brackets that end a text such as `{3}`. */
  inside(text: string): string {
    return this.#folded[Number(/(\d+).$/.exec(text)?.[1])] ?? "";
  }

  /** A text with the content of its brackets at all levels. */
  unfolded(text: string): string {
    return text.replaceAll(/(?<=[([{])\d+/g, (index) => this.unfolded(this.#folded[Number(index)] ?? ""));
  }
}

/** A name or a string as it appears in a {@link FunctionSource}. */
export function wordOf(name: string): string {
  return name.replaceAll(/\W/g, (character) => `_${character.charCodeAt(0)}_`);
}

function simplified(token: string): string {
  if (/^\/[/*]/.test(token)) return token.includes("\n") ? "\n" : " ";
  if (token.startsWith("/")) return '"pattern"';
  if (/^`[^]*\$\{/.test(token)) return "#";
  // Bundlers escape letters outside ASCII.
  const text = token.replaceAll(/\\x[\dA-Fa-f]{2}|\\u[\dA-Fa-f]{4}/g, (escape) =>
    String.fromCharCode(Number.parseInt(escape.slice(2), 16)),
  );
  return /^["'`]/.test(token) ? `"${wordOf(text.slice(1, -1))}"` : wordOf(text);
}

function tidied(text: string): string {
  return text
    .replaceAll(STATEMENT_END, ";")
    .replaceAll(/\s+/g, " ")
    .replaceAll(/(?<!\w) | (?!\w)/g, "");
}
