/**
 * Runs benchmarks by name, each in a process of its own: `npm run bench -- [name…] [--json FILE] [--traces PATH]`.
 *
 * Without a name it runs `replication`, which holds what a node does against its raw limits; `--json` writes its
 * figures to a file. The others look at one package each.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";

const BENCHMARKS: ReadonlyMap<string, string> = new Map([
  ["replication", "nodes and replicas, beside raw limits: about two minutes"],
  ["slow-storage", "the group store over a backend that waits 20 ms a call: some seconds"],
  ["scale", "a node that knows 100 000 groups: a minute or two"],
  ["peers", "nodes beside y-websocket, Hocuspocus and Loro, which it installs: ten minutes"],
  ["ageing", "old groups and slow links, beside y-websocket, Hocuspocus and automerge-repo: half an hour"],
  ["editors", "a server's CPU time, memory and pauses with many editors, beside the same systems: six minutes"],
  ["pages", "a page's start beside Yjs with y-indexeddb, needs Chromium: a minute"],
  ["growth", "time at three sizes, up to 100 000 groups, a million keys, 250 MB: two minutes"],
  ["wide", "one small change of each type through each interface at two sizes, and trees beside Loro: five minutes"],
  ["traces", "editing histories beside plain Yjs and Automerge, needs --traces PATH: a minute or two"],
  ["crdt", "the types alone, beside Yjs: ten seconds"],
  ["lists", "the type list beside the arrays of Yjs and Automerge: a minute and a half"],
  ["storage", "the group store beside the raw engine, and shared-storage where it has servers: some minutes"],
  ["backup", "a backup with history beside an export, on each engine; starts PostgreSQL: a minute"],
  ["collections", "tables beside Map, TinyBase, TanStack DB and RxDB, and a million rows: some minutes"],
  ["shared-storage", "PostgreSQL and S3 beside their raw clients, needs COPPICE_POSTGRES or COPPICE_S3: a minute"],
  ["transport", "frames over libp2p beside raw libp2p and TCP: half a minute"],
  ["idle", "traffic of an idle device with two relayed peers, and dead links, needs root: seven minutes"],
  ["relay", "two devices behind NAT routers and a relay, in network namespaces, needs root: six minutes"],
  ["spaces", "memory, files and CPU time of 40 idle spaces: two minutes"],
  ["fan-out", "one write to 1 000 and 10 000 watchers beside a bare broadcast: two minutes"],
  ["yjs-writers", "a remote update where up to 4 000 clients have written, beside Yjs: ten seconds"],
  ["sealed", "encrypted groups beside plain ones: half a minute"],
  ["attachments", "files of clients and paired devices: bytes on the line, memory and disk: an hour"],
  ["bulk", "files and a first copy beside Hyperblobs, Syncthing and a floor, needs Linux: three minutes"],
  ["feeds", "a write with a change feed beside one without, delay and backlog; starts PostgreSQL: two minutes"],
  ["expiry", "three members serve a million expiring keys while one is replaced: five minutes"],
  ["restarts", "outcomes of writes while daemons restart in turn: a minute"],
  ["history", "the cost of the history for a hot counter and 100 000 groups, and a simulated week: five minutes"],
  ["stock", "take beside majority writes, with 1 and 64 callers at one of three members: half a minute"],
  ["cluster", "five daemons: creating and verifying 90 000 groups, a kill, a join: some minutes"],
  ["fleet", "servers on one PostgreSQL, which it starts: scaling, a million groups, deploys: five minutes"],
  ["clients", "a node with up to 10 000 clients, beside a bare WebSocket server: six minutes"],
  ["checks", "the server's CPU time for a row write with a check, beside one without: half a minute"],
  ["pressure", "a user's latency while another account presses against the limits: six minutes"],
  ["fleet-editors", "Yjs editors on a fleet beside Hocuspocus with Redis, needs redis-server: two minutes"],
  ["stores", "three daemons beside etcd and NATS KV, needs etcd, etcdctl and nats-server: ten minutes"],
  ["http", "the HTTP server of a daemon beside bare node:http: a minute"],
]);

const HAVE_FIGURES: ReadonlySet<string> = new Set([
  "attachments",
  "replication",
  "clients",
  "scale",
  "peers",
  "pages",
  "growth",
  "traces",
  "ageing",
  "editors",
  "fleet",
]);
const HAVE_SECTIONS: ReadonlySet<string> = new Set([
  "attachments",
  "bulk",
  "collections",
  "restarts",
  "stores",
  "wide",
  "replication",
  "clients",
  "peers",
  "pages",
  "growth",
  "ageing",
  "editors",
  "fleet",
]);

async function run(name: string, args: readonly string[]): Promise<number> {
  console.log(`${name}: ${BENCHMARKS.get(name)}\n`);
  const file = fileURLToPath(new URL(`${name}.js`, import.meta.url));
  const child = spawn(process.execPath, [file, ...args], { stdio: "inherit" });
  const [status] = (await once(child, "exit")) as [number | null];
  console.log();
  return status ?? 1;
}

/** The command line; an error in it is told in one line. */
function commandLine(): {
  values: {
    json?: string;
    traces?: string;
    only?: string;
    systems?: string;
    scale?: string;
    release?: string;
    all?: boolean;
    help?: boolean;
  };
  positionals: string[];
} {
  try {
    const options = {
      json: { type: "string" },
      traces: { type: "string" },
      only: { type: "string" },
      systems: { type: "string" },
      scale: { type: "string" },
      release: { type: "string" },
      all: { type: "boolean" },
      help: { type: "boolean", short: "h" },
    } as const;
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error));
    process.exit(2);
  }
}

const { values, positionals } = commandLine();
if (values.help) {
  console.log(
    "npm run bench -- [name…] [--all] [--only SECTION,…] [--systems NAME,…] [--scale FACTOR] [--json FILE] [--traces PATH] [--release PROJECT]\n",
  );
  for (const [name, what] of BENCHMARKS) console.log(`  ${name.padEnd(12)} ${what}`);
  process.exit();
}
const all = [...BENCHMARKS.keys()].filter(
  (name) => (name !== "traces" || values.traces !== undefined) && name !== "shared-storage",
);
// After `ageing` or `editors`, a name that is no benchmark is one of its rows.
const rows = ["ageing", "editors"].includes(positionals[0] ?? "")
  ? positionals.filter((name) => !BENCHMARKS.has(name))
  : [];
const named = positionals.filter((name) => !rows.includes(name));
const names = values.all ? all : named.length > 0 ? named : ["replication"];
const hasServers = Boolean(process.env["COPPICE_POSTGRES"] || process.env["COPPICE_S3"]);
if (hasServers && names.includes("storage") && !names.includes("shared-storage")) names.push("shared-storage");
const isWholeFleet = names.includes("fleet") && values.only === undefined;
if (isWholeFleet && !names.includes("fleet-editors")) names.push("fleet-editors");
const unknown = names.filter((name) => !BENCHMARKS.has(name));
if (unknown.length > 0) {
  console.error(`no benchmark ${unknown.join(", ")}; there are ${[...BENCHMARKS.keys()].join(", ")}, and --all`);
  process.exitCode = 2;
} else {
  for (const name of names) {
    const args = [
      ...(HAVE_FIGURES.has(name) && values.json !== undefined ? ["--json", values.json] : []),
      ...(name === "traces" && values.traces !== undefined ? ["--traces", values.traces] : []),
      ...(["peers", "ageing", "editors", "attachments", "bulk"].includes(name) && values.systems !== undefined
        ? ["--systems", values.systems]
        : []),
      ...(HAVE_SECTIONS.has(name) ? (values.only?.split(",") ?? []) : []),
      ...(["editors", "expiry", "bulk"].includes(name) && values.scale !== undefined ? ["--scale", values.scale] : []),
      ...(name === "stores" && values.release !== undefined ? ["--release", values.release] : []),
      ...(name === positionals[0] ? rows : []),
    ];
    if ((await run(name, args)) !== 0) process.exitCode = 1;
  }
}
