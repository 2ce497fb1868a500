import { cpSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Report } from "../harness/report.ts";
import { until } from "../harness/waiting.ts";
import type { Random } from "../simulation/random.ts";
import { type NodeStates, type Verdict, check } from "./checker.ts";
import { mountSmallDisk, unmount } from "./faults.ts";
import { readLedgers } from "./ledger.ts";
import { Member } from "./member.ts";
import { LoopbackProxy } from "../support/loopback-proxy.ts";
import { unusedPort } from "../support/reverse-proxy.ts";

const CONVERGENCE_MS_MAX = 120_000;
const WRITES_MS_MAX = 60_000;
const DURABILITIES = ["log", "sync", "log"] as const;

/** Nodes in processes of their own, linked through proxies, each with a directory and a ledger. */
export class Cluster {
  readonly folder: string;
  readonly members: Member[] = [];
  readonly proxies: LoopbackProxy[] = [];
  /** Where the last member's directory is, when it can be filled up. */
  readonly smallDisk: string | undefined;
  /** A copy of a member, until the end of the chapter. */
  twin: Member | undefined;
  chapter = 1;
  readonly #report: Report;
  readonly #ledgers: string;
  readonly #random: Random;
  #twins = 0;

  private constructor(folder: string, random: Random, report: Report) {
    this.#report = report;
    this.folder = folder;
    this.#random = random;
    this.#ledgers = join(folder, "ledgers");
    mkdirSync(this.#ledgers, { recursive: true });
    const small = join(folder, "small");
    mkdirSync(small);
    this.smallDisk = mountSmallDisk(small);
  }

  static async create(folder: string, nodes: number, random: Random, report: Report): Promise<Cluster> {
    const cluster = new Cluster(folder, random, report);
    const unused = new Set<number>();
    while (unused.size < nodes) unused.add(await unusedPort());
    const ports = [...unused];
    for (const [index, port] of ports.entries()) {
      const peers: string[] = [];
      for (const target of ports.slice(0, index)) peers.push(await cluster.#through(target));
      const place = index === nodes - 1 ? (cluster.smallDisk ?? folder) : folder;
      const durability = DURABILITIES[index % DURABILITIES.length] ?? "log";
      cluster.members.push(cluster.#member(`n${index}`, join(place, `n${index}`), { port, peers, durability }));
    }
    return cluster;
  }

  /** An address that leads to a port through a proxy of its own. */
  async #through(target: number): Promise<string> {
    const proxy = await LoopbackProxy.open(0, target);
    this.proxies.push(proxy);
    return `/ip4/127.0.0.1/tcp/${proxy.port}`;
  }

  #member(
    name: string,
    data: string,
    { port, peers, durability }: { port: number; peers: readonly string[]; durability: "log" | "sync" },
  ): Member {
    const listen = `/ip4/127.0.0.1/tcp/${port}`;
    const snapshotIntervalMs = this.#random.pick([10, 200, 5000]);
    const seed = this.#random.int(2 ** 31);
    return new Member(name, { data, seed, durability, snapshotIntervalMs, listen, announce: listen, peers });
  }

  start(member: Member): void {
    if (!member.isRunning) member.start(this.chapter, this.#ledgers, this.#report);
  }

  async kill(member: Member): Promise<void> {
    if (!member.isRunning) return;
    this.#report.count("processes", "killed");
    await member.end("kill");
  }

  /** A copy of a killed member's directory, to be run beside it. */
  async addTwin(member: Member): Promise<Member> {
    const data = join(this.folder, `twin-${++this.#twins}`);
    cpSync(member.settings.data, data, { recursive: true });
    const port = await unusedPort();
    const { peers, durability } = member.settings;
    const others = [
      ...peers,
      ...this.members.filter((other) => other !== member).map(({ settings }) => settings.listen),
    ];
    const mode = durability === "sync" ? "sync" : "log";
    this.twin = this.#member(`${member.name}t${this.#twins}`, data, { port, peers: others, durability: mode });
    this.members.push(this.twin);
    return this.twin;
  }

  /** Everybody runs and writes. */
  async revive(): Promise<void> {
    for (const member of this.members) this.start(member);
    for (const { process } of this.members)
      await until(async () => (await process.call("writes")) > 0, WRITES_MS_MAX, 10);
  }

  /** Heals, lets everybody say the same, and holds that against the ledgers. */
  async conclude(): Promise<Verdict> {
    for (const proxy of this.proxies) proxy.heal();
    await this.revive();
    await Promise.all(this.members.map(({ process }) => process.call("setClock", 0)));
    await Promise.all(this.members.map(({ process }) => process.call("quiet")));
    const states = await this.#converged();
    return check(readLedgers(this.#ledgers, this.chapter), states);
  }

  async #converged(): Promise<ReadonlyMap<string, NodeStates>> {
    const states = new Map<string, NodeStates>();
    await until(async () => {
      for (const { name, process } of this.members)
        states.set(name, new Map(await process.call("states", this.chapter)));
      const digests = [...states.values()].map((groups) => [...groups.values()].map(({ digest }) => digest).join(" "));
      return new Set(digests).size === 1;
    }, CONVERGENCE_MS_MAX);
    return states;
  }

  /** New groups, and no more copies: the old groups stay where they are. */
  async nextChapter(): Promise<void> {
    this.chapter++;
    if (this.twin !== undefined) {
      await this.twin.end("kill");
      rmSync(this.twin.settings.data, { recursive: true });
      this.members.splice(this.members.indexOf(this.twin), 1);
      this.twin = undefined;
    }
    await Promise.all(this.members.map(({ process }) => process.call("beginChapter", this.chapter)));
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end("kill")));
    await Promise.all(this.proxies.map((proxy) => proxy.close()));
    if (this.smallDisk !== undefined) unmount(this.smallDisk);
  }
}
