// What the arguments of `npm test` ask for. A run has one of three depths:
// - `quick`, the default: the short tests;
// - `--deep`, as in CI: also the long tests, and the variations that are due;
// - `--full`: also all other variations.
// `--turn N` replaces the number of commits. Other arguments go to vitest, such as a file name, `-t NAME` or `--shard I/N`.
import { spawnSync } from "node:child_process";
import { parseCLI } from "vitest/node";
import { namesDeepFiles, testFiles } from "./named-tests.mjs";

/** Returns the `depth`, the `turn`, the file `names`, and the arguments `forVitest`. */
export function readRun(args, root) {
  const forVitest = args
    .flatMap((argument) => (argument.startsWith("--turn=") ? argument.split("=") : argument))
    .filter((argument) => argument !== "--deep" && argument !== "--full");
  const at = forVitest.indexOf("--turn");
  const given = at < 0 ? undefined : (forVitest.splice(at, 2)[1] ?? "");
  if (given !== undefined && !/^\d+$/.test(given)) throw new Error("--turn needs a whole number, as in --turn 2400");

  const names = parseCLI(["vitest", "run", ...forVitest]).filter;
  const files = testFiles(root);
  const isLong = args.includes("--deep") || names.some((name) => namesDeepFiles(name, files, root));
  // A file that the user names must not be skipped because it is not due.
  const depth = args.includes("--full") || (isLong && names.length > 0) ? "full" : isLong ? "deep" : "quick";
  return { depth, turn: Number(given ?? (depth === "quick" ? 0 : countCommits(root))), names, forVitest };
}

function countCommits(root) {
  const git = (...args) => spawnSync("git", args, { cwd: root, encoding: "utf8" }).stdout?.trim();
  const count = git("rev-parse", "--is-shallow-repository") === "false" && git("rev-list", "--count", "HEAD");
  if (count) return count;
  console.log("The git history is missing or shallow, so this is turn 0. Fetch all of it, or pass --turn N.");
  return 0;
}

/** The command that runs a file of this run again, with the same seeds. */
export function repeatCommand({ depth, turn }, file, seed) {
  const options = depth === "quick" && turn === 0 ? "" : `--full --turn ${turn} `;
  return `${seed === undefined ? "" : `SEED=${seed} `}npm test -- ${options}${file}`;
}
