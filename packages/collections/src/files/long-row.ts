// Finds the end of a row of CSV that is too long to hold. Papaparse cannot continue within a cell.

/** Follows the quotation marks of one row through a text that comes in parts. */
export class LongRow {
  /** `mark`: behind a quotation mark within a quoted cell. `broken`: that mark was neither doubled nor the cell's end. */
  state: "start" | "bare" | "quoted" | "mark" | "broken" | "ended" = "start";
  readonly line: number;
  readonly #delimiter: string;
  readonly #isPadded: boolean;
  /** The last characters outside quotation marks, as many as the delimiter has. */
  #last = "";

  /** @param isPadded whether spaces may precede a quoted cell */
  constructor(line: number, delimiter: string, isPadded: boolean) {
    this.line = line;
    this.#delimiter = delimiter;
    this.#isPadded = isPadded;
  }

  /** Returns how many characters of a part belong to the row. */
  read(part: string): number {
    let at = 0;
    while (at < part.length && this.state !== "ended" && this.state !== "broken") this.#take(part.charAt(at++));
    return at;
  }

  #take(char: string): void {
    const { state } = this;
    if (char === '"' && state !== "bare") this.state = state === "quoted" ? "mark" : "quoted";
    else if (state === "quoted") this.#last = "";
    else if (char === "\n") this.state = "ended";
    else {
      this.#last = (this.#last + char).slice(-this.#delimiter.length);
      if (this.#last === this.#delimiter) [this.state, this.#last] = ["start", ""];
      else if (state !== "mark") this.state = state === "start" && char === " " && this.#isPadded ? "start" : "bare";
      else if (char.trim() !== "" && !this.#delimiter.includes(char)) this.state = "broken";
    }
  }
}
