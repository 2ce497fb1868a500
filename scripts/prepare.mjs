// Builds the packages and makes them one: npm and pnpm run this in a clone when somebody installs from a git URL, and
// `npm pack` here.
import { dirname } from "node:path";
import { buildPackages, isWorkspace } from "./build-packages.mjs";
import { writeBundle, writeForwarders } from "./bundle.mjs";
import { makeImportsRelative } from "./relative-imports.mjs";
import { trimPackages } from "./trim.mjs";

const root = dirname(import.meta.dirname);
// npm 10 runs this script in spite of `--ignore-scripts`, but not postpack.mjs.
const isPacking =
  ["pack", "publish"].includes(process.env.npm_command) && process.env.npm_config_ignore_scripts !== "true";
buildPackages();
makeImportsRelative(root);
// A workspace that is only linked or installed must follow later builds, and has optional dependencies only below `packages`.
if (isWorkspace() && !isPacking) writeForwarders(root);
else {
  await trimPackages(root);
  await writeBundle(root);
}
