import { expect, test } from "vitest";
import { firstSeed } from "../../scripts/turns.mjs";
import { simulate } from "./simulate.test-support.ts";

test("a seed names a whole world of spaces", () => {
  const first = simulate("--spaces", "--from", "2", "--trace");
  expect(first).toContain("calm");
  expect(simulate("--spaces", "--from", "2", "--trace")).toBe(first);
});

test("three people share spaces while their devices come and go", { timeout: 600_000 }, () => {
  const report = simulate("--spaces", "--from", String(firstSeed()), "--seeds", "30");
  expect(report).toContain("30 of 30 seeds, 0 violations");
  for (const what of ["join", "lose", "remove", "worlds with a visible secret", "write after a removal"])
    expect(report).toMatch(new RegExp(`, ${what} [1-9]`));
});

test.for(["20952", "20986"])("after a mutual removal, one code moves a third person to the other half (%s)", (seed) => {
  expect(simulate("--spaces", "--from", seed, "--seeds", "1")).toContain("0 violations");
});
