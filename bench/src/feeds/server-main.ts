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
import { type Load, ROWS, TABLE, clockMs, writer } from "./load.ts";

let node: Node;
let place: { storage: StorageBackend } | { fleet: ReturnType<typeof postgresFleet> };
let write: ReturnType<typeof writer>;
let isStalled = false;
const handledAt = new Map<string, number>();

const feed = changeFeed({
  name: "bench",
  table: TABLE,
  timeoutMs: 600_000,
  async handle(changes) {
    if (isStalled) await new Promise(() => {});
    for (const { rows } of changes)
      for (const { id, title } of rows) if (title === "timed" && !handledAt.has(id)) handledAt.set(id, clockMs());
  },
});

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
  /** The stored notes of users, once they are folded. The other records are one for each group. */
  async backlogBytes(): Promise<number> {
    await delay(3000);
    let bytes = 0;
    if ("fleet" in place)
      for (const { body } of await place.fleet.listKept("feed", { prefix: "bench/u", limit: 1e6 }))
        bytes += body.length;
    else
      for await (const page of place.storage.scan({ prefix: "mu" }))
        for (const { value } of page) bytes += value.length;
    return bytes;
  },
});
