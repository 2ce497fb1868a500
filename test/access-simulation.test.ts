import { expect, test } from "vitest";
import { AccessWorld } from "./simulation/access/world.ts";

function violations(from: number, count: number): unknown[] {
  const seeds = Array.from({ length: count }, (_, index) => from + index);
  return seeds.map((seed) => ({ seed, ...new AccessWorld(seed).run().violation })).filter((found) => "oracle" in found);
}

test("a seed names a whole access world", () => {
  const [first, second]: [string[], string[]] = [[], []];
  for (const lines of [first, second]) new AccessWorld(1, (line) => lines.push(line)).run();
  expect(first.length).toBeGreaterThan(100);
  expect(second).toEqual(first);
});

test("the oracles of access hold on a few seeds", () => {
  expect(violations(1, 10)).toEqual([]);
});

test("the oracles of access hold on more seeds", { tags: "deep" }, () => {
  expect(violations(11, 600)).toEqual([]);
});
