// A node in each role, whose storage and links a test can hold up.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { abortable } from "@coppice/storage/basics";
import { memoryFleet } from "@coppice/storage/fleet";
import {
  type Node,
  type NodeOptions,
  type StorageBackend,
  createMemoryNetwork,
  createNode,
  memoryStorage,
} from "coppice";
import { checkRows } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";
import { onTestFinished, vi } from "vitest";
import { TYPES, rows } from "./routes.ts";

/** Lets calls pass, makes them wait, or fails them. */
export class Valve {
  #opened: Promise<void> | undefined;
  #open = (): void => {};
  failure: Error | undefined;

  close(): void {
    this.#opened ??= new Promise((resolve) => (this.#open = resolve));
  }

  open(): void {
    this.#opened = undefined;
    this.#open();
  }

  async pass(): Promise<void> {
    await this.#opened;
    if (this.failure !== undefined) throw this.failure;
  }
}

/** The writes of one storage: all of them, and those that sync. */
export class Disk {
  readonly writes = new Valve();
  readonly syncs = new Valve();
  readonly #directory = mkdtempSync(join(tmpdir(), "coppice-ack-"));

  storage(): StorageBackend {
    const backend = levelStorage(this.#directory);
    const [write, sync] = [backend.write.bind(backend), backend.sync.bind(backend)];
    backend.write = async (ops, options) => {
      await this.writes.pass();
      if (options?.sync === true) await this.syncs.pass();
      await write(ops, options);
    };
    backend.sync = async () => {
      await this.syncs.pass();
      await sync();
    };
    return backend;
  }

  open(): void {
    this.writes.failure = undefined;
    this.writes.open();
    this.syncs.open();
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** Web Locks that other tests do not share. */
function locks(): unknown {
  const lines = new Map<string, Promise<unknown>>();
  return {
    request(name: string, { signal }: { signal: AbortSignal }, hold: () => unknown) {
      const before = lines.get(name) ?? Promise.resolve();
      const held = abortable(before, signal).then(hold);
      lines.set(name, Promise.allSettled([before, held]));
      return held;
    },
  };
}

const CHECK = checkRows(rows("rows"), ({ after }) => (after?.n === 13 ? "not 13" : undefined));

export type Role = "single node" | "member" | "client" | "fleet server" | "tab of a client" | "tab of a member";

/** The node under test is `near`; its peer or server is `far`. */
export class Stage {
  readonly near = new Disk();
  readonly far = new Disk();
  readonly network = createMemoryNetwork({ redialMs: [10, 50] });
  readonly fleet = memoryFleet(() => Date.now());
  readonly #nodes: Node[] = [];

  constructor() {
    vi.stubGlobal("navigator", { locks: locks() });
    onTestFinished(async () => {
      for (const disk of [this.near, this.far]) disk.open();
      for (const node of this.#nodes.toReversed()) await node.close();
      for (const disk of [this.near, this.far]) disk.remove();
      vi.unstubAllGlobals();
    });
  }

  async start(options: NodeOptions): Promise<Node> {
    const node = await createNode({
      types: TYPES,
      ...(options.fleet === undefined && { storage: memoryStorage() }),
      heartbeatMs: 100,
      syncIntervalMs: 200,
      onNotice() {},
      ...options,
    });
    this.#nodes.push(node);
    return node;
  }

  /** Starts `far` for a role that has one. */
  async peer(role: Role, options: NodeOptions = {}): Promise<Node | undefined> {
    if (role === "single node" || role === "fleet server") return undefined;
    const [storage, far] = [this.far.storage(), this.network.transport("far")];
    if (!role.endsWith("client")) return await this.start({ storage, transport: far, ...options });
    const decide = (_: unknown, groups: readonly unknown[]) => groups.map(() => "delete" as const);
    const access = { identify: (id: string) => ({ id }), decide, checks: [CHECK] };
    return await this.start({ storage, clients: far, access, ...options });
  }

  /** Starts `near`. Of tabs, the first one leads. */
  async node(role: Role, options: NodeOptions = {}): Promise<Node> {
    if (role === "fleet server") return await this.start({ fleet: this.#journal(), fleetPollMs: 5000 });
    const own = {
      storage: this.near.storage(),
      ...(role.endsWith("client") && { user: "ann", credential: "ann" }),
      ...options,
    };
    if (role === "single node") return await this.start(own);
    const transport = () => this.network.transport("near");
    if (!role.startsWith("tab")) return await this.start({ ...own, transport: transport() });
    return await this.start({ ...own, tabs: sharedTabs({ transport }) });
  }

  /** The connected node of a role; a tab follows another. */
  async play(role: Role, options: NodeOptions = {}): Promise<Node> {
    const peer = await this.peer(role, options);
    if (role.startsWith("tab")) await this.node(role, options);
    const node = await this.node(role, options);
    if (peer !== undefined) await node.connect("memory:/far");
    return node;
  }

  #journal(): ReturnType<typeof this.fleet.journal> {
    const journal = this.fleet.journal();
    const append = journal.append.bind(journal);
    journal.append = async (commit) => {
      await this.near.writes.pass();
      await this.near.syncs.pass();
      return await append(commit);
    };
    return journal;
  }
}
