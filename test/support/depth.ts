// `scripts/test.mjs` says what the depths are. Vitest by itself runs the tests of `deep`.
const depth = process.env["COPPICE_TEST_DEPTH"];

/** Whether this is a plain `npm test`. */
export const IS_QUICK: boolean = depth === "quick";

/** Whether the long campaigns run whole, as under `npm run test:full`. Otherwise each runs a fixed slice. */
export const IS_FULL: boolean = depth === "full";
