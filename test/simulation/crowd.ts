// Hundreds of members in simulated time, with the default intervals, one counter and storage that never fails.
import { type GCounterMutator, createActor, gCounter } from "@coppice/crdt";
import {
  DEFAULT_LIMITS,
  type MemoryNetwork,
  type MemoryNetworkOptions,
  type Transport,
  createMemoryNetwork,
} from "@coppice/replication";
import {
  Core,
  type CoreEffects,
  type CoreOptions,
  type Group,
  decodeMessage,
  nodeBytes,
  unpackFrame,
} from "@coppice/replication/testing";
import { ModelStore } from "./access/model-store.ts";
import { Random } from "./random.ts";
import { Timeline } from "./timeline.ts";

const EPOCH_MS = Date.UTC(2026, 0);
/** A real node ticks every 100 ms, but heartbeats and comparisons are due only each second. */
const TICK_MS = 500;
/** Frames that arrive within this time are handled in one turn, as in an event loop. */
const TURN_MS = 0.5;
const nothing = (): void => {};

export interface Member {
  readonly name: string;
  readonly core: Core;
  readonly transport: Transport;
  readonly group: Group;
  /** How many broadcasts it has received. */
  broadcasts: number;
  isAlive: boolean;
}

export interface Traffic {
  frames: number;
  bytes: number;
  /** Frames with events, presence or broadcasts; counted only within `pushesOf`. */
  pushes: number;
}

export class Crowd {
  readonly members: Member[] = [];
  readonly network: MemoryNetwork;
  readonly random: Random;
  readonly traffic: Traffic = { frames: 0, bytes: 0, pushes: 0 };
  readonly #timeline = new Timeline();
  #countsPushes = false;
  #joined = 0;

  constructor(seed: number, network: MemoryNetworkOptions = {}) {
    this.random = new Random(seed, "crowd");
    this.network = createMemoryNetwork({
      seed,
      schedule: this.#timeline.schedule,
      peerExchange: true,
      faults: { delayMs: [1, 5] },
      ...network,
    });
  }

  /** The wall clock of all members. */
  get now(): number {
    return EPOCH_MS + Math.floor(this.#timeline.now);
  }

  run(ms: number): void {
    const until = this.#timeline.now + ms;
    while (this.#timeline.step(until));
  }

  /** Returns the milliseconds until the condition holds, or `Infinity` after the timeout. */
  runUntil(holds: () => boolean, timeoutMs: number): number {
    for (let ms = 0; ms <= timeoutMs; ms++, this.run(1)) if (holds()) return ms;
    return Infinity;
  }

  /** Adds members one at a time. Each dials the oldest one, and finds the others by peer exchange. */
  async grow(count: number, optionsOf: (index: number) => Partial<CoreOptions> = () => ({})): Promise<void> {
    for (let index = 0; index < count; index++) {
      const [oldest] = this.members;
      const member = await this.add(optionsOf(index));
      if (oldest !== undefined) this.link(member, oldest);
      this.run(40);
    }
  }

  link(from: Member, to: Member): void {
    from.transport.connect(`memory:/${to.name}`).catch(nothing);
  }

  /** Starts a member without links. Its name is as long as a libp2p peer id. */
  async add(options: Partial<CoreOptions> = {}): Promise<Member> {
    const name = `12D3KooW${Buffer.from(this.random.bytes(20)).toString("hex")}${String(this.#joined++).padStart(4, "0")}`;
    const transport = this.network.transport(name);
    const newActor = (): ReturnType<typeof createActor> => createActor(nodeBytes(name), this.random.bytes(8));
    const actor = newActor();
    const core = new Core({
      self: name,
      effects: this.#effects(() => member),
      now: () => this.now,
      random: this.random.float,
      actor: (fresh) => (fresh ? newActor() : actor),
      rosters: new Map(),
      checkMembership: nothing,
      types: [gCounter],
      domains: undefined,
      durability: () => "log",
      limits: DEFAULT_LIMITS,
      syncIntervalMs: 5000,
      heartbeatMs: 1000,
      snapshotIntervalMs: () => undefined,
      idleGraceMs: Infinity,
      ...options,
    });
    const group = core.open(["crowd", "counter"], gCounter, false);
    const member: Member = { name, core, transport, group, broadcasts: 0, isAlive: true };
    core.load(group, nothing);
    await this.#start(member);
    this.members.push(member);
    return member;
  }

  async #start(member: Member): Promise<void> {
    const { core, transport, name } = member;
    await transport.start({
      events: {
        linkUp: (link) => core.linkUp(link),
        linkDown: (link) => core.linkDown(link),
        frame: (link, bytes) => core.frame(link, bytes),
        drained: (link) => core.drained(link),
        notice: nothing,
      },
      incarnation: name,
      readSecret: () => Promise.resolve(undefined),
      writeSecret: () => Promise.resolve(),
    });
    const tick = (): void => {
      if (!member.isAlive) return;
      core.tick();
      this.#timeline.schedule(TICK_MS, tick);
    };
    this.#timeline.schedule(this.random.int(TICK_MS), tick);
  }

  #effects(member: () => Member): CoreEffects {
    const store = new ModelStore();
    const soon = (run: (core: Core) => void): void => void this.#timeline.schedule(0, () => run(member().core));
    return {
      send: (link, frame) => {
        if (member().isAlive) this.#count(frame);
        return member().transport.send(link, frame);
      },
      drop: (peer) => {
        throw new Error(`${member().name} ends its link to ${peer}`);
      },
      wake: () => void this.#timeline.schedule(TURN_MS, () => member().core.endTick()),
      load: (group) => soon((core) => core.loaded(group, store.load(group.key))),
      locate: (group) => soon((core) => core.located(group, store.load(group.key))),
      commit: (commit) => {
        store.commit(commit);
        soon((core) => core.committed());
      },
      discovered: (addresses) => member().transport.discovered(addresses, "peers"),
      broadcast: () => void member().broadcasts++,
      pause: nothing,
      resume: nothing,
      changed: nothing,
      written: nothing,
      presenceChanged: nothing,
      moved: nothing,
      notice: nothing,
    };
  }

  #count(frame: Uint8Array): void {
    this.traffic.frames++;
    this.traffic.bytes += frame.length;
    if (!this.#countsPushes) return;
    const kinds = unpackFrame(frame).map((bytes) => decodeMessage(bytes)?.kind);
    if (kinds.some((kind) => kind === "events" || kind === "presence" || kind === "broadcast")) this.traffic.pushes++;
  }

  /** With `silent`, its peers notice only when their links time out. */
  crash(member: Member, silent: boolean): void {
    member.isAlive = false;
    this.members.splice(this.members.indexOf(member), 1);
    this.network.crash(member.name, { silent });
  }

  increment({ group }: Member): void {
    if (group.engine === undefined) throw new Error("the counter is not loaded");
    group.engine.mutate(gCounter, (counter: GCounterMutator) => counter.increment(1));
  }

  /** Whether the counter has this value at every member. */
  allHave(value: number): boolean {
    return this.members.every(({ group }) => group.engine?.value(gCounter) === value);
  }

  /** Runs an action and then 100 ms, and returns how many frames carried events, presence or broadcasts. */
  pushesOf(action: () => void): number {
    this.traffic.pushes = 0;
    this.#countsPushes = true;
    action();
    this.run(100);
    this.#countsPushes = false;
    return this.traffic.pushes;
  }

  /** Runs for a while, and returns the bytes of frames that a member sends in a second, on average. */
  idleBytesPerSecond(seconds: number): number {
    const before = this.traffic.bytes;
    this.run(1000 * seconds);
    return (this.traffic.bytes - before) / seconds / this.members.length;
  }
}
