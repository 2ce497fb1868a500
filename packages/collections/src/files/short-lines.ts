// Tells lines of CSV that are broken off from those of a file that leaves out the empty cells at the ends of its lines.
import type { FileLine } from "./file-line.ts";

interface ShortLineTerms {
  /** Whether the caller has said so. */
  readonly areComplete: boolean;
  /** Whether the option `row` has made the rows. What it returns counts, whatever cells it was given. */
  readonly areMapped: boolean;
}

export class ShortLines {
  readonly #terms: ShortLineTerms;
  #count = 0;
  #hasFullLines = false;
  #hasEmptyEnds = false;

  constructor(terms: ShortLineTerms) {
    this.#terms = terms;
  }

  /** Refuses a truncated line, and leaves `missing` only in lines that may be broken. */
  judge(lines: readonly FileLine[]): FileLine[] {
    this.#count += lines.filter(({ missing, cut }) => missing !== undefined && cut === undefined).length;
    this.#hasFullLines ||= lines.some(({ row, missing }) => row !== undefined && missing === undefined);
    this.#hasEmptyEnds ||= lines.some(({ endsEmpty }) => endsEmpty === true);
    // A single short line is no habit; a last one without its line end counts only if no line is longer.
    const last = Number(!this.#hasFullLines && lines.at(-1)?.cut !== undefined);
    const isHabit = !this.#hasEmptyEnds && this.#count + last > 1;
    return lines.map((found) => {
      if (found.missing === undefined) return found;
      const isComplete = this.#terms.areComplete || isHabit;
      if (!isComplete && found.cut !== undefined) return { line: found.line, row: undefined, trouble: found.cut };
      return isComplete || this.#terms.areMapped ? { ...found, missing: undefined } : found;
    });
  }
}
