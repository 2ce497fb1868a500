// A fleet's world: three whole servers and their clients on one unreliable journal, under faults and then in calm.
import { gCounter } from "@coppice/crdt";
import {
  type BaseNode,
  type MemoryNetwork,
  type Node,
  type NodeOptions,
  type Notice,
  createClient,
  createMemoryNetwork,
  createNode,
} from "@coppice/replication";
import { type Fleet, NodeInternals } from "@coppice/replication/internal";
import { memoryStorage } from "@coppice/storage";
import { Random } from "../random.ts";
import { ACTIONS, DELETED, GROUPS, KEYED, LASTING, LOCKED, idOf, read, seenIn } from "./actions.ts";
import { Connection, Database, LONG_FREEZE_MS } from "./database.ts";
import { Ledger, type Seen, type Violation } from "./ledger.ts";
import { inVirtualTime, sleep, withClockStopped } from "./virtual-time.ts";

const SERVERS = 3;
const BURSTS = 3;
const ACTIONS_PER_BURST = 40;
const CALM_MS = 25_000;
const HARMLESS = new Set(["STORAGE_FAILED", "STORAGE_RECOVERED", "EPOCH_SUPERSEDED", "SET_ASIDE"]);

interface Server {
  readonly node: Node;
  readonly connection: Connection;
}

export interface Outcome {
  readonly violation: Violation | undefined;
  /** Faults, and what the servers have done. */
  readonly counts: ReadonlyMap<string, number>;
}

/** Replaces the timers of the process while it runs; see `inVirtualTime`. */
export function runFleetWorld(seed: number, trace?: (line: string) => void): Promise<Outcome> {
  return inVirtualTime(seed, 600_000, () => new FleetWorld(seed, trace).run());
}

export class FleetWorld {
  readonly random: Random;
  readonly ledger: Ledger = new Ledger();
  readonly clients: BaseNode[] = [];
  readonly #database: Database;
  readonly #network: MemoryNetwork;
  readonly #servers: Server[] = [];
  readonly #counts = new Map<string, number>();
  readonly #trace: ((line: string) => void) | undefined;
  /** All that were started. */
  readonly #fleets: (Fleet | undefined)[] = [];
  #visitors = 0;
  #rejections = 0;
  isOver = false;

  constructor(seed: number, trace: ((line: string) => void) | undefined) {
    this.random = new Random(seed, "fleet");
    this.#trace = trace;
    this.#database = new Database(new Random(seed, "database"), (fault) => this.#count(fault));
    this.#network = createMemoryNetwork({ seed, redialMs: [100, 1000], faults: { delayMs: [1, 10] } });
  }

  #count(what: string, times = 1): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + times);
    this.#trace?.(`${performance.now().toFixed(2)} ${what}`);
  }

  server(): Node {
    return this.random.pick(this.#servers).node;
  }

  async client(replicate: "opened" | string[][] = "opened"): Promise<BaseNode> {
    const transport = this.#network.transport(`client${this.#visitors++}`);
    const client = await createClient({
      types: [gCounter],
      storage: memoryStorage(),
      transport,
      credential: "user",
      replicate,
    });
    const first = this.random.int(SERVERS);
    for (let index = 0; index < SERVERS; index++)
      client.connect(`memory:/server${(first + index) % SERVERS}`).catch(() => {});
    return client;
  }

  async #start(index: number): Promise<void> {
    const connection = new Connection(this.#database);
    const onNotice = ({ code, message }: Notice): void => {
      this.#count(code);
      if (code === "SET_ASIDE" && !message.includes("too late")) this.#rejections++;
      if (!HARMLESS.has(code)) this.ledger.violate("notices", `${code}: ${message}`);
    };
    const options: NodeOptions = {
      types: [gCounter],
      fleet: connection.journal,
      fleetPollMs: this.random.pick([100, 200, 500]),
      clients: this.#network.transport(`server${index}`),
      access: { identify: (id) => ({ id, rules: { delete: [["g"]] } }) },
      idleGraceMs: this.random.pick([100, 1000]),
      snapshotIntervalMs: 2000,
      onNotice,
    };
    const node = await withClockStopped(() => createNode(options));
    connection.isStarted = true;
    this.#fleets.push(new NodeInternals(node).fleet);
    this.#servers[index] = { node, connection };
    connection.kill = () => void sleep(1).then(() => this.#replace(index, node));
    // That is a violation, and the world must still reach its end.
    new NodeInternals(node).fleet?.lost.addEventListener("abort", connection.kill);
  }

  async #replace(index: number, node: Node): Promise<void> {
    const server = this.#servers[index];
    if (server?.node !== node || server.connection.frozenUntil === Number.POSITIVE_INFINITY) return;
    server.connection.frozenUntil = Number.POSITIVE_INFINITY;
    this.#network.crash(`server${index}`);
    await this.#start(index);
  }

  async #fault(): Promise<void> {
    const { random } = this;
    const index = random.int(SERVERS);
    const { node, connection } = this.#servers[index] as Server;
    const fault = random.pick(["kill", "freeze", "long freeze", "outage", "crash of the database", "kill", "freeze"]);
    this.#count(fault);
    const freezeMs = fault === "freeze" ? random.between(200, 3000) : LONG_FREEZE_MS;
    if (fault === "kill") await this.#replace(index, node);
    else if (fault === "outage") this.#database.awayUntil = performance.now() + random.between(200, 3000);
    else if (fault === "crash of the database") this.#database.crash();
    else connection.frozenUntil = Math.max(connection.frozenUntil, performance.now() + freezeMs);
  }

  async run(): Promise<Outcome> {
    const { random } = this;
    for (let index = 0; index < SERVERS; index++) await this.#start(index);
    this.clients.push(await this.client(), await this.client());
    if (random.chance(0.3)) this.clients.push(await this.client([["g"]]));
    this.#database.faultChance = random.pick([0, 0.02, 0.15]);
    this.#database.stallChance = random.pick([0, 0.1]);
    this.#database.crashChance = random.pick([0, 0, 0.03]);
    const actions = ACTIONS.flatMap((action) => Array.from({ length: action[0] }, () => action));
    for (let burst = 0; burst < BURSTS; burst++) {
      for (let step = 0; step < ACTIONS_PER_BURST; step++) {
        const [, name, run] = random.pick(actions);
        this.#trace?.(`${performance.now().toFixed(2)} ${name}`);
        run(this).catch(() => {});
        await sleep(random.between(1, 100));
        if (random.chance(0.03)) await this.#fault();
      }
      // Long enough for evictions.
      await sleep(9000);
    }
    await this.#calm();
    this.#count("acknowledged writes", this.ledger.acknowledgedWrites);
    return { violation: this.ledger.violation, counts: this.#counts };
  }

  async #calm(): Promise<void> {
    this.#database.faultChance = this.#database.stallChance = this.#database.crashChance = 0;
    await sleep(Math.max(0, ...this.#servers.map(({ connection }) => connection.frozenUntil - performance.now())));
    this.isOver = true;
    // A server that had nothing to poll learns of another era only now.
    for (const { node } of this.#servers) node.find("any").catch(() => {});
    await sleep(CALM_MS);
    const nodes = [...this.#servers.map(({ node }) => node), ...this.clients];
    const followed = await Promise.all(nodes.map((node) => node.open(idOf(LASTING[0] ?? ""), gCounter)));
    await this.#lastWrites();
    const judge = await withClockStopped(() =>
      createNode({ types: [gCounter], fleet: this.#database.contents.journal() }),
    );
    for (const group of GROUPS) {
      const stored = await read(judge, group);
      this.#judge(judge, group, stored);
      for (const [index, node] of nodes.entries()) {
        const seen = group === LASTING[0] ? seenIn(node, group, followed[index]) : await this.#readAgain(node, group);
        if (seen.value !== stored.value || (stored.value > 0 && seen.epoch !== stored.epoch))
          this.ledger.violate(
            "converged",
            `${node.id} has ${JSON.stringify(seen)} of ${group}, the journal ${JSON.stringify(stored)}`,
          );
      }
    }
    for (const { node } of this.#servers) {
      const {
        evictions = 0,
        compactions = 0,
        refused = 0,
        reloads = 0,
        rollbacks = 0,
      } = new NodeInternals(node).fleet?.stats() ?? {};
      for (const [what, times] of Object.entries({ evictions, compactions, refused, reloads, rollbacks }))
        this.#count(what, times);
    }
  }

  /** Replicas that are open must get these without looking the group up. */
  async #lastWrites(): Promise<void> {
    for (const { node } of this.#servers) {
      const counter = await node.open(idOf(LASTING[0] ?? ""), gCounter);
      const amount = this.ledger.amount(LASTING[0] ?? "");
      if (amount !== undefined) await counter.mutate((count) => count.increment(amount));
    }
    await sleep(5000);
  }

  /** The first read makes a client select a group whose deletion or recreation it may have missed. */
  async #readAgain(node: BaseNode, group: string): Promise<Seen> {
    if (node.login !== undefined && DELETED.includes(group)) await read(node, group).then(() => sleep(1500));
    return await read(node, group);
  }

  #judge(judge: Node, group: string, stored: Seen): void {
    const { ledger } = this;
    ledger.check("durable", "the journal", group, ledger.expected(group), stored);
    const { events = 0, vector = {} } = judge.group(idOf(group)) ?? {};
    const bits = stored.value.toString(2).replaceAll("0", "").length;
    if (events !== bits)
      ledger.violate("once", `${group} has ${events} events for the writes ${stored.value.toString(2)}`);
    const isOfServers = group === KEYED || group === LOCKED;
    // A process takes another actor after each reload, and after it has set its own writes aside: others may hold their ids.
    const stats = this.#fleets.flatMap((fleet) => fleet?.stats() ?? []);
    const starts = stats.reduce((sum, { reloads }) => sum + 1 + reloads, this.#rejections);
    if (isOfServers && Object.keys(vector).length > starts)
      ledger.violate("actors", `${group} has ${Object.keys(vector).length} actors after ${starts} starts`);
  }
}
