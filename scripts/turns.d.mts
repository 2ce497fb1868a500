/** Whether this run includes a variation. Variations with the same name run together. */
export function isDue(variation: string): boolean;

/** A number that is 0 at turn 0, and rises by one whenever the name becomes due. */
export function lapOf(name: string): number;

/** The first seed of the current test file, which `seed-properties.mjs` sets. */
export function firstSeed(): number;

/** Consecutive seeds from `firstSeed`. */
export function seeds(count: number): number[];
