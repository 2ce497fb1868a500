// Asks a schema what it would make of other values in a row. All are tried at once, because each attempt validates the whole row.
import type { StandardIssue } from "@coppice/crdt";
import { copyOf } from "../copy-of.ts";
import { pathOf, setAt, valueAt } from "../table/foreign-values.ts";
import type { AnyRow } from "../table/table-index.ts";

export type Path = readonly PropertyKey[];

/** The result of a Standard Schema. */
export interface Validated {
  readonly value?: AnyRow;
  readonly issues?: readonly StandardIssue[] | undefined;
}

/** Bounds the search for the culprits if a schema throws, or its issues do not name them. */
const ATTEMPTS_MAX = 64;

export class RowProbe {
  readonly #row: AnyRow;
  readonly #validate: (row: AnyRow) => Validated;

  constructor(row: AnyRow, validate: (row: AnyRow) => Validated) {
    this.#row = row;
    this.#validate = validate;
  }

  /** The output at each place whose offer the schema accepts. An offer of `undefined` leaves the value out. */
  results<Place extends { readonly path: Path }>(
    places: readonly Place[],
    offer: (place: Place) => unknown,
  ): Map<Place, unknown> {
    const results = new Map<Place, unknown>();
    const pending = places.length === 0 ? [] : [places];
    for (const tried of pending) {
      const row = copyOf(this.#row);
      for (const place of tried) setAt(row, place.path, offer(place));
      const { value, issues } = this.#attempt(row);
      if (issues === undefined) {
        for (const place of tried) results.set(place, valueAt(value, place.path));
      } else if (pending.length < ATTEMPTS_MAX) {
        pending.push(...remainders(tried, issues).filter((part) => part.length > 0));
      }
    }
    return results;
  }

  #attempt(row: AnyRow): Validated {
    try {
      return this.#validate(row);
    } catch {
      // A program's parser need not expect values that its file does not have.
      return { issues: [] };
    }
  }
}

/** What to try next: the places that no issue names, or else each half. */
function remainders<Place extends { readonly path: Path }>(
  tried: readonly Place[],
  issues: readonly StandardIssue[],
): Place[][] {
  const textOf = (path: Path): string => JSON.stringify(path.map(String));
  const named = new Set(issues.map((issue) => textOf(pathOf(issue))));
  const rest = tried.filter(({ path }) => !named.has(textOf(path)));
  if (rest.length < tried.length) return [rest];
  return rest.length === 1 ? [] : [rest.slice(0, rest.length >> 1), rest.slice(rest.length >> 1)];
}
