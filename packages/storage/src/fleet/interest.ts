// The groups of which one server wants to hear in its polls.

export class Interest {
  /** Keys, and prefixes with a space after them. */
  readonly selections: Set<string> = new Set();
  /** The selections that were added or removed since the last poll. */
  readonly changed: Set<string> = new Set();
  /** Includes the length of every prefix. */
  readonly lengths: Set<number> = new Set();

  set(start: string, isPrefix: boolean, isWanted: boolean): void {
    const selection = isPrefix ? `${start} ` : start;
    if (isWanted === this.selections.has(selection)) return;
    if (isWanted) this.selections.add(selection);
    else this.selections.delete(selection);
    if (!this.changed.delete(selection)) this.changed.add(selection);
    if (isPrefix) this.lengths.add(start.length);
  }
}
