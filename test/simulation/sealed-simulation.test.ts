import { expect, test } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { SealedWorld } from "./sealed/world.ts";

test("a seed names a whole sealed world", { tags: "deep" }, () => {
  const [first, second]: [string[], string[]] = [[], []];
  for (const lines of [first, second]) new SealedWorld(1, (line) => lines.push(line)).run();
  expect(first.length).toBeGreaterThan(100);
  expect(second).toEqual(first);
});

test("the oracles of encrypted groups hold", { tags: "deep" }, () => {
  const outcomes = seeds(30).map((seed) => ({ seed, ...new SealedWorld(seed).run().violation }));
  expect(outcomes.filter((found) => "oracle" in found)).toEqual([]);
});
