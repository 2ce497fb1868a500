// One server and any number of devices on the virtual clock, for courses that the exhaustive test lacks.
import { createClient, createMemoryNetwork, createNode, gCounter, orLog, pnCounter, saveState, struct } from "coppice";
import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { shareWith } from "@coppice/replication/testing";
import { inVirtualTime, sleep } from "../simulation/fleet/virtual-time.ts";

export const CARDS = defineTable({
  name: "cards",
  key: ["board", "id"],
  partitionBy: "board",
  schema: unchecked<{ board: string; id: string; title?: string; n?: number }>(),
  fields: { n: pnCounter },
});
export const LOG = orLog<string>();
export const BOTH = struct({ sum: gCounter, log: LOG });

type ServerOptions = NonNullable<Parameters<typeof createNode>[0]>;
type Client = Awaited<ReturnType<typeof createClient>>;
const openCards = (node: Parameters<typeof openTable>[0]) => openTable(node, CARDS);
export type Cards = Awaited<ReturnType<typeof openCards>>;
export interface Device {
  readonly node: Client;
  readonly cards: Cards;
}

/** A client waits six seconds for absent authors. */
const COMMON = { types: [CARDS.type, gCounter, LOG, BOTH], heartbeatMs: 500, syncIntervalMs: 100 };
export const SERVER = "memory:/server";

const isGuest = ({ credential }: { credential?: unknown }): boolean =>
  Array.isArray(credential) && credential.length === 0;

export class Site {
  /** False gives the next server a member transport. */
  isSole = true;
  readonly network = createMemoryNetwork({ faults: { delayMs: [10, 10] } });
  readonly disks = new Map<string, SimulatedDisk>();
  readonly notices: string[] = [];
  /** The server's check refuses a row with the title `refused`, and the deletion of one with the title `kept`. */
  refused = "bad";
  /** Whether devices start without a connection. */
  isOffline = false;
  /** For the nodes that start next. */
  types: NonNullable<ServerOptions["types"]>[number][] = [...COMMON.types];
  policies: NonNullable<ServerOptions["policies"]> = {};
  access: Partial<NonNullable<ServerOptions["access"]>> = {};
  #server: { readonly node: Awaited<ReturnType<typeof createNode>>; readonly cards: Cards } | undefined;
  readonly #devices = new Map<string, Client>();

  get server() {
    if (this.#server === undefined) throw new Error("the server is not running");
    return this.#server;
  }

  #diskOf(name: string, disk = this.disks.get(name) ?? new SimulatedDisk()): SimulatedDisk {
    this.disks.set(name, disk);
    return disk;
  }

  async backup(name: string): Promise<SimulatedDisk> {
    await sleep(100);
    return this.#diskOf(name).clone();
  }

  /** Starts the server again, on a copy of `backup` if one is given. */
  async serve(backup?: SimulatedDisk): Promise<void> {
    await this.#server?.node.close();
    const check = checkRows(CARDS, ({ before, after }) =>
      (after ? after.title === this.refused : before?.title === "kept") ? "bad row" : undefined,
    );
    const node = await createNode({
      ...COMMON,
      types: this.types,
      policies: this.policies,
      storage: this.#diskOf("server", backup?.clone()).backend(),
      clients: this.network.transport("server"),
      ...(!this.isSole && { transport: this.network.transport("member") }),
      access: {
        identify: (id) => ({ id, rules: { delete: [["cards"], ["values"]] } }),
        ...this.access,
        checks: [check, ...(this.access.checks ?? [])],
      },
    });
    this.#server = { node, cards: await openCards(node) };
  }

  /** Opens a further tab of a device, which needs `browserGlobals`. The first one is the leader. */
  async openTab(name: string, options: Partial<Parameters<typeof createClient>[0]> = {}): Promise<Device> {
    const node = await createClient({
      ...COMMON,
      types: this.types,
      storage: this.#diskOf(name).backend(),
      tabs: sharedTabs({ transport: () => this.network.transport(name) }),
      ...(!isGuest(options) && { user: name }),
      credential: name,
      onNotice() {},
      ...options,
    });
    this.#devices.set(`${name} ${this.#devices.size}`, node);
    if (!this.isOffline) await node.connect(SERVER);
    return { node, cards: await openCards(node) };
  }

  /** Starts a device again, and connects it. By default its user has its name. */
  async open(name: string, options: Partial<Parameters<typeof createClient>[0]> = {}): Promise<Device> {
    await this.close(name);
    const node = await createClient({
      ...COMMON,
      types: this.types,
      storage: this.#diskOf(name).backend(),
      transport: this.network.transport(name),
      ...(!isGuest(options) && { user: name }),
      credential: name,
      onNotice: ({ code, message }) => void this.notices.push(`${name} ${code} ${message}`),
      ...options,
    });
    this.#devices.set(name, node);
    if (!this.isOffline) await node.connect(SERVER);
    return { node, cards: await openCards(node) };
  }

  /** The same as another user, on a storage that was shared under release 0.6.0. */
  async openShared(name: string, user: string): Promise<Device> {
    await this.close(name);
    await shareWith(this.#diskOf(name).backend(), user);
    return await this.open(name, { user, credential: user });
  }

  async close(...names: string[]): Promise<void> {
    for (const name of names) {
      await this.#devices.get(name)?.close();
      this.#devices.delete(name);
    }
  }

  closeAll(): Promise<void> {
    return this.close(...this.#devices.keys());
  }

  /** Waits until all devices have been saved for two seconds. Returns false if that does not happen. */
  async rest(limitMs = 60_000): Promise<boolean> {
    const isSaved = (node: Client): boolean =>
      ["saved on the server", "set aside"].includes(saveState(node).getSnapshot().status);
    let quiet = 0;
    for (const end = Date.now() + limitMs; quiet < 8 && Date.now() < end; await sleep(250))
      quiet = [...this.#devices.values()].every(isSaved) ? quiet + 1 : 0;
    return quiet === 8;
  }
}

export function rowsOf({ cards }: { readonly cards: Cards }): string[] {
  return Array.from(cards.rows(), ({ board, id }) => `${board}.${id}`);
}

let loading: Promise<void> | undefined;

/** A first server imports modules. That takes real time, in which the virtual clock would run out. */
async function loadModules(): Promise<void> {
  const site = new Site();
  await site.serve();
  await site.open("ann");
  await site.close("ann");
  await site.server.node.close();
}

/** Nothing else may run in the process meanwhile. */
export async function onSite<Result>(run: (site: Site) => Promise<Result>, seed = 1): Promise<Result> {
  await (loading ??= loadModules());
  return inVirtualTime(seed, 3_600_000, () => run(new Site()));
}
