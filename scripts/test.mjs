// `npm test`: the static checks, then the tests, at one of three depths:
// - `quick`, the default: the short tests;
// - `--deep`, as in CI: also the long tests, with a fixed slice of each campaign;
// - `--full`: everything, with the whole of each campaign.
// Other arguments go to vitest, for example a file name or `-t name`. With a file name, only the types are checked.
// The last line is the total over checks and tests: `N passed, N failed`, with `, N skipped` when there are any.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseCLI } from "vitest/node";
import { runChecks, root } from "./checks.mjs";
import { countResults, slowestFiles } from "./count-results.mjs";
import { idleNames, namesDeepFiles, testFiles } from "./named-tests.mjs";
import { bundleCommand } from "./test-bundle.mjs";

const forVitest = process.argv.slice(2).filter((argument) => argument !== "--deep" && argument !== "--full");
const names = parseCLI(["vitest", "run", ...forVitest]).filter;
const files = testFiles(root);
const isDeep = process.argv.includes("--deep") || names.some((name) => namesDeepFiles(name, files, root));
const depth = process.argv.includes("--full") ? "full" : isDeep ? "deep" : "quick";

console.log("Checks");
// The build has just checked the types, so this only repeats its result.
const checks = await runChecks(names.length > 0 ? "types" : undefined);

console.log("\nTests");
// A quick run starts too few processes to repay the bundling, and a build with errors may not bundle.
const isBundled = depth !== "quick" && !checks.failed.includes("types");
const command = isBundled ? await bundleCommand(root, { withDependencies: depth === "deep" }) : undefined;
const folder = mkdtempSync(join(tmpdir(), "coppice-test-"));
let tests;
try {
  const report = join(folder, "report.json");
  const args = ["run", "--reporter=default", "--reporter=json", `--outputFile.json=${report}`, ...forVitest];
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const { status } = spawnSync(process.execPath, [vitest, ...args], {
    cwd: root,
    env: { ...process.env, COPPICE_TEST_DEPTH: depth, TEST_BUNDLED_COMMAND: command },
    stdio: ["ignore", "inherit", "inherit"],
  });
  const results = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : undefined;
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
if (depth === "deep") console.log("Long campaigns ran in slices: npm run test:full runs them whole.");
if (depth === "quick") console.log("Long tests were skipped: npm run test:deep has them, too.");
for (const name of checks.failed) console.log(`failed check: ${name}`);
for (const name of tests.failures) console.log(`failed: ${name}`);
console.log(`${passed} passed, ${failed} failed${tests.skipped > 0 ? `, ${tests.skipped} skipped` : ""}`);
process.exitCode = failed === 0 ? 0 : 1;
