// Members collect deleted counters at once while clients of both versions increment them offline. Every replica, at every
// step, must show what the events of its version vector add up to. In some runs a member's directory is copied, and the member
// runs on one copy or the other.
import { type Actor, type Dot, type VersionVector, createActor, orMap, pnCounter } from "@coppice/crdt";
import {
  ClientProtocol,
  type CoreOptions,
  WriteGuard,
  markProcess,
  markRecounting,
  nodeBytes,
} from "@coppice/replication/testing";
import { encodeGroupId } from "@coppice/storage";
import { Host } from "./host.ts";
import { Directory } from "./directory.ts";
import { OutboxFile } from "./outbox-file.ts";
import { HEARTBEAT_MS, Stage, type Violation } from "./stage.ts";
import { type Port, WireEnd } from "./wire.ts";

const COUNTERS = orMap(pnCounter);
const ID = "counters";
const KEY = encodeGroupId(ID);
const NAMES = ["x", "y"];
const ACTIONS = 80;

/** An increment, or with `observed` a deletion. */
interface Write extends Dot {
  readonly name: string;
  readonly amount: number;
  readonly observed?: VersionVector;
}

export interface CollectionOutcome {
  readonly violation: Violation | undefined;
  readonly collected: number;
}

/** Safeguards to omit, in order to show that the oracle notices. */
export interface Omissions {
  /** Members forget each other while they are apart. */
  readonly forgetsMembers?: boolean;
  /** The copies of a directory share one lineage, as if a peer id named one storage. */
  readonly sharesLineage?: boolean;
}

export class CollectionWorld {
  readonly #stage: Stage;
  readonly #omissions: Omissions;
  readonly #members: readonly Host[];
  readonly #clients: readonly Host[];
  readonly #writes: Write[] = [];
  /** Of each member: the directory that it runs on, then its copy. */
  readonly #directories = new Map<Host, Directory[]>();
  readonly #hasCopies: boolean;
  readonly #links = new Map<string, WireEnd>();

  constructor(seed: number, omissions: Omissions = {}) {
    this.#stage = new Stage(seed);
    this.#omissions = omissions;
    this.#hasCopies = omissions.sharesLineage ?? seed % 2 === 0;
    const count = this.#stage.random.pick(this.#hasCopies ? [2, 3] : [1, 2, 3]);
    this.#members = Array.from({ length: count }, (_, index) => this.#member(`m${index}`));
    this.#clients = [this.#client("ann", true), this.#client("bob", true), this.#client("old", false)];
  }

  #host(name: string, options: (incarnation: string) => Partial<CoreOptions>): Host {
    const common = { types: [COUNTERS], publishesAtOnce: () => false, collectsEagerly: true };
    // Without recent runs, every response is a state.
    const limits = { ...this.#stage.limits, tailBytesMax: 1, clientEventsPerSecondMax: 1000 };
    const role = {
      options: (incarnation: string) => ({ ...common, limits, ...options(incarnation) }),
      effects: {},
      check: () => this.#check(host),
    };
    const host: Host = new Host(this.#stage, name, role);
    return host;
  }

  #member(name: string): Host {
    const host = this.#host(name, (incarnation) => {
      const draw = (): Actor => markProcess(createActor(nodeBytes(name), this.#stage.random.bytes(8)), incarnation);
      const actor = draw();
      return { actor: (fresh) => (fresh ? draw() : actor) };
    });
    const directory = new Directory(host.store);
    this.#directories.set(host, [directory]);
    this.#serve(host, directory);
    return host;
  }

  /** Stops the last member, and starts it on the other copy of its directory; the first time, on a new copy. */
  #switchCopy(): void {
    const host = this.#members.at(-1);
    const [present, other] = (host && this.#directories.get(host)) ?? [];
    if (host === undefined || present === undefined) return;
    for (const [name, link] of this.#links) if (name.includes(host.name) || link.peer === host.name) link.cut();
    present.isClosed = host.core.pipeline.isIdle && host.core.pipeline.failure === undefined;
    const next = other ?? present.copy();
    if (this.#omissions.sharesLineage === true) next.processes = present.processes;
    this.#directories.set(host, [next, present]);
    host.store = next.store;
    host.start();
    this.#serve(host, next);
  }

  #serve(host: Host, directory: Directory): void {
    const { soon } = this.#stage;
    directory.open(host);
    host.core.join().collection.lineage.isOnlyCopy = !this.#hasCopies;
    host.core.serve(
      (environment) =>
        new ClientProtocol(environment, {
          recheckIntervalMs: 60_000,
          identify: (_peer, id, give) => void soon.push(() => give({ id, rules: { write: [[]] } })),
          decide: (_user, groups, give) => void soon.push(() => give(groups.map(() => "write"))),
          send: (link, frame) => (link as WireEnd).send(frame),
          guard: new WriteGuard({
            checks: [],
            groupBytesMax: Infinity,
            wrote: undefined,
            now: () => 0,
            notice: () => {},
          }),
          pause: () => {},
          resume: () => {},
          drop: (peer) => void soon.push(() => this.#links.get(peer)?.cut()),
        }),
    );
  }

  /** `isMarked`: false for actors like those that stored data of old releases has. */
  #client(name: string, isMarked: boolean): Host {
    const { random, soon } = this.#stage;
    const outbox = new OutboxFile(this.#stage);
    const host: Host = this.#host(name, () => {
      const drawn = createActor(nodeBytes(name), random.bytes(8));
      const mark = (actor: typeof drawn): typeof drawn => (isMarked ? markRecounting(actor) : actor);
      return {
        actor: (fresh) => mark(fresh ? createActor(nodeBytes(name), random.bytes(8)) : drawn),
        selections: [KEY],
        client: {
          opener: {},
          levels: new Map(),
          levelsChanged: () => {},
          loginChanged: () => {},
          credentials: (give) => void soon.push(() => give([name])),
          readRetained: (id, done) => host.readRetained(id, done),
          ...outbox.open(),
        },
      };
    });
    return host;
  }

  run(): CollectionOutcome {
    const stage = this.#stage;
    const { random } = stage;
    const hosts = [...this.#members, ...this.#clients];
    // A copy does harm only if its member continues one of its own rows there.
    const copied = this.#hasCopies ? this.#members.slice(-1) : [];
    const writers = [...hosts, ...hosts.flatMap(() => copied)];
    for (let left = ACTIONS; left > 0 && stage.violation === undefined; left--) {
      this.#relink(0.15);
      if (random.chance(0.25) && this.#links.size > 0) random.pick([...this.#links.values()]).cut();
      else if (this.#hasCopies && random.chance(0.1)) this.#switchCopy();
      else this.#write(random.pick(writers));
      stage.run(random.pick([0, 20, 100, 300]));
    }
    stage.isCalm = true;
    const digests = (): number => new Set(hosts.map(({ core }) => core.groups.get(KEY)?.digest().join())).size;
    for (let left = 100; left > 0 && digests() > 1; left--) {
      this.#relink(1);
      stage.run(2 * HEARTBEAT_MS);
    }
    if (digests() > 1) stage.violate("convergence", "the replicas have different events");
    const collected = this.#members.reduce((sum, { core }) => sum + core.counts.rowsCollected, 0);
    return { violation: stage.violation, collected };
  }

  /** Members form a line or, once the outer ones have met, a mesh. */
  #relink(probability: number): void {
    const { random } = this.#stage;
    const dial = (name: string, from: Host, to: Host, port: Port | undefined): void => {
      if (this.#links.get(name)?.isUp === true || port === undefined || !random.chance(probability)) return;
      const [first, second] = [from, to].map(({ name: id, incarnation }) => ({ name: id, incarnation }));
      if (first && second)
        this.#links.set(name, WireEnd.lay(this.#stage, { ...first, port: from.core }, { ...second, port }));
    };
    for (const [index, member] of this.#members.entries()) {
      for (const other of this.#members.slice(0, index)) dial(member.name + other.name, member, other, other.core);
      if (this.#omissions.forgetsMembers === true)
        for (const { name } of this.#members) member.core.join().collection.known.forget(name);
    }
    for (const client of this.#clients) {
      const member = random.pick(this.#members);
      dial(client.name, client, member, member.core.clients);
    }
  }

  #write({ core }: Host): void {
    const { random } = this.#stage;
    const group = core.open(ID, COUNTERS, false);
    group.handles = 1;
    core.load(group, () => {});
    const { engine: server } = group;
    if (server === undefined || core.pipeline.failure !== undefined) return;
    const [name, observed] = [random.pick(NAMES), random.chance(0.3) ? server.vector.clone() : undefined];
    const [amount, before] = [1 + random.int(1000), server.vector.total()];
    server.mutate(COUNTERS, (map: ReturnType<typeof COUNTERS.mutator>) => {
      if (observed === undefined) map.at(name).increment(amount);
      else map.delete(name);
    });
    if (server.issued !== undefined && server.vector.total() > before)
      this.#writes.push({ ...server.issued, name, amount, ...(observed && { observed }) });
  }

  #check({ core, name: host }: Host): void {
    const server = core.groups.get(KEY)?.engine;
    // A client that could not correct a row is waiting for a state that replaces its own.
    if (server === undefined || core.levels.entries.get(KEY)?.isAltered === true) return;
    const known = this.#writes.filter(({ actor, seq }) => server.vector.covers(actor, seq));
    // A rebase has given writes other ids.
    if (known.length < server.vector.total()) return;
    const value = server.value(COUNTERS) as Record<string, number>;
    for (const name of NAMES) {
      const writes = known.filter((write) => write.name === name);
      const counts = ({ actor, seq, observed }: Write): boolean =>
        observed === undefined && !writes.some((other) => other.observed?.covers(actor, seq));
      const expected = writes.filter(counts).reduce((sum, { amount }) => sum + amount, 0);
      if ((value[name] ?? 0) !== expected)
        this.#stage.violate("collection", `${host} has ${name} = ${value[name]} instead of ${expected}`);
    }
  }
}
