// The build of the published packages alone, for the scripts that npm runs when it packs or installs.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { discardTrimmed, removeStaleFiles } from "./dist.mjs";
import { publishedPackages } from "./manifest.mjs";

const root = dirname(import.meta.dirname);

/** Whether `npm run setup` has run here. */
export const isWorkspace = () => existsSync(join(root, "node_modules/.coppice-setup"));

export function buildPackages() {
  const tsc = join(root, "node_modules/typescript/bin/tsc");
  // An installation from a git URL installs the dependencies first, but `npm pack` does not.
  if (!existsSync(tsc)) run([join(root, "scripts/setup.mjs")]);
  // Without `npm run setup`, some of the types that the packages use are not installed, nor needed.
  const unchecked = isWorkspace() ? [] : ["--noCheck"];
  discardTrimmed(root);
  run([tsc, "-b", ...unchecked, ...publishedPackages().map(({ folder }) => join(root, folder))]);
  removeStaleFiles(root);
}

function run(args) {
  // npm passes its flags on in the environment, and `npm pack --dry-run` would keep npx from installing pnpm.
  const env = { ...process.env, npm_config_dry_run: "false" };
  // Standard output belongs to npm, which prints the name of the tarball or JSON there.
  const { status } = spawnSync(process.execPath, args, { env, stdio: ["ignore", process.stderr, "inherit"] });
  if (status !== 0) process.exit(1);
}
