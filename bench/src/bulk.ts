/**
 * Bulk data beside Hyperblobs, Syncthing and a floor. The sections are `large`, `client`, `small` and `copy`. It prints the tables of the
 * README, and needs Linux.
 *
 * Run: `npm run bench -- bulk [--only SECTION,…] [--systems NAME,…] [--scale FACTOR]`.
 */
import { parseArgs } from "node:util";
import { MAP_BYTES, writeFiles } from "./bulk/data.ts";
import { betweenDevices, firstCopy, throughServer } from "./bulk/jobs.ts";
import { type Cost, SYSTEMS, Stage, type SystemName } from "./bulk/stage.ts";
import { betweenSyncthings, hasSyncthing } from "./bulk/syncthing.ts";
import { printTable } from "./bulk/table.ts";
import { installPeers } from "./peers/install.ts";
import { choose } from "./replication/sections.ts";

const { values, positionals } = parseArgs({
  options: { systems: { type: "string" }, scale: { type: "string", default: "1" } },
  allowPositionals: true,
});
const scale = Number(values.scale);
if (!(scale > 0 && Number.isFinite(scale))) {
  console.error(`--scale must be a positive number, not ${values.scale}`);
  process.exit(2);
}
const systems = new Set(choose("system", values.systems?.split(",") ?? SYSTEMS, SYSTEMS));
const LARGE_BYTES = Math.ceil(100e6 * scale);
const COUNT = Math.ceil(2000 * scale);
const COUNT_TEXT = COUNT.toLocaleString("en");

/** Measures the chosen systems among `able`, each on a stage of its own. */
async function forEachSystem<Result>(
  able: readonly SystemName[],
  measure: (stage: Stage) => Promise<Result>,
): Promise<Map<SystemName, Result>> {
  const results = new Map<SystemName, Result>();
  for (const system of able.filter((name) => systems.has(name))) {
    console.error(`Measuring ${system} ...`);
    await using stage = new Stage(system, scale);
    results.set(system, await measure(stage));
  }
  return results;
}

async function paired(title: string, count: number, bytes: number): Promise<void> {
  using files = writeFiles(count, bytes);
  const measure = (stage: Stage): Promise<Cost> =>
    stage.system === "syncthing" ? betweenSyncthings(stage, files) : betweenDevices(stage, files);
  printTable(`${title} between paired devices`, count * bytes, await forEachSystem(SYSTEMS, measure));
}

async function client(): Promise<void> {
  using files = writeFiles(1, LARGE_BYTES);
  const results = await forEachSystem(["coppice", "hyperblobs", "floor"], (stage) => throughServer(stage, files));
  for (const step of ["uploads", "downloads"] as const) {
    const costs = new Map([...results].map(([system, result]) => [system, result[step]]));
    printTable(`a client ${step} ${LARGE_BYTES / 1e6} MB`, LARGE_BYTES, costs);
  }
}

async function copy(): Promise<void> {
  const costs = await forEachSystem(["coppice", "floor"], (stage) => firstCopy(stage, COUNT));
  printTable(`a first copy of ${(COUNT * MAP_BYTES) / 1e6} MB in ${COUNT_TEXT} maps`, COUNT * MAP_BYTES, costs);
}

const SECTIONS: Readonly<Record<string, () => Promise<void>>> = {
  large: () => paired(`one file of ${LARGE_BYTES / 1e6} MB`, 1, LARGE_BYTES),
  client,
  small: () => paired(`${COUNT_TEXT} files of 20 kB`, COUNT, 20_000),
  copy,
};
const names = Object.keys(SECTIONS);
const chosen = choose("section", positionals.length > 0 ? positionals : names, names);
if (systems.has("syncthing") && !hasSyncthing()) {
  console.error("syncthing was not found, so it is left out. On Debian: apt-get install syncthing");
  systems.delete("syncthing");
}
if (systems.has("hyperblobs")) installPeers();
// An exit, unlike a signal, ends the other processes and removes their data.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
for (const name of chosen) await SECTIONS[name]?.();
console.error(`Measured on Node.js ${process.versions.node} in ${Math.round(process.uptime())} s.`);
