// Tells what the option `row` has written itself from what it has passed on. Only the latter has the format of the file.
import { isRecord } from "../copy-of.ts";
import type { AnyRow } from "../table/table-index.ts";
import { plainName, watchCell } from "./emptied-fields.ts";

/** A date with its year last, or else a number with marks. */
const FIGURE = /(?<![\d.,])(?:(\d\d?)([-/.])(\d\d?)\2(?:\d\d)?(\d\d)(?!\d)|\d+(?:[.,]\d+)+)/g;

/** A number or date within a cell. */
interface Figure {
  readonly column: string;
  readonly text: string;
  /** The same for 1,202 and 1.202, and for 03/04/2026 and 4.3.26. */
  readonly digits: string;
  /** The digits with what the format of a file decides: their marks, or their order. */
  readonly form: string;
}

function figuresIn(cell: string, column: string): Figure[] {
  if (!/\d[-/.,]\d/.test(cell)) return [];
  return Array.from(cell.matchAll(FIGURE), ([text, first, , second, year]) => {
    const parts = [Number(first), Number(second)];
    const form = year === undefined ? text.replace(/^0+/, "") : parts.join("/");
    const digits = year === undefined ? form.replaceAll(/\D/g, "") : `${Math.min(...parts)}/${Math.max(...parts)}`;
    return { column, text, digits, form };
  });
}

/** A `row` that cuts the decimals off 1.200,50 leaves a mark of the file. */
function withWholePart(figure: Figure): Figure[] {
  const whole = /^\d+([.,])(?:\d+\1)*\d+(?=(?!\1)[.,]\d+$)/.exec(figure.text)?.[0];
  return whole === undefined ? [figure] : [figure, ...figuresIn(whole, figure.column)];
}

/** The form of a date without its year or its marks. A `row` that only completes it has not chosen its order. */
function orderOfPartialDate(text: string): string | undefined {
  const parts =
    /^\D*(\d\d?)(?:[-/ ]|\.(?=\d+\.))(\d\d?)(?!\d)/.exec(text) ?? /^\D*(\d\d)(\d\d)(?:19|20)?\d\d(?!\d)/.exec(text);
  return parts?.slice(1).map(Number).join("/");
}

function textsIn(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return Array.isArray(value) || isRecord(value) ? Object.values(value).flatMap(textsIn) : [];
}

/** One line on its way through `row`. */
export class RowChanges {
  readonly #texts: string[] = [];
  #words: ReadonlySet<string> | undefined;
  /** By their digits, and then by their column and form. */
  readonly #figures = new Map<string, Map<string, Figure>>();
  readonly #read = new Set<string>();
  readonly #columns: Map<string, string>;

  /**
   * Call it before `row`, which may change the line.
   *
   * @param columns the column from which each field has last come, shared by the lines of a file
   */
  constructor(line: AnyRow, columns: Map<string, string>) {
    this.#columns = columns;
    for (const [column, cell] of Object.entries(line)) {
      for (const text of textsIn(cell)) {
        this.#texts.push(text);
        for (const figure of figuresIn(text, column).flatMap(withWholePart)) {
          const alike = this.#figures.get(figure.digits) ?? new Map<string, Figure>();
          this.#figures.set(figure.digits, alike.set(`${column} ${figure.form}`, figure));
        }
      }
    }
    for (const alike of this.#figures.values())
      if (alike.size > 1) for (const { column } of alike.values()) watchCell(line, column, this.#read);
  }

  /** Whether the line has a text, apart from letter case and spaces around it. */
  hasText(text: string): boolean {
    this.#words ??= new Set(this.#texts.map((each) => each.trim().toUpperCase()));
    return this.#words.has(text.trim().toUpperCase());
  }

  /**
   * If `row` has changed the marks of the number in a text, or the order of its date: what the file has instead, or ""
   * if it has nothing like it. To strip a unit is no such change.
   *
   * @param row what `row` has returned
   */
  originalOf(row: AnyRow, field: string, text: string): string | undefined {
    const [figure] = figuresIn(text, field);
    if (figure === undefined) return undefined;
    let sources = [...(this.#figures.get(figure.digits)?.values() ?? [])];
    if (sources.length === 0 && this.#texts.some((cell) => orderOfPartialDate(cell) === figure.form)) return undefined;
    if (sources.length === 1) this.#columns.set(field, (sources[0] as Figure).column);
    // Another cell may have the same digits by chance. The strongest evidence comes first.
    const signs: ((source: Figure) => boolean)[] = [
      ({ column }) => this.#read.has(column),
      ({ column }) => column === this.#columns.get(field),
      ({ column }) => plainName(column) === plainName(field),
      ({ column }) => !Object.keys(row).some((other) => plainName(other) === plainName(column)),
      (source) => this.hasText(source.text),
    ];
    for (const sign of signs) if (sources.length > 1 && sources.some(sign)) sources = sources.filter(sign);
    return sources.some(({ form }) => form === figure.form) ? undefined : (sources[0]?.text ?? "");
  }
}
