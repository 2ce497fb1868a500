// The folder `bundle`, to which the root package.json leads Node.js. Loading hundreds of small modules takes most of a start, so
// the package has the project's own modules in a few files. Browsers and the workspace's packages use `dist`.
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";
import { BUNDLE, bundledFiles, modulesWithEffects } from "./manifest.mjs";

/**
 * Bundles the built packages below a folder, after `trimPackages`. All entry points are in one build and share their
 * chunks, so each class exists once. Dependencies stay outside, where their updates reach them.
 */
export async function writeBundle(root) {
  const { build } = await import("rolldown");
  const entries = [...bundledFiles(), ...filesWithEffects()];
  rmSync(join(root, BUNDLE), { recursive: true, force: true });
  const { output } = await build({
    cwd: root,
    input: Object.fromEntries(entries.map(({ source, name }) => [name, join(root, source)])),
    platform: "node",
    tsconfig: false,
    external: (id) => !/^[.#]/.test(id) && !isAbsolute(id),
    preserveEntrySignatures: "strict",
    plugins: [builtModules(root)],
    // The maps name each module already.
    experimental: { attachDebugInfo: "none" },
    onLog(_, log) {
      // The other warnings concern lazy imports of modules that another entry point loads at once, and build times.
      if (log.code === "UNRESOLVED_IMPORT" || log.code === "SOURCEMAP_BROKEN") throw new Error(log.message);
    },
    output: {
      dir: join(root, BUNDLE),
      chunkFileNames: "[name]-[hash].js",
      codeSplitting: { groups: [{ debugName: "main", name: mainChunks(root) }] },
      // Errors and logs show the names of classes.
      keepNames: true,
      comments: { jsdoc: false },
      sourcemap: true,
      // The maps lead to the modules in `dist`, which the package has.
      sourcemapExcludeSources: true,
    },
  });
  for (const { fileName } of output) if (fileName.endsWith(".map")) await keepLines(join(root, BUNDLE, fileName));
  makeCommandsExecutable(root);
}

/** Drops the columns of a source map, which are four fifths of it. A stack trace still names the module and its line. */
async function keepLines(file) {
  const { decode, encode } = await import("@jridgewell/sourcemap-codec");
  const map = JSON.parse(readFileSync(file, "utf8"));
  const lines = decode(map.mappings).map((segments) =>
    segments
      .filter(([, source, line], at) => source !== segments[at - 1]?.[1] || line !== segments[at - 1]?.[2])
      .map((segment) => segment.slice(0, 4)),
  );
  writeFileSync(file, JSON.stringify({ ...map, names: [], mappings: encode(lines) }));
}

/** Writes files that only lead to `dist`, so that a checkout is a working package with the code of its latest build. */
export function writeForwarders(root) {
  rmSync(join(root, BUNDLE), { recursive: true, force: true });
  mkdirSync(join(root, BUNDLE));
  for (const { source, name, isCommand } of bundledFiles()) {
    const text = isCommand ? `#!/usr/bin/env node\nimport "../${source}";\n` : `export * from "../${source}";\n`;
    writeFileSync(join(root, BUNDLE, `${name}.js`), text);
  }
  makeCommandsExecutable(root);
}

function makeCommandsExecutable(root) {
  for (const { name, isCommand } of bundledFiles()) if (isCommand) chmodSync(join(root, BUNDLE, `${name}.js`), 0o755);
}

/** Polyfills must run before the dependencies that need them, so each stays a file: imports precede the code of a chunk. */
function filesWithEffects() {
  const known = new Set(bundledFiles().map(({ source }) => source));
  return modulesWithEffects()
    .filter((source) => !known.has(source))
    .map((source) => ({ source, name: source.replaceAll(/^packages\/|dist\/|\.js$/g, "").replaceAll("/", ".") }));
}

/**
 * Names the chunk of each module that `import "coppice"` loads. Splitting by entry points alone would spread these over forty
 * files. The part that the command needs for its start stays apart, so that it does not load the rest.
 */
function mainChunks(root) {
  let main, command;
  return (id, context) => {
    const closure = (isStart) => {
      const found = new Set(
        bundledFiles()
          .filter(isStart)
          .map(({ source }) => join(root, source)),
      );
      for (const each of found) for (const next of context.getModuleInfo(each)?.importedIds ?? []) found.add(next);
      return found;
    };
    main ??= closure(({ name }) => name === "index");
    command ??= closure(({ isCommand }) => isCommand);
    if (!main.has(id)) return null;
    return command.has(id) ? "common" : "library";
  };
}

/** Keeps `import.meta.url` at its place in `dist`, where workers and assets are. */
function builtModules(root) {
  return {
    name: "built-modules",
    load(id) {
      if (!id.endsWith(".js") || !isAbsolute(id)) return undefined;
      const path = relative(root, id).split(sep).join("/");
      // Not `new URL(…, import.meta.url)`, which the bundler of an application would take for an asset to copy.
      const url = `import.meta.url.replace(/\\/${BUNDLE}\\/[^/]+$/, ${JSON.stringify(`/${path}`)})`;
      return readFileSync(id, "utf8").replaceAll("import.meta.url", () => url);
    },
  };
}
