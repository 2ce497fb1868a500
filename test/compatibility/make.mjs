/** Records a built checkout as a release: adds what it stores to `data/VERSION`. See README.md. */
import { execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { parseArgs, promisify } from "node:util";
import { hasChromium } from "./lib/chromium.mjs";
import { openPlace } from "./lib/places.mjs";
import { hasPostgres } from "./lib/postgres.mjs";
import { releases } from "./lib/released.mjs";
import { commandOf, createWorkspace, linksOf } from "./lib/workspace.mjs";
import { makeOperated } from "./make/operated.mjs";
import { makeState } from "./make/state.mjs";

const { values } = parseArgs({
  options: { root: { type: "string" }, version: { type: "string" } },
});
const kit = fileURLToPath(new URL(".", import.meta.url));
const root = resolve(values.root ?? join(kit, "../.."));
if (!hasPostgres) throw new Error("PostgreSQL is not installed");
if (!hasChromium) throw new Error("Chromium is not installed");
const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
const version = values.version ?? manifest.version;
const bin = commandOf(root);
const folder = join(kit, "data", version);
if (existsSync(folder)) throw new Error(`${folder} is there already: the data of a release is recorded only once`);
const work = mkdtempSync(join(tmpdir(), "coppice-release-"));

mkdirSync(folder, { recursive: true });
const workspace = createWorkspace(join(work, "workspace"), kit, linksOf(root));
cpSync(join(kit, "make"), join(workspace, "make"), { recursive: true });
const reader = join(workspace, "make/describe.mjs");
const expected = { stores: {}, exports: {}, states: {} };

// Daemons remember where they were, in a path that is nobody's.
const state = join(tmpdir(), `coppice-${version}`);
const makers = {
  daemon: () => makeState(bin, state),
  operated: () => makeOperated(bin, state),
  application: () => makeWith("application"),
  devices: () => makeWith("devices"),
  office: () => makeWith("office"),
  jobs: () => makeWith("jobs", bin),
  photos: () => makeWith("photos", bin),
  household: () => makeWith("household", bin),
  fleet: () => makeWith("fleet", bin),
  browser: () => makeWith("browser"),
};
for (const [name, make] of Object.entries(makers)) {
  rmSync(state, { recursive: true, force: true });
  mkdirSync(state);
  expected[name] = await make();
  pack(state, `${name}.tar.gz`);
}
rmSync(state, { recursive: true });

for (const scheme of ["level", "lmdb", "sqlite", "postgres", "s3"]) {
  for (const mode of ["closed", "killed"]) {
    const name = `${scheme}-${mode}`;
    const location = join(work, name);
    const { uri, save, stop } = await openPlace(scheme, location);
    const { sessions, times } = await fill(uri, mode);
    save();
    pack(location, `${name}.tar.gz`);
    const found = await describe("storage", uri, JSON.stringify(sessions));
    await stop();
    expected.stores[name] = { scheme, sessions, expected: found };
    if (name === "level-closed") {
      expected.states = await describe("states", location);
      await describe("export", location, join(folder, "groups.coppice"));
      expected.exports.export = {
        file: "groups.coppice",
        expected: await describe("read", join(folder, "groups.coppice")),
      };
    }
    if (name !== "level-killed") continue;
    await describe("backup", location, join(folder, "backup.coppice"));
    for (const [round, at] of times.slice(0, 2).entries()) {
      const past = await describe("read", join(folder, "backup.coppice"), at);
      expected.exports[`backup as of round ${round}`] = { file: "backup.coppice", at, expected: past };
    }
  }
}
// A file that began with the first version of the tables differs from a new one. That of 0.1.0 also lacks `auto_vacuum`.
for (const origin of ["0.1.0", "0.5.0"]) {
  const name = `sqlite-from-${origin}`;
  const location = join(work, name);
  mkdirSync(location);
  execFileSync("tar", ["-xzf", join(kit, "data", origin, "sqlite-killed.tar.gz"), "-C", location]);
  const { stores } = JSON.parse(readFileSync(join(kit, "data", origin, "expected.json"), "utf8"));
  const { sessions } = stores["sqlite-killed"];
  // Reading starts a node, whose first write converts the file.
  const read = () => describe("storage", `sqlite:${location}`, JSON.stringify(sessions));
  await read();
  pack(location, `${name}.tar.gz`);
  expected.stores[name] = { scheme: "sqlite", sessions, expected: await read() };
}
writeLines(join(folder, "expected.json"), expected, 5);

const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" }).trim();
writeLines(join(kit, "releases.json"), { ...releases, [version]: commit }, 1);
rmSync(work, { recursive: true });

/** Runs a program of `make` in the folder that is to be packed, and returns what it prints. */
function makeWith(name, ...args) {
  return JSON.parse(execFileSync(process.execPath, [join(workspace, `make/${name}.mjs`), ...args], { cwd: state }));
}

/** Fills a storage, and ends the process at once where it is to be killed. */
async function fill(uri, mode) {
  const child = spawn(process.execPath, [join(workspace, "make/storage.mjs"), uri, mode], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let told;
  for await (const line of createInterface({ input: child.stdout })) {
    if (line === "filled") child.kill("SIGKILL");
    else told = JSON.parse(line);
  }
  return told;
}

async function describe(...args) {
  const { stdout } = await promisify(execFile)(process.execPath, [reader, ...args.map(String)], { maxBuffer: 2 ** 26 });
  return stdout === "" ? undefined : JSON.parse(stdout);
}

function pack(from, name) {
  const options = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--mtime=@0", "--exclude=endpoint.json"];
  const archive = spawnSync("tar", [...options, "-C", from, "-cf", "-", "."], { maxBuffer: 2 ** 28 }).stdout;
  writeFileSync(join(folder, name), execFileSync("gzip", ["-9n"], { input: archive, maxBuffer: 2 ** 28 }));
}

/** JSON whose parts stand on a line each, down to a depth. */
function writeLines(path, content, depth) {
  const write = (value, level, indent) => {
    if (level === 0 || typeof value !== "object" || value === null || Object.keys(value).length === 0)
      return JSON.stringify(value);
    const inner = `${indent}  `;
    const parts = Array.isArray(value)
      ? value.map((item) => write(item, level - 1, inner))
      : Object.entries(value)
          .filter(([, item]) => item !== undefined)
          .map(([name, item]) => `${JSON.stringify(name)}: ${write(item, level - 1, inner)}`);
    const [open, close] = Array.isArray(value) ? "[]" : "{}";
    return `${open}\n${parts.map((part) => inner + part).join(",\n")}\n${indent}${close}`;
  };
  writeFileSync(path, `${write(content, depth, "")}\n`);
}
