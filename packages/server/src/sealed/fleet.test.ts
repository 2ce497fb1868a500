import { createDomains } from "@coppice/storage";
import { memoryFleet } from "@coppice/storage/fleet";
import { expect, it } from "vitest";
import { defineTable, openTable, transact, unchecked } from "../collections/index.ts";
import { type Node, createNode, sealedLog } from "../index.ts";
import { levelStorage } from "../level/index.ts";
import { type KeyRing, createKeyRing, reseal, sealStatus, sealed } from "./index.ts";
import { Keeper } from "./keeper.test-support.ts";

const SENT = { ack: { replicas: 1 }, timeoutMs: 120_000 } as const;

const users = (keys: KeyRing) =>
  defineTable({
    name: "users",
    key: ["team", "id"],
    partitionBy: "team",
    schema: unchecked<{ team: string; id: number }>(),
    wrap: (type) => sealed(type, keys),
  });

it.for([
  ["client", "red"],
  ["client", "blue"],
  ["server", "red"],
  ["server", "blue"],
] as const)("reseal on a %s covers what another server of the fleet has written to %s", async ([who, team]) => {
  const database = memoryFleet();
  // These servers poll only when somebody waits.
  const inFleet = () => ({ types: [sealedLog], fleet: database.journal(), fleetPollMs: 5000 });
  await using keeper = await Keeper.start({ ...inFleet(), transport: undefined as never });
  await using other = await createNode(inFleet());
  const [old, ring, newest] = [createKeyRing(), createKeyRing(), createKeyRing()];
  await ring.add(await old.rotate());
  const [node, options]: [Node, object] = who === "client" ? [await keeper.client("a"), SENT] : [keeper.node, {}];
  const table = await openTable(node, users(ring));
  await transact(() => table.put({ team: "red", id: 1 }), options);
  await table.synced();
  await (await openTable(other, users(old))).put({ team, id: 2 });
  await newest.add(await ring.rotate());
  await reseal(table, options);
  await using later = await createNode(inFleet());
  const fresh = await openTable(later, users(newest));
  expect([fresh.size, sealStatus(fresh).locked]).toEqual([2, 0]);
});

it.for(["a fleet", "a durable domain"])("a ring is not stored in memory beside the groups of %s", async (where) => {
  await using keeper = new Keeper();
  const storage = createDomains();
  storage.configureDomain("notes", { adapter: levelStorage(keeper.directory) });
  await using node = await createNode(where === "a fleet" ? { fleet: memoryFleet().journal() } : { storage });
  const ring = createKeyRing();
  await expect(ring.attach(node, { store: true })).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
  await ring.attach(node);
});
