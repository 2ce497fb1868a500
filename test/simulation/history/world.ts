// Three members and a client, with their disks, clocks and links.
import {
  type BaseNode,
  type GroupId,
  type MemoryNetwork,
  type Node,
  type Notice,
  type Transport,
  builtinTypes,
  createClient,
  createMemoryNetwork,
  createNode,
} from "coppice";
import { SimulatedDisk } from "coppice/testing";
import type { Violation } from "../fleet/ledger.ts";
import { sleep } from "../fleet/virtual-time.ts";
import { Random } from "../random.ts";
import { SlowBackend } from "../slow-backend.ts";

/** No clock is further than this from the true time. */
export const SKEW_MS = 400;
const SMALL_DISK_BYTES = 60_000;

/** A `small` disk reports its free space. One under a `quota` only fails the write that does not fit. */
type DiskKind = "large" | "small" | "quota";

export class Member {
  readonly name: string;
  readonly diskKind: DiskKind;
  readonly skewMs: number;
  disk: SimulatedDisk = new SimulatedDisk();
  node: Node | undefined;
  isCut = false;
  readonly #world: World;
  #process = { isDead: true };

  constructor(name: string, world: World) {
    const { random } = world;
    this.name = name;
    this.#world = world;
    this.diskKind = world.hasSmallDisks ? random.pick<DiskKind>(["large", "small", "quota"]) : "large";
    this.skewMs = world.hasSkew ? Math.round(random.between(-SKEW_MS, SKEW_MS)) : 0;
  }

  readonly now = (): number => Date.now() + this.skewMs;

  get freeBytes(): number {
    return SMALL_DISK_BYTES - this.disk.contents.bytes();
  }

  async start(): Promise<Node> {
    const [world, process] = [this.#world, (this.#process = { isDead: false })];
    const diskMs = world.random.pick([0, 0, 2]);
    const storage = new SlowBackend(this.disk.backend(), async () => {
      if (diskMs > 0) await sleep(world.random.between(1, diskMs));
      if (process.isDead) await new Promise(() => {});
    });
    if (this.diskKind !== "large") this.disk.faults.bytesMax = SMALL_DISK_BYTES;
    if (this.diskKind === "small") Object.defineProperty(storage, "space", { value: this.#space() });
    const node = (this.node = await createNode({
      types: builtinTypes,
      storage,
      transport: world.network.transport(this.name),
      ...(this === world.members[0] && {
        clients: world.watched(world.network.transport("door")),
        access: { identify: (id: string) => ({ id, rules: { delete: [["shop"], ["log"], ["notes"]] } }) },
      }),
      redialKnownPeers: false,
      snapshotIntervalMs: world.snapshotIntervalMs,
      ...(world.historyMs !== undefined && { historyMs: world.historyMs }),
      now: this.now,
      onNotice: (notice) => world.notice(this.name, notice),
    }));
    void this.#dial(node, process);
    return node;
  }

  #space(): object {
    const space = { shortage: undefined, isFull: false, look: async () => {}, admit: () => {}, close: async () => {} };
    return Object.defineProperty(space, "freeBytes", { get: () => this.freeBytes });
  }

  async #dial(node: Node, process: { readonly isDead: boolean }): Promise<void> {
    const { members } = this.#world;
    for (; !process.isDead; await sleep(500)) {
      for (const { name } of members.slice(0, members.indexOf(this)))
        if (node.peers().every(({ id }) => id !== name)) node.connect(`memory:/${name}`).catch(() => {});
    }
  }

  kill(losesPower: boolean): void {
    this.#process.isDead = true;
    for (const name of [this.name, ...(this === this.#world.members[0] ? ["door"] : [])])
      this.#world.network.crash(name);
    // That stops its clock. It reaches neither the disk nor the network any more.
    this.node?.close().catch(() => {});
    this.node = undefined;
    this.disk = losesPower ? this.disk.afterPowerCut() : this.disk;
    this.disk.release();
  }

  /** All that its disk holds, as text. Worlds store nothing compressed. */
  async records(): Promise<{ readonly key: string; readonly bytes: number; readonly text: string }[]> {
    await using backend = this.disk.clone().backend();
    await backend.open();
    const found: { key: string; value: Uint8Array }[] = [];
    for await (const page of backend.scan()) found.push(...page);
    for await (const logs of backend.listLogs())
      for (const { log } of logs)
        for await (const page of backend.readLog(log, 0))
          found.push(...page.map(({ value }) => ({ key: ` ${log}`, value })));
    return found.map(({ key, value }) => ({ key, bytes: value.length, text: Buffer.from(value).toString("latin1") }));
  }
}

export class World {
  readonly random: Random;
  readonly network: MemoryNetwork;
  readonly members: Member[] = [];
  readonly hasSkew: boolean;
  readonly hasSmallDisks: boolean;
  readonly snapshotIntervalMs: number;
  readonly historyMs: number | undefined;
  readonly counts: Map<string, number> = new Map();
  readonly violations: Violation[] = [];
  /** What the first member has sent to clients since this was last emptied. */
  sentToClients: string[] = [];
  readonly trace: ((line: string) => void) | undefined;

  constructor(seed: number, trace: ((line: string) => void) | undefined) {
    const random = (this.random = new Random(seed, "history"));
    this.trace = trace;
    this.network = createMemoryNetwork({ seed, redialMs: [100, 500], faults: { delayMs: [1, random.pick([3, 40])] } });
    this.hasSkew = random.chance(0.5);
    this.hasSmallDisks = random.chance(0.3);
    this.snapshotIntervalMs = random.pick([200, 1000, 60_000]);
    this.historyMs = random.chance(0.3) ? 40_000 : undefined;
    for (const name of ["a", "b", "c"]) this.members.push(new Member(name, this));
    const machines = this.members.map(({ name, diskKind, skewMs }) => `${name} (${diskKind} disk, ${skewMs} ms)`);
    trace?.(`${machines.join(", ")}; snapshots ${this.snapshotIntervalMs}, history ${this.historyMs}`);
  }

  async startClient(user: string): Promise<BaseNode> {
    const onNotice = (notice: Notice): void => this.notice(user, notice);
    const transport = this.network.transport(user);
    const client = await createClient({
      storage: new SimulatedDisk().backend(),
      transport,
      user,
      credential: user,
      onNotice,
    });
    await client.connect("memory:/door");
    return client;
  }

  watched(transport: Transport): Transport {
    const send = transport.send.bind(transport);
    return Object.assign(transport, {
      send: (...call: Parameters<Transport["send"]>) => {
        this.sentToClients.push(Buffer.from(call[1]).toString("latin1"));
        return send(...call);
      },
    });
  }

  cut(member: Member, isCut: boolean): void {
    member.isCut = isCut;
    for (const other of this.members.filter((each) => each !== member)) {
      this.network[isCut || other.isCut ? "partition" : "heal"](member.name, other.name);
      if (isCut) this.network.reset(member.name, other.name);
    }
  }

  notice(name: string, { code, message }: Notice): void {
    this.trace?.(`  notice on ${name}: ${code} ${message}`);
    if (code === "HISTORY_SHORT") this.count("history given up", name);
    // The live data takes a fraction of the smallest disk.
    if (["STORAGE_FAILED", "STORAGE_DAMAGED", "GROUP_DEGRADED"].includes(code)) this.violate(5, `${name}: ${message}`);
  }

  count(what: string, details: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
    this.trace?.(`${new Date(Date.now()).toISOString().slice(14, 23)} ${what}: ${details}`);
  }

  violate(invariant: number | "errors", message: string): void {
    const oracle = invariant === "errors" ? invariant : `invariant ${invariant}`;
    this.violations.push({ oracle, message });
    this.trace?.(`VIOLATION of ${oracle}: ${message}`);
  }
}

export function nameOf(id: GroupId): string {
  return typeof id === "string" ? id : id.join("/");
}
