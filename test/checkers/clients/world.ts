import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { type MemoryNetwork, createMemoryNetwork } from "coppice";
import type { Report } from "../../harness/report.ts";
import { Random } from "../../simulation/random.ts";
import { Client } from "./client.ts";
import { crashImage } from "./crash-image.ts";
import { Device } from "./device.ts";
import type { NodeEnvironment } from "./environment.ts";
import { BOARDS, CHECKS, openBoard } from "./groups.ts";
import { History, type Write } from "./history.ts";
import { Server, type ServerEnvironment } from "./server.ts";

export interface WorldEnvironment {
  readonly seed: number;
  readonly folder: string;
  readonly report: Report;
  readonly servers: number;
  readonly tabs: number;
  readonly hasChecks: boolean;
  /** Whether groups leave the memory soon. */
  readonly unloadsGroups: boolean;
  readonly credentialsExpire: boolean;
}

/** Servers and clients in this process, on networks in memory, each with a directory. */
export class World {
  readonly history: History = new History();
  readonly report: Report;
  readonly network: MemoryNetwork;
  readonly backbone: MemoryNetwork;
  readonly servers: readonly Server[];
  readonly clients: Client[] = [];
  /** By "user group", where it is not "write". */
  readonly levels: Map<string, "none" | "read"> = new Map();
  readonly #environment: WorldEnvironment;
  readonly #shared: NodeEnvironment;

  constructor(environment: WorldEnvironment) {
    const { seed, report, unloadsGroups } = environment;
    this.#environment = environment;
    this.report = report;
    this.network = createMemoryNetwork({ seed, halfOpenMs: 1500, redialMs: [30, 300], faults: { delayMs: [2, 25] } });
    this.backbone = createMemoryNetwork({ seed, redialMs: [30, 300], faults: { delayMs: [1, 10] } });
    const servers = Array.from({ length: environment.servers }, (_, index) => `s${index}`);
    // With this interval, a client waits 9 seconds instead of five minutes for writes that its server lacks.
    const timers = {
      syncIntervalMs: 150,
      heartbeatMs: 150,
      ...(unloadsGroups && { idleGraceMs: 60, snapshotIntervalMs: 700 }),
    };
    this.#shared = { network: this.network, history: this.history, report, timers, servers };
    const random = new Random(seed, "open groups");
    const keepsOpen = (): boolean => !unloadsGroups || random.chance(0.5);
    const own = { ...this.#shared, backbone: this.backbone, access: this.#access(), keepsOpen };
    this.servers = servers.map((name) => new Server(name, this.#directory(name), own));
  }

  #directory(name: string): string {
    return mkdtempSync(join(this.#environment.folder, `${name}-`));
  }

  #access(): ServerEnvironment["access"] {
    return {
      identify(credential) {
        const [id = "", expiry] = credential.split("@");
        if (Number(expiry) <= Date.now()) return undefined;
        // Rules settle some groups at once; for the others, the server asks `decide`.
        const rules = { read: [["cards", "a"]], write: [["cards", "a"], ["count"]] };
        return { id, rules, ...(expiry !== undefined && { expiresAt: Number(expiry) }) };
      },
      decide: (user, ids) => ids.map((id) => this.levels.get(`${user.id} ${[id].flat().join("/")}`) ?? "write"),
      ...(this.#environment.hasChecks && { checks: CHECKS }),
    };
  }

  async start(clients: number): Promise<void> {
    for (const server of this.servers) await server.start();
    const node = this.servers[0]?.node;
    if (node === undefined) throw new RangeError("a round needs a server");
    for (const board of BOARDS) {
      const table = await openBoard(node, board);
      await table.putAll(["row0", "row1"].map((id) => ({ board, id, title: "first" })));
      table.close();
    }
    for (let index = 0; index < clients; index++) {
      await this.addClient(index % this.#environment.tabs === 0 ? undefined : this.clients.at(-1)?.device);
    }
  }

  /** Starts a client on a new device, or as a further tab. */
  async addClient(device: Device = this.#newDevice()): Promise<void> {
    const hasTabs = this.#environment.tabs > 1;
    const onConfirmed = (writes: readonly Write[]): void => this.#recordClaims(writes);
    const client = new Client(`c${this.clients.length}`, device, { ...this.#shared, hasTabs, onConfirmed });
    this.clients.push(client);
    await client.start();
  }

  #newDevice(): Device {
    const name = `d${this.history.next("device")}`;
    const device = new Device(name, this.#directory(name), this.#shared);
    if (this.#environment.credentialsExpire) device.credentialMs = 2500;
    return device;
  }

  /** What the servers have now is judged at the end, when all states that were set aside are known. */
  #recordClaims(writes: readonly Write[]): void {
    for (const { group, changes, author } of writes) {
      const replicas = this.servers.flatMap(({ held }) => held.get(group) ?? []);
      if (replicas.length < this.servers.length) continue;
      for (const [place] of changes) {
        const cell = this.history.cellAt(place, author);
        const onServers = replicas.map((replica) => cell.read(replica.value()));
        this.history.claims.push({ cell, versions: cell.versions.length, onServers });
      }
    }
  }

  /** Ends all tabs of a device at one instant, and returns them. It continues from an image of its directory. */
  async killDevice(device: Device, isSilent: boolean): Promise<Client[]> {
    const tabs = this.clients.filter((client) => client.device === device && client.session !== undefined);
    for (const tab of tabs) tab.abandonWrites();
    this.network.crash(device.name, { silent: isSilent });
    device.directory = crashImage(device.directory);
    // A dead tab must not take over from the leader while they close.
    device.links("partition");
    await Promise.allSettled(tabs.map((tab) => tab.close()));
    device.links("heal");
    return tabs;
  }

  async close(): Promise<void> {
    for (const node of [...this.clients, ...this.servers]) await node.close();
  }
}
