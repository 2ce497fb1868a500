// What a start costs: the memory of an empty daemon, and the first read of an embedded member after a kill.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cp, mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "./cluster.ts";
import { inRounds } from "./rounds.ts";
import type { Coppice, Place } from "./systems.ts";

const MAPS = 10_000;
/** Before V8 gives back the garbage of the start, which it does at any time from ten seconds to two minutes. */
const SETTLE_MS = 2000;

export async function start(builds: readonly Coppice[], directory: string): Promise<void> {
  const folder = (): Promise<string> => mkdtemp(join(directory, "start-"));
  await inRounds(builds, async (build) => {
    const cluster = await Cluster.start(build, await folder(), 1);
    await sleep(SETTLE_MS);
    const bytes = cluster.residentBytes(cluster.places[0] as Place);
    await cluster.kill();
    return { "resident memory of an empty daemon just started, MB": bytes / 1e6 };
  });
  const killed = (build: Coppice): string => join(directory, `${build.name}-member`);
  for (const build of builds) runMember(build, killed(build), "fill");
  await inRounds(builds, async (build) => {
    const data = await folder();
    await cp(killed(build), data, { recursive: true });
    return { "a program's first read with 10,000 journals, ms": runMember(build, data, "read") };
  });
}

function runMember({ bundle }: Coppice, data: string, task: "fill" | "read"): number {
  const args = [join(import.meta.dirname, "member-main.js"), bundle, data, task, String(MAPS)];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.notEqual(stdout, "", stderr);
  return Number(stdout);
}
