// Whole contents: for a process that joins late, and for one that starts again.
import { cp, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Figure, median } from "../replication/figure.ts";
import type { Worker } from "../replication/worker.ts";
import { inTurns } from "./cluster.ts";
import { compare, compareFields } from "./compare.ts";
import type { SystemName } from "./system.ts";

const STORED = { maps: 10_000, keys: 10 };

/** How long a new client takes from its dial until it has read everything, in a process that has had `warmUps` before it. */
export async function lateJoiner(
  names: readonly SystemName[],
  size: { maps: number; keys: number },
  warmUps = 0,
): Promise<Figure[]> {
  const results = await inTurns(names, warmUps > 0 ? 5 : 9, async (name, cluster) => {
    const hosted = await cluster.host(name, size);
    return async () => {
      const { client, ms } = await cluster.join(name, hosted, warmUps);
      await client.kill();
      return ms;
    };
  });
  return compare(
    { name: `late joiner, ${size.maps} x ${size.keys} keys${warmUps > 0 ? ", warm" : ""}`, unit: "ms", ratio: 0.5 },
    results,
    median,
  );
}

/** Milliseconds of waiting, and of CPU time on all threads. */
export interface Times {
  readonly ms: number;
  readonly cpuMs: number;
}

/** Starts hosts in fresh processes, each on a copy of what a killed host has left. */
function afterKill<Result>(
  names: readonly SystemName[],
  maps: number,
  measure: (worker: Worker, contents: object) => Promise<Result>,
  command?: "store",
): Promise<Map<SystemName, Result[]>> {
  return inTurns(names, 5, async (name, cluster) => {
    const { host, directory: left, ids, keys } = await cluster.host(name, { ...STORED, maps }, command);
    await host.kill();
    return async () => {
      const [worker, directory] = [await cluster.start(name), await cluster.directory()];
      await cp(left, directory, { recursive: true });
      const result = await measure(worker, { directory, ids, keys });
      await worker.kill();
      return result;
    };
  });
}

/** A start after a kill: its time, and the memory that it adds to a process with the modules loaded. */
export async function restart(names: readonly SystemName[]): Promise<Figure[]> {
  const results = await afterKill(names, STORED.maps, async (worker, contents) => {
    const before = await worker.ask<number>("memory");
    const { ms } = await worker.ask<Times>("restart", contents);
    const whole = await worker.ask<number>("memory");
    return { ms, added: (whole - before) / 1e6, whole: whole / 1e6 };
  });
  return compareFields(results, {
    ms: { name: `${STORED.maps} maps readable after a kill`, unit: "ms", ratio: 0.25 },
    added: { name: "memory that they add", unit: "MB", ratio: 0.5 },
    whole: { name: "memory of the whole process", unit: "MB", ratio: 0.5 },
  });
}

export async function readableAfterKill(names: readonly SystemName[], maps: number): Promise<Figure[]> {
  const results = await afterKill(names, maps, (worker, contents) => worker.ask<Times>("restart", contents));
  return compareTimes(results, `${maps} maps readable after a kill`, 0.7);
}

export async function listing(names: readonly SystemName[], maps: number): Promise<Figure[]> {
  const results = await afterKill(names, maps, (worker, contents) => worker.ask<Times>("list", contents), "store");
  return compareTimes(results, `${maps} maps listed after a kill`, 2.5);
}

function compareTimes(results: Map<SystemName, Times[]>, name: string, ratio: number): Figure[] {
  return compareFields(results, {
    ms: { name: `${name}: wait`, unit: "ms", ratio },
    cpuMs: { name: `${name}: CPU time`, unit: "ms", ratio },
  });
}

/** After a stop and one more start, at which LevelDB turns its log into tables. */
export async function disk(names: readonly SystemName[]): Promise<Figure[]> {
  const results = await inTurns(names, 1, async (name, cluster) => async () => {
    const { host, directory, ids, keys } = await cluster.host(name, STORED);
    await host.ask("close");
    await host.ask("restart", { directory, ids: ids.slice(0, 1), keys });
    await host.ask("close");
    await host.kill();
    const paths = await readdir(directory, { recursive: true });
    const files = await Promise.all(paths.map((path) => stat(join(directory, path))));
    return files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0) / STORED.maps;
  });
  return compare({ name: `disk for a map of ${STORED.keys} keys`, unit: "B", ratio: 1 }, results, median);
}
