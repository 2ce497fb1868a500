// The bundle that the processes of tests run. It is what users get, and starts with a fifth less CPU time than `dist`.
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeBundle } from "./bundle.mjs";
import { BUNDLE, publishedPackages } from "./manifest.mjs";
import { makeImportsRelative } from "./relative-imports.mjs";

/** Bundles a copy of the build, which lasts as long as this process and so is never stale. Returns the script of the command. */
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
  return join(copy, BUNDLE, "bin.coppice.js");
}
