import type { Random } from "../../simulation/random.ts";
import type { Client } from "./client.ts";
import { crashImage } from "./crash-image.ts";
import type { Device } from "./device.ts";
import type { Workload } from "./workload.ts";
import type { World } from "./world.ts";

/** `check` is no event: servers have checks, and some writes are invalid. */
export const FAULTS = [
  "links",
  "client-restart",
  "client-kill",
  "server-restart",
  "server-kill",
  "idle",
  "tokens",
  "check",
  "revoke",
  "restore",
  "clock",
] as const;
export type Fault = (typeof FAULTS)[number];

const MINUTE_MS = 60_000;
const CLOCK_OFFSETS_MS = [0, 10, -10, 120, -120, 400 * 24 * 60].map((minutes) => minutes * MINUTE_MS);

/** Starts faults, and ends each some steps of the round later. */
export class Faults {
  readonly #world: World;
  readonly #workload: Workload;
  readonly #random: Random;
  readonly #pending: { readonly step: number; readonly run: () => unknown }[] = [];
  #step = 0;
  #hasBackup = false;

  constructor(world: World, workload: Workload, random: Random) {
    this.#workload = workload;
    this.#world = world;
    this.#random = random;
  }

  /** Does what is due by a step. With Infinity, all faults end. */
  async advance(step: number): Promise<void> {
    this.#step = step;
    for (let index; (index = this.#pending.findIndex((due) => due.step <= step)) >= 0;) {
      await this.#pending.splice(index, 1)[0]?.run();
    }
  }

  #after(least: number, most: number, run: () => unknown): void {
    this.#pending.push({ step: this.#step + least + this.#random.int(most - least), run });
  }

  async inject(fault: Exclude<Fault, "check">): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const [client, server, isSilent] = [random.pick(world.clients), random.pick(world.servers), random.chance(0.3)];
    const { device } = client;
    world.report.count("faults", fault);
    world.report.note(`fault: ${fault} (${fault.startsWith("server") ? server.name : client.name})`);
    switch (fault) {
      case "links":
        return this.#breakLinks(client);
      case "client-restart":
        await client.close();
        return this.#after(0, 10, () => client.start());
      case "client-kill":
        if (client.session === undefined) return;
        for (const tab of await world.killDevice(device, isSilent)) this.#after(0, 10, () => tab.start());
        return;
      case "server-restart":
      case "server-kill":
        await (fault === "server-kill" ? server.kill(isSilent) : server.close());
        return this.#after(0, 25, () => server.start());
      case "idle":
        return this.#closeGroups(client);
      case "tokens":
        device.canSignIn = false;
        return this.#after(40, 100, () => {
          device.canSignIn = true;
          return client.session?.node.renewCredential();
        });
      case "revoke":
        return this.#revoke(client);
      case "restore":
        return this.#restoreServers();
      case "clock":
        device.clockOffsetMs = random.pick(CLOCK_OFFSETS_MS);
        return world.report.note(`the clock of ${device.name} is off by ${device.clockOffsetMs} ms`);
    }
  }

  #breakLinks({ device }: Client): void {
    const { servers, backbone, report } = this.#world;
    const change = this.#random.pick([
      "reset",
      "partition",
      "deafen",
      ...(servers.length > 1 ? ["split" as const] : []),
    ] as const);
    report.note(`links: ${change}`);
    if (change === "split") {
      backbone.partition("s0", "s1");
      return this.#after(5, 35, () => backbone.heal());
    }
    device.links(change);
    if (change !== "reset") this.#reconnectAfter(5, 65, device);
  }

  #keepAway({ device }: Client): void {
    this.#world.report.note(`${device.name} stays away`);
    device.links("partition");
    this.#reconnectAfter(60, 100, device);
  }

  #reconnectAfter(least: number, most: number, device: Device): void {
    this.#after(least, most, () => {
      this.#world.report.note(`${device.name} is online`);
      device.links("heal");
      device.links("reset");
    });
  }

  #closeGroups({ session }: Client): void {
    for (const [group, handle] of session?.handles ?? []) {
      if (this.#random.chance(0.4)) continue;
      handle.close();
      session?.handles.delete(group);
    }
  }

  #revoke({ device: { name: user } }: Client): void {
    const { levels, servers, history, report } = this.#world;
    const group = this.#random.pick(["cards/b", "log/0", "doc/0"]);
    const key = `${user} ${group}`;
    if (levels.has(key)) return;
    const announce = (): void => {
      report.note(`the level of ${key} is ${levels.get(key) ?? "write"}`);
      for (const { node } of servers) node?.recheckAccess({ user });
    };
    history.revocations.push({ device: user, group, from: history.tick() });
    levels.set(key, this.#random.pick(["none", "read"] as const));
    announce();
    this.#after(5, 45, () => {
      levels.delete(key);
      announce();
    });
  }

  /**
   * Once in a round, all servers go back to earlier copies of their directories. Before that, the clients type in turn, and one of
   * them may then stay away. So the others hold confirmed edits that follow a lost one.
   */
  #restoreServers(): void {
    if (this.#hasBackup) return;
    this.#hasBackup = true;
    const { servers, clients, history, report } = this.#world;
    const from = history.tick();
    const backups = servers.map((server) => ({ server, directory: crashImage(server.directory) }));
    for (const client of [...clients, ...clients]) this.#after(0, 12, () => this.#workload.write(client, "doc/0"));
    this.#after(25, 55, async () => {
      report.note("the servers are restored");
      if (this.#random.chance(0.8)) this.#keepAway(this.#random.pick(clients));
      history.restores.push({ from, to: history.tick() });
      await Promise.all(servers.map((server) => server.kill(false)));
      for (const { server, directory } of backups) server.directory = directory;
      this.#after(0, 15, () => Promise.all(servers.map((server) => server.start())));
    });
  }
}
