// The server's process: a table on LevelDB or in a fleet, with or without a feed.
import { setTimeout as delay } from "node:timers/promises";
import { type Node, type StorageBackend, createNode } from "coppice";
import { openTable } from "coppice/collections";
import { changeFeed, feedStatus } from "coppice/feeds";
import { startGateway, webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { postgresFleet } from "coppice/postgres";
import { answerCommands } from "../replication/commands.ts";
import { cpuNs } from "../replication/figure.ts";
import { GROUPS, type Load, ROWS, TABLE, clockMs, writer } from "./load.ts";

let node: Node;
let place: { storage: StorageBackend } | { fleet: ReturnType<typeof postgresFleet> };
let write: ReturnType<typeof writer>;
let isStalled = false;
let highest = 0;
let hangingCalls = 0;
const handledAt = new Map<string, number>();

const feed = changeFeed({
  name: "bench",
  table: TABLE,
  timeoutMs: 600_000,
  reserve: (position) => (highest = Math.max(highest, position)),
  allowStale: true,
  async handle(changes) {
    if (isStalled) {
      hangingCalls++;
      await new Promise(() => {});
    }
    for (const { rows } of changes)
      for (const { id, title } of rows) if (title === "timed" && !handledAt.has(id)) handledAt.set(id, clockMs());
  },
});

async function noteSizes(): Promise<number[]> {
  if ("fleet" in place)
    return (await place.fleet.listKept("feed", { prefix: "bench/u", limit: 1e6 })).map(({ body }) => body.length);
  const sizes: number[] = [];
  for await (const page of place.storage.scan({ prefix: "mu" })) for (const { value } of page) sizes.push(value.length);
  return sizes;
}

answerCommands({
  async serve({ address, hasFeed }: { address: string; hasFeed: boolean }): Promise<string> {
    const [types, clients] = [[TABLE.type], webSocketClients()];
    place = address.startsWith("postgres:") ? { fleet: postgresFleet(address) } : { storage: levelStorage(address) };
    node = await createNode({
      types,
      clients,
      ...place,
      ...(hasFeed && { feeds: [feed] }),
      access: { identify: (id) => ({ id, rules: { write: [["cards"]] } }) },
      limits: { clientEventsPerSecondMax: 1_000_000 },
    });
    const table = await openTable(node, TABLE);
    await table.putAll(Array.from({ length: ROWS }, (_, index) => ({ id: `card-${index}`, title: "A card" })));
    write = writer(table, {});
    return (await startGateway({ node, types, clients })).url;
  },
  write: (load: Load) => write(load),
  /** Includes the delivery of all writes so far. */
  async cpuNs(): Promise<number> {
    do await delay(120);
    while (feedStatus(node).some(({ pending }) => pending > 0));
    return cpuNs();
  },
  handledAt: () => Object.fromEntries(handledAt),
  stall: () => (isStalled = true),
  /** Waits until the feed begins no further calls beside those that hang. */
  async stalled(): Promise<void> {
    for (let former = 0; hangingCalls === 0 || hangingCalls !== former; await delay(3000)) former = hangingCalls;
  },
  /** The stored notes of users, once they have stopped changing. The other records are one for each group. */
  async backlogBytes(): Promise<number> {
    for (let [tries, former] = [0, ""]; tries < 30; tries++) {
      const sizes = await noteSizes();
      // A group has one note for a call that hangs, and one for the later writes.
      if (sizes.length <= 2 * GROUPS && sizes.join() === former) return sizes.reduce((sum, size) => sum + size, 0);
      former = sizes.join();
      await delay(2000);
    }
    throw new Error("the notes of users were not folded");
  },
});
