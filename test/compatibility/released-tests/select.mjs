/** The rule that selects a release's tests: with their support files, they use only entry points, and have changed since. */
import { existsSync, readFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { isDue } from "../../../scripts/turns.mjs";
import { EntryPoints } from "./entry-points.mjs";
import { ALL, NONE, needsOf } from "./modules.mjs";

/** Tests of the repository itself, and campaigns that need its build, its tools or browsers. */
const REPOSITORY =
  /^test\/(browser|checkers|compatibility|docs|fuzz|newest-libp2p|package|planted-bugs|runbook|simulation|smoke|soak|sweep|torture)\//;
/** In a module that knows its own location, such a string leads to files that are free to move. */
const REPOSITORY_PATH = /(^|\/)(bench|dist|examples|packaging|scripts|src)(\/|$)|docs\/.*\.md$|^package\.json$/;
const COMMAND_PATH = /\bdist\W+cli\W+main\.js/;
const MODULE_MOCK = /\bvi\.(mock|doMock)\(/;

const surface = JSON.parse(readFileSync(new URL("../surface/exports.json", import.meta.url), "utf8"));
const isPromised = ({ entry, name }) => surface.entries[entry]?.values.some((each) => name === ALL || each === name);

/** Takes a path from the root of the release. */
export const isProduct = (path) => /^packages\/.*\.[jt]s$/.test(path) && !/\.test(-support)?\.ts$/.test(path);

/**
 * Returns each test file among the `paths` of the release in `root`. One that is left out is `{ path, reason, detail }`. A selected
 * one is `{ path, uses }`, with `{ file, as, entry, name }` for each value that it gets from a source file of the product.
 */
export function selectTests({ root, paths, checkout, filters }) {
  const programs = paths.filter((path) => path.startsWith("test/") && path.endsWith(".mjs") && !REPOSITORY.test(path));
  const context = { root, checkout, programs, released: new EntryPoints(root), current: new EntryPoints(checkout) };
  return paths
    .filter((path) => /\.test\.(ts|mjs)$/.test(path))
    .filter((path) => filters.length === 0 || filters.some((filter) => path.includes(filter)))
    .map((path) => {
      if (!/^(packages|test)\//.test(path) || REPOSITORY.test(path)) return { path, reason: "test the repository" };
      return { path, ...follow(path, context) };
    });
}

function follow(test, { root, checkout, programs, released, current }) {
  const uses = [];
  const reached = new Map();
  const reach = (path, name) => reached.set(`${path} ${name}`, [path, name]);
  reach(test, ALL);
  for (const [path, exported] of reached.values()) {
    const { imports, text, strings } = needsOf(join(root, path), exported);
    if (MODULE_MOCK.test(text)) return { reason: "need internals", detail: `${path} mocks a module` };
    for (const { from, name } of imports) {
      const file = released.resolve(from, join(root, path));
      if (file === undefined || file.endsWith(".json")) continue;
      if (!isProduct(relative(root, file))) reach(relative(root, file), name);
      else if (name !== NONE) {
        const detail = `${path} imports ${name} from ${from}`;
        // A test may borrow the simulation's clock, but not the simulation, which drives the core.
        if (REPOSITORY.test(path)) return { reason: "test the repository", detail };
        const found =
          from.startsWith(".") || from.startsWith("#") ? released.find(file, name) : [{ entry: from, name }];
        const offers = found.filter(({ entry }) => !entry.endsWith("/internal"));
        if (offers.length === 0) return { reason: "need internals", detail };
        // A promised name counts even if the checkout lacks it: its tests must fail, and not drop out.
        const offer = offers.find(isPromised) ?? offers.find((each) => current.has(each));
        if (offer === undefined) return { reason: "need an internal export that is gone", detail };
        uses.push({ file, as: name, ...offer });
      }
    }
    if (!text.includes("import.meta")) continue;
    const place = strings.find((string) => isRepositoryPath(string, text));
    if (place !== undefined) return { reason: "test the repository", detail: `${path} names ${place}` };
    // A program that a test starts by its file name is a support file too.
    for (const program of programs)
      if (strings.some((string) => basename(string) === basename(program))) reach(program, ALL);
  }
  const isUnchanged = ([path]) =>
    existsSync(join(checkout, path)) && readFileSync(join(checkout, path)).equals(readFileSync(join(root, path)));
  // The checkout runs such a test itself.
  if ([...reached.values()].every(isUnchanged)) return { reason: "are unchanged" };
  return isDue(`released: ${test}`) ? { uses } : { reason: "are not due" };
}

function isRepositoryPath(string, text) {
  // The command is an entry point too, and support files stay where they were.
  const isCommand = string.startsWith("dist") && COMMAND_PATH.test(text);
  return REPOSITORY_PATH.test(string) && !isCommand && !string.endsWith(".test-support.ts");
}
