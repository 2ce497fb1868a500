// @module-tag deep
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

const PROGRAM = join(import.meta.dirname, "run.mjs");

/** Parts that the kit leaves out if it lacks a program or the data of a release, with what it prints for a missing program. */
const OPTIONAL_PARTS = {
  "0.2.0 devices": undefined,
  "0.6.0 linked devices": undefined,
  "0.2.0 in SQLite": "what SQLite stored",
  "0.2.0 fleet": "what PostgreSQL stored",
  "0.3.0 office": undefined,
  "0.4.0 jobs": undefined,
  "0.5.0 photos": undefined,
  "0.6.0 household": undefined,
  "0.6.0 mixed fleet": "what PostgreSQL stored",
  browser: "what a browser stored",
};

test("the data of every release opens, and the last release links", { tags: "deep", timeout: 1_800_000 }, async () => {
  const output = await new Promise<string>((resolve) => {
    execFile(process.execPath, [PROGRAM, "--times"], (_, stdout, stderr) => resolve(stdout + stderr));
  });
  const lines = output.split("\n");
  const partOf = (line: string) => /^(?!broke )(.+): \d+\.\d s$/.exec(line)?.[1];
  expect(lines.filter((line) => partOf(line) === undefined && !/^(?:not checked:|building) /.test(line))).toEqual([
    expect.stringMatching(/^[1-9]\d{3,} held, 0 broke$/),
    "",
  ]);
  const possible = Object.entries(OPTIONAL_PARTS)
    .filter(([, lack]) => lack === undefined || !output.includes(`not checked: ${lack}`))
    .map(([part]) => part);
  expect(lines.map(partOf)).toEqual(expect.arrayContaining(possible));
});

test("a release that cannot be built fails the check", async () => {
  const empty = await mkdtemp(join(tmpdir(), "coppice-released-"));
  onTestFinished(() => rm(empty, { recursive: true, force: true }));
  // No cached build, and a history without the released commits.
  const env = { ...process.env, COPPICE_RELEASED: empty, GIT_DIR: empty };
  await expect(promisify(execFile)(process.execPath, [PROGRAM, "--only", "beside"], { env })).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^broke the run: [\d.]+ cannot be built/m),
  });
});
