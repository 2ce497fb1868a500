import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { hideFromVite } from "coppice/http";
import { createServer, resolveConfig } from "vite";
import { expect, it, onTestFinished } from "vitest";
import { freePort } from "../support/attached-server.ts";

const SECRET = "a stored note";

/** Paths are relative to the project. The storage is at `real`, the program names it `folder`, and a browser asks for `url`. */
const LAYOUTS = [
  { what: "a plain folder", real: "data", folder: "./data", url: "data" },
  { what: "a name with special characters", real: "my (1) [é]", folder: "my (1) [é]", url: "my (1) [é]" },
  { what: "a linked folder", real: "../out", links: { ".data": "../out" }, folder: ".data", url: ".data" },
  { what: "a chain", real: "../out", links: { disk: "../out", ".data": "disk" }, folder: ".data", url: "disk" },
  { what: "a link to its parent", real: "../vol/db", links: { vol: "../vol" }, folder: "../vol/db", url: "vol/db" },
  { what: "a public folder", real: "public/data", folder: "public/data", url: "data" },
  { what: "a base", real: "../out", links: { disk: "../out" }, folder: "../out", url: "disk", base: "/app/" },
];

/** Returns the ways of asking by which the storage's file has arrived. */
async function leaksOf({ real, links, folder, url, base = "/" }: (typeof LAYOUTS)[number], hides: boolean) {
  const root = join(mkdtempSync(join(tmpdir(), "coppice-vite-")), "project");
  mkdirSync(join(root, real), { recursive: true });
  mkdirSync(root, { recursive: true });
  writeFileSync(join(root, real, "notes.log"), SECRET);
  writeFileSync(join(root, "page.txt"), "Hello");
  for (const [name, target] of Object.entries(links ?? {})) symlinkSync(target, join(root, name));
  const port = await freePort();
  const plugins = hides ? [hideFromVite(join(root, folder))] : [];
  const server = { port, host: "127.0.0.1", watch: null };
  const vite = await (
    await createServer({ configFile: false, logLevel: "silent", root, base, plugins, server })
  ).listen();
  onTestFinished(async () => {
    await vite.close();
    rmSync(dirname(root), { recursive: true });
  });
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${base}${encodeURI(path)}`)).text();
  expect(await get("page.txt")).toBe("Hello");
  const leaks = [];
  for (const path of [url, `@fs${join(root, url)}`, `@fs${join(root, real)}`])
    for (const query of ["", "?import&raw"])
      if ((await get(`${path}/notes.log${query}`)).includes(SECRET)) leaks.push(path + query);
  return leaks;
}

it.for(LAYOUTS)("Vite serves no storage behind $what", async (layout) => {
  expect(await leaksOf(layout, false)).not.toEqual([]);
  expect(await leaksOf(layout, true)).toEqual([]);
});

it("keeps Vite's default list, and the project's own", async () => {
  const denied = async (config: object) =>
    (await resolveConfig({ configFile: false, ...config }, "serve")).server.fs.deny;
  const both = await denied({ plugins: [hideFromVite(".data")], server: { fs: { deny: ["own"] } } });
  expect(both).toEqual(expect.arrayContaining([...(await denied({})), "own"]));
});

it("needs a folder", () => {
  expect(() => hideFromVite("")).toThrow(expect.objectContaining({ code: "INVALID_OPTIONS" }));
});
