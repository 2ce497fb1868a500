// `scripts/test-run.mjs` says what the depths are.
const depth = process.env["COPPICE_TEST_DEPTH"];

/** Whether this is a plain `npm test`. */
export const IS_QUICK: boolean = depth === "quick";

/** Whether a file also repeats its scenarios in further setups, such as Firefox. The gate leaves those to `npm run explore`. */
export const HAS_VARIATIONS: boolean = depth !== "quick" && depth !== "deep";
