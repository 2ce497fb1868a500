import { cpSync } from "node:fs";
import { join } from "node:path";
import type { Finding, Report } from "../../harness/report.ts";
import { EndedError } from "../../harness/subprocess.ts";
import { until } from "../../harness/waiting.ts";
import { LoopbackProxy } from "../../support/loopback-proxy.ts";
import { GROUPS, type Views } from "./groups.ts";
import { History, type Write } from "./history.ts";
import { Member } from "./member.ts";
import { type Duty, judgeGroup, ownWrites } from "./oracle.ts";
import type { PowerCuts } from "./power-cuts.ts";
import type { Order } from "./program.ts";
import type { SmallDisk } from "./small-disk.ts";
import { unusedPort } from "../../support/ports.ts";

export const SHAPES = ["mesh", "ring", "line"] as const;
export type Shape = (typeof SHAPES)[number];

const SNAPSHOT_INTERVALS_MS = [700, 3000, 60_000];
/** So short that a kill is likely to meet a snapshot. Nothing is restored from the twin, so it needs no history. */
const TWIN_SNAPSHOT_INTERVAL_MS = 10;
const FINDINGS_PER_GROUP_MAX = 3;

export interface ClusterEnvironment {
  readonly folder: string;
  /** Holds the directory of the unreliable member. */
  readonly disk: SmallDisk | undefined;
  readonly power: PowerCuts | undefined;
  readonly report: Report;
  readonly plant: string | undefined;
  readonly tailBytesMax: number | undefined;
  /** How long members may take to converge. */
  readonly patienceMs: number;
}

/** Members that are linked through proxies, and the history of what they were asked to do. */
export class Cluster {
  readonly members: Member[] = [];
  readonly links: LoopbackProxy[] = [];
  readonly history: History = new History();
  readonly report: Report;
  /** A further process, which began on a copy of a member's directory. */
  twin: Member | undefined;
  readonly #environment: ClusterEnvironment;
  /** Members announce this address, which refuses everyone, so that no connection avoids the proxies. */
  #deadEnd: LoopbackProxy | undefined;
  #clockAheadMs = 0;
  #highestClockMs = 0;

  constructor(environment: ClusterEnvironment) {
    this.#environment = environment;
    this.report = environment.report;
  }

  /** The only member that loses data or has a wrong clock. So what any other has stored must survive. */
  get unreliable(): Member {
    return this.members[0] as Member;
  }

  get reliable(): readonly Member[] {
    return this.members.slice(1);
  }

  get everyone(): readonly Member[] {
    return this.twin === undefined ? this.members : [...this.members, this.twin];
  }

  get disk(): SmallDisk {
    if (this.#environment.disk === undefined) throw new Error("no small disk is mounted");
    return this.#environment.disk;
  }

  /** Starts the members, and gives all of them the first state of every group. */
  async open(size: number, shape: Shape): Promise<void> {
    this.#deadEnd = await LoopbackProxy.open(0, () => undefined);
    const ports = new Set<number>();
    while (ports.size < size) ports.add(await unusedPort());
    for (const port of ports) this.members.push(new Member(`m${this.members.length}`, port));
    for (const [low, from] of this.members.entries()) {
      for (const [high, to] of this.members.entries()) {
        const closesRing = shape === "ring" && low === 0 && high === size - 1;
        if (high > low && (shape === "mesh" || high === low + 1 || closesRing)) await this.#link(from, to);
      }
    }
    for (const member of this.members) this.start(member);
    const { process } = this.reliable[0] as Member;
    await process.call("fill");
    for (const [group, { epoch, marks }] of Object.entries(await process.call("views"))) {
      this.history.of(group).origins.push({ epoch, marks: new Set(Object.keys(marks)), sinceMs: 0 });
    }
    await this.converge();
    for (const member of this.members) member.isReady = true;
  }

  async #link(from: Member, to: Member): Promise<void> {
    const link = await LoopbackProxy.open(0, () => (from.isAlone || to.isAlone ? undefined : to.port));
    from.peers.push(`/ip4/127.0.0.1/tcp/${link.port}`);
    for (const { links } of [this, from, to]) links.push(link);
  }

  /** Copies the directory of a stopped member, and links the copy to that member and its neighbours. */
  async addTwin(original: Member): Promise<Member> {
    let port = await unusedPort();
    // The port of a stopped member looks unused.
    while (this.members.some((member) => member.port === port)) port = await unusedPort();
    const twin = new Member(`${original.name}-twin`, port);
    cpSync(this.path(original.storage), this.path(twin.storage), { recursive: true });
    // A mesh must stay complete, or its members would stop collecting.
    const near = this.members.filter(({ links }) => links.some((link) => original.links.includes(link)));
    for (const member of near) await this.#link(twin, member);
    return (this.twin = twin);
  }

  /** Starts a process, without waiting for it or checking it. */
  start(member: Member): void {
    const index = this.members.indexOf(member);
    const options = {
      data: this.path(member.storage),
      announce: `/ip4/127.0.0.1/tcp/${this.#deadEnd?.port}`,
      snapshotIntervalMs:
        member === this.twin
          ? TWIN_SNAPSHOT_INTERVAL_MS
          : (SNAPSHOT_INTERVALS_MS[index % SNAPSHOT_INTERVALS_MS.length] as number),
      tailBytesMax: this.#environment.tailBytesMax,
      clockAheadMs: member === this.unreliable ? this.#clockAheadMs : 0,
      plant: this.#environment.plant,
    };
    member.start(options, this.report, this.#environment.power?.variables(options.data));
  }

  /** Kills a running member, and discards what it has not synced. */
  async cutPower(member: Member): Promise<void> {
    await member.kill();
    this.#environment.power?.cut(this.path(member.storage));
  }

  path(name: string): string {
    const { disk, folder } = this.#environment;
    return join(disk !== undefined && name === this.unreliable.name ? disk.path : folder, name);
  }

  /** Starts a stopped member, and checks what it has before it meets a peer. `inspect` sees that first. */
  async restart(member: Member, inspect?: (views: Views) => void): Promise<void> {
    await member.alone(async () => {
      this.start(member);
      const views = await member.process.call("views");
      inspect?.(views);
      this.judge(`${member.storage} alone`, views, ownWrites(member.storage, Infinity));
      this.report.count("checks", "members alone");
    });
    member.isReady = true;
  }

  /** Sets the clock of the unreliable member, during its turn. */
  async setClock(aheadMs: number): Promise<void> {
    this.#clockAheadMs = Math.max(this.#clockAheadMs, aheadMs);
    await this.unreliable.process.call("setClock", aheadMs);
    this.#readClocks();
    this.#clockAheadMs = aheadMs;
  }

  #readClocks(): number {
    return (this.#highestClockMs = Math.max(this.#highestClockMs, Date.now() + this.#clockAheadMs));
  }

  /** Asks a member for a write, and records what came of it. */
  async write(member: Member, order: Order): Promise<Write> {
    const write = this.history.begin(order, member.storage);
    try {
      const { epoch, removed, failure } = await member.process.call("write", order);
      Object.assign(write, { epoch, removed, isAcknowledged: failure === undefined && order.ack !== "memory" });
      this.report.count("writes", failure ?? "answered");
    } catch (error) {
      if (!(error instanceof EndedError)) throw error;
      this.report.count("writes", "interrupted");
    }
    return Object.assign(write, { endedMs: Date.now(), stampedByMs: this.#readClocks() });
  }

  /** It is a violation if a member does not acknowledge writes again by itself. */
  async expectToResume(member: Member, write: () => Promise<Write>): Promise<void> {
    const hasResumed = await until(async () => (await write()).isAcknowledged, this.#environment.patienceMs, 250);
    if (!hasResumed) this.report.violation("STUCK", `${member.storage} does not resume writing`);
  }

  judge(reader: string, views: Views, duty: Duty): void {
    for (const [group, view] of Object.entries(views)) {
      this.reportFindings(`${reader}, ${group}`, judgeGroup(this.history.of(group), view, duty));
    }
  }

  reportFindings(where: string, findings: readonly Finding[]): void {
    const total = findings.length > FINDINGS_PER_GROUP_MAX ? ` (one of ${findings.length})` : "";
    for (const [kind, details] of findings.slice(0, FINDINGS_PER_GROUP_MAX)) {
      this.report.violation(kind, `${where}: ${details}${total}`);
    }
  }

  /** Waits until all members show the same, and returns what each shows. It is a violation if they never do. */
  async converge(): Promise<readonly Views[]> {
    let all: Views[] = [];
    const differing = (): string[] =>
      GROUPS.filter((group) => new Set(all.map((views) => views[group]?.fingerprint)).size > 1);
    const areEqual = async (): Promise<boolean> => {
      all = await Promise.all(this.everyone.map(({ process }) => process.call("views")));
      return differing().length === 0;
    };
    await until(areEqual, this.#environment.patienceMs, 1000);
    for (const group of differing()) {
      const states = all.map((views) => `epoch ${views[group]?.epoch} ${views[group]?.fingerprint.slice(0, 24)}`);
      this.report.violation("DIVERGED", `${group}: ${states.join(", ")}`);
    }
    return all;
  }

  async close(): Promise<void> {
    await Promise.all(this.everyone.map((member) => member.kill()));
    await Promise.all([...this.links, this.#deadEnd].map(async (proxy) => await proxy?.close()));
  }
}
