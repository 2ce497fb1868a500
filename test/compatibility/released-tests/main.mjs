/** Runs a release's tests of the public API against the checkout's build. The options are in ../README.md. */
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { releases } from "../lib/released.mjs";
import { DIFFERENCES } from "./differences.mjs";
import { execute } from "./execute.mjs";
import { selectTests } from "./select.mjs";
import { extract, linkBuild, linkDependencies, replaceSources } from "./tree.mjs";
import { findProblems } from "./verdict.mjs";

const { values: options, positionals: filters } = parseArgs({
  allowPositionals: true,
  options: {
    release: { type: "string", default: Object.keys(releases).at(-1) },
    // Many tests wait for timers or processes.
    workers: { type: "string", default: String(availableParallelism() + 1) },
    list: { type: "boolean" },
    load: { type: "boolean" },
  },
});
const commit = releases[options.release];
if (commit === undefined) throw new Error(`--release must be one of ${Object.keys(releases).join(", ")}`);
if (!/^[1-9]\d*$/.test(options.workers)) throw new Error("--workers must be a positive integer");

const checkout = join(import.meta.dirname, "../../..");
const root = realpathSync(mkdtempSync(join(tmpdir(), "coppice-released-tests-")));
process.on("exit", () => rmSync(root, { recursive: true, force: true }));

const problems = await run();
for (const problem of problems) console.log(`\n${problem}`);
console.log(`\nproblems: ${problems.length}`);
// Vitest sets the status for expected failures too.
process.exitCode = problems.length === 0 ? 0 : 1;

async function run() {
  const paths = extract({ root, checkout, commit });
  const tests = selectTests({ root, paths, checkout, filters });
  const selected = tests.filter(({ reason }) => reason === undefined);
  const reasons = tests.flatMap(({ reason }) => reason ?? []);
  if (options.list)
    for (const { path, reason = "selected", detail } of tests)
      console.log(`${reason}: ${path}${detail ? ` (${detail})` : ""}`);
  console.log(`${options.release}: ${selected.length} files selected, ${reasons.length} left out (${tally(reasons)})`);
  if (options.list) return [];

  const files = selected.map(({ path }) => path);
  const unmatched = filters.filter((filter) => !files.some((file) => file.includes(filter)));
  if (unmatched.length > 0) return unmatched.map((filter) => `no selected file matches ${filter}; --list shows why`);
  // Soon after a release, none of its tests has changed.
  if (files.length === 0) return reasons.includes("are unchanged") ? [] : ["no file is selected"];

  replaceSources({ root, paths, uses: selected.flatMap(({ uses }) => uses) });
  linkBuild({ root, checkout });
  linkDependencies({ root, checkout });
  const outcomes = await execute({ root, files, workers: Number(options.workers), isLoadOnly: options.load });
  console.log(`tests: ${tally(outcomes.map(({ state }) => state))}`);
  if (!options.load) return findProblems(outcomes, DIFFERENCES[options.release] ?? []);
  return outcomes.filter(({ state }) => state === "failed").map(({ file, errors }) => `${file}: ${errors[0].message}`);
}

function tally(words) {
  return (
    [...new Set(words)].map((word) => `${words.filter((each) => each === word).length} ${word}`).join(", ") || "none"
  );
}
