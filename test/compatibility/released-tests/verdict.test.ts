import { expect, test } from "vitest";
import { findProblems } from "./verdict.mjs";

const LISTED = { file: "a.test.ts", test: "adds", reason: "The sum was wrong." };
const OTHER = { file: "b.test.ts", test: "adds", state: "passed" };

test.for([
  ["a pass", "passed", [], []],
  ["an unlisted failure", "failed", [], ["failed"]],
  ["a test that did not end", "pending", [], ["failed"]],
  ["a listed failure", "failed", [LISTED], []],
  ["a listed pass", "passed", [LISTED], ["listed, but did not fail"]],
  ["a listed test that was skipped", "skipped", [LISTED], []],
  ["a listed test that its file lacks", "passed", [{ ...LISTED, test: "ads" }], ["listed, but did not fail"]],
  ["a listed file that did not run", "failed", [{ ...LISTED, file: "c.test.ts" }], ["failed"]],
  ["a difference without a reason", "failed", [{ ...LISTED, reason: "" }], ["listed without a reason"]],
] as const)("the verdict on %s", ([, state, differences, expected]) => {
  const problems = findProblems([{ file: "a.test.ts", test: "adds", state }, OTHER], differences) as string[];
  expect(problems.map((problem) => problem.split(":")[0])).toEqual(expected);
});

test("a run without tests fails", () => {
  expect(findProblems([], [])).toEqual(["no test ran"]);
  expect(findProblems([{ ...OTHER, state: "skipped" }], [])).toEqual(["no test ran"]);
});
