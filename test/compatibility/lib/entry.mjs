import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** Imports an entry point of the package from a built checkout. */
export function entryOf(root, name) {
  const folder = join(root, "packages/server");
  const { exports } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  return import(pathToFileURL(join(folder, exports[name].default)).href);
}
