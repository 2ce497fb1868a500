import { expect, it } from "vitest";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { runMoves } from "./move-course.ts";
import { onSite } from "./site.ts";

const seedsFrom = (first: number, length: number): number[] => Array.from({ length }, (_, index) => first + index);

it.for([
  ...seedsFrom(1, 150).map((seed) => ({ seed, hasTabs: false })),
  ...seedsFrom(151, 50).map((seed) => ({ seed, hasTabs: true })),
])("refused moves lose and double nothing, seed $seed", ({ seed, hasTabs }) =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const { log, faults } = await runMoves(site, seed, hasTabs);
    expect(faults.length > 0 ? [...log, ...faults] : []).toEqual([]);
  }, seed),
);
