import { expect, it } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { runMoves } from "./move-course.ts";
import { onSite } from "./site.ts";

it.for(seeds(40).map((seed, index) => ({ seed, hasTabs: index >= 30 })))(
  "refused moves lose and double nothing, seed $seed",
  ({ seed, hasTabs }) =>
    onSite(async (site) => {
      using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
      const { log, faults } = await runMoves(site, seed, hasTabs);
      expect(faults.length > 0 ? [...log, ...faults] : []).toEqual([]);
    }, seed),
);
