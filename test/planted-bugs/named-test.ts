// Runs the test that a bug names, with the bug and without it.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type TestResult, startVitest } from "vitest/node";
import type { NamedTest, PlantedBug } from "./bugs.ts";
import type { Planting } from "./loader.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
/** A busy machine causes timeouts too, and a `ReferenceError` means that the replacement no longer fits the code around it. */
const INCONCLUSIVE = /^(Error: (Test timed out|Hook timed out|the world has not ended)|ReferenceError)/;
/** These projects repeat files on the sources, which do not have the bug. */
const REPEATS = new Set(["nginx", "fleet"]);

/**
 * Returns how the test fails with the bug, or undefined if it passes. Throws if the result proves nothing. It changes
 * `process.env`, so it needs a process of its own.
 */
export async function failureOf(bug: PlantedBug, test: NamedTest): Promise<string | undefined> {
  const folder = mkdtempSync(join(tmpdir(), "coppice-planted-"));
  const markFile = join(folder, "mark");
  try {
    const { errors } = await runTest(test, { ...bug, markFile });
    if (!existsSync(markFile)) throw new Error(`${test.file} has not loaded ${bug.file} with the bug`);
    if (errors?.[0] === undefined) return undefined;
    const failure = `${errors[0].name}: ${errors[0].message}`;
    if (INCONCLUSIVE.test(failure)) throw new Error(`"${test.name}" fails for the wrong reason: ${failure}`);
    // The loader stays, because it alone can fail a test: it slows `import()` down, while a virtual clock runs on.
    const control = await runTest(test, { name: bug.name, file: bug.file, find: bug.find, replace: bug.find });
    if (control.state !== "passed") throw new Error(`"${test.name}" also fails without the bug`);
    return failure;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** The option of Node.js that registers the loader in the process that vitest starts for the test. */
function plantingOption(data: Planting): string {
  const loader = JSON.stringify(import.meta.resolve("./loader.js"));
  const source = `import { plantOnLoad } from ${loader}; plantOnLoad(${JSON.stringify(data)});`;
  return `--import=data:text/javascript,${encodeURIComponent(source)}`;
}

async function runTest({ file, name }: NamedTest, planting: Planting): Promise<TestResult> {
  // A test must draw the same inputs in every run. At this depth it imports the built packages, and skips no variation.
  Object.assign(process.env, { SEED: "1", COPPICE_TEST_DEPTH: "full", NODE_OPTIONS: plantingOption(planting) });
  // Vitest puts " > " between the names of a suite and its test.
  const testNamePattern = new RegExp(
    `^${name
      .split(" ")
      .map((word) => word.replaceAll(/\W/g, "\\$&"))
      .join(" (?:> )?")}$`,
  );
  const vitest = await startVitest("test", [file], { root: ROOT, watch: false, reporters: [{}], testNamePattern });
  const modules = vitest.state.getTestModules().filter(({ project }) => !REPEATS.has(project.name));
  const [error] = modules.flatMap((each) => each.errors());
  if (error !== undefined) throw new Error(`${file} cannot be loaded: ${error.message}`);
  const results = modules.flatMap((each) => Array.from(each.children.allTests(), (test) => test.result()));
  const ended = results.filter(({ state }) => state === "passed" || state === "failed");
  if (ended.length !== 1) throw new Error(`${ended.length} tests called "${name}" have run in ${file}`);
  return ended[0] as TestResult;
}
