// One server and one device, as real nodes on simulated disks and a network in memory.
import type { Message } from "@coppice/replication/testing";
import {
  type MemoryNetwork,
  type Transport,
  createClient,
  createMemoryNetwork,
  createNode,
  createUndoManager,
  memoryStorage,
  saveState,
} from "coppice";
import { transact } from "coppice/collections";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { codeOf } from "../harness/command.ts";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { replaceGlobals } from "./browser.ts";
import type { Case } from "./cases.ts";
import { FIRST_ROW, formatState, shownStates } from "./model.ts";
import { Refuser, WRITE_INTERVAL_MS } from "./refuser.ts";
import { CONFIRMED, ID, ITEMS, type Items, openItems, perform, stateOf } from "./table.ts";
import { formatMessage, tap } from "./tap.ts";

/** `upload`: the server judges a first write. `refusal`, `download`: the client receives the first such message. */
export type Moment = "upload" | "refusal" | "download";
export type Log = (line: string) => void;

interface Running<Made> {
  readonly node: Made;
  readonly items: Items;
}
type Page = Running<Awaited<ReturnType<typeof createClient>>> & { readonly document: EventTarget };

export const LATENCY_MS = 10;
const HEARTBEAT_MS = 1000;
/** A client waits for lost writes for 60 of these intervals. */
const SYNC_INTERVAL_MS = 100;
const REST_LIMIT_MS = 60_000;
const POLL_MS = 250;
const SERVER = "memory:/server";

export class World {
  readonly refuser: Refuser;
  /** See `Observation`. */
  readonly promises: string[] = [];
  /** The whole states that the device has received since its writes, by group. */
  readonly downloads = new Map<string, number>();
  serverDisk = new SimulatedDisk();
  deviceDisk = new SimulatedDisk();
  clockAheadMs = 0;
  /** The open tabs, the leader first. The last one writes. */
  pages: Page[] = [];
  /** The first difference between the offline device and the model. */
  misshown: string | undefined;
  onMoment: (moment: Moment) => void = () => {};
  readonly log: Log | undefined;
  readonly #case: Case;
  readonly #network: MemoryNetwork = createMemoryNetwork({ faults: { delayMs: [LATENCY_MS, LATENCY_MS] } });
  #server: Running<Awaited<ReturnType<typeof createNode>>> | undefined;

  constructor(testCase: Case, log: Log | undefined) {
    this.#case = testCase;
    this.log = log;
    this.refuser = new Refuser(testCase);
    this.refuser.onJudged = (index, partition, isRefused) => {
      log?.(`the server's check ${isRefused ? "refuses" : "passes"} write ${index} in ${partition}`);
      this.onMoment("upload");
    };
  }

  get serverItems(): Items {
    if (this.#server === undefined) throw new Error("the server is not running");
    return this.#server.items;
  }

  get page(): Page {
    const page = this.pages.at(-1);
    if (page === undefined) throw new Error("no page is open");
    return page;
  }

  #options(name: string) {
    const onNotice = ({ code, message }: { code: string; message: string }): void =>
      this.log?.(`notice of the ${name}: ${code} ${message}`);
    return { types: [ITEMS.type], heartbeatMs: HEARTBEAT_MS, syncIntervalMs: SYNC_INTERVAL_MS, onNotice };
  }

  async startServer(): Promise<void> {
    const node = await createNode({
      ...this.#options("server"),
      storage: this.serverDisk.backend(),
      clients: this.#network.transport("server"),
      access: { identify: (id) => ({ id, rules: { write: [[ITEMS.name]] } }), checks: this.refuser.checks() },
    });
    this.#server = { node, items: await openItems(node) };
  }

  async stopServer(): Promise<void> {
    await this.#server?.node.close();
    this.#server = undefined;
  }

  /** Starts the server with the model's first state. Another row makes `q` exist. */
  async seedServer(): Promise<void> {
    await this.startServer();
    const first = { partition: "p", id: ID, ...FIRST_ROW };
    await this.serverItems.put(first);
    await this.serverItems.put({ partition: "q", id: "other", title: "other", price: 0 });
    await this.#server?.node.sync();
  }

  /** Another user adds a row to `p`, and never returns. */
  async writeAsAbsentUser(): Promise<void> {
    const transport = this.#network.transport("absent");
    const node = await createClient({
      ...this.#options("absent user"),
      storage: memoryStorage(),
      transport,
      credential: "bob",
    });
    await node.connect(SERVER);
    const items = await openItems(node);
    await transact(() => void items.put({ partition: "p", id: "lost", title: "lost", price: 0 }), CONFIRMED);
    await node.close();
  }

  /** Opens a page on the device's disk, and connects it. */
  async openPage({ sharesTabs = false } = {}): Promise<void> {
    const transport = (): Transport => this.#deviceTransport();
    const document = new EventTarget();
    const restore = replaceGlobals(sharesTabs ? { document } : {});
    const node = await createClient({
      ...this.#options("device"),
      ...(sharesTabs ? { tabs: sharedTabs({ transport }) } : { transport: transport() }),
      storage: this.deviceDisk.backend(),
      user: "ann",
      credential: "ann",
      now: () => Date.now() + this.clockAheadMs,
    }).finally(restore);
    await node.connect(SERVER);
    this.pages.push({ node, items: await openItems(node), document });
  }

  #deviceTransport(): Transport {
    const { log } = this;
    const show = (direction: string, message: Message): void => {
      if (message.kind !== "heartbeat" && message.kind !== "sums") log?.(`${direction} ${formatMessage(message)}`);
    };
    const received = (message: Message): void => {
      show("  server:", message);
      if (message.kind === "refusal") this.refuser.heard(message);
      if (message.kind === "refusal") this.onMoment("refusal");
      if (message.kind !== "state" || this.refuser.firstWriteAt === undefined) return;
      this.downloads.set(message.group.key, (this.downloads.get(message.group.key) ?? 0) + 1);
      this.onMoment("download");
    };
    return tap(this.#network.transport("device"), { received, sent: log && ((sent) => show("  device:", sent)) });
  }

  /** Ends the page without warning. The next one finds `disk`, by default all that was written until now. */
  async killPage(disk = this.deviceDisk.clone()): Promise<void> {
    this.log?.("the page ends");
    this.#cutDevice();
    this.deviceDisk = disk;
    for (const [index, promise] of this.promises.entries()) if (promise === "pending") this.promises[index] = "gone";
    // This stops its timers. It writes only to the abandoned disk.
    await this.pages.pop()?.node.close();
  }

  /** Freezes the leader tab, so that the next tab takes over. */
  async freezeLeader(): Promise<void> {
    this.log?.("the leader tab freezes");
    this.#cutDevice();
    this.pages.shift()?.document.dispatchEvent(new Event("freeze"));
    await sleep(POLL_MS);
    await this.connect();
  }

  /** A crash alone would still deliver the frames that are under way. */
  #cutDevice(): void {
    this.#network.reset("device", "server");
    this.#network.crash("device");
  }

  async connect(): Promise<void> {
    await this.page.node.connect(SERVER);
  }

  async disconnect(): Promise<void> {
    const unrest = await this.rest(0);
    if (unrest !== undefined) throw new Error(`before the writes, ${unrest}`);
    await this.page.node.disconnect("server");
  }

  /** Makes the writes of the case, and waits until the device has stored them. */
  async write(): Promise<void> {
    const { writes } = this.#case;
    const { items } = this.page;
    const [history, expected] = [createUndoManager(items), shownStates(writes).map(formatState)];
    this.refuser.firstWriteAt = Date.now();
    for (const [index, write] of writes.entries()) {
      const settle = (result: string): void => {
        if (this.promises[index] !== "pending") return;
        this.promises[index] = result;
        this.log?.(`the promise of write ${index}: ${result}`);
      };
      this.promises.push("pending");
      perform(write, index, items, history).then(
        () => settle("resolved"),
        (error: unknown) => settle(codeOf(error) ?? String(error)),
      );
      await sleep(index === writes.length - 1 ? POLL_MS : WRITE_INTERVAL_MS);
      const shown = formatState(stateOf(items));
      this.log?.(`after write ${index} (${write}) the device shows ${shown}`);
      if (shown !== expected[index + 1])
        this.misshown ??= `offline, write ${index} gave ${shown}, expected ${expected[index + 1]}`;
    }
  }

  /** Waits until the device has been at rest for `quietMs`. Returns what is still wrong at the time limit. */
  async rest(quietMs = 1.5 * HEARTBEAT_MS, isCancelled = () => false): Promise<string | undefined> {
    for (const end = Date.now() + REST_LIMIT_MS; Date.now() < end; await sleep(quietMs === 0 ? LATENCY_MS : POLL_MS)) {
      if (isCancelled()) return undefined;
      if (this.#unrest() !== undefined) continue;
      await sleep(quietMs);
      if (isCancelled() || this.#unrest() === undefined) return undefined;
    }
    return this.#unrest();
  }

  #unrest(): string | undefined {
    const server = this.serverItems;
    for (const { node, items } of this.pages) {
      const { status, setAside } = saveState(node).getSnapshot();
      if (status !== (setAside > 0 ? "set aside" : "saved on the server")) return `the save state stays "${status}"`;
      if (items.size !== server.size || formatState(stateOf(items)) !== formatState(stateOf(server)))
        return "the device and the server have different rows";
    }
    return this.promises.includes("pending") ? "a promise stays pending" : undefined;
  }
}
