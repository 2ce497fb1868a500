/** Decides how to read a cell that has two meanings, such as `1.234` or `01/02/2026`, from the other cells of its file. */

/** A cell that cannot be read without an option. */
export class Unclear {
  /** One of its meanings, to find out whether the schema wants this kind of value at all. */
  readonly example: unknown;
  /** Continues a sentence that begins with the cell, and names the option. */
  readonly reason: string;

  constructor(example: unknown, reason: string) {
    this.example = example;
    this.reason = reason;
  }
}

/** One choice that a file makes: its decimal mark, or the order of day and month. */
export class Convention<Choice extends string> {
  /** The choice that an option makes. */
  readonly given: Choice | undefined;
  /** What decides for a column that shows nothing. */
  readonly overall: Set<Choice> = new Set();
  /** What the unambiguous cells of each column show. */
  readonly #shown = new Map<string, Set<Choice>>();
  /** What the ambiguous cells of each column were read as. */
  #applied = new Map<string, Choice>();

  constructor(given: Choice | undefined) {
    this.given = given;
  }

  /** Whether a column shows a choice; by default, any. */
  has(field: string, choice?: Choice): boolean {
    return choice === undefined ? this.#shown.has(field) : this.#shown.get(field)?.has(choice) === true;
  }

  add(field: string, choice: Choice): void {
    this.#shown.set(field, (this.#shown.get(field) ?? new Set<Choice>()).add(choice));
  }

  /** The choice for an ambiguous cell: that of its column, or else of all columns of its kind. Undefined if they disagree. */
  choose(field: string, presumed?: Choice): Choice | undefined {
    const shown = this.#shown.get(field) ?? this.overall;
    const [choice = presumed] = shown;
    if (shown.size > 1 || choice === undefined) return undefined;
    this.#applied.set(field, choice);
    return choice;
  }

  /** Runs reads whose results are not stored, and so cannot be contradicted. */
  trial<Result>(read: () => Result): Result {
    const applied = this.#applied;
    this.#applied = new Map();
    try {
      return read();
    } finally {
      this.#applied = applied;
    }
  }

  /** Whether a cell proves that earlier cells of its column may have been misread. */
  contradicts(field: string, choice: Choice): boolean {
    return (this.#applied.get(field) ?? choice) !== choice;
  }
}
