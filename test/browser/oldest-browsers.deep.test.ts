// Checks all browser code against the versions in docs/start/limits.md, including the code that no scenario runs.
// Methods of instances cannot be recognized without types: for those, see `startChromium` and `lib` in tsconfig.base.json.
import { readFileSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { Visitor, build, parseSync, transformWithOxc } from "vite";
import { beforeAll, expect, it } from "vitest";
import { OLDEST, compatData, isAvailable, missingFeatures } from "./oldest-browsers.ts";

const root = join(import.meta.dirname, "../..");
const ENTRY_POINTS = [
  "",
  "/automerge",
  "/collections",
  "/http-client",
  "/level",
  "/libp2p",
  "/react",
  "/relay",
  "/tabs",
  "/websocket",
  "/yjs",
];
const DOCUMENTS = ["guides/browser.md", "guides/react.md", "start/tutorial.md"];
const TARGET = Object.entries(OLDEST).map(([browser, version]) => `${browser}${version}`);
/** Defined by `dispose-symbols.ts`. TypeScript's code for `using` has its own fallback for `SuppressedError`. */
const DISPOSAL = ["Symbol.dispose", "Symbol.asyncDispose", "SuppressedError"];
/** Allowed in a module that tests for them. */
const NODE_TIMERS = ["Window.setImmediate", "Window.clearImmediate"];
/** The interfaces of the global objects whose name differs. */
const INTERFACES: Record<string, string> = {
  caches: "CacheStorage",
  crypto: "Crypto",
  document: "Document",
  history: "History",
  indexedDB: "IDBFactory",
  location: "Location",
  locks: "LockManager",
  navigator: "Navigator",
  performance: "Performance",
  storage: "StorageManager",
  subtle: "SubtleCrypto",
  globalThis: "Window",
  self: "Window",
  window: "Window",
};

/** Source code by its path in the repository. */
type Sources = Map<string, string>;

let missing: Set<string>;
let library: Sources;

beforeAll(async () => {
  missing = new Set(missingFeatures().map((feature) => feature.join(".")));
  library = await libraryModules();
});

/** The built modules of the packages that a bundler reaches from the browser entry points. */
async function libraryModules(): Promise<Sources> {
  const input = join(import.meta.dirname, "entry-points.js");
  const sources: Sources = new Map();
  await build({
    configFile: false,
    logLevel: "error",
    root: import.meta.dirname,
    plugins: [
      {
        name: "entry-points",
        enforce: "pre",
        resolveId: (id) => (id === input ? id : /^([#./]|@?coppice)/.test(id) ? undefined : { id, external: true }),
        load(id) {
          if (id === input) return ENTRY_POINTS.map((path) => `import "coppice${path}";`).join("\n");
          if (id.startsWith(root)) sources.set(relative(root, id), readFileSync(id, "utf8"));
          return undefined;
        },
      },
    ],
    build: { write: false, minify: false, rolldownOptions: { input } },
  });
  return sources;
}

function filesIn(folder: string): [string, string][] {
  const paths = readdirSync(join(root, folder)).map((name) => join(folder, name));
  return paths.filter((path) => /\.[jt]sx?$/.test(path)).map((path) => [path, readFileSync(join(root, path), "utf8")]);
}

function samplesIn(name: string): [string, string][] {
  const blocks = readFileSync(join(root, "docs", name), "utf8").matchAll(/^```[jt]sx?\n(.*?)^```$/gms);
  return [...blocks].map(([, code = ""], index) => [`docs/${name}/${index + 1}.tsx`, code]);
}

/** Returns the missing features that the code names: `Iterator`, `URL.parse`, `navigator.share`. */
function missingIn(path: string, code: string): string[] {
  const used = new Set<string>();
  const addGlobal = (name: string): unknown => used.add(name).add(`Window.${name}`);
  new Visitor({
    CallExpression: ({ callee }) => void (callee.type === "Identifier" && addGlobal(callee.name)),
    NewExpression: ({ callee }) => void (callee.type === "Identifier" && addGlobal(callee.name)),
    MemberExpression({ object, property, computed }) {
      if (computed || property.type !== "Identifier") return;
      // `crypto.subtle.sign` counts as `subtle.sign`.
      const last = object.type === "MemberExpression" && !object.computed ? object.property : object;
      if (last.type !== "Identifier") return;
      const owner = Object.hasOwn(INTERFACES, last.name) ? INTERFACES[last.name] : last.name;
      used.add(`${owner}.${property.name}`);
      if (owner === "Window") used.add(property.name);
      if (last === object && /^[A-Z]/.test(last.name)) used.add(last.name);
    },
  }).visit(parseSync(path, code).program);
  // A module's own declaration or import of a name hides the global.
  const isDeclared = (name: string): boolean =>
    new RegExp(`\\b(class|function|const|let) ${name}\\b|import {[^}]*\\b${name}\\b`).test(code);
  return [...used].filter((name) => missing.has(name) && !isDeclared(name.replace("Window.", "")));
}

it("the check finds features that are too new, and accepts the others", () => {
  const code =
    "URL.parse(a); URL.canParse(a); new CloseWatcher(); requestIdleCallback(f); globalThis.navigator.share(a)";
  expect(missingIn("sample.js", code).toSorted()).toEqual([
    "CloseWatcher",
    "Navigator.share",
    "URL.parse",
    "Window.requestIdleCallback",
  ]);
  expect(missing).toContain("ReadableStream.@@asyncIterator");
  expect([...library.keys()]).toContain(join("packages/storage/dist/platform/platform-browser.js"));
});

it("the packages, the dashboard, the notes example and the samples name no API that the oldest browsers lack", () => {
  const folders = ["packages/server/dashboard", "examples/notes", "examples/notes/src", "examples/notes/src/page"];
  const sources = [...library, ...folders.flatMap(filesIn), ...DOCUMENTS.flatMap(samplesIn)];
  const found = sources.flatMap(([path, code]) =>
    missingIn(path, code)
      .filter((name) => !(DISPOSAL.includes(name) && /^import ".*dispose-symbols(\.js)?";/m.test(code)))
      .filter((name) => !(NODE_TIMERS.includes(name) && code.includes('typeof setImmediate === "function"')))
      .map((name) => `${path}: ${name}`),
  );
  expect(found).toEqual([]);
});

it("the packages and the dashboard run without a compiler: they have no newer syntax", async () => {
  const newer: string[] = [];
  for (const [path, code] of [...library, ...filesIn("packages/server/dashboard")]) {
    const compile = async (target: string | string[]): Promise<string> =>
      (await transformWithOxc(code, path, { target })).code;
    if ((await compile(TARGET)) !== (await compile("esnext"))) newer.push(path);
  }
  expect(newer).toEqual([]);
});

it("the oldest browsers have the algorithm and the compression format, which the code names only in strings", () => {
  const { api } = compatData();
  const features = [
    ...["importKey", "exportKey", "sign"].map((method) => api["SubtleCrypto"]?.[method]?.["ed25519"]),
    ...["CompressionStream", "DecompressionStream"].map((name) => api[name]?.[name]?.["deflate-raw"]),
  ];
  expect(features.map(isAvailable)).toEqual(features.map(() => true));
});
