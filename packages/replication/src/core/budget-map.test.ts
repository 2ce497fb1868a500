import { expect, test } from "vitest";
import { BudgetMap } from "./budget-map.ts";

test("the oldest values go first, by size and by age; replacing renews a value, and resizing does not", () => {
  const map = new BudgetMap<string>();
  const kept = (): unknown => [["a", "b", "c"].map((key) => map.get(key)).join(""), map.bytes];
  for (const [until, key] of ["a", "b", "c", "a"].entries()) map.set(key, key, 10, until);
  map.resize("b", 5);
  map.resize("absent", 5);
  map.trim(25);
  expect(kept()).toEqual(["abc", 25]);
  map.trim(24);
  expect(kept()).toEqual(["ac", 20]);
  map.trim(24, 2);
  expect([map.take("a"), map.take("a"), kept()]).toEqual(["a", undefined, ["", 0]]);
});
