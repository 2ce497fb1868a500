// The worlds replace the timers of their process, so they run in another one.
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";

function simulate(...args: string[]): string {
  const main = fileURLToPath(new URL("../dist/simulation/main.js", import.meta.url));
  return execFileSync(process.execPath, [main, "--fleet", ...args], { encoding: "utf8" });
}

test("a seed names a whole world of a fleet", () => {
  const first = simulate("--from", "2", "--trace");
  expect(first.split("\n").length).toBeGreaterThan(100);
  expect(simulate("--from", "2", "--trace")).toBe(first);
});

test("the oracles of a fleet hold under late commits, lost answers, kills, deletions and evictions", () => {
  const report = simulate("--from", String(firstSeed()), "--seeds", "10");
  expect(report).toContain("10 of 10 seeds, 0 violations");
  for (const what of [
    "late call",
    "lost answer",
    "kill",
    "evictions",
    "compactions",
    "SET_ASIDE",
    "reloads",
    "rollbacks",
  ])
    expect(report).toMatch(new RegExp(`${what} [1-9]`));
});

test("a client asks again for a group below its prefix that its server has failed to read", () => {
  expect(simulate("--from", "468758", "--seeds", "1")).toContain("1 of 1 seeds, 0 violations");
});
