// Tells lines of CSV that are broken off from those of a file that leaves out the empty cells at the ends of its lines.
import type { FileLine } from "./file-line.ts";

interface ShortLineTerms {
  /** Whether the caller has said so. */
  readonly areComplete: boolean;
  /** Whether the option `row` has made the rows. */
  readonly areMapped: boolean;
}

export class ShortLines {
  readonly #terms: ShortLineTerms;
  #count = 0;
  #hasEmptyEnds = false;

  constructor(terms: ShortLineTerms) {
    this.#terms = terms;
  }

  /** Refuses a truncated line, and tells in the other short lines what their missing cells mean. */
  judge(lines: readonly FileLine[]): FileLine[] {
    this.#count += lines.filter(({ missing, cut }) => missing !== undefined && cut === undefined).length;
    this.#hasEmptyEnds ||= lines.some(({ endsEmpty }) => endsEmpty === true);
    // A single short line is no habit.
    const isHabit = !this.#hasEmptyEnds && this.#count > 1;
    const { areComplete, areMapped } = this.#terms;
    return lines.map((found) => {
      if (found.missing === undefined) return found;
      if (!areComplete && found.cut !== undefined) return { line: found.line, row: undefined, trouble: found.cut };
      if (areComplete) return { ...found, missing: undefined };
      if (!areMapped) return { ...found, omitsEmpty: isHabit };
      // Any empty field may come from a cell that the line lacks.
      const { row = {} } = found;
      return { ...found, missing: Object.keys(row).filter((field) => (row[field] ?? "") === ""), omitsEmpty: true };
    });
  }
}
