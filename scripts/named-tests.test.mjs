import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { filesNamed, idleNames, namesDeepFiles } from "./named-tests.mjs";

const files = ["/repo/a/fleet.test.ts", "/repo/a/fleet.deep.test.ts", "/repo/b/install.deep.test.ts"];

test.each(["Fleet.test", "./a/fleet.test.ts", "/repo/a/fleet.test.ts", "a/fleet.test.ts:12"])(
  "%s names one file",
  (name) => {
    expect(filesNamed(name, files, "/repo")).toEqual([files[0]]);
  },
);

test("only a name of nothing but long tests implies --deep", () => {
  const names = ["fleet", "fleet.deep", "install", "nothing"];
  expect(names.filter((name) => namesDeepFiles(name, files, "/repo"))).toEqual(["fleet.deep", "install"]);
});

test("a name fails if none of its tests ran, even beside one that passed", () => {
  const testResults = [
    { name: files[0], status: "passed", assertionResults: [{ status: "passed" }] },
    { name: files[2], status: "passed", assertionResults: [{ status: "skipped" }] },
  ];
  expect(idleNames(["fleet", "install", "typo"], { testResults }, "/repo")).toEqual([
    "all tests of install were skipped",
    "no test file matches typo",
  ]);
});

test("every npm script that loads the build makes it first", () => {
  const { scripts } = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8"));
  const loading = Object.keys(scripts).filter((name) => /\b(dist|test)\//.test(scripts[name]));
  expect(loading).toContain("compat");
  expect(loading.filter((name) => scripts[`pre${name}`] !== "node scripts/setup.mjs")).toEqual([]);
});
