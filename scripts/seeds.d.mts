/** The first seed of this run. */
export function firstSeed(): number;

/** Consecutive seeds from `firstSeed`. */
export function seeds(count: number): number[];
