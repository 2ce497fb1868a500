/** Checks this checkout, or another built one, against the released versions. See README.md. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { hasChromium } from "./lib/chromium.mjs";
import { hasPostgres } from "./lib/postgres.mjs";
import { buildReleased, lastRelease, releases } from "./lib/released.mjs";
import { commandOf, createWorkspace, linksOf } from "./lib/workspace.mjs";

const { values } = parseArgs({
  options: {
    root: { type: "string" },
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
const workspace = createWorkspace(join(scratch, "workspace"), kit, linksOf(root));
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
function start(args) {
  const child = spawn(process.execPath, args, { cwd: workspace, stdio: ["ignore", "pipe", "pipe"], detached: true });
  running.add(child);
  child.once("close", () => running.delete(child));
  return child;
}

function end({ pid }) {
  process.kill(-pid, "SIGKILL");
}

/** Runs a part in a process of its own, which tells by lines; one that fails by itself is broken, too. */
async function run(name, args) {
  const begun = performance.now();
  const child = start(args);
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

const keeps = (version, name) => existsSync(join(kit, "data", version, `${name}.tar.gz`));

/** What a released version has stored. */
function storedBy(version) {
  const folder = join(kit, "data", version);
  const stored = (...schemes) => ["data/stored.mjs", folder, scratch, ...schemes];
  const checks = [() => run(`${version} stored`, stored("level", "lmdb", "s3"))];
  checks.push(() => run(`${version} in SQLite`, stored("sqlite")));
  if (hasPostgres && keeps(version, "postgres-closed"))
    checks.push(() => run(`${version} in PostgreSQL`, stored("postgres")));
  const open = (name, program) => checks.push(() => run(`${version} ${name}`, [program, folder, scratch, bin]));
  // The daemon of the last release is checked in `besideLastRelease`.
  if (version !== lastRelease) open("daemon", "data/daemons.mjs");
  if (keeps(version, "operated")) open("operated", "data/operated.mjs");
  for (const name of ["application", "devices", "office", "jobs", "photos", "household", "fleet"])
    if (keeps(version, name) && (name !== "fleet" || hasPostgres)) open(name, `data/${name}-stored.mjs`);
  return checks;
}

/** Links the daemons, nodes and clients of the last release with those of this version. */
async function besideLastRelease() {
  const built = await buildReleased(lastRelease);
  const released = createWorkspace(join(scratch, "released"), kit, linksOf(built));
  const both = [released, workspace, lastRelease, scratch];
  const commands = [join(kit, "data", lastRelease), scratch, bin, commandOf(built)];
  const parts = {
    daemon: ["data/daemons.mjs", ...commands],
    wire: ["data/wire.mjs", ...both],
    clients: ["data/application-wire.mjs", ...both],
    "linked devices": ["data/devices-wire.mjs", ...both],
    ...(hasPostgres && { "mixed fleet": ["data/fleet-mixed.mjs", ...commands] }),
  };
  return Object.entries(parts).map(
    ([name, args]) =>
      () =>
        run(`${lastRelease} ${name}`, args),
  );
}

if (!hasPostgres) console.log("not checked: what PostgreSQL stored, and fleets; install its server");
if (!hasChromium) console.log("not checked: what a browser stored; install Chromium, or set CHROMIUM_PATH");

const browserFolders = versions.filter((name) => keeps(name, "browser")).map((name) => join(kit, "data", name));

/** What `--only` chooses from. A part runs, or gives others that do. */
const PARTS = {
  beside: [besideLastRelease],
  stored: versions.flatMap(storedBy),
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
