import { fork } from "node:child_process";
import { readFileSync } from "node:fs";
import { assert, describe, expect, test } from "vitest";
import { firstSeed, seeds } from "../../scripts/seeds.mjs";
import type { PlantedBug } from "../planted-bugs/bugs.ts";
import type { Catch, Task } from "../planted-bugs/planted.ts";
import { REGRESSION_BUGS } from "../planted-bugs/regression-bugs.ts";
import { AccessWorld } from "./access/world.ts";

const SEEDS_FILE = new URL("../planted-bugs/seeds.json", import.meta.url);
const SEEDS = JSON.parse(readFileSync(SEEDS_FILE, "utf8")) as Record<string, number | undefined>;
const REGRESSIONS = REGRESSION_BUGS.filter((bug) => bug.test === undefined).map(
  (bug) => [bug.name, bug, SEEDS[bug.name] ?? assert.fail(`"${bug.name}" has no seed`)] as const,
);

/** Runs only this seed, on the build with the bug in it. */
function runPlanted(bug: PlantedBug, seed: number): Promise<Catch> {
  return new Promise((resolve, reject) => {
    fork(new URL("../dist/planted-bugs/planted.js", import.meta.url), { execArgv: [], timeout: 170_000 })
      .on("message", resolve)
      .on("close", (code, signal) => reject(new Error(`the process ended with ${String(signal ?? code)}`)))
      .send({ bug, firstSeed: seed, seedsMax: 0 } satisfies Task);
  });
}

function violations(from: number, count: number, hasChecks: boolean = false): unknown[] {
  return Array.from({ length: count }, (_, index) => from + index)
    .map((seed) => ({ seed, ...new AccessWorld(seed, undefined, hasChecks).run().violation }))
    .filter((found) => "oracle" in found);
}

test("a seed names a whole access world", { tags: "deep" }, () => {
  const [first, second]: [string[], string[]] = [[], []];
  for (const lines of [first, second]) new AccessWorld(1, (line) => lines.push(line)).run();
  expect(first.length).toBeGreaterThan(100);
  expect(second).toEqual(first);
});

test("the oracles of access hold on a few seeds", { tags: "deep" }, () => {
  expect(violations(1, 10)).toEqual([]);
});

test("the oracles hold with checks that refuse at random", { tags: "deep" }, () => {
  expect(violations(1, 4, true)).toEqual([]);
});

describe.each(REGRESSIONS)("the world of the planted bug: %s", (_, bug, seed) => {
  test("holds without it", { tags: "deep" }, () => {
    expect(violations(seed, 1, bug.hasChecks)).toEqual([]);
  });

  test("fails with it", { tags: "deep" }, async () => {
    expect(await runPlanted(bug, seed), "if the seed has lost its case, replace it by a scripted test").toMatchObject({
      seed,
      oracle: bug.oracle,
    });
  });
});

test(
  "the oracles hold on 150 seeds, and a tenth rebase a write, with a sole server and with two members",
  { tags: "deep", timeout: 900_000 },
  () => {
    const outcomes = seeds(150).map((seed) => ({ seed, ...new AccessWorld(seed).run() }));
    expect(outcomes.filter(({ violation }) => violation !== undefined)).toEqual([]);
    for (const isSole of [true, false]) {
      const worlds = outcomes.filter((outcome) => outcome.isSole === isSole);
      expect(worlds.length).toBeGreaterThan(40);
      // With two members, about a ninth rebase, so half of all other draws fall short of a tenth by chance.
      const least = firstSeed() === 1 ? worlds.length / 10 : 1;
      expect(worlds.filter(({ rebased }) => rebased > 0).length).toBeGreaterThanOrEqual(least);
    }
  },
);

test("the oracles hold with checks on 50 seeds", { tags: "deep" }, () => {
  expect(violations(firstSeed(), 50, true)).toEqual([]);
});
