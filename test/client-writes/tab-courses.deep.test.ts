// Four tabs write while their channels are slow, tabs end, the disk fails and the access level changes.
import { saveState } from "coppice";
import { transact } from "coppice/collections";
import type { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { type Device, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 100_000 };
const TABS = 4;
const STEPS = 40;

interface Write {
  readonly tab: Device;
  /** As `rowsOf` names them. */
  readonly rows: readonly string[];
  readonly isConfirmed: boolean;
  /** `resolved`, `thrown`, or the code of the rejection. */
  outcome?: string;
}

const finalStatusOf = ({ node }: Device) =>
  saveState(node).getSnapshot().setAside > 0 ? "set aside" : "saved on the server";
const statusOf = ({ node }: Device): string => saveState(node).getSnapshot().status;
const ignore = (): void => {};

class Course {
  readonly writes: Write[] = [];
  /** The open ones, the leader first. */
  readonly tabs: Device[] = [];
  /** Tabs that have ended with writes that the disk may lack. */
  readonly unsaved = new Set<Device>();
  readonly #site: Site;
  #seed: number;
  #level = "write";
  #delayMs = 0;

  constructor(site: Site, seed: number) {
    this.#site = site;
    this.#seed = Math.imul(seed, 0x9e37_79b1);
  }

  #below(limit: number): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((this.#seed / 2 ** 32) * limit);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)] as Item;
  }

  /** Delays messages, and keeps their order in each direction of a channel. */
  globals(): Record<string, unknown> {
    const globals = browserGlobals() as { BroadcastChannel: typeof BroadcastChannel };
    const { prototype } = globals.BroadcastChannel;
    const post = Reflect.get(prototype, "postMessage");
    const queues = new Map<string, { at: number; sends: (() => void)[] }>();
    const delayMs = (): number => this.#pick([0, 0, 0, 1, 1, 4]) * this.#below(this.#delayMs);
    prototype.postMessage = function (message) {
      const copy: unknown = structuredClone(message);
      const key = `${this.name} ${typeof copy === "object" && copy !== null && "number" in copy}`;
      const queue = queues.get(key) ?? { at: 0, sends: [] };
      queues.set(key, queue);
      queue.at = Math.max(queue.at, Date.now() + delayMs());
      queue.sends.push(() => post.call(this, copy));
      setTimeout(() => queue.sends.shift()?.(), queue.at - Date.now());
    };
    return globals;
  }

  async run(): Promise<void> {
    const site = this.#site;
    site.access = { identify: (id) => ({ id, rules: this.#level === "none" ? {} : { [this.#level]: [["cards"]] } }) };
    await site.serve();
    for (const board of ["p", "q"]) await site.server.cards.put({ board, id: "first" });
    while (this.tabs.length < TABS) this.tabs.push(await site.openTab("ann"));
    await site.rest();
    const { faults } = site.disks.get("ann") as SimulatedDisk;
    const fail: typeof faults.fail = (operation) => (operation === "write" ? new Error("no room") : undefined);
    const mayFail = this.#below(2) === 0;
    this.#delayMs = this.#pick([3, 30, 80, 200]);
    for (let step = 0; step < STEPS; step++, await sleep(this.#pick([0, 0, 3, 10, 20, 40, 100]))) {
      const action = this.#below(100);
      if (action < 76) this.#write(`w${step}`);
      else if (action < 84) this.#endTab(mayFail);
      else if (action < 92) this.#setLevel(this.#level === "write" ? this.#pick(["read", "none"]) : "write");
      else if (mayFail) faults.fail = faults.fail ? undefined : fail;
    }
    faults.fail = undefined;
    await sleep(this.#pick([0, 1500]));
    this.#setLevel("write");
    this.#delayMs = 0;
    for (let round = 0, quiet = 0; round < 120 && quiet < 6; round++, await sleep(500)) {
      if (this.tabs.some((tab) => statusOf(tab) === "offline")) this.#connect();
      quiet = this.tabs.every((tab) => statusOf(tab) === finalStatusOf(tab)) ? quiet + 1 : 0;
    }
  }

  #connect(): void {
    this.tabs[0]?.node.connect(SERVER).catch(ignore);
  }

  #setLevel(level: string): void {
    this.#level = level;
    this.#site.server.node.recheckAccess({ user: "ann" });
  }

  #write(id: string): void {
    const [tab, boards] = [this.#pick(this.tabs), this.#pick([["p"], ["p"], ["q"], ["p", "q"]])];
    const write: Write = { tab, rows: boards.map((board) => `${board}.${id}`), isConfirmed: this.#below(2) === 0 };
    const refused = this.#below(4) === 0 ? boards[0] : undefined;
    const put = (): void => {
      for (const board of boards) void tab.cards.put({ board, id, title: board === refused ? "bad" : "good" });
    };
    this.writes.push(write);
    try {
      Promise.resolve(transact(put, write.isConfirmed ? CONFIRMED : {})).then(
        () => (write.outcome = "resolved"),
        (error: { code: string }) => (write.outcome = error.code),
      );
    } catch {
      write.outcome = "thrown";
    }
  }

  #endTab(diskMayFail: boolean): void {
    if (this.tabs.length === 1) return;
    const [tab] = this.tabs.splice(this.#pick([0, this.#below(this.tabs.length)]), 1) as [Device];
    if (diskMayFail) this.unsaved.add(tab);
    tab.node.close().catch(ignore);
    void sleep(50).then(() => this.#connect());
  }
}

/** Returns what is wrong with a write, given how often each of its rows is on the server and in `listSetAside()`. */
function judge({ outcome, isConfirmed }: Write, counted: number[], listed: number[], mayBeLost: boolean): string[] {
  const isRefused = outcome === "FORBIDDEN" || outcome === "WRITE_REFUSED";
  const places = counted.map((count, index) => count + (listed[index] ?? 0));
  const mustBeKept = outcome === "resolved" || isRefused || (outcome !== "thrown" && !mayBeLost);
  return Object.entries({
    "has no outcome": outcome === undefined || outcome === "TIMEOUT",
    "counts in part": new Set(counted).size > 1,
    "is kept twice": places.some((count) => count > 1),
    "is acknowledged and does not count": isConfirmed && outcome === "resolved" && counted.includes(0),
    "is refused and counts": (isRefused || outcome === "thrown") && counted.includes(1),
    "is lost": mustBeKept && places.includes(0),
  }).flatMap(([fault, holds]) => (holds ? fault : []));
}

/** In these, the disk fails while a tab closes, and its last writes cross a reset. */
const FAILED_CLOSES = [11_056, 11_058, 11_070, 11_105];

it.for([...new Set([...FAILED_CLOSES, ...seeds(8)])])("each write counts once or is listed once, seed %i", (seed) =>
  onSite(async (site) => {
    const course = new Course(site, seed);
    using _ = { [Symbol.dispose]: replaceGlobals(course.globals()) };
    await course.run();
    const { tabs, writes, unsaved } = course;
    const rows = rowsOf(site.server);
    const ends = tabs.map((tab) => [statusOf(tab), rowsOf(tab)]);
    const expected = tabs.map((tab) => [finalStatusOf(tab), rows]);
    const states = await (tabs[0] as Device).node.listSetAside();
    const aside = states
      .flatMap((state) => state.writes ?? [])
      .flatMap(({ keys }) => keys.map((key) => key.replace("\0", ".")));
    const countsIn = (all: string[], write: Write): number[] =>
      write.rows.map((row) => all.filter((each) => each === row).length);
    const faults = writes.flatMap((write) =>
      judge(write, countsIn(rows, write), countsIn(aside, write), unsaved.has(write.tab)).map(
        (fault) => `${write.rows.join()} (${write.outcome}) ${fault}`,
      ),
    );
    await Promise.allSettled([...tabs, site.server].map(({ node }) => node.close()));
    expect(faults).toEqual([]);
    expect(ends).toEqual(expected);
  }, seed),
);
