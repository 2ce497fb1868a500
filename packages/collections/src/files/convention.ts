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
  /** What the unambiguous cells of each column show. */
  readonly #shown = new Map<string, Set<Choice>>();
  /** What values show that decide nothing: those of bad lines, of JSON Lines, and within lists and objects. */
  readonly #hinted = new Map<string, Set<Choice>>();
  /** The columns that have ambiguous cells. */
  readonly #ambiguous = new Set<string>();
  /** What the ambiguous cells of each column were read as. */
  #applied = new Map<string, Choice>();

  constructor(given: Choice | undefined) {
    this.given = given;
  }

  /** Whether a column shows a choice, or else hints at it. */
  has(field: string, choice: Choice): boolean {
    return (this.#shown.get(field) ?? this.#hinted.get(field))?.has(choice) === true;
  }

  /** Whether a cell would add nothing to what is known. Its choice is undefined if it is ambiguous. */
  knows(field: string, choice: Choice | undefined, decides: boolean): boolean {
    if (choice === undefined) return this.#ambiguous.has(field) || this.#shown.has(field);
    return (decides ? this.#shown : this.#hinted).get(field)?.has(choice) === true;
  }

  add(field: string, choice: Choice | undefined, decides: boolean): void {
    const to = decides ? this.#shown : this.#hinted;
    if (choice === undefined) this.#ambiguous.add(field);
    else to.set(field, (to.get(field) ?? new Set<Choice>()).add(choice));
  }

  /** Whether a column has only ambiguous cells so far, so that a later line may change their meaning. */
  get isOpen(): boolean {
    return [...this.#ambiguous].some((field) => !this.#shown.has(field) && !this.#hinted.has(field));
  }

  /** Whether values that decide nothing point to a choice: those of a column, or else of all columns of its kind. */
  isHinted(field: string, choice: Choice): boolean {
    return choicesFor(field, this.#hinted).has(choice);
  }

  /** The choice for an ambiguous cell: that of its column, or else of all columns of its kind. Undefined if they disagree. */
  choose(field: string, presumed?: Choice): Choice | undefined {
    const shown = choicesFor(field, this.#shown);
    const [choice = presumed] = shown;
    if (shown.size > 1 || choice === undefined || this.contradicts(field, choice)) return undefined;
    if (!this.#shown.has(field) && [...(this.#hinted.get(field) ?? [])].some((hint) => hint !== choice))
      return undefined;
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

function choicesFor<Choice>(field: string, byField: ReadonlyMap<string, ReadonlySet<Choice>>): ReadonlySet<Choice> {
  return byField.get(field) ?? new Set([...byField.values()].flatMap((choices) => [...choices]));
}
