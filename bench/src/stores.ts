/**
 * Three daemons as a key-value store, beside etcd and NATS KV, each through its Node.js client. The sections are `writes`, `reads`,
 * `command`, `pause`, `restart`, `shapes`, `slow-disk`, `journals` and `start`. `--release PROJECT` adds the version of Coppice that is installed in a project.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { cp, rm, symlink } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs, promisify } from "node:util";
import { installPeers } from "./peers/install.ts";
import { inDirectory } from "./replication/directory.ts";
import { Cluster, retry } from "./stores/cluster.ts";
import { callers, inRounds, printRow, quantile, timed } from "./stores/rounds.ts";
import { start } from "./stores/start.ts";
import {
  type Client,
  type Coppice,
  type Place,
  type System,
  coppice,
  etcd,
  nats,
  onSlowDisk,
} from "./stores/systems.ts";

const KEYS = 100_000;
const COUNTERS = 10_000;
const LARGE_KEYS = 10_000;
const SLOW_SYNC_MS = 2;
const JOURNALS = 10_000;
const WARM_UP_MS = 5000;
const TURN_MS = 3000;
const QUIET_MS = 65_000;
const VALUES = Array.from({ length: 10_007 }, (_, index) =>
  ["a", "b"].map((half) => hash("sha512", half + index, "base64").slice(0, 50)).join(""),
);

interface Entrant {
  readonly cluster: Cluster;
  readonly place: Place;
  readonly client: Client;
  /** What each key should hold. Every read is compared with it. */
  readonly values: string[];
  calls: number;
}

const valueOf = (serial: number): string => VALUES[serial % VALUES.length] as string;
/** A prime stride visits all keys, in an order that helps no cache. */
const nextKey = (entrant: Entrant): number => (entrant.calls++ * 7919) % entrant.values.length;

async function read({ client, values }: Pick<Entrant, "client" | "values">, key: number): Promise<void> {
  assert.equal(await client.get(`k${key}`), values[key]);
}

async function write({ client, values, calls }: Entrant, key: number): Promise<void> {
  await client.put(`k${key}`, (values[key] = valueOf(calls)));
}

async function enter(system: System, directory: string, keys: number = KEYS): Promise<Entrant> {
  console.error(`Starting and filling ${system.name} ...`);
  const cluster = await Cluster.start(system, directory, 3);
  const { place, client } = await cluster.leader();
  const values = Array.from({ length: keys }, (_, key) => valueOf(key));
  const entries = values.map((value, key) => [`k${key}`, value] as const);
  await callers(
    4,
    () => entries.length > 0,
    () => client.putAll(entries.splice(-100)),
  );
  return { cluster, place, client, values, calls: 0 };
}

type Act = (entrant: Entrant, key: number) => Promise<unknown>;

/** @param counts the numbers of concurrent callers */
async function rates(entrants: readonly Entrant[], kind: string, act: Act, counts: readonly number[]): Promise<void> {
  const run = (entrant: Entrant, count: number, ms: number, endAt = performance.now() + ms): Promise<number[]> =>
    callers(
      count,
      () => performance.now() < endAt,
      () => act(entrant, nextKey(entrant)),
    );
  for (const count of counts) {
    for (const entrant of entrants) await run(entrant, count, WARM_UP_MS);
    await inRounds(entrants, async (entrant) => {
      // Connections may have closed during the turns of the others.
      await run(entrant, count, 200);
      const [startedAt, cpuMs] = [performance.now(), entrant.cluster.cpuMs()];
      const times = await run(entrant, count, TURN_MS);
      return {
        [`${kind} a second, ${count} at a time`]: (1000 * times.length) / (performance.now() - startedAt),
        "  p99, ms": quantile(times, 0.99),
        "  the servers' CPU time for each, µs": (1000 * (entrant.cluster.cpuMs() - cpuMs)) / times.length,
      };
    });
  }
}

async function writes(entrants: readonly Entrant[], kind: string = "writes"): Promise<void> {
  await rates(entrants, kind, write, [64, 1]);
  for (const entrant of entrants) {
    const sample = Array.from({ length: entrant.values.length / 100 }, (_, index) => 100 * index);
    for (const place of entrant.cluster.places) await readAt(entrant, place, sample);
  }
}

/** The systems without counters put a number into as many keys. */
async function shapes(entrants: readonly Entrant[]): Promise<void> {
  const increment: Act = ({ client, calls }, key) =>
    client.increment?.(`c${key % COUNTERS}`) ?? client.put(`c${key % COUNTERS}`, String(calls));
  await rates(entrants, "increments of 10,000 counters", increment, [64]);
  const large = (serial: number): string =>
    Array.from({ length: 10 }, (_, part) => valueOf(7 * serial + part)).join("");
  await rates(
    entrants,
    "writes of 1 kB",
    ({ client, calls }, key) => client.put(`l${key % LARGE_KEYS}`, large(calls)),
    [64],
  );
}

async function leave(entrants: readonly Entrant[]): Promise<void> {
  for (const { client, cluster } of entrants) {
    await client.close?.();
    await cluster.kill();
  }
}

async function slowDisk(systems: readonly System[], directory: string): Promise<void> {
  const entrants: Entrant[] = [];
  for (const system of onSlowDisk(systems, SLOW_SYNC_MS, directory))
    entrants.push(await enter(system, directory, KEYS / 10));
  await writes(entrants, `sync of ${SLOW_SYNC_MS} ms more: writes`);
  await leave(entrants);
}

async function readAt({ cluster, values }: Entrant, place: Place, keys: readonly number[]): Promise<void> {
  const client = await retry(() => cluster.system.connect(place));
  for (const key of keys) {
    const attempts: Promise<void>[] = [];
    // A request that is lost during an election must not hold up the next one.
    await retry(async () => {
      attempts.push(read({ client, values }, key));
      assert.notEqual(await Promise.any([...attempts, sleep(200, "late")]), "late");
    });
  }
  void client.close?.();
}

async function command({ cluster, place, values }: Entrant): Promise<Record<string, number>> {
  const [file, ...args] = cluster.system.get?.(place, "k1") ?? [];
  if (file === undefined) return {};
  const get = async (): Promise<void> =>
    assert.ok((await promisify(execFile)(file, args, { env: {} })).stdout.includes(values[1] as string));
  return { "one get command, ms": await timed(get) };
}

async function pause(entrants: readonly Entrant[]): Promise<void> {
  await sleep(QUIET_MS);
  const measure = async (entrant: Entrant): Promise<Record<string, number>> => ({
    "resident memory after a quiet minute, MB": entrant.cluster.residentBytes(entrant.place) / 1e6,
    "the first read then, ms": await timed(() => read(entrant, 1)),
  });
  await inRounds(entrants, measure, 1);
}

async function restart(entrant: Entrant): Promise<Record<string, number>> {
  const { cluster } = entrant;
  const follower = cluster.places.find((place) => place !== entrant.place) as Place;
  await cluster.kill([follower]);
  const ms = await timed(() => cluster.launch(follower).then(() => readAt(entrant, follower, [1])));
  await sleep(TURN_MS);
  return { "a killed member's start until its first read, ms": ms };
}

/** One daemon is killed before any of its groups has a snapshot. Each start gets a copy of what it has left. */
async function journals(builds: readonly Coppice[], directory: string): Promise<void> {
  const operations = Array.from({ length: 10 }, (_, key) => ({ op: "set", args: [`k${key}`, key] }));
  const daemons = [];
  for (const build of builds) {
    const server: System["server"] = (...where) => [...build.server(...where), "--snapshot-interval=off"];
    const cluster = await Cluster.start({ ...build, server }, directory, 1);
    const place = cluster.places[0] as Place;
    const client = build.http(place);
    await callers(
      64,
      (calls) => calls < JOURNALS,
      (call) => client.write(`maps/m${call}`, { type: "lwwmap", operations }),
    );
    await cluster.kill();
    await cp(place.data, `${place.data}-killed`, { recursive: true });
    daemons.push({ build, cluster, place });
  }
  await inRounds(daemons, async ({ build, cluster, place }) => {
    await rm(place.data, { recursive: true });
    await cp(`${place.data}-killed`, place.data, { recursive: true });
    const ms = await timed(async () => {
      await cluster.launch(place);
      assert.equal((await build.http(place).read(`maps/m${JOURNALS / 2}`, { key: "k9" })).value, 9);
    });
    await cluster.kill();
    return { "a start with 10,000 journals until its first read, ms": ms };
  });
}

/** A checkout loads many more modules than the package does, and that is most of a command's time. */
async function bundled(): Promise<string> {
  const root = new URL("../../", import.meta.url);
  type Bundler = { bundleCommand(root: string): Promise<string> };
  const bundler = (await import(new URL("scripts/test-bundle.mjs", root).href)) as Bundler;
  return dirname(await bundler.bundleCommand(fileURLToPath(root)));
}

/** Beside a release, this build loads the dependencies of that project too, since loading them is half of a start. */
async function buildsOf(project: string | undefined, directory: string): Promise<Coppice[]> {
  const bundle = await bundled();
  if (project === undefined) return [await coppice("Coppice", bundle)];
  const [copy, modules] = [resolve(directory, "package"), resolve(project, "node_modules")];
  await cp(dirname(bundle), copy, { recursive: true });
  await symlink(modules, resolve(directory, "node_modules"));
  return [
    await coppice("Coppice", resolve(copy, "bundle")),
    await coppice("release", resolve(modules, "coppice/bundle")),
  ];
}

const { values: options, positionals } = parseArgs({
  options: { release: { type: "string" } },
  allowPositionals: true,
});
const SECTIONS: Readonly<Record<string, (entrants: readonly Entrant[]) => Promise<void>>> = {
  writes,
  reads: (entrants) => rates(entrants, "reads", read, [64, 1]),
  command: (entrants) => inRounds(entrants, command, 9),
  pause,
  restart: (entrants) => inRounds(entrants, restart),
  shapes,
};
const names = [...Object.keys(SECTIONS), "slow-disk", "journals", "start"];
if (!positionals.every((name) => names.includes(name))) {
  console.error(`the sections are ${names.join(", ")}`);
  process.exit(2);
}
const isChosen = (name: string): boolean => positionals.length === 0 || positionals.includes(name);
const sections = Object.entries(SECTIONS).filter(([name]) => isChosen(name));
const others = sections.length > 0 || isChosen("slow-disk") ? [etcd(), nats()] : [];
installPeers();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
await inDirectory(async (directory) => {
  const builds = await buildsOf(options.release, directory);
  const systems = [...builds, ...others];
  const entrants: Entrant[] = [];
  if (sections.length > 0) for (const system of systems) entrants.push(await enter(system, directory));
  printRow(
    `Node.js ${process.versions.node}`,
    systems.map(({ name }) => name),
  );
  printRow(
    "syncs a write on two nodes",
    systems.map(({ syncs }) => (syncs ? "yes" : "no")),
  );
  for (const [, run] of sections) await run(entrants);
  await leave(entrants);
  if (isChosen("slow-disk")) await slowDisk(systems, directory);
  if (isChosen("journals")) await journals(builds, directory);
  if (isChosen("start")) await start(builds, directory);
});
process.exit();
