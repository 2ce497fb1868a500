// Loads the engines' packages on first use. A framework that renders on the server imports modules that it never calls, and a
// bundler fails on a static import of a package that is not installed. esbuild, webpack and Turbopack accept one inside `try`.
import type * as LevelPackage from "level";
import type * as LmdbPackage from "lmdb";
import type * as PgPackage from "pg";
import { hasCode } from "../backend.ts";
import { StorageError } from "../error.ts";

export async function loadLevel(): Promise<typeof LevelPackage> {
  try {
    return checkLevel(await import("level"));
  } catch (cause) {
    // Turbopack leaves an import to the runtime only if its specifier is a literal.
    return await import(/* webpackIgnore: true */ "level")
      .then(checkLevel)
      .catch(() => loadInstalled<typeof LevelPackage>("level", cause));
  }
}

/** In a bundle, a module that has failed to load once may be empty at the next import. */
function checkLevel(loaded: typeof LevelPackage): typeof LevelPackage {
  if (typeof loaded.Level !== "function") throw new Error("the bundled copy of level has failed to load");
  return loaded;
}

export async function loadLmdb(): Promise<typeof LmdbPackage> {
  try {
    return await import(/* turbopackOptional: true */ "lmdb");
  } catch (cause) {
    return await loadInstalled("lmdb", cause);
  }
}

export async function loadPg(): Promise<typeof PgPackage> {
  try {
    return await import(/* turbopackOptional: true */ "pg");
  } catch (cause) {
    return await loadInstalled("pg", cause);
  }
}

/** The bundled copy of a package cannot find its native binary, but the copy in `node_modules` can. */
async function loadInstalled<Package>(name: string, cause: unknown): Promise<Package> {
  try {
    return (await import(/* webpackIgnore: true */ /* @vite-ignore */ name)) as Package;
  } catch {
    if (hasCode(cause, "EMFILE")) throw cause;
    const remedy = `run "npm install ${name}"; in a bundled program, also mark ${name} as external, or see "Bundling a Node.js program" in the manual`;
    throw new StorageError("INVALID_OPTIONS", `this storage needs the package ${name}: ${remedy}`, { cause });
  }
}
