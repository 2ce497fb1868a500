import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../test/support/temporary.ts";
import { readRun, repeatCommand } from "./test-run.mjs";

function runOf(line, seed) {
  const root = temporaryDirectory("test-run");
  for (const name of ["short.test.ts", "long.deep.test.ts"]) writeFileSync(join(root, name), "");
  return readRun(line.split(" "), root, seed);
}

test.for([
  ["short", { depth: "quick", seed: 1, names: ["short"] }],
  ["--deep", { depth: "deep", seed: 1, forVitest: [] }],
  ["long", { depth: "full", seed: 1, names: ["long"] }],
  ["--deep short", { depth: "full", names: ["short"] }],
  ["--explore --shard 1/3", { depth: "explore", names: [], forVitest: ["--shard", "1/3"] }],
  ["--deep --explore short", { depth: "full", isExploring: true, names: ["short"] }],
])("npm test -- %s", ([line, expected]) => {
  expect(runOf(line)).toMatchObject(expected);
});

test("an exploration draws a seed, unless it is given one", () => {
  expect(new Set([1, 2, 3, 4].map(() => runOf("--explore").seed)).size).toBeGreaterThan(1);
  expect(runOf("--explore", "7").seed).toBe(7);
  expect(() => runOf("--explore", "seven")).toThrow("SEED must be a whole number");
});

test.for([
  ["short", undefined, "npm test -- a.test.ts"],
  ["--deep", undefined, "npm test -- --deep a.test.ts"],
  ["--deep", "5", "SEED=5 npm test -- --deep a.test.ts"],
  ["--explore", "5", "SEED=5 npm run explore -- a.test.ts"],
])("the command that repeats a failure of %s with the seed %s", ([line, seed, command]) => {
  expect(repeatCommand(runOf(line, seed), "a.test.ts")).toBe(command);
});
