/** The rows that an import with `replace` must not delete, because a bad line may have been meant for them. */
import type { AnyRow } from "../table/table-index.ts";

export class SparedRows {
  readonly #keyFields: readonly string[];
  readonly #keys = new Set<string>();
  #sparesAll = false;

  constructor(keyFields: readonly string[]) {
    this.#keyFields = keyFields;
  }

  /** @param row the cells of a bad line; undefined if its key is in doubt, so that it may stand for any row */
  add(row: AnyRow | undefined): void {
    const key = row && this.#keyOf(row);
    if (key === undefined) this.#sparesAll = true;
    else this.#keys.add(key);
  }

  has(row: AnyRow): boolean {
    return this.#sparesAll || (this.#keys.size > 0 && this.#keys.has(this.#keyOf(row) ?? ""));
  }

  /** The schema has not normalized the key of a bad line, so letter case, punctuation and leading zeros are ignored. */
  #keyOf(row: AnyRow): string | undefined {
    const parts: string[] = [];
    for (const field of this.#keyFields) {
      const part = row[field];
      if ((typeof part !== "string" && typeof part !== "number") || part === "") return undefined;
      const plain = String(part)
        .trim()
        .replace(/[.,]0{1,2}$/, "")
        .replaceAll(/[^\p{L}\p{N}]/gu, "");
      parts.push(plain.toLowerCase().replace(/^0+/, ""));
    }
    return parts.join(",");
  }
}
