import { execFileSync, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../test/support/temporary.ts";
import { readRun, repeatCommand } from "./test-run.mjs";

function project() {
  const root = temporaryDirectory("test-run");
  for (const name of ["short.test.ts", "long.deep.test.ts"]) writeFileSync(join(root, name), "");
  return root;
}

test.for([
  ["short", { depth: "quick", turn: 0, names: ["short"] }],
  ["--deep --turn 7", { depth: "deep", turn: 7, forVitest: [] }],
  ["--turn=7 long", { depth: "full", turn: 7, names: ["long"] }],
  ["--deep --turn 7 short", { depth: "full", names: ["short"] }],
  ["--deep --full --shard 1/3 --turn 7", { depth: "full", names: [], forVitest: ["--shard", "1/3"] }],
])("npm test -- %s", ([line, expected]) => {
  expect(readRun(line.split(" "), project())).toMatchObject(expected);
});

test.for(["--turn", "--turn short", "--turn=-1"])("%s is refused", (line) => {
  expect(() => readRun(line.split(" "), project())).toThrow("--turn needs a whole number");
});

test.skipIf(spawnSync("git").error)("the turn is the number of commits, or 0 with a message", () => {
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  const root = project();
  const settings = ["user.name=test", "user.email=test@example.com", "commit.gpgsign=false"].flatMap((each) => [
    "-c",
    each,
  ]);
  const git = (...args) => execFileSync("git", [...settings, ...args], { cwd: root, stdio: "ignore" });
  git("init");
  expect(readRun(["--deep"], root).turn).toBe(0);
  for (const message of ["one", "two"]) git("commit", "--allow-empty", "-m", message);
  expect(readRun(["--deep"], root).turn).toBe(2);
  git("clone", "--depth=1", pathToFileURL(root).href, "shallow");
  expect(readRun(["--deep"], join(root, "shallow")).turn).toBe(0);
  expect(log).toHaveBeenCalledTimes(2);
});

test("the command that repeats a failure has its turn, and skips no variation", () => {
  const [start, args] = repeatCommand({ depth: "deep", turn: 2400 }, "short.test.ts", "5").split(" -- ");
  expect(start).toBe("SEED=5 npm test");
  expect(readRun(args.split(" "), project())).toMatchObject({ depth: "full", turn: 2400, names: ["short.test.ts"] });
});
