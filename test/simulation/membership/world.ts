// A membership world: whole nodes join, drain, leave and are removed, under faults and then in calm.
import {
  type MemoryNetwork,
  type Node,
  type NodeOptions,
  ReplicationError,
  createMemoryNetwork,
} from "@coppice/replication";
import { type GroupId, StorageError } from "@coppice/storage";
import { inVirtualTime, sleep } from "../fleet/virtual-time.ts";
import type { Outcome } from "../fleet/world.ts";
import { Random } from "../random.ts";
import { type Action, ACTIONS, GROUPS, write } from "./actions.ts";
import { MembershipOracles } from "./oracles.ts";
import { Site, type SiteEnvironment, addAll } from "./site.ts";

/** The oracle that the world violates if it stays so, and why. */
export type Unrest = readonly [oracle: string, message: string];

/** Replaces the timers of the process while it runs; see `inVirtualTime`. */
export function runMembershipWorld(seed: number, trace?: (line: string) => void): Promise<Outcome> {
  return inVirtualTime(seed, 600_000, () => new MembershipWorld(seed, trace).live());
}

export class MembershipWorld implements SiteEnvironment {
  readonly random: Random;
  readonly network: MemoryNetwork;
  readonly oracles: MembershipOracles = new MembershipOracles();
  readonly sites: Site[] = [];
  readonly banned: Set<string> = new Set();
  removals = 0;
  protected readonly steps: number = 12;
  protected readonly sitesMax: number = 4;
  protected readonly calmMs: number = 30_000;
  protected readonly groups: readonly GroupId[] = GROUPS;
  protected readonly actions: readonly Action[] = ACTIONS;
  readonly #counts = new Map<string, number>();
  readonly #trace: ((line: string) => void) | undefined;

  constructor(seed: number, trace: ((line: string) => void) | undefined) {
    const random = (this.random = new Random(seed, "membership"));
    this.#trace = trace;
    const faults = { delayMs: [1, random.pick([3, 30, 80])], bytesPerSecond: random.pick([8000, Infinity]) } as const;
    this.network = createMemoryNetwork({ seed, redialMs: [100, 800], halfOpenMs: 1000, faults });
  }

  lost(site: Site, what: string): void {
    this.oracles.violate("durability", `${site.name} has lost ${what}`);
  }

  optionsOf(_site: Site): NodeOptions {
    return {};
  }

  count(what: string, details: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
    this.#trace?.(`${performance.now().toFixed(0)} ${what}: ${details}`);
  }

  /** The product's own errors are what faults lead to. */
  run(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      const isExpected = [ReplicationError, StorageError, DOMException].some((kind) => error instanceof kind);
      if (!isExpected) this.oracles.violate("errors", String((error as Error).stack));
    });
  }

  staying(): Site[] {
    return this.sites.filter(({ name, hasLeft }) => !hasLeft && !this.banned.has(name));
  }

  linked(site: Site, peer: string): void {
    this.count("link", `${site.name} to ${peer}`);
    const other = this.#site(peer);
    this.oracles.linked(site, other);
    site.hasMetCluster ||= other.isOfCluster;
    for (const name of other.banned) this.tellBan(site, name);
  }

  #site(name: string): Site {
    return this.sites.find((site) => site.name === name) as Site;
  }

  tellBan(site: Site, name: string): void {
    if (site.node === undefined || site.name === name || site.banned.has(name)) return;
    site.banned.add(name);
    site.rollChanged();
    for (const { id } of site.node.peers())
      if (
        this.#site(id)
          .node?.peers()
          .some((peer) => peer.id === site.name) === true
      )
        this.tellBan(this.#site(id), name);
  }

  setBanned(site: Site, isBanned: boolean): void {
    this.banned[isBanned ? "add" : "delete"](site.name);
    this.removals++;
    // It may have been the only heir.
    this.oracles.bequeathed.clear();
    for (const other of this.sites.filter((each) => each !== site)) {
      this.network.reset(site.name, other.name);
      if (isBanned) this.network.partition(site.name, other.name);
      else if (!this.banned.has(other.name)) this.network.heal(site.name, other.name);
      other.banned.delete(site.name);
    }
  }

  #add(isEphemeral: boolean): Site {
    const site = new Site(`n${this.sites.length}`, isEphemeral, this);
    for (const name of this.banned) this.network.partition(site.name, name);
    this.sites.push(site);
    return site;
  }

  /** The source may itself be copying, or have met nobody. */
  async join(source: Site): Promise<void> {
    if (this.sites.length >= this.sitesMax) return;
    const site = this.#add(this.random.chance(0.15));
    site.addPeers(source);
    await this.start(site);
  }

  /** Two empty members name each other and a source that they cannot reach for a while. */
  async replace(source: Site): Promise<void> {
    if (this.sites.length + 2 > this.sitesMax) return;
    const [first, second] = [this.#add(false), this.#add(false)];
    first.addPeers(source, second);
    second.addPeers(first, ...(this.random.chance(0.5) ? [source] : []));
    this.count("replacements", `${first.name} and ${second.name}`);
    for (const { name } of [first, second]) this.network.partition(name, source.name);
    await Promise.all([this.start(first), this.start(second)]);
    await sleep(this.random.between(200, 3000));
    for (const { name } of [first, second])
      if (!this.banned.has(name) && !this.banned.has(source.name)) this.network.heal(name, source.name);
  }

  async start(site: Site): Promise<Node> {
    const node = await site.start();
    this.count("start", `${site.name}, ${node.phase}`);
    this.run(this.follow(site, node));
    return node;
  }

  protected async follow(site: Site, node: Node): Promise<void> {
    // The stored phase must not be ahead of the stored groups.
    if (node.phase === "member") this.oracles.copied(site);
    let linked: string[] = [];
    const stop = node.onPeer((_event, peer) => (linked = linked.filter((other) => other !== peer)));
    await node.caughtUp({ timeoutMs: 2 * this.calmMs, onProgress: () => (linked = node.peers().map(({ id }) => id)) });
    stop();
    if (site.node !== node) return;
    this.count("caught up", site.name);
    this.oracles.copied(site);
    this.oracles.caughtUp(site, linked);
  }

  /** One founder with data, or several members that start a cluster together. */
  async #found(): Promise<void> {
    const founders = Array.from({ length: this.random.pick([1, 1, 1, 2, 3]) }, () => this.#add(false));
    for (const [index, site] of founders.entries()) {
      site.isFounder = true;
      if (founders.length > 1) site.addPeers(founders[(index + 1) % founders.length] as Site);
      const node = await this.start(site);
      const own = founders.length > 1 ? GROUPS.slice(0, this.random.int(3)) : GROUPS;
      await Promise.all(own.map((id) => write(this, site, node, id)));
      if (founders.length > 1) continue;
      await node.sync();
      addAll(this.oracles.foundation, site.acknowledged);
      await (this.random.chance(0.3) ? this.run(this.replace(site)) : this.join(site));
    }
  }

  /** Runs between the founding and the faults. */
  protected async grow(): Promise<void> {}

  async live(): Promise<Outcome> {
    const { random } = this;
    await this.#found();
    await this.grow();
    const actions = this.actions.flatMap((action) => Array.from({ length: action[0] }, () => action));
    const pauseMs = random.pick([60, 200, 400]);
    for (let step = 0; step < this.steps; step++) {
      await sleep(random.between(1, pauseMs));
      const [[, name, run], site] = [random.pick(actions), random.pick(this.sites)];
      if (site.node === undefined) continue;
      this.count(name, `${site.name}, ${site.node.phase}`);
      this.run(run(this, site, site.node));
    }
    await this.#calm();
    return { violation: this.oracles.violation, counts: this.#counts };
  }

  /** The operator links the members whose neighbours have gone, and takes those out of the settings. */
  async #calm(): Promise<void> {
    for (const end = performance.now() + this.calmMs; this.oracles.violation === undefined; await sleep(200)) {
      const hub = this.#hub();
      for (const site of this.staying()) if (hub !== undefined && !site.dials.has(hub.name)) void site.dial(hub.name);
      for (const site of this.staying()) if (site.isOfCluster) this.unname(site);
      const unrest = await this.unrest();
      if (unrest === undefined) return;
      if (performance.now() >= end) this.oracles.violate(...unrest);
    }
  }

  protected unname(site: Site): void {
    for (const name of site.named) if (!this.staying().includes(this.#site(name))) site.named.delete(name);
  }

  #hub(): Site | undefined {
    return this.staying().find(({ isOfCluster }) => isOfCluster);
  }

  /** All that stay must become members, with equal contents. */
  protected async unrest(): Promise<Unrest | undefined> {
    const staying = this.staying();
    const waiting = staying.find(
      ({ node }) => node?.phase !== "member" && (staying.length > 1 || node?.phase !== "new"),
    );
    if (waiting !== undefined) return ["joined", `${waiting.name} is ${waiting.node?.phase ?? "down"}`];
    const lost = this.#hub()?.lacks(this.oracles.bequeathed);
    if (lost !== undefined) return ["handover", `the members that stay lack ${lost}`];
    const contents = staying.map(({ node }) => this.groups.map((id) => node?.group(id)?.events ?? 0).join());
    return new Set(contents).size <= 1 ? undefined : ["converged", contents.join(" and ")];
  }
}
