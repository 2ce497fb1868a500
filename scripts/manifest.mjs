// What the root package.json has from the packages. The root is the package `coppice` as people install it, from a git
// URL or as one tarball; it holds all packages below `packages`. npm reads the file from the commit, before anything is
// built, so it is committed: `npm run lockfile` writes it, and `npm run check` tells when it is out of step.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const SCOPE = "@coppice/";
const MAIN = "coppice";
/** The folder of the files that Node.js loads; see `bundle.mjs`. */
export const BUNDLE = "bundle";

/** The published packages of the workspace, `coppice` last: `{ folder: "packages/crdt", manifest }`. */
export function publishedPackages() {
  return readdirSync(join(root, "packages"))
    .map((name) => `packages/${name}`)
    .filter((folder) => existsSync(join(root, folder, "package.json")))
    .map((folder) => ({ folder, manifest: readJson(`${folder}/package.json`) }))
    .filter(({ manifest }) => manifest.private !== true)
    .toSorted((a, b) => Number(a.manifest.name === MAIN) - Number(b.manifest.name === MAIN));
}

/** The root manifest as the packages want it. */
export function rootManifest() {
  const packages = publishedPackages();
  const { manifest: main } = packages.at(-1);
  const { version, description, keywords, license, author, engines } = main;
  const bin = Object.fromEntries(Object.keys(main.bin).map((name) => [name, `${BUNDLE}/${commandName(name)}.js`]));
  return {
    ...readJson("package.json"),
    name: MAIN,
    version,
    description,
    keywords,
    license,
    author,
    engines,
    bin,
    // Vite reads this field here, not in the package.json nearest to a module. Any file of the bundle may hold or import such a module.
    sideEffects: [`./${BUNDLE}/*.js`, ...modulesWithEffects().map((path) => `./${path}`)],
    exports: { ...entryPoints(packages.at(-1)), "./package.json": "./package.json" },
    dependencies: merged(packages, "dependencies"),
    peerDependencies: merged(packages, "peerDependencies"),
    peerDependenciesMeta: merged(packages, "peerDependenciesMeta"),
  };
}

/** The built modules that a bundler must keep although nothing uses their exports. */
export function modulesWithEffects() {
  return publishedPackages()
    .flatMap(({ folder, manifest }) => (manifest.sideEffects || []).map((path) => `${folder}${path.slice(1)}`))
    .filter((path) => path.endsWith(".js"));
}

/** The entry points and commands: the built module of each, and the name of its file in the bundle. */
export function bundledFiles() {
  const { folder, manifest } = publishedPackages().at(-1);
  const entries = Object.entries(entryPoints({ folder, manifest })).map(([path, { default: file }]) => ({
    source: file.slice(2),
    name: entryName(path),
  }));
  const commands = Object.entries(manifest.bin).map(([name, path]) => ({
    source: within(folder, path).slice(2),
    name: commandName(name),
    isCommand: true,
  }));
  return [...entries, ...commands];
}

function entryName(path) {
  return path === "." ? "index" : path.slice(2).replaceAll("/", ".");
}

function commandName(name) {
  return `bin.${name}`;
}

/** Only the entry points of `coppice` are public. The other packages are reached by relative imports. */
function entryPoints({ folder, manifest }) {
  const entries = Object.entries(manifest.exports)
    .filter(([path]) => path !== "./package.json")
    .map(([path, { types, default: built }]) => {
      // Bundlers for browsers get the single modules, of which they can drop more.
      const file = within(folder, built);
      return [
        path,
        { types: within(folder, types), browser: file, node: `./${BUNDLE}/${entryName(path)}.js`, default: file },
      ];
    });
  return Object.fromEntries(entries);
}

/** Everything that the packages name in a field, but each other. Fails where two want different versions. */
function merged(packages, field) {
  const all = new Map();
  for (const { folder, manifest } of packages) {
    for (const [name, value] of Object.entries(manifest[field] ?? {})) {
      if (name.startsWith(SCOPE)) continue;
      const other = all.get(name) ?? value;
      if (JSON.stringify(other) !== JSON.stringify(value))
        throw new Error(`${folder}/package.json: ${field}: ${name} is ${value}, and ${other} in another package`);
      all.set(name, value);
    }
  }
  return Object.fromEntries([...all].toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

const within = (folder, path) => `./${folder}${path.slice(1)}`;

function readJson(path) {
  return JSON.parse(readFileSync(join(root, path), "utf8"));
}

const textOf = (manifest) => `${JSON.stringify(manifest, undefined, 2)}\n`;

/** Whether the committed root manifest is what the packages want. */
export function manifestInStep() {
  return textOf(rootManifest()) === readFileSync(join(root, "package.json"), "utf8");
}

export function writeManifest() {
  writeFileSync(join(root, "package.json"), textOf(rootManifest()));
}
