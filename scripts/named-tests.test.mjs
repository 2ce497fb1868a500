import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { filesNamed, idleNames, namesDeepFiles, testFiles } from "./named-tests.mjs";

// In parts, or vitest would take it for the tag of this file.
const TAG = ["//", "@module-tag", "deep"].join(" ");
const files = ["/repo/a/fleet.test.ts", "/repo/a/fleet.deep.test.ts", "/repo/b/install.deep.test.ts"];

test.each(["Fleet.test", "./a/fleet.test.ts", "/repo/a/fleet.test.ts", "a/fleet.test.ts:12"])(
  "%s names one file",
  (name) => {
    expect(filesNamed(name, files, "/repo")).toEqual([files[0]]);
  },
);

test("only a name of nothing but long tests implies --deep", () => {
  const root = mkdtempSync(join(tmpdir(), "coppice-names-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const texts = { "fleet.test.ts": "", "fleet.deep.test.ts": "", "install.test.ts": TAG };
  for (const [name, text] of Object.entries(texts)) writeFileSync(join(root, name), text);
  const names = ["fleet", "fleet.deep", "install", "nothing"];
  expect(names.filter((name) => namesDeepFiles(name, testFiles(root), root))).toEqual(["fleet.deep", "install"]);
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
