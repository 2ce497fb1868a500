// `crdtSuite` as the tests of this package run it.
import { crdtSuite as fullSuite } from "./testing/index.ts";

const SHARES: Record<string, number> = { quick: 0.1, deep: 0.3 };
const SHARE = SHARES[process.env["COPPICE_TEST_DEPTH"] ?? ""] ?? 1;

/** `npm test` tries a tenth of the histories, CI three tenths, and every other run all. */
export const crdtSuite: typeof fullSuite = (options) =>
  fullSuite({ ...options, runs: Math.ceil((options.runs ?? 100) * SHARE) });
