/** Checks this checkout, or another built one, against the released versions. See README.md. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { isDue } from "../../scripts/turns.mjs";
import { hasChromium } from "./lib/chromium.mjs";
import { hasPostgres } from "./lib/postgres.mjs";
import { buildReleased, releases } from "./lib/released.mjs";
import { commandOf, createWorkspace, linksOf } from "./lib/workspace.mjs";
import { namedFiles } from "./surface/named.mjs";

const { values } = parseArgs({
  options: {
    root: { type: "string" },
    "newer-node": { type: "string" },
    only: { type: "string", multiple: true },
    times: { type: "boolean" },
    all: { type: "boolean" },
  },
});
const PART_MS = 400_000;
const kit = fileURLToPath(new URL(".", import.meta.url));
const root = resolve(values.root ?? join(kit, "../.."));
const bin = commandOf(root);
const scratch = mkdtempSync(join(tmpdir(), "coppice-compat-"));
const links = linksOf(root);
const workspace = createWorkspace(join(scratch, "workspace"), kit, links);
const versions = Object.keys(releases);
let held = 0;
let broke = 0;

function tell(line) {
  if (line.startsWith("held ")) held++;
  if (line.startsWith("held ") && values.all) console.log(line);
  if (!line.startsWith("broke ")) return;
  broke++;
  console.log(line);
}

const running = new Set();
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    for (const child of running) end(child);
    rmSync(scratch, { recursive: true, force: true, maxRetries: 5 });
    process.exit(1);
  });
}

/** A process that can be ended with all that it has started. */
function start(node, args) {
  const child = spawn(node, args, { cwd: workspace, stdio: ["ignore", "pipe", "pipe"], detached: true });
  running.add(child);
  child.once("close", () => running.delete(child));
  return child;
}

function end({ pid }) {
  process.kill(-pid, "SIGKILL");
}

/** Runs a part in a process of its own, which tells by lines; one that fails by itself is broken, too. */
async function run(name, args, { node = process.execPath } = {}) {
  const begun = performance.now();
  const child = start(node, args);
  const timer = setTimeout(end, PART_MS, child);
  let complaints = "";
  child.stderr.on("data", (text) => (complaints += text));
  const closed = once(child, "close");
  for await (const line of createInterface({ input: child.stdout })) tell(line);
  const [status, signal] = await closed;
  clearTimeout(timer);
  const reason = complaints
    .trim()
    .slice(-500)
    .replaceAll(/\s*\n\s*/g, " ");
  if (status !== 0) tell(`broke ${name}: it ended with ${status ?? signal}: ${reason}`);
  if (values.times) console.log(`${name}: ${((performance.now() - begun) / 1000).toFixed(1)} s`);
}

const PROGRAMS = [
  ["libp2p", "gateway", "entry-points"],
  ["storage", "own-backend", "own-transport"],
  ["types", "documents", "own-type", "cluster"],
  ["tables", "maps", "lists", "users", "hooks"],
  ["validation", "sealed", "history", "sign-out", "files"],
  ["pairing", "own-libp2p"],
  ["office", "jobs", "photos"],
  ...(hasPostgres ? [["fleet"]] : []),
];
const STRICT = { strict: true, skipLibCheck: false, target: "es2022" };
const FOR_NODE = {
  module: "nodenext",
  lib: ["es2023", "esnext.disposable"],
  types: ["node"],
  allowJs: true,
  rootDir: ".",
  outDir: "out",
};
const FOR_PAGES = {
  module: "esnext",
  moduleResolution: "bundler",
  customConditions: ["browser"],
  lib: ["es2023", "dom"],
  types: [],
  noEmit: true,
};

/** Compiles programs, and tells of each line that `claims` says something of. */
async function compile(name, options, include, claims = new Map()) {
  const project = join(workspace, `${name}.json`);
  writeFileSync(project, JSON.stringify({ compilerOptions: { ...STRICT, ...options }, include }));
  const manifest = createRequire(import.meta.url).resolve("typescript/package.json");
  const args = [join(dirname(manifest), "bin/tsc"), "-p", project, "--pretty", "false"];
  const child = start(process.execPath, args);
  const closed = once(child, "close");
  const lines = [];
  for await (const line of createInterface({ input: child.stdout })) lines.push(line);
  const [status] = await closed;
  if (status !== 0 && lines.length === 0) return tell(`broke ${name} compile: the compiler ended with ${status}`);
  const wrong = new Set();
  for (const line of lines.filter((text) => text.includes("error "))) {
    const [, file, at, message] = /^(.+?)\((\d+),\d+\): error (.*)$/.exec(line) ?? [];
    // What is wrong in the declarations of others is not ours; in those of the packages, names would mean anything.
    if (file?.includes("/node_modules/")) continue;
    const claim = claims.get(file)?.[at - 1] ?? `${name} compile`;
    wrong.add(claim);
    tell(`broke ${claim}: ${message === undefined ? line : `${message} (${file}, line ${at})`}`);
  }
  for (const claim of [`${name} compile`, ...[...claims.values()].flat()]) {
    if (claim !== undefined && !wrong.has(claim)) tell(`held ${claim}`);
  }
}

async function checkPrograms() {
  const surface = JSON.parse(readFileSync(join(kit, "surface/exports.json"), "utf8"));
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  for (const path of surface.packed) {
    const file = exports[path]?.default ?? exports[path];
    const what = `the package that people install exports ${path}`;
    tell(typeof file === "string" && existsSync(join(root, file)) ? `held ${what}` : `broke ${what}: it is gone`);
  }
  const files = namedFiles(surface);
  mkdirSync(join(workspace, "named"));
  for (const { name, text } of files) writeFileSync(join(workspace, "named", name), text);
  const claims = new Map(files.map(({ name, claims: lines }) => [`named/${name}`, lines]));
  await compile("programs", FOR_NODE, ["surface/programs", "named"], claims);
  return PROGRAMS.map((names) => {
    const files = names.map((name) => `out/surface/programs/${name}.js`);
    return () => run(`programs ${names.join(", ")}`, ["surface/run-programs.mjs", ...files]);
  });
}

const keeps = (version, name) => existsSync(join(kit, "data", version, `${name}.tar.gz`));

/** What a released version has stored. */
function storedBy(version) {
  const folder = join(kit, "data", version);
  const stored = (...schemes) => ["data/stored.mjs", folder, scratch, ...schemes];
  const checks = [() => run(`${version} stored`, stored("level", "lmdb", "s3"))];
  if (newerNode !== undefined) checks.push(() => run(`${version} in SQLite`, stored("sqlite"), { node: newerNode }));
  if (hasPostgres && keeps(version, "postgres-closed"))
    checks.push(() => run(`${version} in PostgreSQL`, stored("postgres")));
  if (keeps(version, "application"))
    checks.push(() => run(`${version} application`, ["data/application-stored.mjs", folder, scratch]));
  if (keeps(version, "operated"))
    checks.push(() => run(`${version} operated`, ["data/operated.mjs", folder, scratch, bin]));
  if (keeps(version, "devices"))
    checks.push(() => run(`${version} devices`, ["data/devices-stored.mjs", folder, scratch]));
  if (keeps(version, "office"))
    checks.push(() => run(`${version} office`, ["data/office-stored.mjs", folder, scratch]));
  if (keeps(version, "jobs")) checks.push(() => run(`${version} jobs`, ["data/jobs-stored.mjs", folder, scratch, bin]));
  if (keeps(version, "photos"))
    checks.push(() => run(`${version} photos`, ["data/photos-stored.mjs", folder, scratch, bin]));
  if (hasPostgres && keeps(version, "fleet"))
    checks.push(() => run(`${version} fleet`, ["data/fleet-stored.mjs", folder, scratch, bin]));
  return checks;
}

/** How the state of its daemons, its nodes and its clients get on with this version. */
async function besideReleased(version) {
  // Older releases take turns in CI, but every run opens the data of their daemons.
  if (version !== versions.at(-1) && !isDue(`beside ${version}`))
    return await run(`${version} daemon`, ["data/daemons.mjs", join(kit, "data", version), scratch, bin]);
  const built = await buildReleased(version);
  const released = createWorkspace(join(scratch, `released-${version}`), kit, linksOf(built));
  const both = [released, workspace, version, scratch];
  const commands = [join(kit, "data", version), scratch, bin, commandOf(built)];
  const parts = {
    daemon: ["data/daemons.mjs", ...commands],
    wire: ["data/wire.mjs", ...both],
    clients: keeps(version, "application") && ["data/application-wire.mjs", ...both],
    "linked devices": keeps(version, "devices") && ["data/devices-wire.mjs", ...both],
    "mixed fleet": hasPostgres && keeps(version, "fleet") && ["data/fleet-mixed.mjs", ...commands],
  };
  return Object.entries(parts).flatMap(([name, args]) => (args ? [() => run(`${version} ${name}`, args)] : []));
}

const hasSqlite = process.getBuiltinModule?.("node:sqlite") !== undefined;
const newerNode = values["newer-node"] ?? process.env.COPPICE_NEWER_NODE ?? (hasSqlite ? process.execPath : undefined);
if (newerNode === undefined)
  console.log("not checked: what SQLite stored; name a Node.js of 22.13 or later with --newer-node");
if (!hasPostgres) console.log("not checked: what PostgreSQL stored, and fleets; install its server");
if (!hasChromium) console.log("not checked: what a browser stored; install Chromium, or set CHROMIUM_PATH");

const browserFolders = versions.filter((name) => keeps(name, "browser")).map((name) => join(kit, "data", name));

/** What `--only` chooses from. A part runs, or gives others that do. */
const PARTS = {
  beside: versions.map((version) => () => besideReleased(version)),
  programs: [checkPrograms],
  server: ["server", "operations", "deployment"].map((name) => () => run(name, [`surface/${name}.mjs`, bin, scratch])),
  stored: versions.flatMap(storedBy),
  pages: [() => compile("pages", FOR_PAGES, ["surface/page"])],
  browser: hasChromium ? [() => run("browser", ["data/browser-stored.mjs", scratch, ...browserFolders])] : [],
};
const unknown = (name) => async () => tell(`broke --only ${name}: there are ${Object.keys(PARTS).join(", ")}`);
const parts = (values.only ?? Object.keys(PARTS)).flatMap((name) => PARTS[name] ?? unknown(name));
/** So many at a time: most of them also wait. */
const AT_A_TIME = 4;
await Promise.all(
  Array.from({ length: AT_A_TIME }, async () => {
    while (parts.length > 0)
      await parts
        .shift()()
        .then((more = []) => parts.push(...more))
        .catch((error) => tell(`broke the run: ${error.message}`));
  }),
);
rmSync(scratch, { recursive: true, force: true });
console.log(`${held} held, ${broke} broke`);
process.exitCode = broke === 0 ? 0 : 1;
