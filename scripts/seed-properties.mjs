// Runs before each test file, and gives its property tests and campaigns their first seed: the user's `SEED`, or one for each lap.
import { relative, sep } from "node:path";
import { configureGlobal } from "fast-check";
import { expect, inject } from "vitest";
import { lapOf } from "./turns.mjs";

/** More than any campaign tries. A prime, because some choose their setup by a remainder of the seed. */
const SEEDS_PER_LAP = 1009;

const file = relative(`${import.meta.dirname}/..`, expect.getState().testPath).replaceAll(sep, "/");
// Files share processes, so the variable may still have the value of the previous file.
process.env.SEED = inject("givenSeed") ?? String(1 + lapOf(file) * SEEDS_PER_LAP);
configureGlobal({ seed: Number(process.env.SEED) });
