import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { snippetsOf } from "../support/snippets.ts";
import { temporaryDirectory } from "../support/temporary.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const FIRST_LINE = 'import { createNode, gCounter } from "coppice";';

/** The fenced TypeScript block of the README that begins with the example's first line. */
function embeddingExample(): string {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  const blocks = [...readme.matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code]) => code ?? "");
  const examples = blocks.filter((code) => code.startsWith(FIRST_LINE));
  expect(examples, `README.md has one ts block that starts with ${FIRST_LINE}`).toHaveLength(1);
  return examples[0] ?? "";
}

/** The TypeScript block of a page of docs that contains a word. */
function exampleOf(page: string, word: string): string {
  const blocks = readFileSync(join(root, "docs", page), "utf8").matchAll(/^```ts\n(.*?)^```$/gms);
  const code = Array.from(blocks, ([, block = ""]) => block).find((block) => block.includes(word));
  if (code === undefined) throw new Error(`docs/${page} has no example with ${word}`);
  return code;
}

/** What the comments behind `console.log(…);` say that is printed. */
function promisedOutput(code: string): string[] {
  return [...code.matchAll(/console\.log\(.*\);[ \t]*\/\/[ \t]*(.+)$/gm)].map(([, comment]) => comment?.trim() ?? "");
}

/** A program's own folder, where `coppice` is installed. */
function projectWith(code: string): string {
  const folder = temporaryDirectory("embedding");
  mkdirSync(join(folder, "node_modules"));
  for (const name of ["coppice", "@types"]) {
    const from = name === "coppice" ? join(root, "packages/server") : join(root, "node_modules", name);
    symlinkSync(from, join(folder, "node_modules", name), "dir");
  }
  writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module", private: true }));
  writeFileSync(join(folder, "example.ts"), code);
  writeFileSync(
    join(folder, "tsconfig.json"),
    JSON.stringify({
      compilerOptions: { target: "es2023", module: "nodenext", strict: true, types: ["node"], skipLibCheck: false },
    }),
  );
  return folder;
}

test(
  "the embedding example of the README compiles, prints what its comments say, and ends by itself",
  { tags: "deep" },
  () => {
    const code = embeddingExample();
    const promised = promisedOutput(code);
    expect(promised).toContain("6");
    const folder = projectWith(code);
    const node = (...args: string[]): string =>
      execFileSync(process.execPath, args, { cwd: folder, encoding: "utf8", timeout: 60_000 });
    // As a user would: their own compiler, then plain Node.
    expect(node(join(root, "node_modules/typescript/bin/tsc"), "-p", ".")).toBe("");
    expect(node("example.js").trimEnd().split("\n")).toEqual(promised);
    // Another run finds the same group in the same directory, and adds its 6.
    expect(node("example.js")).toBe("12\n");
  },
);

test("the first three examples of the README run as plain JavaScript, one after another", () => {
  const examples = snippetsOf("README.md").filter(({ language }) => language === "ts");
  expect(examples).toHaveLength(3);
  const cwd = projectWith("");
  for (const { code } of examples) {
    writeFileSync(join(cwd, "example.mjs"), code);
    const printed = execFileSync(process.execPath, ["example.mjs"], { cwd, encoding: "utf8", timeout: 120_000 });
    expect(printed.trimEnd().split("\n")).toEqual(promisedOutput(code));
  }
});

test("the server and the page of the README replicate", { tags: "deep" }, () => {
  const blocks = readFileSync(join(root, "README.md"), "utf8").matchAll(/^```js\n(.*?)^```$/gms);
  const [server = "", page = ""] = Array.from(blocks, ([, code]) => code ?? "");
  const folder = projectWith("");
  writeFileSync(join(folder, "server.js"), server.replace("await createNode", "export const node = await createNode"));
  writeFileSync(join(folder, "page.js"), page);
  const locks = pathToFileURL(join(root, "test/dist/checkers/clients/web-locks.js"));
  const program = `
    import { once } from "node:events";
    import { createServer } from "node:http";
    import { lwwMap } from "coppice";
    (await import("${locks.href}")).provideWebLocks();
    const httpServer = createServer().listen(0, "127.0.0.1");
    await once(httpServer, "listening");
    const location = { href: "http://127.0.0.1:" + httpServer.address().port };
    const sessions = new Map([["secret", { id: "ann", rules: { write: [["board"]] } }]]);
    Object.assign(globalThis, { httpServer, location, sessions, token: "secret" });
    globalThis.userId = "ann";
    const board = await (await import("./server.js")).node.open(["board", "main"], lwwMap());
    board.subscribe(() => process.stdout.write(JSON.stringify(board.value()), () => process.exit()));
    await import("./page.js");`;
  writeFileSync(join(folder, "main.js"), program);
  const printed = execFileSync(process.execPath, ["main.js"], { cwd: folder, encoding: "utf8", timeout: 120_000 });
  expect(printed).toBe('{"title":"Hello"}');
});

test("the types compile in a page, without those of Node and without the newest libraries", { tags: "deep" }, () => {
  const folder = projectWith(`
    import { createNode, lwwMap, type ReplicaOf } from "coppice";
    import { levelStorage } from "coppice/level";
    import { automergeDoc } from "coppice/automerge";
    interface Page { title: string; parts: { name: string }[] }
    const todo = lwwMap<string>();
    const page = automergeDoc<Page>();
    const node = await createNode({ types: [todo, page], storage: levelStorage("app") });
    export const list: ReplicaOf<typeof todo> = await node.open("todo", todo);
    export const title: string = (await node.open("page", page)).value().title;
  `);
  const compilerOptions = {
    target: "es2022",
    lib: ["es2022", "dom"],
    module: "esnext",
    moduleResolution: "bundler",
    strict: true,
    noEmit: true,
    types: [],
    skipLibCheck: false,
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  const { stdout } = spawnSync(process.execPath, [compiler, "-p", "."], { cwd: folder, encoding: "utf8" });
  expect(stdout).toBe("");
});

test("the example of docs/reference/http.md compiles, serves its node, and ends by itself", () => {
  const code = exampleOf("reference/http.md", "startGateway");
  const folder = projectWith(code);
  const node = (...args: string[]): string =>
    execFileSync(process.execPath, args, { cwd: folder, encoding: "utf8", timeout: 60_000 });
  expect(node(join(root, "node_modules/typescript/bin/tsc"), "-p", ".")).toBe("");
  expect(node("example.js").trimEnd().split("\n")).toEqual(promisedOutput(code));
});
