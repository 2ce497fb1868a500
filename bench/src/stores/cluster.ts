// The server processes of one store.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { cpuMsOf, residentBytesOf, stop } from "../servers.ts";
import type { Client, Place, System } from "./systems.ts";

const WAIT_MS = 120_000;

export class Cluster {
  readonly system: System;
  readonly places: readonly Place[];
  readonly #servers = new Map<Place, ChildProcess>();

  private constructor(system: System, places: readonly Place[]) {
    this.system = system;
    this.places = places;
    // A run starts more clusters than the default limit of listeners.
    process.setMaxListeners(process.getMaxListeners() + 1);
    process.once("exit", () => this.#servers.forEach((server) => server.kill("SIGKILL")));
  }

  static async start(system: System, directory: string, count: number): Promise<Cluster> {
    const ports = await freePorts(2 * count);
    const places = ports.slice(count).map((port, index): Place => {
      const name = `n${index}`;
      return { name, data: join(directory, `${system.name}-${count}-${name}`), port, peerPort: ports[index] as number };
    });
    const cluster = new Cluster(system, places);
    for (const place of places) await cluster.launch(place);
    return cluster;
  }

  /** Resolves once the server accepts connections. */
  async launch(place: Place): Promise<void> {
    const [file, ...args] = await retry(async () => this.system.server(place, this.places));
    this.#servers.set(place, spawn(file, args, { stdio: "ignore", env: {} }));
    await retry(async () => {
      const socket = connect(place.port, "127.0.0.1");
      await once(socket, "connect");
      socket.destroy();
    });
  }

  async kill(places: readonly Place[] = this.places): Promise<void> {
    await Promise.all(places.map((place) => stop(this.#servers.get(place) as ChildProcess, "SIGKILL")));
  }

  /** A client of the leader, where there is one: that is the best case of the other systems. */
  async leader(): Promise<{ readonly place: Place; readonly client: Client }> {
    return await retry(async () => {
      for (const place of this.places) {
        const client = await this.system.connect(place, true);
        if ((await client.isLeader?.()) !== false) return { place, client };
        await client.close?.();
      }
      throw new Error(`${this.system.name} has no leader`);
    });
  }

  cpuMs(): number {
    return [...this.#servers.values()].reduce((sum, { pid = 0 }) => sum + cpuMsOf(pid), 0);
  }

  residentBytes(place: Place): number {
    return residentBytesOf(this.#servers.get(place)?.pid ?? 0);
  }
}

export async function retry<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (const endAt = performance.now() + WAIT_MS; ; await sleep(10)) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > endAt) throw error;
    }
  }
}

export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}
