import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

const root = fileURLToPath(new URL("../..", import.meta.url));
const plant = (...args: string[]): string =>
  execFileSync(process.execPath, ["packages/crdt/scripts/planted-bugs.mjs", ...args], { cwd: root, encoding: "utf8" });

describe("planted bugs of the CRDT package", () => {
  test("the code has the place of each", () => {
    expect(plant("--places")).toMatch(/^[1-9]\d* places found$/m);
  });

  test("two of them are caught by the tests, which pass without them", { tags: "deep", timeout: 900_000 }, () => {
    expect(plant("tree: no")).toContain("2 of 2 planted bugs caught");
  });

  test("all of them are caught", { tags: "full", timeout: 3_600_000 }, () => {
    expect(plant()).toMatch(/\b([1-9]\d*) of \1 planted bugs caught/);
  });
});
