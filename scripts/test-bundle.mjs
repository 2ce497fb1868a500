// The bundle that the processes of tests run. Tests start hundreds of daemons, and loading modules is most of a start.
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeBundle } from "./bundle.mjs";
import { BUNDLE, publishedPackages } from "./manifest.mjs";
import { makeImportsRelative } from "./relative-imports.mjs";

const COMMAND = "bin.coppice.js";

/** Bundles a copy of the build as users get it. It lasts as long as this process, and so is never stale. Returns the command's script. */
export async function bundleCommand(root) {
  // Below the checkout, where the dependencies resolve.
  mkdirSync(join(root, ".tsbuild"), { recursive: true });
  const copy = mkdtempSync(join(root, ".tsbuild", "command-"));
  process.once("exit", () => rmSync(copy, { recursive: true, force: true }));
  const built = publishedPackages().flatMap(({ folder }) => [`${folder}/package.json`, `${folder}/dist`]);
  for (const path of ["package.json", "packages/server/dashboard", ...built]) {
    cpSync(join(root, path), join(copy, path), { recursive: true, filter: (file) => !/\.(map|d\.ts)$/.test(file) });
  }
  makeImportsRelative(copy);
  await writeBundle(copy);
  return join(copy, BUNDLE, COMMAND);
}
