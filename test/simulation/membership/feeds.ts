// A membership world whose members have change feeds, and keys that expire.
import { type AnyCrdtType, type Dot, type RowMapMutator, VersionVector } from "@coppice/crdt";
import { type Node, type NodeOptions, type Replica, createNode } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import type { GroupId } from "@coppice/storage";
import { feedStatus } from "coppice/feeds";
import { inVirtualTime, sleep, withClockStopped } from "../fleet/virtual-time.ts";
import type { Outcome } from "../fleet/world.ts";
import { Random } from "../random.ts";
import { type Action, ACTIONS, GROUPS } from "./actions.ts";
import { type KeyWrite, watchExpiry } from "./expiry-oracle.ts";
import { CARDS, type Row, SERVICES, SESSIONS, Sink, TABLES } from "./sink.ts";
import { MAP, type Site, addAll } from "./site.ts";
import { MembershipWorld, type Unrest } from "./world.ts";

const KEYS = ["a", "b"];
const LEASES: Subject = { name: "leases", type: MAP };
const EXPIRING = [SESSIONS, SERVICES, LEASES];

type Subject = { readonly name: string; readonly type: AnyCrdtType };
type Rows = RowMapMutator<Row, { tags: Set<string> }>;
type Handle = Replica<Record<string, unknown>, unknown>;

interface Write extends KeyWrite {
  readonly site: Site;
  readonly epoch: number;
  /** Of a write that has changed a row. */
  readonly user: string | undefined;
}

/** Replaces the timers of the process while it runs; see `inVirtualTime`. */
export async function runFeedWorld(seed: number, trace?: (line: string) => void): Promise<Outcome> {
  // Modules that load during the first world would change its order of events, and a seed could not be replayed alone.
  const options = {
    feeds: new Sink(new Random(seed, "modules")).feeds(),
    policies: { leases: { expireAfterMs: 1000 } },
  };
  await (await createNode(options)).close();
  return await inVirtualTime(seed, 900_000, () => new FeedWorld(seed, trace).live());
}

class FeedWorld extends MembershipWorld {
  protected override readonly steps: number = 40;
  protected override readonly calmMs: number = 120_000;
  protected override readonly groups: readonly GroupId[] = [
    ...GROUPS,
    ...[...TABLES, LEASES].map(({ name }) => [name]),
  ];
  protected override readonly actions: readonly Action[] = [
    ...ACTIONS.filter(([, name]) => !["write", "ask", "drain in turn"].includes(name)),
    [5, "card", (_, site, node) => this.#writeRow(site, node, CARDS)],
    [8, "service", (_, site, node) => this.#writeRow(site, node, SERVICES)],
    [2, "session", (_, site, node) => this.#writeRow(site, node, SESSIONS)],
    [8, "tag", (_, site, node) => this.#toggleTag(site, node)],
    [3, "lease", (_, site, node) => this.#lease(site, node)],
    [1, "deletion", (_, __, node) => this.#delete(node)],
    [1, "sink outage", (_, site) => this.#stopSink(site)],
  ];
  readonly #lifetimeMs = this.random.pick([1500, 3000, 6000]);
  readonly #writes: Write[] = [];
  readonly #sinks = new Map<Site, Sink>();
  /** The writes that a node has deleted before it was a member. It may withdraw that deletion, which does not bring them back. */
  readonly #deletedOutside = new Set<number>();
  #next = 0;

  override optionsOf(site: Site): NodeOptions {
    const sink = this.#sinks.get(site) ?? new Sink(this.random);
    this.#sinks.set(site, sink);
    const skewMs = [0, 40_000, -25_000, 0][this.sites.indexOf(site)] ?? 0;
    return {
      feeds: sink.feeds(),
      policies: Object.fromEntries(EXPIRING.map(({ name }) => [name, { expireAfterMs: this.#lifetimeMs }])),
      now: () => Date.now() + skewMs,
      idleGraceMs: this.random.pick([300, 60_000]),
      snapshotIntervalMs: this.random.pick([500, 60_000]),
    };
  }

  /** A node with feeds and expiry imports modules, which takes real time. */
  override start(site: Site): Promise<Node> {
    return withClockStopped(() => super.start(site));
  }

  override async live(): Promise<Outcome> {
    const stop = watchExpiry(this, this.#writes, this.#lifetimeMs, new Set(EXPIRING.map(({ name }) => name)));
    return await super.live().finally(stop);
  }

  async #stopSink(site: Site): Promise<void> {
    const sink = this.#sinks.get(site) as Sink;
    sink.isDown = true;
    await sleep(this.random.between(100, 3000));
    sink.isDown = false;
  }

  /** `change` returns whether it has changed a value. Half of the writes of rows take the way of a user's request. */
  async #write(
    [site, node]: readonly [Site, Node],
    { name, type }: Subject,
    change: (mutator: never, key: string, number: number) => boolean,
    isRequest: boolean,
  ): Promise<void> {
    // With as many groups as the cluster, a new member would pass for its founder.
    if (node.phase === "new" && !site.isFounder) return;
    using replica = (await node.open([name], type, { recreate: true })) as Handle;
    if (site.node !== node) return;
    const [key, number, before] = [this.random.pick(KEYS), this.#next++, vectorOf(replica)];
    const user = isRequest && this.random.chance(0.5) ? { id: `user ${number}` } : undefined;
    const run = (mutator: unknown): boolean => change(mutator as never, key, number);
    const mutate = (prepared: typeof run) => replica.mutate(prepared);
    const written = isRequest ? new NodeInternals(node).userWrites.operate(user, replica, run, mutate) : mutate(run);
    const after = vectorOf(replica);
    const event = after.aheadOf(before).map((actor): Dot => ({ actor, seq: after.get(actor) }))[0];
    if (event === undefined) return void (await written);
    const [{ epoch }, hasChanged] = [replica.status, written.result];
    const atMs = performance.now();
    const removed = key in replica.value() ? undefined : before;
    const write = { number, site, group: name, epoch, key, event, atMs, removed };
    this.#writes.push({ ...write, user: hasChanged ? user?.id : undefined });
    this.count(
      removed ? "removal" : hasChanged ? "change" : "refresh",
      `write ${number} of ${site.name} to ${name} ${key}`,
    );
    const held = site.holdings([[name]]);
    await written;
    if (site.node === node) addAll(site.acknowledged, held);
  }

  #delete(node: Node): Promise<void> {
    const status = node.phase === "member" ? undefined : node.group([CARDS.name]);
    for (const { number, group, epoch, event } of this.#writes)
      if (group === CARDS.name && status?.epoch === epoch && (status.vector[event.actor] ?? 0) >= event.seq)
        this.#deletedOutside.add(number);
    return node.delete([CARDS.name]);
  }

  #writeRow(site: Site, node: Node, table: Subject): Promise<void> {
    const roll = this.random.float();
    const change = (rows: Rows, id: string, write: number): boolean =>
      roll < 0.1
        ? rows.delete(id)
        : rows.set(id, { id, write: (roll < 0.7 ? rows.get(id)?.write : undefined) ?? write });
    return this.#write([site, node], table, change, true);
  }

  /** A removal leaves nothing in the state that could show the row's age. */
  #toggleTag(site: Site, node: Node): Promise<void> {
    const tag = this.random.pick(["x", "y"]);
    const change = (rows: Rows, id: string, write: number): boolean => {
      if (!rows.has(id)) rows.set(id, { id, write });
      const { tags } = rows.at(id);
      if (!tags.delete(tag)) tags.add(tag);
      return true;
    };
    return this.#write([site, node], SESSIONS, change, false);
  }

  #lease(site: Site, node: Node): Promise<void> {
    return this.#write([site, node], LEASES, (map: Map<string, string>, key) => (map.set(key, "held"), true), false);
  }

  /** All keys must expire, and each sink must come to equal its member. */
  protected override async unrest(): Promise<Unrest | undefined> {
    const unrest = await super.unrest();
    if (unrest !== undefined) return unrest;
    for (const site of this.staying()) {
      if (site.node === undefined) return ["joined", `${site.name} is down`];
      // A restart may still be closing its node.
      const found = await this.#unrestOf(site, site.node).catch((error: unknown): Unrest => ["errors", String(error)]);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  async #unrestOf(site: Site, node: Node): Promise<Unrest | undefined> {
    // A member counts for this one's majority until the operator removes it here, if the news of its leaving or removal has not arrived.
    const absent = new NodeInternals(node).membership.absent();
    for (const { name, hasLeft } of this.sites)
      if ((hasLeft || this.banned.has(name)) && absent.includes(name)) this.tellBan(site, name);
    const sink = this.#sinks.get(site) as Sink;
    if (feedStatus(node).some(({ pending, isActive }) => pending > 0 || !isActive))
      return ["feed", `${site.name} has the backlog ${JSON.stringify(feedStatus(node))}`];
    for (const { name, type } of [...TABLES, LEASES] as Subject[]) {
      const isLive = node.group([name]) !== undefined && node.group([name])?.phase !== "deleted";
      using replica = isLive ? ((await node.open([name], type)) as Handle) : undefined;
      const [rows, held] = [replica?.value() ?? {}, sink.rows.get(name)];
      if (name !== CARDS.name && Object.keys(rows).length > 0)
        return ["expiry", `${site.name} still has keys of ${name}`];
      const shown = (get: (key: string) => unknown): string => JSON.stringify(KEYS.map(get));
      const [own, delivered] = [shown((key) => rows[key]), shown((key) => held?.get(key))];
      if (held !== undefined && own !== delivered)
        return ["feed", `${name} is ${own} on ${site.name}, and ${delivered} in its sink`];
    }
    return this.#judgeWrites(site, node, sink);
  }

  #judgeWrites(site: Site, node: Node, sink: Sink): Unrest | undefined {
    for (const { number, site: author, group, epoch, event, user } of this.#writes) {
      const status = node.group([group]);
      // A later epoch does not show whether a write has counted.
      if ((status?.epoch ?? epoch) > epoch) continue;
      const isHeld = status?.epoch === epoch && (status.vector[event.actor] ?? 0) >= event.seq;
      if (!isHeld && sink.writes.has(number) && !this.#deletedOutside.has(number))
        return ["stable feed", `the sink of ${site.name} has got write ${number}, which a crash has undone`];
      if (isHeld && author === site && user !== undefined && !sink.users.has(user))
        return ["feed's users", `the sink of ${site.name} was not told the user of write ${number}`];
    }
    return undefined;
  }
}

function vectorOf({ status }: Handle): VersionVector {
  return new VersionVector(Object.entries(status.vector) as ConstructorParameters<typeof VersionVector>[0]);
}
