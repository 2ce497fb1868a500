import { expect, it } from "vitest";
import { IS_FULL } from "../support/depth.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { runMoves } from "./move-course.ts";
import { onSite } from "./site.ts";

const seedsFrom = (first: number, length: number): number[] => Array.from({ length }, (_, index) => first + index);

it.for([
  ...seedsFrom(1, IS_FULL ? 150 : 30).map((seed) => ({ seed, hasTabs: false })),
  ...seedsFrom(151, IS_FULL ? 50 : 10).map((seed) => ({ seed, hasTabs: true })),
])("refused moves lose and double nothing, seed $seed", ({ seed, hasTabs }) =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const { log, faults } = await runMoves(site, seed, hasTabs);
    expect(faults.length > 0 ? [...log, ...faults] : []).toEqual([]);
  }, seed),
);
