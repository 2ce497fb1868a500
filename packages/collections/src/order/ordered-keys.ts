import { type Run, mergeInTurns, mergeNow, sortRun } from "./ordered-runs.ts";
import type { Bounds } from "./range.ts";
import { SortedEntries } from "./sorted-entries.ts";

/**
 * Keys of rows in the order of texts. Who reads it sees it as it was at the beginning: whoever changes it meanwhile goes on
 * with a copy that shares all but what changes.
 */
export class OrderedKeys {
  #known = new SortedEntries();
  /** What came since `gather`, each run sorted but the last; undefined when every entry is in its place. */
  #runs: Run[] | undefined;
  /** Who reads the entries now. One that never ends reading costs the next change a copy, and no more. */
  #readers = 0;

  /**
   * Takes what is added from now on aside, for many entries that come at once: putting each in its place takes several
   * times as long. Whoever reads or deletes ends that.
   */
  gather(): void {
    if (this.#known.isEmpty) this.#runs ??= [{ texts: [], keys: [] }];
  }

  /** Sorts what was added since the last time: each time some thousand entries. */
  endRun(): void {
    const last = this.#runs?.at(-1);
    if (last === undefined || last.texts.length === 0) return;
    this.#runs?.splice(-1, 1, sortRun(last), { texts: [], keys: [] });
  }

  /** Puts all that was gathered in its place, in many turns of the event loop. */
  async settle(): Promise<void> {
    for (;;) {
      this.endRun();
      const runs = this.#runs;
      if (runs === undefined) return;
      const sorted = runs.slice(0, -1);
      if (sorted.length <= 1) {
        this.#load(mergeNow(sorted));
        return;
      }
      // oxlint-disable-next-line no-await-in-loop -- more may come meanwhile
      const merged = await mergeInTurns(sorted);
      if (this.#runs !== runs) return;
      runs.splice(0, sorted.length, merged);
    }
  }

  #load(run: Run): void {
    this.#known = new SortedEntries(run);
    this.#runs = undefined;
  }

  get #entries(): SortedEntries {
    if (this.#runs !== undefined) {
      this.endRun();
      this.#load(mergeNow(this.#runs));
    }
    return this.#known;
  }

  add(text: string, key: string): void {
    if (this.#runs === undefined) {
      this.#writable().set(text, key);
      return;
    }
    const last = this.#runs.at(-1);
    last?.texts.push(text);
    last?.keys.push(key);
  }

  delete(text: string): void {
    this.#writable().delete(text);
  }

  #writable(): SortedEntries {
    const entries = this.#entries;
    if (this.#readers === 0) return entries;
    this.#readers = 0;
    return (this.#known = entries.successor());
  }

  /** The text and the key of each entry within bounds, in one array that is used again. */
  *scan(bounds: Bounds, reverse: boolean): Generator<readonly [text: string, key: string], void, undefined> {
    const entries = this.#entries;
    const next = entries.reader(bounds, reverse);
    this.#readers++;
    try {
      for (let entry = next(); entry !== undefined; entry = next()) yield entry;
    } finally {
      if (entries === this.#known) this.#readers--;
    }
  }

  /** The key of the first entry within bounds. */
  first(bounds: Bounds): string | undefined {
    return this.#entries.first(bounds);
  }
}
