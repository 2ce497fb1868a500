// @module-tag deep
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { provideWebLocks } from "../checkers/clients/web-locks.ts";
import { compilePrograms, runProgram } from "../support/document-program.ts";

const packages = join(import.meta.dirname, "../../packages");
const EXAMPLE = /\* @example\n *\* ```ts\n([^]*?)^ *\* ```\n[^]*?\*\/\n *(?:(?:export|async|function|const) )*(\w+)/gm;

const sources = readdirSync(packages)
  .map((name) => join(packages, name, "src"))
  .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: "utf8" }).map((file) => join(folder, file)))
  .filter((file) => file.endsWith(".ts"))
  .map((file) => readFileSync(file, "utf8"));

/** By the name of what they document. */
const examples = new Map(
  sources
    .flatMap((source) => Array.from(source.matchAll(EXAMPLE)))
    .map(([, code = "", name = ""]) => [name, code.replaceAll(/^ *\* ?/gm, "")]),
);

// `sharedTabs` needs them.
provideWebLocks();

test("every @example is found", () => {
  expect(examples.size).toBeGreaterThanOrEqual(20);
  expect(examples.size).toBe(sources.join("").match(/\* @example\b/g)?.length);
});

test.each([...examples])("the example of %s prints what its comments say", async (name, program) => {
  const { printed, promised } = await runProgram(`example-${name}`, program);
  expect(promised).not.toEqual([]);
  expect(printed).toEqual(promised);
});

test("the examples compile", async () => {
  expect(await compilePrograms(examples)).toBe("");
});
