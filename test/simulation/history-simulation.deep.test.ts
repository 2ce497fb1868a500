import { expect, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { simulate } from "./simulate.test-support.ts";

test("a seed names a whole history world", () => {
  const first = simulate("--history", "--from", "7", "--trace");
  expect(first).toContain("healed");
  expect(simulate("--history", "--from", "7", "--trace")).toBe(first);
});

test("the history keeps its invariants under faults", () => {
  const report = simulate("--history", "--from", String(firstSeed()), "--seeds", "30");
  expect(report).toContain("30 of 30 seeds, 0 violations");
  for (const what of ["erased", "read", "read in a gap", "undeleted", "undone", "went back"])
    expect(report).toMatch(new RegExp(`, ${what} [1-9]`));
});
