// What clients had selected when their links ended, so that they need not name it again after a break.
import type { PeerId } from "../../transport.ts";
import { LIST_LENGTH_MAX, listHash, listText } from "../common/selection-list.ts";
import { BudgetMap } from "../../core/budget-map.ts";

/** Of all lists; the oldest are dropped first. */
const BYTES_MAX = 16 * 1024 * 1024;
const ENTRY_BYTES = 256;

/** Holds only names that a client gave itself. Its rights are decided anew on each link. */
export class FormerSelections {
  readonly #texts = new BudgetMap<string>();

  keep(client: PeerId, selections: Iterable<string>): void {
    const text = listText([...selections].sort());
    if (text === "" || text.length >= LIST_LENGTH_MAX) return;
    this.#texts.set(client, text, text.length + ENTRY_BYTES);
    this.#texts.trim(BYTES_MAX);
  }

  /** Forgets the list of a client, and returns it if it has this hash. */
  take(client: PeerId, hash: number): string[] {
    const text = this.#texts.take(client);
    return text !== undefined && listHash(text) === hash ? text.split(" ") : [];
  }
}
