import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { discardTrimmed, removeStaleFiles } from "./dist.mjs";

/** Those of the files below `packages` that are left after a clean-up. */
function leftBy(clean, names) {
  const root = mkdtempSync(join(tmpdir(), "coppice-dist-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const pathOf = (name) => join(root, "packages", name);
  for (const path of names.map(pathOf)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "");
  }
  clean(root);
  return names.filter((name) => existsSync(pathOf(name)));
}

test("the output of a moved source is removed", () => {
  const outputs = (name) => [".js", ".js.map", ".d.ts", ".d.ts.map"].map((ending) => `crdt/dist/${name}${ending}`);
  const current = ["crdt/src/new/a.ts", ...outputs("new/a")];
  expect(leftBy(removeStaleFiles, [...current, ...outputs("old/a"), "crdt/dist/new/a.js.new"])).toEqual(current);
});

test("a trimmed build is discarded with the compiler's record of it", () => {
  const build = (name) => [`${name}/dist/a.js`, `${name}/.tsbuild/src.tsbuildinfo`];
  expect(leftBy(discardTrimmed, [...build("crdt"), "crdt/dist/package.json", ...build("storage")])).toEqual(
    build("storage"),
  );
});
