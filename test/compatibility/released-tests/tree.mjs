/** Makes the folder in which the tests run: a release's files, with the checkout's build in place of its product. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { commandOf, packagesOf } from "../lib/workspace.mjs";
import { ALL } from "./modules.mjs";
import { isProduct } from "./select.mjs";

/** Writes the files of a commit into `root`, and returns their paths. */
export function extract({ root, checkout, commit }) {
  const archive = join(root, "source.tar");
  execFileSync("git", ["archive", "-o", archive, commit], { cwd: checkout });
  execFileSync("tar", ["-xf", archive], { cwd: root });
  rmSync(archive);
  return readdirSync(root, { recursive: true }).sort();
}

/** Overwrites every source file of the product, so that none can run. Each only re-exports what tests use, from entry points. */
export function replaceSources({ root, paths, uses }) {
  const sources = new Map(paths.filter(isProduct).map((path) => [join(root, path), new Map()]));
  for (const { file, as, entry, name } of uses)
    sources.get(file).set(as, `export ${name === ALL ? "*" : `{ ${name} as ${as} }`} from "${entry}";`);
  for (const [file, lines] of sources) writeFileSync(file, ["export {};", ...lines.values()].join("\n"));
}

/** Links the release's entry points and command to those of the checkout, also for the processes that tests start. */
export function linkBuild({ root, checkout }) {
  const current = packagesOf(checkout);
  for (const { folder, manifest } of packagesOf(root)) {
    link(folder, join(root, "node_modules", manifest.name));
    if (manifest.bin !== undefined) link(commandOf(checkout), join(folder, manifest.bin.coppice));
    const now = current.find((each) => each.manifest.name === manifest.name);
    for (const [path, target] of Object.entries(manifest.exports)) {
      const built = now?.manifest.exports[path]?.default;
      if (built !== undefined) link(join(now.folder, built), join(folder, target.default));
    }
  }
}

/** Tests get the checkout's dependencies, because they must share one copy of Yjs, React and vitest with it. */
export function linkDependencies({ root, checkout }) {
  for (const folder of [...packagesOf(checkout).map((each) => each.folder), join(checkout, "test"), checkout]) {
    const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
      const target = join(folder, "node_modules", name);
      const path = join(root, "node_modules", name);
      if (existsSync(target) && !existsSync(path)) link(target, path);
    }
  }
}

function link(target, path) {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path);
}
