import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { PLANTED_BUGS } from "./bugs.ts";
import { plant } from "./loader.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
/** Leaves room for a search, which is needed when a recorded seed is out of date. The runner gives up sooner. */
const TIMEOUT_MS = 900_000;

function reportOf(name: string): Promise<string> {
  return new Promise((resolve) => {
    const args = ["test/dist/planted-bugs/main.js", "--only", name];
    execFile(process.execPath, args, { cwd: root }, (_, out, errors) => resolve(out + errors));
  });
}

test("the name of a planted bug selects no other", () => {
  const names = PLANTED_BUGS.map(({ name }) => name);
  expect(names.filter((name) => names.filter((other) => other.includes(name)).length > 1)).toEqual([]);
});

test("the files of the named tests exist", () => {
  const files = PLANTED_BUGS.flatMap((bug) => bug.test?.file ?? []);
  expect(files.filter((file) => !existsSync(`${root}/${file}`))).toEqual([]);
});

describe.each(PLANTED_BUGS.map((bug) => [bug.name, bug] as const))("planted bug: %s", (name, bug) => {
  test("has its place in the built code", () => {
    const path = `${root}/packages/${bug.file}`;
    // A file that has moved gets the same advice as a line that has.
    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    expect(plant(text, bug)).not.toBe(text);
  });

  test("is noticed", { tags: "deep", timeout: TIMEOUT_MS }, async () => {
    const report = await reportOf(name);
    expect(report, `repeat with: npm run planted-bugs -- --only "${name}"\n`).toContain(
      "\n1 of 1 planted bugs noticed",
    );
  });
});
