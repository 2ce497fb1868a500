import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";

// Workspace packages resolve to their sources, so a stale build is never what gets tested.
// Tests that start real processes run `dist`, which `pretest` has just built.
const conditions = ["@coppice/source", "module", "node", "development|production"];

// Time limits are for hangs only: a busy machine is no failure.
const TEST_TIMEOUT_MS = 180_000;
const POLL_TIMEOUT_MS = 60_000;

/** Set by `npm test`, unless it is given `--deep`. */
const isQuick = process.env["COPPICE_TEST_DEPTH"] === "quick";

/** Each gets a process of its own: they replace modules, change global state, or use clients that redial after their end. */
const ISOLATED = [
  "packages/replication/src/node/large-groups.test.ts",
  "packages/replication/src/tabs/tabs.test.ts",
  "packages/replication/src/node/misuse.test.ts",
  "packages/replication/src/libp2p/certificate.test.ts",
  "packages/replication/src/libp2p/dialler.test.ts",
  "packages/storage/src/backends/level/indexed-db.test.ts",
  "packages/storage/src/backends/registry/registry.test.ts",
  "packages/storage/src/backends/sqlite/sqlite.test.ts",
  "packages/storage/src/platform/platform-browser.test.ts",
  "test/backends-document.test.ts",
  "packages/server/src/http/routes/automerge.test.ts",
  "**/*.deep.test.ts",
];

function project(name: string, include: string[], isolate: boolean) {
  return {
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: ["node"] } },
    test: {
      name,
      include,
      exclude: [
        "**/{node_modules,dist,.tsbuild}/**",
        ...(isolate ? [] : ISOLATED),
        ...(isQuick ? ["**/*.deep.test.ts"] : []),
      ],
      isolate,
      unstubEnvs: true,
      environment: "node",
      setupFiles: ["scripts/seed-properties.mjs"],
      tags: [{ name: "deep", description: "Left to `npm run test:deep` and CI.", skip: isQuick }],
      testTimeout: TEST_TIMEOUT_MS,
      hookTimeout: TEST_TIMEOUT_MS,
      expect: { poll: { timeout: POLL_TIMEOUT_MS } },
    },
  };
}

export default defineConfig({
  test: {
    // Many tests wait for timers or processes: it takes three files at a time to keep two cores busy.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    projects: [
      // Files share processes, since importing the packages takes longer than the tests of most files.
      project("shared", ["{packages,test,examples,bench}/**/*.test.ts", "scripts/**/*.test.mjs"], false),
      project("isolated", ISOLATED, true),
    ],
  },
});
