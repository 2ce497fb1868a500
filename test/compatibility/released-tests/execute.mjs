/** Runs test files with vitest, and collects their outcomes. */
import { join, relative } from "node:path";
import { createVitest } from "vitest/node";

// The limits that the tests were written for. They are for hangs only.
const TEST_TIMEOUT_MS = 180_000;
const POLL_TIMEOUT_MS = 60_000;

/** The name of a failure in loading a file, in a hook of the whole file, or in a callback that no test awaits. */
const OUTSIDE_TESTS = "(outside tests)";

/** Returns `{ file, test, state, errors }` for each test, and for each failure outside a test. */
export async function execute({ root, files, workers, isLoadOnly }) {
  // Programs that tests start find packages from here.
  process.chdir(root);
  // As the command `vitest` does. Vite would choose `development`, in which Yjs behaves differently.
  Object.assign(process.env, { TEST: "true", VITEST: "true", NODE_ENV: "test" });
  // A selected file runs whole, at the sizes and seeds that passed in its release.
  for (const name of ["COPPICE_TEST_DEPTH", "COPPICE_TEST_TURN", "SEED"]) delete process.env[name];
  // Without `@coppice/source`, packages lead to their builds.
  const resolve = { conditions: ["node"], externalConditions: ["node"] };
  const options = {
    config: false,
    root,
    watch: false,
    include: files,
    maxWorkers: workers,
    // A process for each file spares a list of those that change global state.
    isolate: true,
    server: { deps: { external: [/\/packages\/[^/]+\/dist\//] } },
    unstubEnvs: true,
    setupFiles: [join(root, "scripts/seed-properties.mjs")],
    strictTags: false,
    testTimeout: TEST_TIMEOUT_MS,
    hookTimeout: TEST_TIMEOUT_MS,
    expect: { poll: { timeout: POLL_TIMEOUT_MS } },
    reporters: [{ onTestModuleEnd: printProgress }],
  };
  const vitest = await createVitest("test", options, { ssr: { resolve } });
  try {
    const { testModules, unhandledErrors } = await (isLoadOnly ? vitest.collect() : vitest.start());
    return [
      ...testModules.flatMap(outcomesOf),
      ...unhandledErrors.map((error) =>
        failure(relative(root, error.VITEST_TEST_PATH ?? root), OUTSIDE_TESTS, [error]),
      ),
    ];
  } finally {
    await vitest.close();
  }
}

const failure = (file, test, errors) => ({ file, test, state: "failed", errors });

function outcomesOf(module) {
  const file = module.relativeModuleId;
  const broken = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
  return [
    ...broken.map((suite) => failure(file, suite.fullName ?? OUTSIDE_TESTS, suite.errors())),
    ...[...module.children.allTests()].map((test) => ({ file, test: test.fullName, ...test.result() })),
  ];
}

function printProgress(module) {
  const { collectDuration, duration } = module.diagnostic();
  console.log(`${module.state()} ${module.relativeModuleId} (${((collectDuration + duration) / 1000).toFixed(1)} s)`);
}
