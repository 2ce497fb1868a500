// The download sizes that the manual states are those that `test/package/sizes.json` records.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

const recorded = JSON.parse(read("test/package/sizes.json")) as Record<string, number>;
const guide = read("docs/guides/browser.md").split("\n");

/** The size in kB that the table of clients gives in the row with this text. */
function stated(client: string): string {
  const row = guide.find((line) => line.startsWith("|") && line.includes(client));
  return row?.split("|")[3]?.trim() ?? "no row";
}

test.for([
  { client: "the full client", page: "client: connectPage with one map" },
  { client: "[live map]", page: "HTTP client with its live map" },
])("the guide to browsers states the recorded size of $page", ({ client, page }) => {
  expect(stated(client)).toBe(((recorded[page] ?? 0) / 1000).toPrecision(3));
});

test("the README repeats the sizes of the guide", () => {
  const readme = read("README.md").replaceAll("\n", " ");
  expect(readme).toContain(`It downloads ${stated("the full client")} kB`);
  expect(readme).toContain(`its providers takes ${stated("[y-websocket]")} kB`);
});
