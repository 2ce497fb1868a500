// The bundle that the processes of tests run. Tests start hundreds of daemons, and loading modules is most of a start.
import { cpSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeBundle } from "./bundle.mjs";
import { BUNDLE, publishedPackages } from "./manifest.mjs";
import { makeImportsRelative } from "./relative-imports.mjs";

const COMMAND = "bin.coppice.js";

/** Native addons, optional dependencies, `pino`, which finds its workers by path, and `lib0`, which Yjs must share. */
const NEVER_BUNDLED = /^(?:@automerge|@aws-sdk|bufferutil|level|lib0|lmdb|pg|pino|react|utf-8-validate|yjs)(?:\/|$)/;

/**
 * Bundles a copy of the build, which lasts as long as this process and so is never stale. Returns the script of the command.
 * Without `withDependencies`, it is the bundle that users get.
 */
export async function bundleCommand(root, { withDependencies }) {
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
  if (withDependencies) await addDependencies(join(copy, BUNDLE));
  return join(copy, BUNDLE, COMMAND);
}

/** Keeps the name of the folder, from which the bundle finds its workers and assets. */
async function addDependencies(folder) {
  const { build } = await import("rolldown");
  const joined = `${folder}-joined`;
  await build({
    input: join(folder, COMMAND),
    platform: "node",
    tsconfig: false,
    external: NEVER_BUNDLED,
    onLog(_, log) {
      if (log.code === "UNRESOLVED_IMPORT") throw new Error(log.message);
    },
    output: { dir: joined, keepNames: true },
  });
  rmSync(folder, { recursive: true });
  renameSync(joined, folder);
}
