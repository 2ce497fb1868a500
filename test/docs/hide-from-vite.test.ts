import { createWriteStream, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGroupStore, createNode, exportGroups, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
import { lmdbStorage } from "coppice/lmdb";
import { hideFromVite } from "coppice/http";
import { build, createServer } from "vite";
import { expect, it, onTestFinished } from "vitest";
import { unusedPort } from "../support/ports.ts";

const SECRET = "a stored note";

/** Paths are relative to the project. The storage is at `real`, and a browser asks for `url`. */
const LAYOUTS = [
  { what: "a plain folder", real: "data", url: "data" },
  { what: "LMDB", real: "data", url: "data", storage: lmdbStorage },
  { what: "a name with special characters", real: "my (1) [é]", url: "my (1) [é]" },
  { what: "a linked folder", real: "../out", links: { ".data": "../out" }, url: ".data" },
  { what: "a chain", real: "../out", links: { disk: "../out", ".data": "disk" }, url: "disk" },
  { what: "a link to its parent", real: "../vol/db", links: { vol: "../vol" }, url: "vol/db" },
  { what: "a public folder", real: "public/data", url: "data" },
  { what: "a base", real: "../out", links: { disk: "../out" }, url: "disk", base: "/app/" },
  { what: "another package", real: "../other/.data", url: "none" },
];

async function serve(root: string, base: string, hides: boolean) {
  const port = await unusedPort();
  const plugins = hides ? [hideFromVite()] : [];
  const server = { port, host: "127.0.0.1", watch: null, fs: { allow: [dirname(root)] } };
  const vite = await createServer({ configFile: false, logLevel: "silent", root, base, plugins, server });
  await vite.listen();
  onTestFinished(() => vite.close());
  return async (path: string) => (await fetch(`http://127.0.0.1:${port}${base}${encodeURI(path)}`)).text();
}

function project(files: Record<string, string>): string {
  const root = join(mkdtempSync(join(tmpdir(), "coppice-vite-")), "project");
  onTestFinished(() => rmSync(dirname(root), { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  return root;
}

it.for(LAYOUTS)(
  "Vite serves no storage behind $what",
  { tags: "deep" },
  async ({ real, links, url, base = "/", storage = levelStorage }) => {
    const root = project({ "page.txt": "Hello" });
    const node = await createNode({ storage: storage(join(root, real)) });
    await (await node.open("notes", lwwMap())).mutate((map) => map.set("a", 1));
    await node.close();
    writeFileSync(join(root, real, "secrets/notes.log"), SECRET);
    for (const [name, target] of Object.entries(links ?? {})) symlinkSync(target, join(root, name));
    const leaksOf = async (hides: boolean) => {
      const get = await serve(root, base, hides);
      expect(await get("page.txt")).toBe("Hello");
      const leaks = [];
      for (const path of [url, `@fs${join(root, url)}`, `@fs${join(root, real)}`, `@id/${join(root, real)}`])
        for (const query of ["", "?import&raw"])
          if ((await get(`${path}/secrets/notes.log${query}`)).includes(SECRET)) leaks.push(path + query);
      return leaks;
    };
    expect(await leaksOf(false)).not.toEqual([]);
    expect(await leaksOf(true)).toEqual([]);
  },
);

it("hides exports, keys and tokens, and serves other files under the same addresses", async () => {
  const hidden = [
    "rows.coppice.part",
    "db.bak/CURRENT",
    "db.bak/LOCK",
    "new/data.sqlite-wal",
    "data/secrets/identity",
    "daemon/token",
    "made/token",
    "made/token.read",
    "daemon/storage.json",
    ".env",
  ];
  const served = ["public/data/page.txt", "db/CURRENT", "src/groups/page.txt", "src/token/a.txt", "src/storage.json"];
  const get = await serve(project(Object.fromEntries([...hidden, ...served].map((name) => [name, SECRET]))), "/", true);
  const others = ["data/page.txt", "db/CURRENT?import&raw", "src/groups/page.txt"];
  const arrived = [];
  for (const path of [...hidden.map((name) => `${name}?import&raw`), ...others])
    if ((await get(path)).includes(SECRET)) arrived.push(path);
  expect(arrived).toEqual(others);
});

it("hides a storage in its first run, and an export of any name", async () => {
  const root = project({ "page.txt": "COPPICE\nHello" });
  await using backend = levelStorage(join(root, "views"));
  await using store = createGroupStore(backend);
  await store.open();
  writeFileSync(join(root, "views/db/notes.txt"), SECRET);
  await pipeline(exportGroups(store), createWriteStream(join(root, "backup.txt")));
  writeFileSync(join(root, "wide.txt"), readFileSync(join(root, "backup.txt"), "latin1"), "utf16le");
  const banner = Buffer.from("\n> app@1.0.0 backup\n> coppice backup -\n\nBacking up... ");
  writeFileSync(join(root, "npm.txt"), Buffer.concat([banner, readFileSync(join(root, "backup.txt"))]));
  const get = await serve(root, "/", true);
  expect(await get("page.txt")).toContain("Hello");
  for (const path of ["views/db/notes.txt", "backup.txt", "npm.txt", "wide.txt"])
    expect(await get(path)).toMatch(/^hideFromVite/);
});

it("hides a token by itself, and refuses a build that would publish it", async () => {
  const root = project({ "index.html": "Hello", "public/admin.txt": `cop_${"0".repeat(12)}_${"a".repeat(43)}\n` });
  expect(await (await serve(root, "/", true))("admin.txt")).toContain("it has a token");
  const run = () => build({ configFile: false, logLevel: "silent", root, plugins: [hideFromVite()] });
  await expect(run()).rejects.toThrow("admin.txt: it has a token");
  rmSync(join(root, "public/admin.txt"));
  await expect(run()).resolves.toBeDefined();
});

it("hides tokens and invites as commands print them, and serves a page that has one on purpose", async () => {
  const [token, invite] = [`cop_${"0".repeat(12)}_${"a".repeat(43)}`, `coppice-invite-1.${"e".repeat(90)}`];
  const hidden = {
    "token.json": JSON.stringify({ id: "0", label: "é".repeat(200), token }),
    "pretty.json": JSON.stringify({ token, id: "0" }, undefined, 2),
    "invite.json": JSON.stringify({ id: "0", invite }),
    "invite.txt": `${invite}\n`,
    "with-note.txt": `${invite}\nnote: this node listens on loopback only\n`,
    "npm.txt": `\n> app@1.0.0 token\n> coppice token create\n\n${token}\n${token}\n`,
    "settings.txt": `COPPICE_TOKEN=${token}`,
    "powershell.txt": "",
  };
  const root = project({ ...hidden, "page.js": `export const token = "${token}";`, "other.json": '{"token":"word"}' });
  writeFileSync(join(root, "powershell.txt"), `\uFEFF${token}\r\n`, "utf16le");
  const get = await serve(root, "/", true);
  const refused = [];
  for (const path of [...Object.keys(hidden), "page.js", "other.json"])
    if ((await get(path)).startsWith("hideFromVite")) refused.push(path);
  expect(refused).toEqual(Object.keys(hidden));
});

it("hides a page with a token under each of its addresses", async () => {
  const token = `cop_${"0".repeat(12)}_${"a".repeat(43)}`;
  const pages = ["index.html", "note.html", "admin/index.html"];
  const root = project(Object.fromEntries(pages.map((name) => [name, `<p>${token}</p>`])));
  const paths = ["", "missing", "note", "admin/"];
  const leaksOf = async (hides: boolean) => {
    const get = await serve(root, "/app/", hides);
    const texts = await Promise.all(paths.map(get));
    return paths.filter((_, index) => texts[index]?.includes(token));
  };
  expect([await leaksOf(false), await leaksOf(true)]).toEqual([paths, []]);
});

it("refuses a build whose worker imports an export", async () => {
  const root = project({
    "index.html": '<script type="module">new Worker(new URL("./worker.js", import.meta.url));</script>',
    "worker.js": 'import text from "./rows.coppice?raw"; console.log(text);',
    "rows.coppice": SECRET,
  });
  await expect(build({ configFile: false, logLevel: "silent", root, plugins: [hideFromVite()] })).rejects.toThrow(
    "rows.coppice: it has",
  );
});
