// `crdtSuite` as the tests of this package run it.
import { firstSeed } from "../../../scripts/seeds.mjs";
import { crdtSuite as fullSuite } from "./testing/index.ts";

const SHARES: Record<string, number> = { quick: 0.1, deep: 0.3, explore: 0.3, full: 0.3 };
const SHARE = SHARES[process.env["COPPICE_TEST_DEPTH"] ?? ""] ?? 1;

/** `npm test` tries a tenth of the histories, a long run three tenths, and vitest by itself all. */
export const crdtSuite: typeof fullSuite = (options) =>
  fullSuite({ seed: firstSeed(), ...options, runs: Math.ceil((options.runs ?? 100) * SHARE) });
