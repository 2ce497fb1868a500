// A member misses the refresh of a row, and catches up by a whole state that shows nothing of it.
import { orSet, rowMap } from "@coppice/crdt";
import { type NodeOptions, createMemoryNetwork, createNode } from "coppice";
import { beforeAll, expect, test } from "vitest";
import { inVirtualTime, sleep, withClockStopped } from "../simulation/fleet/virtual-time.ts";

const LIFETIME_MS = 20_000;
const ID = ["sessions"];
const ROWS = rowMap({ tags: orSet<string>() });
const EXPIRING = { policies: { sessions: { expireAfterMs: LIFETIME_MS } } };

// A node with expiry imports modules, which takes real time.
beforeAll(async () => await (await createNode(EXPIRING)).close());

const start = (options: NodeOptions) =>
  withClockStopped(() => createNode({ heartbeatMs: 500, syncIntervalMs: 500, onNotice() {}, ...options }));

test.for([
  ["lacks", 1],
  ["knows", 1],
  ["lacks", 5],
  ["knows", 5],
] as const)("a member that %s the fields keeps a row that was refreshed during %i partitions", ([type, partitions]) =>
  inVirtualTime(1, 600_000, async () => {
    const network = createMemoryNetwork({ redialMs: [100, 200] });
    // The writer keeps no events for a peer that is behind.
    await using writer = await start({ transport: network.transport("writer"), limits: { tailBytesMax: 1 } });
    const types = [type === "knows" ? ROWS : rowMap({})];
    await using expirer = await start({ ...EXPIRING, types, transport: network.transport("expirer") });
    await expirer.connect("memory:/writer");
    const rows = await writer.open(ID, ROWS);
    await rows.mutate((map) => map.set("row", { user: "ann" }), { ack: { replicas: 1 } });
    for (let count = 0; count < partitions; count++) {
      await sleep(LIFETIME_MS / 4);
      network.partition("writer", "expirer");
      network.reset("writer", "expirer");
      await rows.mutate((map) => map.at("row").tags.add("busy"));
      await rows.mutate((map) => map.at("row").tags.delete("busy"));
      network.heal();
    }
    await sleep(LIFETIME_MS - 100);
    expect(Object.keys(rows.value())).toEqual(["row"]);
    await sleep(LIFETIME_MS / 2);
    expect(rows.value()).toEqual({});
  }),
);

test("a member that is always behind does not delay the expiry on the others", () =>
  inVirtualTime(1, 600_000, async () => {
    const network = createMemoryNetwork({ redialMs: [100, 200] });
    const member = (name: string) =>
      start({ ...EXPIRING, transport: network.transport(name), limits: { tailBytesMax: 4096 } });
    await using writer = await member("writer");
    await using steady = await member("steady");
    await using behind = await member("behind");
    for (const node of [steady, behind]) await node.connect("memory:/writer");
    const rows = await writer.open(ID, ROWS);
    await rows.mutate((map) => map.set("idle", { text: "" }), { ack: { replicas: 2 } });
    for (let round = 0; round < 6; round++) {
      network.partition("writer", "behind");
      network.reset("writer", "behind");
      for (let count = 0; count < 9; count++)
        await rows.mutate((map) => map.set("busy", { text: `${count}`.repeat(999) }));
      network.heal();
      await sleep(LIFETIME_MS / 4);
    }
    expect(Object.keys(rows.value())).toEqual(["busy"]);
  }));

test.for([
  ["one large write", 1, 900_000],
  ["a burst of writes", 200, 10_000],
] as const)("%s in each quarter of a lifetime does not delay the expiry of other rows", ([, writes, bytes]) =>
  inVirtualTime(1, 600_000, async () => {
    await using node = await start(EXPIRING);
    const rows = await node.open(ID, ROWS);
    await rows.mutate((map) => ["idle", "tagged"].forEach((key) => map.set(key, { text: "" })));
    for (let round = 0; round < 6; round++) {
      await sleep(LIFETIME_MS / 4);
      void rows.mutate((map) => map.at("tagged").tags.add("busy"));
      void rows.mutate((map) => map.at("tagged").tags.delete("busy"));
      const write = (count: number) => rows.mutate((map) => map.set("busy", { round, count, text: "x".repeat(bytes) }));
      await Promise.all(Array.from({ length: writes }, (_, count) => write(count)));
    }
    expect(Object.keys(rows.value()).toSorted()).toEqual(["busy", "tagged"]);
  }),
);
