import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { build } from "vite";
import { afterAll, beforeAll, expect, test } from "vitest";
import { faultsOf } from "../../scripts/stage.mjs";
import { install } from "./installed-project.ts";

const root = join(import.meta.dirname, "../..");
const project = mkdtempSync(join(tmpdir(), "coppice-install-"));
const modules = join(project, "node_modules");

async function node(...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: project, timeout: 60_000 });
  return stdout;
}

function compile(file: string, ...options: string[]): Promise<string> {
  const tsc = join(root, "node_modules/typescript/bin/tsc");
  const strict = ["--ignoreConfig", "--noEmit", "--strict", "--skipLibCheck", "false", "--target", "es2023"];
  return node(tsc, ...strict, ...options, file).catch((error: unknown) => (error as { stdout: string }).stdout);
}

beforeAll(async () => {
  await install(project, ["yjs", "@automerge/automerge"]);
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const [, example = ""] = /^```ts\n(import \{ createNode, gCounter \} from "coppice";.*?)^```$/ms.exec(readme) ?? [];
  for (const name of ["example.js", "example.ts"]) writeFileSync(join(project, name), example);
});

afterAll(() => rmSync(project, { recursive: true, force: true, maxRetries: 3 }));

test("nothing is missing in the package, and nothing too much", () => {
  const folder = join(modules, "coppice");
  expect(faultsOf(folder, readdirSync(folder, { recursive: true, encoding: "utf8" }))).toEqual([]);
});

test("the example of the README runs, and compiles in each way of resolving modules", async () => {
  expect(await node("example.js")).toBe("6\n");
  const forNode = ["--lib", "es2023", "--types", "node"];
  expect(await compile("example.ts", "--module", "nodenext", ...forNode)).toBe("");
  expect(await compile("example.ts", "--module", "esnext", "--moduleResolution", "bundler", ...forNode)).toBe("");
});

test("the declarations of all entry points find each other", async () => {
  const { exports } = JSON.parse(readFileSync(join(modules, "coppice/package.json"), "utf8")) as { exports: object };
  const paths = Object.keys(exports).filter((path) => path !== "./package.json");
  const lines = paths.map((path, index) => `export * as entry${index} from "coppice${path.slice(1)}";`);
  writeFileSync(join(project, "all.ts"), lines.join("\n"));
  const errors = await compile("all.ts", "--module", "nodenext", "--types", "node");
  expect(errors).not.toMatch(/^(all\.ts|node_modules\/coppice\/|error)/m);
});

test("the package has no sources, and only the maps of the bundle", () => {
  const folder = join(modules, "coppice");
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
  expect(files.filter((path) => /^packages\/(\w+\/src|.*\.map$)/.test(path))).toEqual([]);
});

test("with source maps, a stack trace names the line of an installed module", async () => {
  const program = `import { parseGroupId } from "coppice";
    try { parseGroupId(""); } catch (error) { console.log(error.stack); }`;
  const stack = await node("--enable-source-maps", "--input-type=module", "--eval", program);
  const [, file = "", line] = /at .*\((?:file:\/\/)?(.+):(\d+):\d+\)/.exec(stack) ?? [];
  expect(file).toContain("coppice/packages/storage/dist/");
  expect(readFileSync(file, "utf8").split("\n")[Number(line) - 1]).toMatch(/new \w*Error/);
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

test("Node.js loads only the bundle, whose entry points export what the modules do", async () => {
  writeFileSync(
    join(project, "entries.js"),
    `import assert from "node:assert/strict";
    import { Session } from "node:inspector";
    import manifest from "coppice/package.json" with { type: "json" };
    await import("coppice");
    const [session, loaded] = [new Session(), []];
    session.connect();
    session.on("Debugger.scriptParsed", ({ params }) => loaded.push(params.url));
    session.post("Debugger.enable");
    session.disconnect();
    assert.ok(loaded.some((url) => url.includes("/coppice/bundle/")));
    assert.deepEqual(loaded.filter((url) => /coppice.packages|node_modules.(libp2p|fastify|level|yjs)/.test(url)), []);
    for (const [path, { node, default: file }] of Object.entries(manifest.exports)) {
      // The project has not installed these optional packages.
      if (node === undefined || /react|automerge/.test(path)) continue;
      const names = async (target) => Object.keys(await import("./node_modules/coppice/" + target));
      assert.deepEqual(await names(node), await names(file), path);
    }
    console.log("equal");`,
  );
  expect(await node("entries.js")).toBe("equal\n");
});

test("the bundle finds workers and assets in dist, and its source maps lead there too", () => {
  const bundle = join(modules, "coppice/bundle");
  const read = (ending: string): string[] =>
    readdirSync(bundle).flatMap((name) => (name.endsWith(ending) ? readFileSync(join(bundle, name), "utf8") : []));
  const places = read(".js").flatMap((code) => [...code.matchAll(/import\.meta\.url(?:\.replace\(.+?, "(.+?)"\))?/g)]);
  const sources = read(".map").flatMap((map) => (JSON.parse(map) as { sources: string[] }).sources);
  expect(places.length).toBeGreaterThan(0);
  expect(places.filter(([, path = "/none"]) => !existsSync(join(bundle, "..", path)))).toEqual([]);
  expect(sources).toContain("../packages/replication/dist/core/core.js");
  expect(sources.filter((path) => !existsSync(join(bundle, path)))).toEqual([]);
});

test("entry points and documents share one copy of every module", async () => {
  writeFileSync(
    join(project, "share.js"),
    `import assert from "node:assert/strict";
    import * as Y from "yjs";
    import * as coppice from "coppice";
    import { yjsDoc } from "coppice/yjs";
    import { openStorage } from "coppice/registry";
    await assert.rejects(async () => openStorage("none://here"), coppice.StorageError);
    const type = yjsDoc();
    const node = await coppice.createNode({ types: [type] });
    const replica = await node.open("document", type);
    assert.ok(replica.read((document) => document.doc) instanceof Y.Doc);
    await node.close();
    console.log("shared");`,
  );
  expect(await node("share.js")).toBe("shared\n");
});
