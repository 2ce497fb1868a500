import { availableParallelism } from "node:os";
import { dirname, relative, resolve, sep } from "node:path";
import { type Plugin, defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { isDeepFile, testFiles } from "./scripts/named-tests.mjs";

/** Set by `npm test`, which has just built the packages: `quick`, `deep` or `full`. */
const depth = process.env["COPPICE_TEST_DEPTH"];
const isQuick = depth === "quick";
const isFull = depth === "full";

// After a build, a test gets the packages' modules from `dist`, which Node.js loads and runs much faster than vitest does sources.
// Otherwise it gets their sources, so a stale build is never what gets tested. Processes that tests start always run a build.
const DIST = /\/packages\/[^/]+\/dist\//;
const SOURCE = /(\/packages\/[^/]+)\/src\/(.*)(?<!\.test|\.test-support)\.ts$/;

/** Leads a test's import of a source file to what the compiler has made of it. */
const builtModules: Plugin = {
  name: "built-modules",
  enforce: "pre",
  resolveId(id, importer) {
    if (!id.startsWith(".") || importer === undefined) return null;
    const path = resolve(dirname(importer), id).replaceAll(sep, "/");
    return SOURCE.test(path) ? path.replace(SOURCE, "$1/dist/$2.js") : null;
  },
};

// Time limits are for hangs only: a busy machine is no failure.
const TEST_TIMEOUT_MS = 180_000;
const POLL_TIMEOUT_MS = 60_000;

/** These replace modules, which vitest can do only in sources. Each gets a process of its own. */
const MOCKING = [
  "packages/replication/src/libp2p/certificate.test.ts",
  "packages/storage/src/backends/level/indexed-db.test.ts",
  "packages/storage/src/backends/sqlite/sqlite.test.ts",
];

/** Each gets a process of its own: they change global state, or use clients that redial after their end. */
const ISOLATED = [
  "packages/replication/src/node/large-groups.test.ts",
  "packages/replication/src/tabs/tabs.test.ts",
  "packages/replication/src/client/crowds.test.ts",
  "packages/server/src/http/documents/gathered-cursors.test.ts",
  "test/client-writes/*.test.ts",
  "test/restores/*.test.ts",
  "test/docs/docstring-examples.test.ts",
  "packages/replication/src/node/misuse.test.ts",
  "packages/replication/src/libp2p/dialler.test.ts",
  "packages/storage/src/backends/registry/registry.test.ts",
  "packages/storage/src/platform/platform-browser.test.ts",
  "packages/server/src/http/routes/automerge.test.ts",
  "packages/server/src/http/routes/yjs-idle.test.ts",
  "packages/server/src/sealed/key-ring-tabs.test.ts",
  "**/*.deep.test.ts",
];

/** The tests of the HTTP API and of editors, which are repeated through nginx. CI repeats those of requests, streams and sockets. */
const THROUGH_NGINX = isFull
  ? [
      "packages/server/src/http/{routes,groups,dashboard}/*.test.ts",
      "packages/server/src/http/server/{caching,permissions,users}.test.ts",
      "packages/server/src/http-client/*.test.ts",
    ]
  : ["packages/server/src/http/routes/{groups,socket,watch,yjs}.test.ts"];
const NGINX_SETUP = ["test/support/through-nginx.ts"];

/** The tests of the HTTP API, editors, permissions and tables, which are repeated on a fleet of two servers. CI repeats one of each. */
const THROUGH_FLEET = isFull
  ? [
      "packages/server/src/http/routes/{documents,groups,operations,presence,socket,watch,yjs}.test.ts",
      "packages/server/src/http/groups/{consistency,idempotency}.test.ts",
      "packages/server/src/http/server/{permissions,users}.test.ts",
      "packages/server/src/http/dashboard/routes.test.ts",
      "packages/collections/src/table/{client-tables,partition-access}.test.ts",
    ]
  : [
      "packages/server/src/http/routes/{groups,yjs}.test.ts",
      "packages/server/src/http/server/permissions.test.ts",
      "packages/collections/src/table/partition-access.test.ts",
    ];
const FLEET_SETUP = ["test/support/through-fleet.ts"];

/** These load packages whose export condition `module` leads to files that only a bundler can read. */
const UNBUNDLED = ["packages/storage/src/backends/s3/settings.test.ts"];

/** Tests of real processes, browsers and databases. A deep run starts them last, so that they do not compete with the simulations. */
const REAL = [
  "test/{browser,checkers,compatibility,daemon,feeds,fleet,newest-libp2p,package,processes,soak,torture}/*.test.ts",
  "test/{docs,runbook,users}/*.deep.test.ts",
  "test/client-writes/fleet*.test.ts",
  "examples/**/*.deep.test.ts",
  "packages/**/postgres/*.deep.test.ts",
];

/** Without a cache, vitest begins with the largest files. These are small, and would run alone for minutes at the end. */
const LONGEST = [
  "test/client-writes/client-writes.deep.test.ts",
  "test/planted-bugs/planted-bugs.test.ts",
  "test/planted-bugs/planted-bugs-crdt.test.ts",
  "test/simulation/access-simulation.test.ts",
  "test/simulation/simulation.test.ts",
  "packages/storage/src/backends/s3/s3.test.ts",
  "test/compatibility/compatibility.test.ts",
  "test/runbook/runbook.deep.test.ts",
];

/** A quick run would load the files of long tests only to skip them. */
const UNLOADED = (isQuick ? testFiles(import.meta.dirname) : [])
  .filter(isDeepFile)
  .map((file: string) => relative(import.meta.dirname, file).replaceAll(sep, "/"));

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (LONGEST.some((path) => moduleId.endsWith(path)) ? 0 : 1);
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

function project(name: string, include: string[], isolate: boolean, setupFiles: string[] = []) {
  // The setup files replace source modules.
  const isBuilt = depth !== undefined && setupFiles.length === 0 && include !== MOCKING;
  const conditions = ["node", "development|production"];
  if (!isBuilt) conditions.push("@coppice/source");
  if (include !== UNBUNDLED) conditions.push("module");
  return {
    plugins: isBuilt ? [builtModules] : [],
    resolve: { conditions },
    ssr: { resolve: { conditions, externalConditions: ["node"] } },
    test: {
      name,
      include,
      exclude: [
        "**/{node_modules,dist,.tsbuild}/**",
        ...(isolate ? [] : [...ISOLATED, ...MOCKING, ...UNBUNDLED]),
        ...UNLOADED,
        ...(isQuick || include === REAL ? [] : REAL),
      ],
      isolate,
      server: { deps: { external: isBuilt ? [DIST] : [] } },
      unstubEnvs: true,
      environment: "node",
      setupFiles: ["scripts/seed-properties.mjs", ...setupFiles],
      tags: [
        { name: "deep", description: "Left to `npm run test:deep` and CI.", skip: isQuick },
        { name: "full", description: "Left to `npm run test:full`.", skip: !isFull },
      ],
      testTimeout: TEST_TIMEOUT_MS,
      hookTimeout: TEST_TIMEOUT_MS,
      expect: { poll: { timeout: POLL_TIMEOUT_MS } },
    },
  };
}

/** A project of the second stage. Each of its files keeps about one core busy, with the processes that it starts. */
function realProject(name: string, include: string[], isolate: boolean, setupFiles: string[] = []) {
  const plain = project(name, include, isolate, setupFiles);
  const globalSetup = setupFiles === FLEET_SETUP ? ["test/support/fleet-database.ts"] : [];
  const stage = { sequence: { groupOrder: 1 }, maxWorkers: Math.max(2, availableParallelism()) };
  return { ...plain, test: { ...plain.test, ...stage, globalSetup } };
}

const AUTOMERGE_ROUTES = ["packages/server/src/http/routes/automerge.test.ts"];
const DEEP_PROJECTS = [
  realProject("real", REAL, true),
  realProject("nginx", THROUGH_NGINX, false, NGINX_SETUP),
  realProject("fleet", THROUGH_FLEET, false, FLEET_SETUP),
];
const FULL_PROJECTS = [
  realProject("nginx-isolated", AUTOMERGE_ROUTES, true, NGINX_SETUP),
  realProject("fleet-isolated", AUTOMERGE_ROUTES, true, FLEET_SETUP),
];

export default defineConfig({
  test: {
    // Many tests wait for timers: it takes three files at a time to keep two cores busy.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    sequence: { sequencer: LongestFirst },
    projects: [
      // Files share processes, since importing the packages takes longer than the tests of most files.
      project("shared", ["{packages,test,examples,bench}/**/*.test.ts", "scripts/**/*.test.mjs"], false),
      project("isolated", ISOLATED, true),
      project("mocking", MOCKING, true),
      project("unbundled", UNBUNDLED, true),
      ...(isQuick ? [] : DEEP_PROJECTS),
      ...(isFull ? FULL_PROJECTS : []),
    ],
  },
});
