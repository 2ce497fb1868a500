// Whole contents: for a process that joins late, and for one that starts again.
import { cp, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { type Figure, median } from "../replication/figure.ts";
import { inTurns } from "./cluster.ts";
import { compare } from "./compare.ts";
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

/** A start on what a killed host has left: its time, and the memory that it adds to a process with the modules loaded. */
export async function restart(names: readonly SystemName[]): Promise<Figure[]> {
  const results = await inTurns(names, 5, async (name, cluster) => {
    const { host, directory: left, ids, keys } = await cluster.host(name, STORED);
    await host.kill();
    return async () => {
      const [worker, directory] = [await cluster.start(name), await cluster.directory()];
      await cp(left, directory, { recursive: true });
      const before = await worker.ask<number>("memory");
      const ms = await worker.ask<number>("restart", { directory, ids, keys });
      const whole = await worker.ask<number>("memory");
      await worker.kill();
      return { ms, added: (whole - before) / 1e6, whole: whole / 1e6 };
    };
  });
  const rows = [
    { name: `${STORED.maps} maps readable after a kill`, unit: "ms", ratio: 0.25, field: "ms" },
    { name: "memory that they add", unit: "MB", ratio: 0.5, field: "added" },
    { name: "memory of the whole process", unit: "MB", ratio: 0.5, field: "whole" },
  ] as const;
  return rows.flatMap((row) => compare(row, results, (rounds) => median(rounds.map((round) => round[row.field]))));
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
