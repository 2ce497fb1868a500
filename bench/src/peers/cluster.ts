// The processes and directories of a measurement.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "../replication/worker.ts";
import type { SystemName } from "./system.ts";

/** A host's process, and the maps that it has stored. */
export interface Hosted {
  readonly host: Worker;
  readonly address: string;
  readonly directory: string;
  readonly ids: readonly string[];
  /** How many keys each map has. */
  readonly keys: number;
}

/** Everything that it starts or makes ends with it. */
export class Cluster implements AsyncDisposable {
  readonly #workers: Worker[] = [];
  readonly #directories: string[] = [];

  /** A fresh process with the system's modules loaded. */
  async start(name: SystemName): Promise<Worker> {
    const worker = new Worker(new URL("worker-main.js", import.meta.url));
    this.#workers.push(worker);
    await worker.ask("load", { name });
    return worker;
  }

  async directory(): Promise<string> {
    const directory = await mkdtemp(join(tmpdir(), "coppice-bench-"));
    this.#directories.push(directory);
    return directory;
  }

  async host(
    name: SystemName,
    { maps, keys }: { maps: number; keys: number },
    command: "fill" | "store" = "fill",
  ): Promise<Hosted> {
    const [host, directory] = [await this.start(name), await this.directory()];
    const address = await host.ask<string>("host", { directory });
    return { host, address, directory, keys, ids: await host.ask<string[]>(command, { maps, keys }) };
  }

  /** A client with all maps of a host, and the milliseconds from its dial until it could read them. */
  async join(name: SystemName, { address, ids, keys }: Hosted, warmUps = 0): Promise<{ client: Worker; ms: number }> {
    const client = await this.start(name);
    for (let left = warmUps; left > 0; left--) {
      await client.ask("join", { address, ids, keys });
      await client.ask("disconnect");
    }
    return { client, ms: await client.ask<number>("join", { address, ids, keys }) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.kill()));
    for (const directory of this.#directories) await rm(directory, { recursive: true, force: true });
  }
}

/** Prepares each system, then has them take turns; returns the result of every round, by system. */
export async function inTurns<Result>(
  names: readonly SystemName[],
  rounds: number,
  prepare: (name: SystemName, cluster: Cluster) => Promise<(round: number) => Promise<Result>>,
): Promise<Map<SystemName, Result[]>> {
  await using cluster = new Cluster();
  const subjects = [];
  for (const name of names) subjects.push({ name, measure: await prepare(name, cluster), results: [] as Result[] });
  for (let round = 0; round < rounds; round++) {
    for (const { measure, results } of subjects) results.push(await measure(round));
  }
  return new Map(subjects.map(({ name, results }) => [name, results]));
}
