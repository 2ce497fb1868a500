// Reduces the packages' `dist` folders to what an installed package needs. It has no `src`, so nothing may refer to that.
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { publishedPackages } from "./manifest.mjs";
import { IMPORT } from "./relative-imports.mjs";

const MAP_COMMENT = /^\/\/# sourceMappingURL=.*\s*(?![^])/m;

/** Trims the built packages below a folder, after `makeImportsRelative`. In a checkout, `discardTrimmed` must follow. */
export async function trimPackages(root) {
  const declarations = reachableDeclarations(root);
  for (const { folder, manifest } of publishedPackages()) {
    const dist = join(root, folder, "dist");
    // Written first, because `discardTrimmed` looks for it after an interrupted run.
    writeFileSync(join(dist, "package.json"), distManifest(manifest));
    for (const name of readdirSync(dist, { recursive: true, encoding: "utf8" })) {
      const file = join(dist, name);
      const read = () => readFileSync(file, "utf8").replace(MAP_COMMENT, "");
      if (name.endsWith(".js")) writeFileSync(file, await trimModule(read(), file));
      else if (declarations.has(file)) writeFileSync(file, indentWithTabs(read()));
      else if (/\.(map|d\.ts)$/.test(name)) rmSync(file);
    }
  }
}

/** Removes docstrings, which editors read from the declarations, and lines of comments, and indents with tabs. Hints for bundlers stay. */
export async function trimModule(code, file) {
  // Not installed yet when `npm pack` starts in a fresh clone.
  const { parseSync, Visitor } = await import("oxc-parser");
  const { program, comments, errors } = parseSync(file, code, { sourceType: "module" });
  if (errors.length > 0) throw new Error(`${file}: ${errors[0].message}`);
  const literals = [...comments];
  const keep = (node) => literals.push(node);
  new Visitor({ TemplateElement: keep, Literal: keep }).visit(program);
  const multiline = literals.filter(({ start, end }) => code.slice(start, end).includes("\n"));
  return code.replaceAll(/^ *\/\*\*(?:(?!\*\/)[^])*\*\/\r?\n|^ *\/\/ .*\r?\n|^(?: {4})+/gm, (text, at) => {
    if (multiline.some(({ start, end }) => start < at && at < end) || /[@#]__|@license/.test(text)) return text;
    return text.endsWith("\n") ? "" : "\t".repeat(text.length / 4);
  });
}

function indentWithTabs(declarations) {
  return declarations.replaceAll(/^(?: {4})+/gm, (spaces) => "\t".repeat(spaces.length / 4));
}

/** What Node.js and bundlers read from the nearest package.json. That of the workspace names sources, and is not packed. */
function distManifest({ name, version, type, sideEffects, imports }) {
  const built = sideEffects && sideEffects.filter((path) => path.startsWith("./dist/"));
  const withinDist = (key, value) => {
    if (key === "@coppice/source") return undefined;
    return typeof value === "string" ? value.replace("./dist/", "./") : value;
  };
  return `${JSON.stringify({ name, version, type, sideEffects: built, imports }, withinDist, 2)}\n`;
}

/** The declaration files that a program can reach through `exports` and `imports`. */
function reachableDeclarations(root) {
  const declarationOf = (path) => path.replace(/(\.d)?\.[jt]s$/, ".d.ts");
  const found = new Set(
    publishedPackages().flatMap(({ folder, manifest: { name, exports, imports } }) =>
      targetsOf([name === "coppice" ? exports : {}, imports])
        .filter((path) => path.startsWith("./dist/"))
        .map((path) => join(root, folder, declarationOf(path))),
    ),
  );
  for (const file of found)
    for (const [, , path] of readFileSync(file, "utf8")
      .replaceAll(/^ *\/?\*.*/gm, "")
      .matchAll(IMPORT))
      if (path.startsWith(".")) found.add(join(dirname(file), declarationOf(path)));
  return found;
}

/** The paths in a field of a package.json, under all conditions. */
export function targetsOf(field) {
  return typeof field === "string" ? [field] : Object.values(field ?? {}).flatMap(targetsOf);
}
