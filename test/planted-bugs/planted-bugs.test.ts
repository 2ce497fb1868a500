import { execFile, execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { IS_FULL } from "../support/depth.ts";
import { PLANTED_BUGS } from "./bugs.ts";
import { plant } from "./loader.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

describe("planted bugs", () => {
  test("each has a name of its own", () => {
    expect(new Set(PLANTED_BUGS.map(({ name }) => name)).size).toBe(PLANTED_BUGS.length);
  });

  test.each(PLANTED_BUGS.flatMap((bug) => (bug.also === undefined ? [bug] : [bug, bug.also])))(
    'the place of "$name" is in the built code once',
    (bug) => {
      const text = readFileSync(`${root}/packages/${bug.file}`, "utf8");
      expect(plant(text, bug)).not.toBe(text);
    },
  );

  test("the files of the named tests exist", () => {
    const files = PLANTED_BUGS.flatMap((bug) => bug.test?.file ?? []);
    expect(files.filter((file) => !existsSync(`${root}/${file}`))).toEqual([]);
  });

  test("the simulation notices one of them in a few seeds, and passes those seeds without it", { tags: "deep" }, () => {
    const node = (...args: string[]): string => execFileSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    const planted = node("test/dist/planted-bugs/main.js", "--only", "the clock may stand still", "--seeds", "5");
    expect(planted).toContain("1 of 1 planted bugs noticed");
    expect(node("test/dist/simulation/main.js", "--seeds", "5")).toContain("5 of 5 seeds, 0 violations");
  });

  // The limit leaves room for a search, which is needed when the recorded seeds are out of date.
  test(
    "the simulation or a named test notices each of them, or in a slice every eighth",
    { tags: "deep", timeout: 3_600_000 },
    async () => {
      const every = IS_FULL ? 1 : 8;
      const count = Math.ceil(PLANTED_BUGS.length / every);
      const report = await new Promise<string>((resolve) => {
        execFile(
          process.execPath,
          ["test/dist/planted-bugs/main.js", "--every", String(every)],
          { cwd: root },
          (_, out, errors) => resolve(out + errors),
        );
      });
      expect(report).toContain(`\n${count} of ${count} planted bugs noticed`);
    },
  );
});
