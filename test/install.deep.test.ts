import { execFile } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { build } from "vite";
import { afterAll, beforeAll, expect, test } from "vitest";
import { faultsOf, stage } from "../scripts/stage.mjs";

// A project that has installed the tarballs: what they depend on, and nothing else, is linked from here, so that no network
// is needed. `npm run release` installs them from the registry.

const root = join(import.meta.dirname, "..");
const project = mkdtempSync(join(tmpdir(), "coppice-install-"));
const modules = join(project, "node_modules");
let packages: string[];

function link(name: string, from: string): void {
  mkdirSync(dirname(join(modules, name)), { recursive: true });
  symlinkSync(realpathSync(join(from, "node_modules", name)), join(modules, name), "dir");
}

async function node(...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: project, timeout: 60_000 });
  return stdout;
}

function compile(file: string, ...options: string[]): Promise<string> {
  const tsc = join(root, "node_modules/typescript/bin/tsc");
  const strict = ["--ignoreConfig", "--noEmit", "--strict", "--skipLibCheck", "false", "--target", "es2023"];
  return node(tsc, ...strict, ...options, file).catch((error: unknown) => (error as { stdout: string }).stdout);
}

beforeAll(() => {
  packages = stage(modules);
  const { dependencies } = JSON.parse(readFileSync(join(modules, "coppice/package.json"), "utf8")) as {
    dependencies: Record<string, string>;
  };
  for (const name of Object.keys(dependencies)) link(name, root);
  link("yjs", join(root, "test"));
  link("@types/node", root);
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const [, example = ""] = /^```ts\n(import \{ createNode, gCounter \} from "coppice";.*?)^```$/ms.exec(readme) ?? [];
  for (const name of ["example.js", "example.ts"]) writeFileSync(join(project, name), example);
});

afterAll(() => rmSync(project, { recursive: true, force: true, maxRetries: 3 }));

test("nothing is missing in the packages, and nothing too much", () => {
  const faults = packages.map((name) => {
    const folder = join(modules, name);
    return [name, faultsOf(folder, readdirSync(folder, { recursive: true, encoding: "utf8" }))];
  });
  expect(faults).toEqual(packages.map((name) => [name, []]));
});

test("the example of the README runs, and compiles in each way of resolving modules", async () => {
  expect(await node("example.js")).toBe("6\n");
  const forNode = ["--lib", "es2023", "--types", "node"];
  expect(await compile("example.ts", "--module", "nodenext", ...forNode)).toBe("");
  expect(await compile("example.ts", "--module", "esnext", "--moduleResolution", "bundler", ...forNode)).toBe("");
});

test("a page compiles without the types of Node.js, and Vite bundles it without polyfills", async () => {
  const page = `
    import { createNode, orSet } from "coppice";
    import { levelStorage } from "coppice/level";
    import { libp2pTransport } from "coppice/libp2p";
    const node = await createNode({ types: [orSet()], storage: levelStorage("page"), transport: libp2pTransport() });
    document.title = node.id;`;
  writeFileSync(join(project, "page.ts"), page);
  const forPages = ["--module", "esnext", "--moduleResolution", "bundler", "--customConditions", "browser"];
  expect(await compile("page.ts", ...forPages, "--lib", "es2023,dom", "--types", "")).toBe("");
  const warnings: string[] = [];
  const result = await build({
    configFile: false,
    root: project,
    logLevel: "silent",
    build: {
      write: false,
      minify: false,
      target: "es2022",
      rolldownOptions: { input: join(project, "page.ts"), onwarn: ({ message }) => warnings.push(message) },
    },
  });
  expect(warnings).toEqual([]);
  const chunks = "output" in result ? result.output : [];
  const code = chunks.map((chunk) => ("code" in chunk ? chunk.code : "")).join("\n");
  // What Vite puts where a module of Node.js is imported.
  expect(code).not.toContain("__vite-browser-external");
});

test("programs, authors' packages and documents share one copy of every module", async () => {
  writeFileSync(
    join(project, "share.js"),
    `import assert from "node:assert/strict";
    import * as Y from "yjs";
    import * as coppice from "coppice";
    import { yjsDoc } from "coppice/yjs";
    import { storageSchemes } from "coppice/registry";
    import * as crdt from "@coppice/crdt";
    import { StorageError, memoryStorage } from "@coppice/storage";
    import { registerStorageScheme } from "@coppice/storage/registry";
    assert.equal(coppice.gCounter, crdt.gCounter);
    assert.equal(coppice.CrdtError, crdt.CrdtError);
    assert.equal(coppice.StorageError, StorageError);
    registerStorageScheme("own", () => memoryStorage());
    assert.ok(storageSchemes().includes("own"));
    const type = yjsDoc();
    const node = await coppice.createNode({ types: [type] });
    const replica = await node.open("document", type);
    assert.ok(replica.read((document) => document.doc) instanceof Y.Doc);
    await node.close();
    console.log("shared");`,
  );
  expect(await node("share.js")).toBe("shared\n");
});
