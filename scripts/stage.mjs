import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeBundle } from "./bundle.mjs";
import { removeStaleFiles } from "./dist.mjs";
import { IMPORT, makeImportsRelative } from "./relative-imports.mjs";
import { targetsOf, trimPackages } from "./trim.mjs";

const root = dirname(import.meta.dirname);

/** Packs a folder without running its scripts, and returns the path of the tarball. */
export function pack(folder, into) {
  const shell = process.platform === "win32";
  const args = ["pack", "--ignore-scripts", "--json", "--pack-destination", into];
  const [{ filename }] = JSON.parse(execFileSync("npm", args, { cwd: folder, shell, maxBuffer: 2 ** 26 }).toString());
  return join(into, filename);
}

/** Lays out the package as it is installed, in the folder `coppice` below `into`, and returns that folder. The build stays as it is. */
export async function stage(into) {
  const main = join(into, "coppice");
  mkdirSync(main, { recursive: true });
  const tarball = pack(root, into);
  execFileSync("tar", ["-xzf", tarball, "--strip-components=1", "-C", main]);
  rmSync(tarball);
  removeStaleFiles(main, root);
  makeImportsRelative(main);
  await trimPackages(main);
  await writeBundle(main);
  return main;
}

/** The manual and the files for operators, to which the README and error messages refer. */
function filesForUsers() {
  return ["docs", "packaging"]
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((name) => join(folder, name)))
    .filter((path) => !path.includes(".test."));
}

/** The relative paths that a file names: in imports, source maps, manifests and links. */
function referencesOf(folder, path) {
  const read = () => readFileSync(join(folder, path), "utf8");
  const all = (pattern, text = read()) => [...text.matchAll(pattern)].map((match) => match.at(-1));
  if (path.endsWith(".map")) return JSON.parse(read()).sources;
  if (path.endsWith(".md")) return all(/\]\((?!\w+:)([\w./-]+)[#)]/g);
  // The examples are sources, which refer to their own builds.
  if (path.startsWith("examples")) return [];
  if (path.endsWith("package.json")) {
    const { exports, imports, sideEffects, bin } = JSON.parse(read());
    return targetsOf([exports, imports, sideEffects, bin]).filter((target) => !target.includes("*"));
  }
  if (!/\.(js|d\.ts)$/.test(path)) return [];
  const imported = all(IMPORT, read().replaceAll(/^\s*\/?\*.*/gm, ""))
    .filter((target) => target.startsWith("."))
    .map((target) => (path.endsWith(".js") ? target : target.replace(/\.[jt]s$/, ".d.ts")));
  return [...imported, ...all(/^\/\/# sourceMappingURL=(.+)/gm)];
}

/** What is wrong with a staged package; empty when it can be published. */
export function faultsOf(folder, files) {
  const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const has = new Set(files);
  const needed = ["README.md", "LICENSE", ...filesForUsers()];
  const ranges = Object.entries({ ...manifest.dependencies, ...manifest.peerDependencies });
  return [
    ...needed.filter((path) => !has.has(path)).map((path) => `lacks ${path}`),
    ...files.filter((path) => /\.test[.-]|\.tsbuildinfo$|(^|\/)\.env|\.tgz$/.test(path)).map((path) => `has ${path}`),
    ...files.flatMap((path) =>
      referencesOf(folder, path)
        .filter((target) => !existsSync(join(folder, dirname(path), target)))
        .map((target) => `${path} refers to the missing ${target}`),
    ),
    ...ranges.filter(([, range]) => /^\w+:/.test(range)).map(([name, range]) => `depends on ${name} ${range}`),
    ...files
      .filter((path) => /\.(js|d\.ts)$/.test(path))
      .filter((path) => /\b(from|import) ?\(?"@coppice\//.test(readFileSync(join(folder, path), "utf8")))
      .map((path) => `${path} imports a package that may not be installed`),
  ];
}
