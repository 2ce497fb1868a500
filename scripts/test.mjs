// `npm test`: the static checks, then the tests; with `--deep` the long ones, too, and random ones at full length.
// Other arguments go to vitest, for example a file name or `-t name`. With a file name, only the types are checked.
// The last line is the total over checks and tests: `N passed, N failed`, with `, N skipped` when there are any.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseCLI } from "vitest/node";
import { runChecks, root } from "./checks.mjs";
import { countResults } from "./count-results.mjs";
import { idleNames, namesDeepFiles, testFiles } from "./named-tests.mjs";

const forVitest = process.argv.slice(2).filter((argument) => argument !== "--deep");
const names = parseCLI(["vitest", "run", ...forVitest]).filter;
const files = testFiles(root);
const isDeep = process.argv.includes("--deep") || names.some((name) => namesDeepFiles(name, files, root));

console.log("Checks");
// The build has just checked the types, so this only repeats its result.
const checks = await runChecks(names.length > 0 ? "types" : undefined);

console.log("\nTests");
const folder = mkdtempSync(join(tmpdir(), "coppice-test-"));
let tests;
try {
  const report = join(folder, "report.json");
  const args = ["run", "--reporter=default", "--reporter=json", `--outputFile.json=${report}`, ...forVitest];
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const { status } = spawnSync(process.execPath, [vitest, ...args], {
    cwd: root,
    env: { ...process.env, COPPICE_TEST_DEPTH: isDeep ? "deep" : "quick" },
    stdio: ["ignore", "inherit", "inherit"],
  });
  const results = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : undefined;
  tests = countResults(results, status);
  if (results !== undefined) tests.failures.push(...idleNames(names, results, root));
} finally {
  rmSync(folder, { recursive: true, force: true });
}

const passed = checks.passed.length + tests.passed;
const failed = checks.failed.length + tests.failures.length;
console.log();
if (names.length > 0) console.log("Lint, format and package checks were skipped: npm run check has them.");
if (!isDeep) console.log("Long tests were skipped: npm run test:deep has them, too.");
for (const name of checks.failed) console.log(`failed check: ${name}`);
for (const name of tests.failures) console.log(`failed: ${name}`);
console.log(`${passed} passed, ${failed} failed${tests.skipped > 0 ? `, ${tests.skipped} skipped` : ""}`);
process.exitCode = failed === 0 ? 0 : 1;
