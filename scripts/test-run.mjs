// What the arguments of `npm test` ask for. A run has one of four depths:
// - `quick`, the default: the short tests;
// - `deep`, with `--deep`: the gate, which adds the long tests that `suites.mjs` selects;
// - `explore`, with `--explore`: the other long tests, and all that depend on a seed;
// - `full`, with one of these flags and file names: all tests of those files.
// `--explore` draws a seed unless `SEED` is set. Other arguments go to vitest, such as a file name, `-t NAME` or `--shard I/N`.
import { randomInt } from "node:crypto";
import { parseCLI } from "vitest/node";
import { namesDeepFiles, testFiles } from "./named-tests.mjs";

/** Returns the `depth`, the `seed`, whether it `isExploring`, the file `names`, and the arguments `forVitest`. */
export function readRun(args, root, givenSeed) {
  if (givenSeed && !/^\d{1,9}$/.test(givenSeed)) throw new Error("SEED must be a whole number, as in SEED=2400");
  const forVitest = args.filter((argument) => argument !== "--deep" && argument !== "--explore");
  const names = parseCLI(["vitest", "run", ...forVitest]).filter;
  const files = testFiles(root);
  const isExploring = args.includes("--explore");
  const isLong = isExploring || args.includes("--deep") || names.some((name) => namesDeepFiles(name, files, root));
  const longDepth = names.length > 0 ? "full" : isExploring ? "explore" : "deep";
  const seed = Number(givenSeed || (isExploring ? randomInt(100_000, 1_000_000) : 1));
  return { depth: isLong ? longDepth : "quick", seed, isExploring, names, forVitest };
}

/** The command that runs a file of this run again, with the same seeds. */
export function repeatCommand({ depth, seed, isExploring }, file) {
  if (isExploring) return `SEED=${seed} npm run explore -- ${file}`;
  return `${seed === 1 ? "" : `SEED=${seed} `}npm test -- ${depth === "quick" ? "" : "--deep "}${file}`;
}
