/** Builds a released version from its commit in the project's history, once: to run its programs beside new ones. */
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { pnpm } from "../../../scripts/pnpm.mjs";

const repository = fileURLToPath(new URL("../../..", import.meta.url));
const cache = resolve(process.env.COPPICE_RELEASED ?? join(repository, "node_modules/.cache/coppice-released"));
const STEP_MS = 600_000;

/** The commit of each released version. */
export const releases = JSON.parse(readFileSync(new URL("../releases.json", import.meta.url), "utf8"));

/** The release whose programs and peers the checkout supports. */
export const lastRelease = Object.keys(releases).at(-1);

/** The folder of a built checkout of a version. Throws if it cannot be built, so that the check fails instead of being skipped. */
export async function buildReleased(version) {
  const commit = releases[version];
  const folder = join(cache, commit);
  if (existsSync(folder)) return folder;
  console.log(`building ${version} from its commit, once`);
  mkdirSync(cache, { recursive: true });
  const work = mkdtempSync(join(cache, "building-"));
  try {
    await run("git", ["archive", "-o", join(work, "source.tar"), commit], repository);
    await run("tar", ["-xf", "source.tar"], work);
    rmSync(join(work, "source.tar"));
    // Only what the packages need, with the versions of then.
    const options = ["--frozen-lockfile", "--prefer-offline", "--ignore-scripts", "--filter", "{packages/server}..."];
    await run("npx", [...pnpm, "install", ...options], work);
    const compiler = dirname(createRequire(import.meta.url).resolve("typescript/package.json"));
    await run(process.execPath, [join(compiler, "bin/tsc"), "-b", "--noCheck", "packages/server"], work);
    // Another run may have been faster.
    if (!existsSync(folder)) renameSync(work, folder);
    return folder;
  } catch ({ message, stdout = "" }) {
    const reason = (message + stdout)
      .trim()
      .slice(-400)
      .replaceAll(/\s*\n\s*/g, " ");
    throw new Error(`${version} cannot be built, which takes the whole git history and the npm registry: ${reason}`);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function run(command, args, cwd) {
  return promisify(execFile)(command, args, { cwd, env: { ...process.env, CI: "true" }, timeout: STEP_MS });
}
