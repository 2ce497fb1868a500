/** Whether this is a plain `npm test`. `scripts/test-run.mjs` says what the depths are. */
export const IS_QUICK: boolean = process.env["COPPICE_TEST_DEPTH"] === "quick";
