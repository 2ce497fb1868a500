// `npm run smoke`: the packed package in each supported runtime, bundler and framework. Nothing is skipped.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNode, gCounter, lwwMap, memoryStorage } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { startGateway, webSocketClients } from "coppice/http";
import { libp2pTransport } from "coppice/libp2p";
import { afterAll, beforeAll, expect, onTestFailed, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { NO_CHROMIUM, findChromium, launchBrowser } from "../browser/chromium.ts";
import { ACCESS, writeThrough } from "../support/attached-server.ts";
import { runnableFilesOf } from "../support/snippets.ts";
import { bin, copyExample, environment, install, project, remove, run } from "./project.ts";
import { unusedPort } from "../support/ports.ts";

const DENO_PERMISSIONS = ["read", "write", "env", "ffi", "sys", "net"].map((name) => `--allow-${name}`);

// The timeouts allow for slow downloads and for `next build` on a busy machine.
vi.setConfig({ testTimeout: 900_000, hookTimeout: 900_000 });

beforeAll(install);
afterAll(remove);

/** Runs `program.js`, which also replicates with a member in this process. */
async function runProgram(runtime: string, ...args: string[]): Promise<string> {
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  await using member = await createNode({ types: [gCounter], storage: memoryStorage(), transport });
  const output = await run(runtime, ...args, "program.js", ...member.addresses());
  const hits = await member.open("hits", gCounter);
  await expect.poll(() => hits.value()).toBe(2);
  return output;
}

test("the optional packages pg and lmdb are not installed", () => {
  expect(["pg", "lmdb"].filter((name) => existsSync(join(project, "node_modules", name)))).toEqual([]);
});

test("Node.js", async () => {
  expect(await runProgram(process.execPath)).toMatch(/^passed$/m);
  expect(await run(process.execPath, bin("coppice"), "--version")).toMatch(/\d+\.\d+\.\d+/);
});

test("Bun", async () => {
  expect(await runProgram(bin("bun"), "--no-install")).toMatch(/^passed$/m);
});

test("Deno", async () => {
  expect(await runProgram(bin("deno"), "run", "--cached-only", ...DENO_PERMISSIONS)).toMatch(/^passed$/m);
});

test.for(["cjs", "esm"])("esbuild bundles a Node.js program as %s", async (format) => {
  const file = `bundle.${format === "cjs" ? "cjs" : "mjs"}`;
  const options = ["--bundle", "--platform=node", "--log-level=error", `--format=${format}`, `--outfile=${file}`];
  await run(bin("esbuild"), "bundled.js", ...options);
  expect(await run(process.execPath, file)).toBe("passed\n");
});

test.for(["node", "jsdom"])("Jest in the environment %s", async (name) => {
  copyExample("guides/frameworks.md", "// jsdom-environment.cjs", "jest/jsdom-environment.cjs");
  const jest = ["--experimental-vm-modules", "node_modules/jest/bin/jest.js", "--rootDir=jest", "--no-watchman"];
  const env = `--env=${name === "node" ? name : join(project, "jest/jsdom-environment.cjs")}`;
  expect(await run(process.execPath, ...jest, env, `--testMatch=**/{all,${name}}.js`)).toMatch(/^Tests: +\d+ passed/m);
});

/** Starts the built Next.js application, and returns its URL. */
async function startNext(): Promise<string> {
  const child = spawn(bin("next"), ["start", "--hostname", "127.0.0.1", "--port", "0"], {
    cwd: project,
    env: environment,
  });
  const exited = once(child, "exit");
  let output = "";
  onTestFinished(async () => void (child.kill(), await exited));
  onTestFailed(() => console.error(output));
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += String(chunk)));
  await expect.poll(() => output).toContain("Ready");
  return /http:\/\/127\.0\.0\.1:\d+/.exec(output)?.[0] ?? "";
}

test.for(["turbopack", "webpack"])("Next.js with %s", async (bundler) => {
  const chromium = findChromium();
  if (chromium === undefined) throw new Error(NO_CHROMIUM);
  copyExample("guides/react.md", '"use client"', "app/home.tsx");
  expect(await run(bin("next"), "build", `--${bundler}`)).not.toMatch(/warning|not found/i);

  const tasks = defineTable({ name: "tasks", key: "id", schema: unchecked<{ id: string }>() });
  const [types, clients] = [[tasks.type, lwwMap()], webSocketClients()];
  const access = {
    identify: (id: string) => ({ id }),
    decide: (_: unknown, groups: readonly unknown[]) => groups.map(() => "write" as const),
  };
  await using node = await createNode({ types, storage: memoryStorage(), clients, access });
  const url = await startNext();
  await using gateway = await startGateway({ node, types, clients, port: 0, allowOrigins: [url] });

  const visits = async (): Promise<number> => (await (await fetch(`${url}/visits`)).json()) as number;
  expect((await visits()) + 1).toBe(await visits());

  const address = `${url}/?server=${gateway.url.replace("http", "ws")}/v1/link`;
  expect(await (await fetch(address)).text()).toContain("<p>Loading</p>");
  await using browser = await launchBrowser(chromium);
  const page = await browser.newPage();
  const errors: string[] = [];
  page.on("pageerror", ({ message }) => errors.push(message));
  await page.goto(address);
  await page.getByText("0 tasks").click({ timeout: 60_000 });
  const table = await openTable(node, tasks);
  await expect.poll(() => table.size).toBe(1);
  table.put({ id: "from the server" });
  await expect.poll(() => page.textContent("button")).toBe("2 tasks");
  expect(errors).toEqual([]);
});

/** Starts a server of docs/guides/frameworks.md in a directory of the project. Resolves to its port once `/` has `text`. */
async function startOwnServer(file: string, directory: string, text: string): Promise<number> {
  const examples = await runnableFilesOf("docs/guides/frameworks.md");
  for (const name of ["sync.js", file]) writeFileSync(join(project, directory, name), examples.get(name) ?? "");
  const [cwd, port] = [join(project, directory), await unusedPort()];
  writeFileSync(join(cwd, "access.js"), ACCESS);
  rmSync(join(cwd, "data"), { recursive: true, force: true });
  // In development, Next.js asks the registry for its latest version. That request goes to this server instead.
  const env = { ...environment, PORT: String(port), npm_config_registry: `http://localhost:${port}/` };
  const child = spawn(process.execPath, [file], { cwd, env });
  const exited = once(child, "exit");
  let output = "";
  onTestFinished(async () => void (child.kill(), await exited));
  onTestFailed(() => console.error(output));
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += String(chunk)));
  const page = async (): Promise<string> => await (await fetch(`http://localhost:${port}/`)).text();
  await expect.poll(page, { timeout: 300_000, interval: 500 }).toContain(text);
  return port;
}

test("attach with Express", async () => {
  expect(await writeThrough(await startOwnServer("express-server.js", ".", "Hello"), "a")).toEqual({ a: true });
});

test("attach with a custom Next.js server, whose hot reloading keeps working", async () => {
  const port = await startOwnServer("next-server.js", "custom", "Hello");
  expect(await writeThrough(port, "a")).toEqual({ a: true });
  const hot = new WebSocket(`ws://localhost:${port}/_next/hmr`);
  onTestFinished(() => hot.terminate());
  expect(JSON.parse(String((await once(hot, "message"))[0]))).toHaveProperty("type");
});
