import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

const entryPoints = Object.keys((JSON.parse(read("package.json")) as { exports: object }).exports)
  .filter((path) => path !== "./package.json")
  .map((path) => `coppice${path.slice(1)}`);

test("the package has exactly the entry points of the API reference", () => {
  const documented = read("docs/reference/api/README.md").match(/(?<=^\| \[)coppice[^\]]*/gm) ?? [];
  expect(entryPoints.toSorted()).toEqual(documented.toSorted());
});
