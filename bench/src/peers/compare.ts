// Turns the results of all systems into figures, ours as ratios to the best of the others.
import { type Figure, median } from "../replication/figure.ts";
import { isOurs } from "./system.ts";

export interface Row extends Pick<Figure, "name" | "unit"> {
  /** The goal, as a ratio to the best peer. */
  readonly ratio: number;
  readonly isMoreBetter?: true;
}

export function compare<Result>(
  { name, unit, ratio, isMoreBetter }: Row,
  results: ReadonlyMap<string, readonly Result[]>,
  valueOf: (rounds: readonly Result[]) => number,
): Figure[] {
  const sign = isMoreBetter ? -1 : 1;
  const values = [...results].map(([system, rounds]) => ({ name: system, value: valueOf(rounds) }));
  const [best] = values.filter((each) => !isOurs(each.name)).sort((a, b) => sign * (a.value - b.value));
  return values.map(({ name: system, value }): Figure => {
    const figure = { name, unit, value, measures: `system: ${system}` } as const;
    if (best === undefined || !isOurs(system)) return figure;
    const goal = { text: `${isMoreBetter ? ">=" : "<="} ${ratio} x`, isMet: sign * (value - ratio * best.value) <= 0 };
    return { ...figure, other: best, goal };
  });
}

/** Compares the medians of some fields of the results. */
export function compareFields<Field extends string>(
  results: ReadonlyMap<string, readonly Record<NoInfer<Field>, number>[]>,
  rows: Record<Field, Row>,
): Figure[] {
  return (Object.entries(rows) as [Field, Row][]).flatMap(([field, row]) =>
    compare(row, results, (rounds) => median(rounds.map((round) => round[field]))),
  );
}
