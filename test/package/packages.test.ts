import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";

interface Manifest {
  name: string;
  exports: Record<string, unknown>;
  bin?: Record<string, string>;
  sideEffects: false | string[];
}

const root = fileURLToPath(new URL("../..", import.meta.url));
const folders = readdirSync(`${root}/packages`);

function manifest(folder: string): Manifest {
  return JSON.parse(readFileSync(`${root}/packages/${folder}/package.json`, "utf8")) as Manifest;
}

/** Runs Node on the built packages, as a user's program would. */
function node(...args: string[]): string {
  return execFileSync(process.execPath, args, { cwd: `${root}/test`, encoding: "utf8" });
}

/** What declarations import from other packages than ours, with all that they import of this one. */
function foreignTypes(file: string, seen = new Set<string>()): Set<string> {
  const found = new Set<string>();
  if (seen.has(file)) return found;
  seen.add(file);
  // The examples in docstrings have imports too.
  const code = readFileSync(file, "utf8").replaceAll(/^ *\/?\*.*/gm, "");
  for (const [, path = ""] of code.matchAll(/(?<!")\b(?:from|import) ?\(?"([^"]+)"/g)) {
    if (path.startsWith(".")) {
      const next = join(dirname(file), path.replace(/(\.d)?\.[jt]s$/, ".d.ts"));
      for (const name of foreignTypes(next, seen)) found.add(name);
    } else if (!/^(#|@coppice\/)/.test(path)) found.add(path);
  }
  return found;
}

test("docs/internals/dependencies.md says of each dependency what it is for", () => {
  const { dependencies } = JSON.parse(readFileSync(`${root}/package.json`, "utf8")) as {
    dependencies: Record<string, string>;
  };
  const document = readFileSync(`${root}/docs/internals/dependencies.md`, "utf8");
  const listed = [...document.matchAll(/^\| (`.+?) \|/gm)].flatMap(([, names = ""]) =>
    [...names.matchAll(/`(.+?)`/g)].map(([, name]) => name),
  );
  expect(new Set(listed)).toEqual(new Set(Object.keys(dependencies)));
});

describe("the built packages", () => {
  const specifiers = folders.map(manifest).flatMap(({ name, exports }) =>
    Object.keys(exports)
      .filter((path) => path !== "./package.json")
      .map((path) => name + path.slice(1)),
  );

  test.each(specifiers)("import %s under plain Node", { tags: "deep" }, (specifier) => {
    const script = `import(${JSON.stringify(specifier)}).then(() => console.log("loaded"))`;
    expect(node("--input-type=module", "--eval", script)).toBe("loaded\n");
  });

  // The HTTP server takes and gives objects of fastify; documents are those of Yjs and Automerge.
  const withOthers = /\/(http|yjs|automerge)$/;
  test.each(specifiers.filter((specifier) => !withOthers.test(specifier)))(
    "%s needs no types of others",
    (specifier) => {
      const folder = folders.find((each) => specifier.startsWith(manifest(each).name)) ?? "";
      const entry = manifest(folder).exports[`.${specifier.slice(manifest(folder).name.length)}`];
      expect([...foreignTypes(join(root, "packages", folder, (entry as { types: string }).types))]).toEqual([]);
    },
  );

  test.each(folders)("packages/%s emits no tests into dist", (folder) => {
    const emitted = readdirSync(`${root}/packages/${folder}/dist`, { recursive: true, encoding: "utf8" });
    expect(emitted).toContain("index.js");
    expect(emitted.filter((file) => /\.test(-support)?\./.test(file))).toEqual([]);
  });

  test.each(folders)("packages/%s tells bundlers what it imports for its effects", (folder) => {
    const { sideEffects } = manifest(folder);
    const dist = `${root}/packages/${folder}/dist`;
    const emitted = readdirSync(dist, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(".js"));
    const imported = emitted.flatMap((file) =>
      [...readFileSync(join(dist, file), "utf8").matchAll(/^import "(\..+)";$/gm)].map(([, path]) =>
        join("dist", dirname(file), path ?? ""),
      ),
    );
    const listed = sideEffects === false ? [] : sideEffects.map((path) => join(path));
    expect(listed).toEqual(expect.arrayContaining(imported));
  });

  test("the command has a shebang", () => {
    const bin = manifest("server").bin?.["coppice"];
    expect(readFileSync(`${root}/packages/server/${bin}`, "utf8")).toMatch(/^#!\/usr\/bin\/env node\n/);
  });
});
