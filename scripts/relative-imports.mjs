import { readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { publishedPackages } from "./manifest.mjs";

export const IMPORT = /(\b(?:from|import) ?\(?)"([^"]+)"/g;

/**
 * Makes what the built packages below a folder import of each other relative, so that they work without being installed
 * as packages of their own. In this checkout both ways lead to the same files.
 */
export function makeImportsRelative(root) {
  const entries = entryPoints(root);
  rewriteImports(root, (specifier, file) => {
    if (!specifier.startsWith("@coppice/")) return specifier;
    const target = entries.get(specifier);
    if (target === undefined) throw new Error(`${file} imports ${specifier}, which no package exports`);
    return relative(dirname(file), target).split(sep).join("/");
  });
}

function rewriteImports(root, replace) {
  for (const { folder } of publishedPackages()) {
    const dist = join(root, folder, "dist");
    for (const name of readdirSync(dist, { recursive: true, encoding: "utf8" })) {
      const file = join(dist, name);
      if (/\.(js|d\.ts)$/.test(name)) rewrite(file, (specifier) => replace(specifier, file));
    }
  }
}

/** The file of each entry point, by what other packages import. */
function entryPoints(root) {
  const found = publishedPackages().flatMap(({ folder, manifest: { name, exports } }) =>
    Object.entries(exports).map(([path, target]) => [
      name + path.slice(1),
      join(root, folder, target.default ?? target),
    ]),
  );
  return new Map(found);
}

function rewrite(file, replace) {
  const text = readFileSync(file, "utf8");
  const changed = text.replaceAll(IMPORT, (_, before, specifier) => `${before}"${replace(specifier)}"`);
  if (changed === text) return;
  // Whole at any time: a process may just be starting from it.
  writeFileSync(`${file}.new`, changed);
  renameSync(`${file}.new`, file);
}
