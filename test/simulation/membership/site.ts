// A machine of a membership world: its disk, and the whole node that runs on it.
import { type Actor, VersionVector, gCounter, lwwMap, pnCounter } from "@coppice/crdt";
import { type MemoryNetwork, type Node, type NodeOptions, type Transport, createNode } from "@coppice/replication";
import { type GroupId, type GroupStorage, createGroupStore, decodeGroupKey } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { sleep } from "../fleet/virtual-time.ts";
import { type Holdings, hold, missing } from "../oracles/guarantees.ts";
import type { Random } from "../random.ts";
import { SlowBackend } from "../slow-backend.ts";

export const MAP: ReturnType<typeof lwwMap<string>> = lwwMap<string>();
const TYPES = [gCounter, pnCounter, MAP];
const LOG_SHARE = 0.3;

export interface SiteEnvironment {
  readonly network: MemoryNetwork;
  readonly random: Random;
  /** Without it, the sites are servers. */
  readonly approach?: "pairs";
  /** Further options for each start. */
  optionsOf?(site: Site): NodeOptions;
  linked(site: Site, peer: string): void;
  /** Its process is about to end. */
  killed?(site: Site): void;
  /** A disk lacks an acknowledged write after a kill or a power cut. */
  lost(site: Site, what: string): void;
}

export class Site {
  readonly name: string;
  readonly isEphemeral: boolean;
  readonly dials: Set<string> = new Set();
  /** Those of them that its settings name. */
  readonly named: Set<string> = new Set();
  /** The removals that it has heard of. They stand for the roll. */
  readonly banned: Set<string> = new Set();
  disk: SimulatedDisk = new SimulatedDisk();
  node: Node | undefined;
  /** What it has committed, and the writes that it has acknowledged. With `log`, a power cut empties both. */
  stored: Holdings = new Map();
  acknowledged: Holdings = new Map();
  readonly everStored: Holdings = new Map();
  /** What has been on its stable storage. */
  readonly everSynced: Holdings = new Map();
  /** Whether it has the durability `log`, in place of the default. */
  readonly hasLog: boolean;
  isFounder = false;
  hasMetCluster = false;
  /** Those that may have lost something. */
  powerCuts = 0;
  hadFullDisk = false;
  hasLeft = false;
  removedBy: string | undefined;
  rollChanged = (): void => {};
  readonly #environment: SiteEnvironment;
  /** After a power cut, or a kill during a commit, only the disk can tell what is stored. */
  #isDiskUnknown = false;
  #process = { isDead: true };

  constructor(name: string, isEphemeral: boolean, environment: SiteEnvironment) {
    this.name = name;
    this.isEphemeral = isEphemeral;
    this.#environment = environment;
    this.hasLog = environment.random.chance(LOG_SHARE);
  }

  get #stored(): { readonly phase: string; readonly groups: number } | undefined {
    const record = this.disk.secrets.get("first-copy");
    return record && (JSON.parse(Buffer.from(record).toString()) as { phase: string; groups: number });
  }

  /** Whether it has met the cluster, unlike new members that have met only each other. */
  get isOfCluster(): boolean {
    return (
      this.isFounder || (this.hasMetCluster && (this.#stored?.groups ?? 0) > 0) || this.#stored?.phase === "member"
    );
  }

  get isSettled(): boolean {
    return !this.isEphemeral && this.node?.phase === "member" && this.#stored?.phase === "member";
  }

  addPeers(...peers: readonly Site[]): void {
    for (const { name } of peers) for (const names of [this.dials, this.named]) names.add(name);
  }

  async start(): Promise<Node> {
    const { random } = this.#environment;
    if (this.#isDiskUnknown) await this.#readDisk();
    const process = (this.#process = { isDead: false });
    const diskMs = random.pick([0, 0, 5, 40]);
    const gate = async (): Promise<void> => {
      if (diskMs > 0 && this.node !== undefined) await sleep(random.between(1, diskMs));
      if (process.isDead) await new Promise(() => {});
    };
    const node = await createNode({
      types: TYPES,
      storage: this.#watched(createGroupStore(new SlowBackend(this.disk.backend(), gate), { compression: "none" })),
      transport: this.#transport(),
      ...(this.hasLog && { durability: "log" }),
      ephemeral: this.isEphemeral,
      limits: { loadsMax: 1 },
      heartbeatMs: 500,
      syncIntervalMs: 2000,
      onNotice() {},
      ...this.#environment.optionsOf?.(this),
    });
    this.node = node;
    // A start syncs the storage.
    addAll(this.everSynced, this.stored);
    node.onPeer((event, peer) => event === "join" && this.#environment.linked(this, peer));
    for (const peer of this.dials) void this.dial(peer);
    return node;
  }

  async #readDisk(): Promise<void> {
    await using reader = await createNode({
      types: TYPES,
      storage: createGroupStore(this.disk.clone().backend(), { compression: "none" }),
    });
    await reader.recover();
    const held = this.holdings(
      Array.from(reader.groups(), ({ id }) => id),
      reader,
    );
    // The list of groups omits the deleted ones.
    const lost = lacking(this.acknowledged, this.holdings([...this.acknowledged.keys()].map(decodeGroupKey), reader));
    if (lost !== undefined) this.#environment.lost(this, lost);
    for (const target of [this.stored, this.everStored]) addAll(target, held);
  }

  async dial(peer: string): Promise<void> {
    const { node } = this;
    if (peer === this.name) return;
    this.dials.add(peer);
    while (node !== undefined && node === this.node && !(await node.connect(`memory:/${peer}`).catch(() => "")))
      await sleep(500);
  }

  #transport(): Transport {
    const [{ network }, { banned }] = [this.#environment, this];
    const removedBy = (): string | undefined => this.removedBy;
    const bans: Transport["bans"] = {
      isBanned: (peer) => banned.has(peer),
      entries: () => Array.from(banned, (peer) => ({ peer })),
      get removedBy() {
        return removedBy();
      },
      onChange: (fn) => {
        this.rollChanged = fn;
        return () => {};
      },
    };
    const approach = this.#environment.approach ?? (this.dials.size > 0 ? "dials" : "waits");
    const transport = Object.assign(network.transport(this.name), { bans, approach });
    return Object.defineProperty(transport, "namedPeers", { get: () => [...this.named] });
  }

  #watched(store: GroupStorage): GroupStorage {
    const commit = store.commit.bind(store);
    store.commit = async (contents, options) => {
      const { records = [], snapshots = [], deletions = [] } = contents;
      const held = this.holdings([...records, ...snapshots, ...deletions].map(({ id }) => id));
      this.#isDiskUnknown = true;
      await commit(contents, options);
      this.#isDiskUnknown = false;
      for (const target of [this.stored, this.everStored]) addAll(target, held);
      if (options?.sync === true) addAll(this.everSynced, this.stored);
    };
    const sync = store.sync.bind(store);
    store.sync = async () => {
      const held = new Map(this.stored);
      await sync();
      addAll(this.everSynced, held);
    };
    return store;
  }

  /** What its node shows of some groups. */
  holdings(ids: readonly GroupId[], node: Node | undefined = this.node): Holdings {
    const held: Holdings = new Map();
    for (const { key, epoch, vector } of ids.flatMap((id) => node?.group(id) ?? []))
      hold(held, key, epoch, new VersionVector(Object.entries(vector) as [Actor, number][]));
    return held;
  }

  /** Names something of `wanted` that is neither in its memory nor committed. */
  lacks(wanted: Holdings): string | undefined {
    const held = this.holdings([...wanted.keys()].map(decodeGroupKey));
    addAll(held, this.stored);
    return lacking(wanted, held);
  }

  kill(losesPower = false): void {
    const { node } = this;
    this.#environment.killed?.(this);
    this.node = undefined;
    this.#process.isDead = true;
    this.#environment.network.crash(this.name, { silent: losesPower });
    // That stops its clock. It reaches neither the disk nor the network any more.
    node?.close().catch(() => {});
    this.disk.release();
    this.disk.faults.fail = undefined;
    if (!losesPower) return;
    this.#isDiskUnknown = true;
    this.disk = this.disk.afterPowerCut();
    if (!this.hasLog) return;
    this.powerCuts++;
    [this.stored, this.acknowledged] = [new Map(), new Map()];
  }
}

export function addAll(target: Holdings, source: Holdings): void {
  for (const [key, { epoch, vector }] of source) hold(target, key, epoch, vector);
}

export function lacking(wanted: Holdings, held: Holdings): string | undefined {
  for (const [key, holding] of wanted) {
    const what = missing(holding, held.get(key)?.epoch ?? 1, held.get(key)?.vector);
    if (what !== undefined) return `${key}: ${what}`;
  }
  return undefined;
}
