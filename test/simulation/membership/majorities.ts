// A membership world without a roster, in which all members keep making majority writes, majority reads and sales.
import { gCounter, pnCounter } from "@coppice/crdt";
import type { Node } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { inVirtualTime, sleep, within } from "../fleet/virtual-time.ts";
import type { Outcome } from "../fleet/world.ts";
import type { Holdings } from "../oracles/guarantees.ts";
import { type Action, ACTIONS, GROUPS } from "./actions.ts";
import { DiskLosses } from "./disk-losses.ts";
import { type Site, addAll, lacking } from "./site.ts";
import { STOCK, StockLedger } from "./stock-ledger.ts";
import { MembershipWorld, type Unrest } from "./world.ts";

const COUNTERS = GROUPS.slice(0, 3);
const CALL_MS = 800;
const CALM_CALL_MS = 3000;

type Votes = NonNullable<NodeInternals["membership"]["votes"]>;
type Replicas = "majority" | "all";

/** Replaces the timers of the process while it runs; see `inVirtualTime`. */
export function runMajorityWorld(seed: number, trace?: (line: string) => void): Promise<Outcome> {
  return inVirtualTime(seed, 900_000, () => new MajorityWorld(seed, trace).live());
}

/** Undefined while the node is down or closed. */
function votesOf({ node }: Site): Votes | undefined {
  try {
    return node && new NodeInternals(node).membership.votes;
  } catch {
    return undefined;
  }
}

function base(name: string): Action[2] {
  return (ACTIONS.find((action) => action[1] === name) as Action)[2];
}

class MajorityWorld extends MembershipWorld {
  protected override readonly steps: number = 30;
  protected override readonly sitesMax: number = 7;
  protected override readonly calmMs: number = 60_000;
  protected override readonly groups: readonly GroupId[] = [...GROUPS, STOCK];
  protected override readonly actions: readonly Action[] = [
    [2, "restart", base("restart")],
    [1, "cut", base("cut")],
    [1, "full disk", base("full disk")],
    [4, "split", () => this.#split()],
    [2, "join", (_, site) => this.join(site)],
    [1, "leave", (_, site, node) => this.#leave(site, node)],
    [2, "remove", (_, site) => this.#remove(site)],
    [2, "forget", (_, site, node) => this.#forget(site, node)],
    [1, "backup", async (_, site) => this.#losses.backUp(site)],
    [3, "damage", (_, site) => this.#damage(site)],
  ];
  readonly #stock = new StockLedger(this.oracles, 2 * CALL_MS);
  readonly #losses = new DiskLosses(this.random);
  /** The writes that a majority has acknowledged. */
  readonly #acknowledged: Holdings = new Map();
  /** The one member whose disk has lost something, until it is level. */
  #damaged: Site | undefined;
  #leaves = 0;
  #hasShrunk = false;
  #isCalm = false;
  #wasForced = false;
  #splits = 0;

  killed(site: Site): void {
    this.#stock.ended(site, votesOf(site) === undefined && !site.hadFullDisk);
  }

  /** Most faults need several voters. A quarter of the worlds meets them while it is founded. */
  protected override async grow(): Promise<void> {
    if (this.random.chance(0.25)) return;
    for (const size = this.random.pick([3, 3, 4, 5, 5]); this.sites.length < size;)
      await this.join(this.random.pick(this.sites.filter(({ isEphemeral }) => !isEphemeral)));
    for (let waited = 0; waited < 8000 && !this.#isSettled(); waited += 200) await sleep(200);
  }

  /** The oracles of joining do not hold for disks that lose data. */
  protected override async follow(site: Site, node: Node): Promise<void> {
    const { random } = this;
    const stock = await node.open(STOCK, pnCounter);
    this.#stock.started(site, stock);
    const trade = async (): Promise<void> => this.count(await this.#stock.trade(site, random, CALL_MS), site.name);
    while (site.node === node && !this.#isCalm) {
      const [id, replicas] = [random.pick(COUNTERS), random.chance(0.1) ? "all" : "majority"] as const;
      const call = random.pick([
        () => this.#write(site, node, id, replicas, CALL_MS),
        () => this.#write(site, node, id, replicas, CALL_MS),
        () => this.#read(site, node, id, replicas, CALL_MS),
        () => this.#read(site, node, id, replicas, CALL_MS),
        trade,
        trade,
      ]);
      this.run(call());
      await sleep(random.between(20, 500));
    }
  }

  async #write(site: Site, node: Node, id: GroupId, replicas: Replicas, timeoutMs: number): Promise<void> {
    using counter = await node.open(id, gCounter);
    // With the durability `log`, only a durable acknowledgement survives a power cut.
    const write = counter.mutate((it) => it.increment(), { ack: { replicas, durable: true }, timeoutMs });
    const held = site.holdings([id], node);
    await write;
    if (site.node !== node) return;
    addAll(this.#acknowledged, held);
    this.count(`${replicas} write`, `${site.name}, ${encodeGroupId(id)}, voters ${votesOf(site)?.list.voters.join()}`);
  }

  async #read(site: Site, node: Node, id: GroupId, from: Replicas, timeoutMs: number): Promise<void> {
    using counter = await node.open(id, gCounter);
    const due: Holdings = new Map();
    addAll(due, new Map([...this.#acknowledged].filter(([key]) => key === encodeGroupId(id))));
    await counter.readBarrier({ from, timeoutMs });
    if (site.node !== node || this.#wasForced) return;
    this.count(`${from} read`, `${site.name}, ${encodeGroupId(id)}, voters ${votesOf(site)?.list.voters.join()}`);
    const lost = lacking(due, site.holdings([id]));
    if (lost !== undefined) this.oracles.violate("majority read", `${site.name} has read without ${lost}`);
  }

  /** Divides the members in two, in place of the last division. */
  async #split(): Promise<void> {
    const split = ++this.#splits;
    const side = this.sites.filter(() => this.random.chance(0.4));
    this.count("sides", side.map(({ name }) => name).join());
    this.#link((a, b) => side.includes(a) === side.includes(b));
    await sleep(this.random.between(500, 4000));
    if (split === this.#splits) this.#link(() => true);
  }

  #link(isLinked: (a: Site, b: Site) => boolean): void {
    const sites = this.sites.filter(({ name }) => !this.banned.has(name));
    for (const [index, a] of sites.entries()) {
      for (const b of sites.slice(index + 1)) {
        if (isLinked(a, b)) this.network.heal(a.name, b.name);
        else {
          this.network.reset(a.name, b.name);
          this.network.partition(a.name, b.name);
        }
      }
    }
  }

  /** A loss and a removal together are two faults, and may take both copies of a write. */
  #mayShrink(): boolean {
    const votes = this.#damaged && votesOf(this.#damaged);
    if (votes?.isLevel === true) this.#damaged = undefined;
    return this.#damaged === undefined;
  }

  async #leave(site: Site, node: Node): Promise<void> {
    if (!this.#mayShrink() || this.banned.has(site.name)) return;
    this.#hasShrunk = true;
    this.#leaves++;
    await base("leave")(this, site, node).finally(() => this.#leaves--);
  }

  /** As `coppice members remove` without `--force`. A new member may replace the removed one. */
  async #remove(site: Site): Promise<void> {
    const [votes, victim] = [votesOf(site), this.random.pick(this.staying())];
    if (votes === undefined || victim === site || !site.isSettled || !this.staying().includes(site)) return;
    if (!this.#mayShrink() || votes.list.voters.length === 0) return;
    if (votes.lacking(victim.name).length > 0) return this.count("refused removal", victim.name);
    this.count("removed", victim.name);
    this.#hasShrunk = true;
    this.#stock.cutOff(victim);
    this.setBanned(victim, true);
    this.tellBan(site, victim.name);
    votes.remove(victim.name, "abstains", false);
    if (this.random.chance(0.5)) await this.join(site);
  }

  /** A program forgets voters that are only cut off. Nothing checks the guard beforehand, and the other side may do the same. */
  async #forget(site: Site, node: Node): Promise<void> {
    if (!this.#mayShrink() || this.banned.has(site.name)) return;
    for (const name of votesOf(site)?.list.voters ?? []) {
      if (!this.random.chance(0.8) || !node.forgetMember(name)) continue;
      this.#hasShrunk = true;
      this.count("forgotten", name);
    }
  }

  /** Whether all members run with one list, whose voters are level. */
  #isSettled(): boolean {
    const staying = this.staying();
    const list = staying.map(votesOf)[0]?.list;
    if (list === undefined || staying.some((site) => votesOf(site)?.list.stamp !== list.stamp)) return false;
    const level = staying.filter((site) => votesOf(site)?.isLevel === true);
    return list.voters.length > 1 && level.length === list.voters.length;
  }

  async #damage(site: Site): Promise<void> {
    for (let waited = 0; waited < 1000 && !this.#isSettled(); waited += 100) await sleep(100);
    if (this.#isCalm) return;
    if (!this.#mayShrink() || this.#leaves > 0 || !this.#isSettled() || votesOf(site)?.isLevel !== true) return;
    if (this.banned.has(site.name)) return;
    this.#damaged = site;
    this.oracles.bequeathed.clear();
    site.kill();
    site.addPeers(...this.staying().filter((other) => other !== site && !other.isEphemeral));
    this.count(await this.#losses.damage(site), site.name);
    // It may meet only members that lack what it has lost.
    if (this.random.chance(0.7)) this.run(this.#split());
    await this.start(site);
  }

  protected override async unrest(): Promise<Unrest | undefined> {
    const staying = this.staying();
    if (!this.#isCalm) {
      this.#isCalm = true;
      this.#link(() => true);
      await sleep(2 * CALL_MS);
    }
    for (const site of staying) {
      for (const name of this.banned) this.tellBan(site, name);
      // All are linked here, so a copy that waits for a departed peer has nothing to gain.
      if (site.hasMetCluster) this.unname(site);
      for (const { name } of staying) if (name < site.name && !site.dials.has(name)) void site.dial(name);
    }
    this.#forgetUnannounced(staying);
    if (staying.length === 1) await this.#startAlone(staying[0] as Site);
    const unrest = await super.unrest();
    if (unrest !== undefined || staying.every(({ isEphemeral }) => isEphemeral)) return unrest;
    const failure = await this.#callEverywhere(staying);
    if (failure !== undefined) return ["available", failure];
    if (!this.#wasForced) await this.#stock.audit(staying[0] as Site, CALM_CALL_MS);
    return undefined;
  }

  /** A member may have told its leave to nobody that stays. To those it is lost, so the operator forgets it, as their errors advise. */
  #forgetUnannounced(staying: readonly Site[]): void {
    const nodes = staying.flatMap((site) => (votesOf(site) && site.node) ?? []);
    for (const { name } of this.sites.filter(({ hasLeft }) => hasLeft)) {
      if (nodes.some((node) => new NodeInternals(node).membership.known.hasLeft(name))) continue;
      if (nodes.some((node) => node.forgetMember(name))) this.count("unannounced leave", name);
    }
  }

  /** The last member founds nothing while it is set up to join a cluster. The operator restarts it without peers. */
  async #startAlone(site: Site): Promise<void> {
    if (site.node?.phase !== "new" || new NodeInternals(site.node).membership.approach !== "dials") return;
    site.kill();
    site.dials.clear();
    await this.start(site);
  }

  /** Returns why a call has failed. If the guard keeps refusing, the operator overrides it. */
  async #callEverywhere(staying: readonly Site[]): Promise<string | undefined> {
    const call = async (site: Site, node: Node): Promise<undefined> => {
      await Promise.all(COUNTERS.map((id) => this.#read(site, node, id, "majority", CALM_CALL_MS)));
      await this.#write(site, node, this.random.pick(COUNTERS), "all", CALM_CALL_MS);
    };
    const failures = await Promise.all(
      staying.map((site) =>
        within(
          3 * CALM_CALL_MS,
          call(site, site.node as Node).then(
            () => "",
            ({ message }: Error) => `${site.name}: ${message}`,
          ),
        ),
      ),
    );
    const index = failures.findIndex((failure) => failure !== "");
    if (index < 0) return undefined;
    const votes = votesOf(staying[index] as Site);
    const [lacks] = votes?.lacking() ?? [];
    if (lacks !== undefined && this.#hasShrunk && !staying.some(({ name }) => votes?.lacking().includes(name))) {
      this.#wasForced = true;
      this.count("forced", lacks);
      votes?.remove(lacks, "abstains", true);
    }
    return failures[index] ?? "a call has not ended";
  }
}
