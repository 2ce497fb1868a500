// A machine of an attachment world: its disk, and the node or the tabs that run on it.
import {
  type BaseNode,
  type NodeOptions,
  type Notice,
  type Transport,
  createClient,
  createGroupStore,
  createNode,
} from "coppice";
import { type Attachments, attachmentTypes, openAttachments } from "coppice/attachments";
import { type KeyRing, createKeyRing, sealed, sealedLog } from "coppice/sealed";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { sleep } from "../fleet/virtual-time.ts";
import { SlowBackend } from "../slow-backend.ts";
import { PREFIX, type StoredFile } from "./files.ts";
import type { World } from "./world.ts";

/** A `desktop` replicates everything, a `keeper` too but without a handle or keys, and a `phone` has the option `replicate`. */
export type Kind = "server" | "client" | "tabs" | "desktop" | "keeper" | "phone";

/** A node and its handle. Only a device of the kind `tabs` has two. */
export interface Page {
  readonly device: Device;
  readonly node: BaseNode;
  files: Attachments | undefined;
}

export class Device {
  readonly name: string;
  kind: Kind;
  disk: SimulatedDisk = new SimulatedDisk();
  /** Whether it has the durability `log`, in place of the default. Only then does a proof have to ask it for a sync. */
  hasLog = false;
  /** The leader first; none while it is down. */
  pages: Page[] = [];
  /** Counts its kills and closed tabs, each of which may fail a call. */
  ends = 0;
  /** Whether it is starting, restarting or changing its tabs. */
  isBusy = false;
  /** How many faults cut it off at present. */
  cuts = 0;
  ring: KeyRing = createKeyRing();
  /** `maybe` after a `keep` or `evict` that failed, and `changing` during one. */
  readonly kept: Map<StoredFile, "yes" | "no" | "maybe" | "changing"> = new Map();
  /** The files that it has stored or listed, and cannot have forgotten. */
  readonly listed: Set<StoredFile> = new Set();
  /** The files for which it has called `delete`. */
  readonly deletions: Set<StoredFile> = new Set();
  evictions = 0;
  wasLinked = false;
  /** It has got the option `replicate`, and may still have the only copy of any file. */
  wasLasting = false;
  readonly #world: World;
  #process = { run: 0, isDead: true, diskMs: 0 };

  constructor(name: string, kind: Kind, world: World) {
    this.name = name;
    this.kind = kind;
    this.#world = world;
  }

  get isClient(): boolean {
    return this.kind === "client" || this.kind === "tabs";
  }

  get isLasting(): boolean {
    return !this.isClient && this.kind !== "phone";
  }

  async start(): Promise<void> {
    const process = (this.#process = { run: this.ends, isDead: false, diskMs: this.#world.random.pick([0, 0, 2, 5]) });
    // The rings of dead nodes keep their subscribers.
    const keys = this.ring.export();
    await (this.ring = createKeyRing()).add(...keys);
    this.#world.oracles.watchDisk(this);
    await this.openPage();
    if (this.kind === "tabs") await this.openPage();
    void this.#dial(process);
  }

  async openPage(): Promise<void> {
    const [world, process] = [this.#world, this.#process];
    const backend = new SlowBackend(this.disk.backend(), async () => {
      if (process.diskMs > 0) await sleep(world.random.between(1, process.diskMs));
      if (process.isDead) await new Promise(() => {});
    });
    // Tabs find each other by this name, and those of a killed browser never release their lock.
    Object.defineProperty(backend, "name", { value: `${this.name} ${process.run}` });
    const transport = (): Transport => world.network.transport(this.name);
    const options = {
      types: world.isSealed ? [sealedLog] : attachmentTypes,
      storage: this.kind === "tabs" ? backend : createGroupStore(backend, { compression: "none" }),
      onNotice: ({ code, message }: Notice) => world.trace?.(`  notice on ${this.name}: ${code} ${message}`),
      ...(this.hasLog && { durability: "log" as const }),
      ...this.#role(transport),
    };
    const node = await (this.isClient
      ? createClient({ ...options, user: this.name, credential: this.name })
      : createNode(options));
    const page: Page = { device: this, node, files: undefined };
    world.oracles.watchNode(page);
    await this.openHandle(page);
    this.pages.push(page);
  }

  #role(transport: () => Transport): Omit<NodeOptions, "storage"> {
    const world = this.#world;
    if (this.kind === "server") return { clients: transport(), access: world.access };
    if (this.kind === "tabs") return { tabs: sharedTabs({ transport }) };
    if (this.kind === "client") return { transport: transport() };
    const approach = world.isPaired ? "pairs" : world.dialledBy(this).length > 0 ? "dials" : "waits";
    const options = { transport: Object.assign(transport(), { approach }), redialKnownPeers: false };
    return this.kind === "phone" ? { ...options, replicate: [["lists"]] } : options;
  }

  async openHandle(page: Page): Promise<void> {
    const { isSealed, serverHasHandle } = this.#world;
    if (this.kind === "keeper" || (this.kind === "server" && !serverHasHandle)) return;
    page.files?.close();
    page.files = await openAttachments(page.node, PREFIX, isSealed ? { wrap: (type) => sealed(type, this.ring) } : {});
  }

  async #dial(process: { readonly isDead: boolean }): Promise<void> {
    for (; !process.isDead; await sleep(1000)) {
      const node = this.pages[0]?.node;
      for (const { name } of this.#world.dialledBy(this))
        if (node?.peers().every(({ id }) => id !== name)) node.connect(`memory:/${name}`).catch(() => {});
    }
  }

  kill(losesPower: boolean): void {
    this.ends++;
    this.#process.isDead = true;
    this.#world.network.crash(this.name, { silent: losesPower });
    for (const { node, files } of this.pages.splice(0)) {
      files?.close();
      // That stops its clock. It reaches neither the disk nor the network any more.
      node.close().catch(() => {});
    }
    // What it had only received may not have been stored yet.
    for (const file of this.listed) if (losesPower || file.author !== this || !file.isStored) this.listed.delete(file);
    this.disk = losesPower ? this.disk.afterPowerCut() : this.disk;
    this.disk.release();
  }
}
