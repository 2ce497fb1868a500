// A slice of `npm run sweep`. The seed chooses its calls.
import { execFile, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";

const MAIN = fileURLToPath(new URL("../dist/sweep/main.js", import.meta.url));
const hasCompiler = process.platform === "linux" && spawnSync("cc", ["--version"]).status === 0;

const slices = ["level", "lmdb", "sqlite", "sqlite-1"].flatMap((engine) =>
  ["EIO", "ENOSPC", "EMFILE", "KILL"].map((error) => ({ engine, error })),
);

test.for(slices)("$engine survives $error at some of its calls", async ({ engine, error }, { skip }) => {
  skip(!hasCompiler, "it needs cc on Linux");
  const isMain = engine === "level" && error === "EIO";
  const flags = `--engine ${engine} --error ${error} --sample ${isMain ? 12 : 4} --from ${firstSeed()} --patience 30`;
  const output = await new Promise<string>((resolve) => {
    const child = execFile(process.execPath, [MAIN, ...flags.split(" ")], (_, out, err) => resolve(out + err));
    onTestFinished(() => void child.kill());
  });
  expect(output).toMatch(/^0 violations$/m);
  expect(output).toMatch(new RegExp(`^${engine}: ${error} \\d`, "m"));
});
