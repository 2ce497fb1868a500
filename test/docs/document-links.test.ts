import { existsSync, readFileSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";

const root = join(import.meta.dirname, "../..");
const folders = ["packages", "examples", "test", "docs"].flatMap((folder) =>
  readdirSync(join(root, folder)).map((name) => join(folder, name)),
);
const pages = [".", "docs", "docs/reference/api", "bench", ...folders]
  .filter((folder) => statSync(join(root, folder)).isDirectory())
  .flatMap((folder) => readdirSync(join(root, folder)).map((name) => join(folder, name)))
  .filter((path) => path.endsWith(".md"));

const anchors = new Map<string, Set<string>>();

/** The headings of a page, as GitHub makes anchors of them, and its explicit anchors. */
function anchorsOf(path: string): Set<string> {
  const known = anchors.get(path);
  if (known !== undefined) return known;
  const text = readFileSync(path, "utf8");
  const found = new Set<string>();
  for (const [, heading = ""] of text.matchAll(/^#+ (.*)$/gm)) {
    const slug = heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    let anchor = slug;
    for (let count = 1; found.has(anchor); count++) anchor = `${slug}-${count}`;
    found.add(anchor);
  }
  for (const [, id = ""] of text.matchAll(/<a id="([\w-]+)">/g)) found.add(id);
  anchors.set(path, found);
  return found;
}

it("links between the pages lead somewhere", () => {
  expect(pages.length).toBeGreaterThan(20);
  const broken: string[] = [];
  for (const page of pages) {
    const text = readFileSync(join(root, page), "utf8").replaceAll(/^```[^]*?^```/gm, "");
    for (const [, target = ""] of text.matchAll(/\]\((?!\w+:)([^)\s]+)\)/g)) {
      const [path = "", anchor] = target.split("#");
      const file = path === "" ? join(root, page) : join(root, dirname(page), path);
      const isThere = existsSync(file) && (anchor === undefined || anchorsOf(file).has(anchor));
      if (!isThere) broken.push(`${page}: ${target}`);
    }
  }
  expect(broken).toEqual([]);
});

it("files and folders that the pages name exist", () => {
  const missing: string[] = [];
  for (const page of pages) {
    const text = readFileSync(join(root, page), "utf8").replaceAll(/^```[^]*?^```/gm, "");
    for (const [, path = ""] of text.matchAll(/`((?:packages|test|bench|examples|scripts|docs)\/[\w./-]+)`/g)) {
      if (!path.includes("/dist/") && !existsSync(join(root, path))) missing.push(`${page}: ${path}`);
    }
  }
  expect(missing).toEqual([]);
});

it("the index links to every page of the manual", () => {
  const index = readFileSync(join(root, "docs/README.md"), "utf8");
  const manual = pages.filter((page) => /^docs\/\w+\/[^/]+$/.test(page));
  expect(manual.filter((page) => !index.includes(`](${page.slice("docs/".length)})`))).toEqual([]);
});
