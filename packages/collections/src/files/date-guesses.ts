/** Keeps track of the dates that an import reads in a presumed order, because no option and no cell so far shows the order. */
import { type DateOrder, type DateStyle, EVERY_FIELD, orderPresumed, orderShown } from "./cell-date.ts";
import { textsOf } from "./cell-readings.ts";
import { CellError, type CellValues, type ReadLine } from "./cell-values.ts";
import { invalidFile } from "./opened-file.ts";

/** A text that begins with a date, perhaps after the name of a weekday. */
const DATE = /^\s*(?:[a-z]+[., ]+)?(?:[0-2]?\d|3[01])([-/. ]+)(?:[0-2]?\d|3[01])\1\d\d/i;

/** A date in a line, and the order that it shows or is presumed to have. */
export interface DateCell {
  readonly line: number;
  readonly field: string;
  readonly text: string;
  readonly order: DateOrder;
}

/** The guesses of one import. */
export class DateGuesses {
  readonly #file: string;
  readonly #style: DateStyle;
  readonly #values: CellValues;
  /** The first guess of each column that no cell has confirmed. */
  readonly #guesses = new Map<string, DateCell>();
  /** Columns, and places within them, whose values do not depend on the order: strings, and what the schema parses itself. */
  readonly #unrelated = new Set<string>();

  constructor(file: string, style: DateStyle, values: CellValues) {
    this.#file = file;
    this.#style = style;
    this.#values = values;
  }

  /** Notes the columns that show the day first. Throws `INVALID_FILE` if a line contradicts the guess for an earlier one. */
  check(lines: readonly ReadLine[]): void {
    const { orders, dayFirst, monthFirst } = this.#style;
    if (orders.given !== undefined) return;
    const shown: DateCell[] = [];
    for (const { cell, place, line } of this.#dates(lines, orderShown)) {
      const { field, order } = cell;
      if (order === "mdy") monthFirst.add(field);
      if (order === "mdy" && this.#guesses.get(field)?.order !== "dmy") continue;
      if (order === "dmy" && dayFirst.has(field) && dayFirst.has(EVERY_FIELD)) continue;
      const isDate = this.#isDate(line, field, place);
      if (isDate === false) continue;
      shown.push(cell);
      // The cell of a bad line may be a string, so it says nothing about other columns.
      if (order === "dmy") dayFirst.add(field).add(isDate === true ? EVERY_FIELD : field);
    }
    for (const [field, guess] of this.#guesses) {
      const contrary = shown.filter(({ order }) => order !== guess.order);
      const own = contrary.find((cell) => cell.field === field);
      const isConfirmed = guess.order === "dmy" ? dayFirst.has(field) : own === undefined && orders.has(field, "mdy");
      const proof = own ?? (guess.order === "mdy" && dayFirst.has(EVERY_FIELD) ? contrary[0] : undefined);
      if (isConfirmed) this.#guesses.delete(field);
      else if (proof !== undefined) throw invalidFile(this.#file, proof.line, contradiction(proof, guess));
    }
  }

  /** Notes whether lines that the option `row` has not mapped show the day first. Any field may come from that column. */
  checkUnmapped(lines: readonly ReadLine[]): void {
    const texts = lines.flatMap(({ row }) => textsOf(row, ""));
    // With points or spaces, the text may be a version or a telephone number.
    const isDayFirst = (text: string): boolean => /[-/]/.test(DATE.exec(text)?.[1] ?? "") && orderShown(text) === "dmy";
    if (texts.some(([text]) => isDayFirst(text))) this.#style.dayFirst.add(EVERY_FIELD);
  }

  /** The first date of each column that would be stored in a presumed order, unless the column has a guess already. */
  find(lines: readonly ReadLine[]): DateCell[] {
    const found = new Map<string, DateCell>();
    if (this.#style.orders.isKnown) return [];
    for (const { cell, place, line } of this.#dates(lines, orderPresumed)) {
      const { field } = cell;
      if (found.has(field) || this.#guesses.has(field) || this.#style.dayFirst.has(field)) continue;
      const isStored = !(this.#values.outputIn(undefined, line) instanceof CellError);
      if (isStored && this.#isDate(line, field, place) !== false) found.set(field, cell);
    }
    return [...found.values()];
  }

  add(guesses: readonly DateCell[]): void {
    for (const guess of guesses) this.#guesses.set(guess.field, guess);
  }

  /** The first date of each order in each field of a line. */
  *#dates(
    lines: readonly ReadLine[],
    orderOf: (text: string) => DateOrder | undefined,
  ): Generator<{ readonly cell: DateCell; readonly place: string; readonly line: ReadLine }, undefined> {
    for (const line of lines) {
      let seen: Set<string> | undefined;
      for (const field in line.row) {
        for (const [text, place] of textsOf(line.row[field], field)) {
          const order = DATE.test(text) && !this.#unrelated.has(place) ? orderOf(text) : undefined;
          if (order === undefined || seen?.has(order + field) === true) continue;
          yield { cell: { line: line.line, field, text, order }, place, line };
          if (!this.#unrelated.has(place)) (seen ??= new Set()).add(order + field);
        }
      }
    }
    return undefined;
  }

  #isDate(line: ReadLine, field: string, place: string): boolean | undefined {
    const isDate = this.#values.dependsOnOrder(line, field);
    if (isDate === false) this.#unrelated.add(place);
    return isDate;
  }
}

function contradiction(proof: DateCell, guess: DateCell): string {
  const first = ({ order }: DateCell): string => (order === "dmy" ? "the day first" : "the month first");
  const named = ({ field, text }: DateCell): string => `${field} ${JSON.stringify(text.slice(0, 80))}`;
  const earlier = `${named(guess)} in line ${guess.line} was read with ${first(guess)}`;
  return `${named(proof)} has ${first(proof)}, but ${earlier}: set the option dateOrder to "dmy" or "mdy", and import again`;
}
