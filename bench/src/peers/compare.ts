// Turns the results of all systems into figures, ours as ratios to the best of the others.
import type { Figure } from "../replication/figure.ts";
import { type SystemName, isOurs } from "./system.ts";

export interface Row extends Pick<Figure, "name" | "unit"> {
  /** The goal, as a ratio to the best peer. */
  readonly ratio: number;
  readonly isMoreBetter?: true;
}

export function compare<Result>(
  { name, unit, ratio, isMoreBetter }: Row,
  results: ReadonlyMap<SystemName, readonly Result[]>,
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
