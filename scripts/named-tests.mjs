// What the file names after `npm test --` select.
import { readdirSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";

/** The test files below a folder. */
export function testFiles(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (/^(\.|node_modules$|dist$)/.test(entry.name)) return [];
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return testFiles(path);
    return /\.test\.(ts|mjs)$/.test(entry.name) ? [path] : [];
  });
}

/** The files that have the name in their path, as vitest matches it: in any case, and with an optional `:LINE`. */
export function filesNamed(name, files, root) {
  const plain = (path) => relative(root, resolve(root, path)).toLowerCase();
  const part = plain(name.replace(/:\d+$/, ""));
  return files.filter((file) => plain(file).includes(part));
}

/** Whether a file has only long tests, by its name or by a comment. */
export function isDeepFile(file) {
  return file.endsWith(".deep.test.ts") || /^\W*@module-tag deep\b/m.test(readFileSync(file, "utf8"));
}

/** Whether a name selects only files of long tests, and so would select nothing without `--deep`. */
export function namesDeepFiles(name, files, root) {
  const named = filesNamed(name, files, root);
  return named.length > 0 && named.every(isDeepFile);
}

/** The failures for names of which no test ran. Vitest ignores a mistyped name beside a right one, and skipped tests. */
export function idleNames(names, report, root) {
  const results = report?.testResults ?? [];
  const hasRun = ({ status, assertionResults }) =>
    status === "failed" || assertionResults.some((test) => test.status === "passed");
  return names.flatMap((name) => {
    const named = results.filter((file) => filesNamed(name, [file.name], root).length > 0);
    if (named.length === 0) return [`no test file matches ${name}`];
    return named.some(hasRun) ? [] : [`all tests of ${name} were skipped`];
  });
}
