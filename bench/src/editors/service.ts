// The server and the clients of one system in one measurement, each in a process of its own.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "../replication/worker.ts";
import type { SystemName } from "./system.ts";

/** What the server has used: CPU time of all threads, and the longest pause of its event loop. */
export interface Usage {
  readonly cpuMs: number;
  readonly pauseMs: number;
}

/** Disposal ends its processes and removes its directory. */
export class Service implements AsyncDisposable {
  readonly #name: SystemName;
  readonly #directory = mkdtempSync(join(tmpdir(), "coppice-bench-"));
  #server = new Worker(new URL("server-main.js", import.meta.url));
  #clients = new Worker(new URL("clients-main.js", import.meta.url));
  address = "";

  constructor(name: SystemName) {
    this.#name = name;
  }

  async start(hasAutomerge = false): Promise<void> {
    const directory = join(this.#directory, "data");
    mkdirSync(directory, { recursive: true });
    this.address = await this.#server.ask<string>("start", { name: this.#name, directory, hasAutomerge });
  }

  /** Ends the clients, stops the server cleanly, and starts both again. */
  async restart(): Promise<void> {
    await this.#clients.kill();
    await this.server("quiet");
    await this.server("close");
    await this.#server.kill();
    this.#server = new Worker(new URL("server-main.js", import.meta.url));
    this.#clients = new Worker(new URL("clients-main.js", import.meta.url));
    await this.start();
  }

  /** Returns the path of a file with these bytes, for the clients. */
  file(bytes: Uint8Array): string {
    const path = join(this.#directory, "input");
    writeFileSync(path, bytes);
    return path;
  }

  server<Answer>(command: string): Promise<Answer> {
    return this.#server.ask(command);
  }

  clients(command: string, parameters: object = {}): Promise<void> {
    return this.#clients.ask(command, { name: this.#name, address: this.address, ...parameters });
  }

  /** Finding the pause takes a timer, which adds to the CPU time. */
  async measure(act: () => Promise<unknown>, findsPause = false): Promise<Usage> {
    await this.#server.ask("begin", { findsPause });
    await act();
    return await this.server("end");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#clients.kill(), this.#server.kill()]);
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** Measures one system after the other, each with a service that is not started yet. */
export async function forEachService<Result>(
  names: readonly SystemName[],
  rounds: number,
  measure: (service: Service, name: SystemName) => Promise<Result>,
): Promise<Map<SystemName, Result[]>> {
  const results = new Map(names.map((name) => [name, [] as Result[]]));
  for (let round = 0; round < rounds; round++) {
    for (const name of names) {
      await using service = new Service(name);
      results.get(name)?.push(await measure(service, name));
    }
  }
  return results;
}
