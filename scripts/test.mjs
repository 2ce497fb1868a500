// `npm test`: the static checks, then the tests that `test-run.mjs` reads from the arguments. With a file name, only the types are checked.
// The last line is the total over checks and tests: `N passed, N failed`, with `, N skipped` when there are any.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { runChecks, root } from "./checks.mjs";
import { countResults, slowestFiles } from "./count-results.mjs";
import { idleNames } from "./named-tests.mjs";
import { bundleCommand } from "./test-bundle.mjs";
import { readRun, repeatCommand } from "./test-run.mjs";

/** The gate should take about 20 minutes on two cores. A slower machine is no failure. */
const WARNING_MINUTES = 25;

let run;
try {
  run = readRun(process.argv.slice(2), root, process.env.SEED);
} catch (error) {
  console.error(error.message);
  process.exit(2);
}
const { depth, seed, names, forVitest } = run;

console.log("Checks");
// The build has just checked the types, so this only repeats its result.
const checks = await runChecks(names.length > 0 ? "types" : undefined);

console.log(`\nTests from seed ${seed}`);
// A quick run starts too few processes to repay the bundling, and a build with errors may not bundle.
const isBundled = depth !== "quick" && !checks.failed.includes("types");
const command = isBundled ? await bundleCommand(root) : undefined;
const folder = mkdtempSync(join(tmpdir(), "coppice-test-"));
let results, tests;
try {
  const report = join(folder, "report.json");
  const args = ["run", "--reporter=default", "--reporter=json", `--outputFile.json=${report}`, ...forVitest];
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const { status } = spawnSync(process.execPath, [vitest, ...args], {
    cwd: root,
    env: { ...process.env, COPPICE_TEST_DEPTH: depth, SEED: String(seed), TEST_BUNDLED_COMMAND: command },
    stdio: ["ignore", "inherit", "inherit"],
  });
  results = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : undefined;
  const minutes = process.uptime() / 60;
  if (depth === "deep" && minutes > WARNING_MINUTES)
    console.log(
      `\nWarning: this run took ${minutes.toFixed(0)} minutes. Shorten its slowest files, or leave them to npm run explore.`,
    );
  if (results !== undefined && names.length === 0)
    console.log(`\nSlowest files\n${slowestFiles(results, root).join("\n")}`);
  tests = countResults(results, status);
  if (results !== undefined) tests.failures.push(...idleNames(names, results, root));
} finally {
  rmSync(folder, { recursive: true, force: true });
}

const passed = checks.passed.length + tests.passed;
const failed = checks.failed.length + tests.failures.length;
console.log();
if (names.length > 0) console.log("Lint, format and package checks were skipped: npm run check has them.");
if (depth === "deep") console.log("Further long tests and other seeds were left out: npm run explore has them.");
if (depth === "quick") console.log("Long tests were skipped: .ci/run and npm run explore have them.");
for (const name of checks.failed) console.log(`failed check: ${name}`);
for (const name of tests.failures) console.log(`failed: ${name}`);
const failedFiles = (results?.testResults ?? []).filter(({ status }) => status === "failed");
for (const file of new Set(failedFiles.map(({ name }) => relative(root, name))))
  console.log(`repeat with: ${repeatCommand(run, file)}`);
console.log(`${passed} passed, ${failed} failed${tests.skipped > 0 ? `, ${tests.skipped} skipped` : ""}`);
process.exitCode = failed === 0 ? 0 : 1;
