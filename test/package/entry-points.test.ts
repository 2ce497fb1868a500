import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

const entryPoints = Object.keys((JSON.parse(read("package.json")) as { exports: object }).exports)
  .filter((path) => path !== "./package.json")
  .map((path) => `coppice${path.slice(1)}`);

// A released entry point can never be removed. Only the number of public ones may grow.
test("the manual lists every entry point, and the internal ones do not grow", () => {
  const documented = read("docs/reference/api/README.md").match(/(?<=^\| \[)coppice[^\]]*/gm) ?? [];
  const [, table = ""] = read("docs/reference/runtimes.md").split("## Entry points");
  const internal = table.match(/(?<=`)coppice\/[^`]+/g) ?? [];
  expect(entryPoints.toSorted()).toEqual([...documented, ...internal].toSorted());
  expect(internal).toHaveLength(29);
});
