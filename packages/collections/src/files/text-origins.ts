/**
 * Tells the numbers and dates that the option `row` has passed on as text from those that it has written itself. One that
 * the line contains is the file's. Any other is `row`'s own: it neither has the format of the file, nor shows it.
 */
import { isRecord } from "../copy-of.ts";
import type { AnyRow } from "../table/table-index.ts";
import { SPACES, decimalShown } from "./cell-number.ts";
import { plainName, watchCell } from "./emptied-fields.ts";

/** A date with its year last, or else a number with marks. */
const FIGURE = /(?<!\d[.,]?)(?:(\d\d?)([-/.])(\d\d?)\2(?:\d\d)?(\d\d)(?!\d)|\d+(?:[.,]\d+)+)/g;

/** A number or date within a text. */
interface Figure {
  readonly text: string;
  /** The same for 1,202 and 1.202, and for 03/04/2026 and 4.3.26. */
  readonly digits: string;
  /** The digits with what the format of a file decides: their marks, or their order. */
  readonly form: string;
}

function figuresIn(cell: string): Figure[] {
  if (!/\d[-/.,]\d/.test(cell)) return [];
  const figures: Figure[] = [];
  for (const [text, first, , second, year] of cell.matchAll(FIGURE)) {
    const [one, other] = [Number(first), Number(second)];
    if (year === undefined)
      figures.push({ text, digits: text.replaceAll(/^0+|\D/g, ""), form: text.replace(/^0+/, "") });
    else if (one !== other)
      figures.push({ text, digits: `${Math.min(one, other)}/${Math.max(one, other)}`, form: `${one}/${other}` });
  }
  return figures;
}

/** Also what is left if `row` removes the spaces of 1 200,50, or cuts 1.200,50 at a mark. */
function figuresOfCell(cell: string): Figure[] {
  const joined = cell.replaceAll(SPACES, "");
  const figures = joined === cell ? figuresIn(cell) : [...figuresIn(cell), ...figuresIn(joined)];
  if (!cell.includes(".") || !cell.includes(",")) return figures;
  return figures.flatMap((figure) => {
    const { text } = figure;
    const parts = text.includes(".") && text.includes(",") ? [...text.split("."), ...text.split(",")] : [];
    return [figure, ...parts.flatMap(figuresIn)];
  });
}

/** The form of a date without its year or its marks. A `row` that only completes it has not chosen its order. */
function formOfPartialDate(text: string): string | undefined {
  const parts =
    /^\D*(\d\d?)(?:[-/ ]|\.(?=\d+\.))(\d\d?)(?!\d)/.exec(text) ?? /^\D*(\d\d)(\d\d)(?:19|20)?\d\d(?!\d)/.exec(text);
  return parts?.slice(1).map(Number).join("/");
}

/** The strings of a value, at any depth. */
export function textsIn(value: unknown): string[] {
  if (typeof value === "string") return [value];
  return Array.isArray(value) || isRecord(value) ? Object.values(value).flatMap(textsIn) : [];
}

/** The texts of figures, by their digits and then by their form. */
type Forms = Map<string, Map<string, string>>;

function formsOf(figures: readonly Figure[]): Forms {
  const forms: Forms = new Map();
  for (const { text, digits, form } of figures)
    forms.set(digits, (forms.get(digits) ?? new Map<string, string>()).set(form, text));
  return forms;
}

/** Whether `row` has `kept` or `changed` the form of a field's figures in the lines of a file so far. */
export type FieldHabits = Map<string, "kept" | "changed" | "both">;

/** One line on its way through `row`. */
export class TextOrigins {
  /** The fields with a figure of which nothing tells whether `row` has kept or changed it. */
  readonly unsure: Set<string> = new Set();
  /** What such a figure is taken for. */
  assumed: "kept" | "changed" = "changed";
  readonly #habits: FieldHabits;
  readonly #texts: readonly string[];
  readonly #figures: ReadonlyMap<string, readonly Figure[]>;
  /** The columns that `row` has read, and those for which it does not matter. */
  readonly #read: Set<string>;
  #forms: Forms;
  /** For the digits that the line has in two forms: what `row` has read of them, and what it has returned. */
  readonly #twins = new Map<string, { read: string[]; returned: string[]; fields: string[] }>();
  /** The digits of which `row` has changed nothing. */
  #untouched: ReadonlySet<string> | undefined;
  #byName: ReadonlyMap<string, Forms> | undefined;
  #words: ReadonlySet<string> | undefined;
  #partialDates: ReadonlySet<string | undefined> | undefined;

  /** Call it before `row`, which may change the line. */
  constructor(line: AnyRow, habits: FieldHabits) {
    this.#habits = habits;
    this.#texts = textsIn(line);
    this.#figures = new Map(Object.keys(line).map((name) => [name, textsIn(line[name]).flatMap(figuresOfCell)]));
    this.#forms = formsOf([...this.#figures.values()].flat());
    this.#read = new Set(this.#figures.keys());
    for (const [column, figures] of this.#figures)
      if (figures.some(({ digits }) => this.#forms.get(digits)?.size !== 1)) watchCell(line, column, this.#read);
  }

  /** Takes what `row` has returned. */
  note(row: AnyRow): void {
    const read = [...this.#read].flatMap((column) => this.#figures.get(column) ?? []);
    if (this.#read.size < this.#figures.size) this.#forms = formsOf(read);
    for (const [digits, forms] of this.#forms)
      if (forms.size > 1) this.#twins.set(digits, { read: [], returned: [], fields: [] });
    for (const { digits, form } of read) this.#twins.get(digits)?.read.push(form);
    for (const [field, value] of this.#forms.size > 0 ? Object.entries(row) : []) {
      for (const { digits, form } of textsIn(value).flatMap(figuresIn)) {
        const forms = this.#forms.get(digits);
        this.#twins.get(digits)?.returned.push(form);
        this.#twins.get(digits)?.fields.push(field);
        if (forms?.size !== 1) continue;
        const habit = forms.has(form) ? "kept" : "changed";
        this.#habits.set(field, (this.#habits.get(field) ?? habit) === habit ? habit : "both");
      }
    }
  }

  /** Whether the line has a text, apart from letter case and spaces around it. */
  hasText(text: string): boolean {
    this.#words ??= new Set(this.#texts.map((each) => each.trim().toUpperCase()));
    return this.#words.has(text.trim().toUpperCase());
  }

  /**
   * Undefined if the number or date in a text is the file's. Otherwise what the line has with the same digits, or "" if it
   * has nothing like it.
   */
  originalOf(field: string, text: string): string | undefined {
    const [figure] = figuresIn(text);
    if (figure === undefined) return decimalShown(text) === undefined || this.hasText(text) ? undefined : "";
    const forms = this.#forms.get(figure.digits);
    if (forms === undefined) {
      this.#partialDates ??= new Set(this.#texts.map(formOfPartialDate));
      return this.#partialDates.has(figure.form) ? undefined : "";
    }
    if (forms.has(figure.form) && (forms.size === 1 || this.#isKept(field, figure))) return undefined;
    for (const [form, original] of forms) if (form !== figure.form) return original;
    return undefined;
  }

  /** For a line that has a figure in two forms, as two dates have by chance in a long file. */
  #isKept(field: string, { digits, form }: Figure): boolean {
    const habit = this.#habits.get(field) ?? "both";
    if (habit !== "both") return habit === "kept";
    this.#byName ??= new Map(Array.from(this.#figures, ([name, figures]) => [plainName(name), formsOf(figures)]));
    const namesake = this.#byName.get(plainName(field))?.get(digits);
    if (namesake !== undefined) return namesake.has(form);
    if ((this.#untouched ??= this.#findUntouched()).has(digits)) return true;
    this.unsure.add(field);
    return this.assumed === "kept";
  }

  #findUntouched(): ReadonlySet<string> {
    const untouched = [...this.#twins].filter(([digits, { read, returned, fields }]) => {
      // Reordering both of two such dates also returns the same forms.
      const habits = new Set(fields.flatMap((field) => this.#habits.get(field) ?? []));
      const mayBeExchanged = digits.includes("/") && (habits.size !== 1 || !habits.has("kept"));
      return !mayBeExchanged && read.toSorted().join(" ") === returned.toSorted().join(" ");
    });
    return new Set(untouched.map(([digits]) => digits));
  }
}
