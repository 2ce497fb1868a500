// What a node keeps and tells for single groups rather than for their domains.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gCounter } from "@coppice/crdt";
import { createGroupStore } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { expect, onTestFinished, test, vi } from "vitest";
import { Grove } from "./nodes.test-support.ts";
import { createNode } from "../create-node.ts";

test("a group has a durability and a snapshot interval of its own, and passes them to those below it", async () => {
  const path = await mkdtemp(join(tmpdir(), "coppice-group-policies-"));
  onTestFinished(() => rm(path, { recursive: true, force: true }));
  const storage = createGroupStore(levelStorage(path));
  const commit = vi.spyOn(storage, "commit");
  await using node = await createNode({
    storage,
    durability: "log",
    snapshotIntervalMs: false,
    groupPolicies: [
      { group: ["shop", "views", "today"], snapshotIntervalMs: 20 },
      { group: ["shop", "views"], durability: "snapshot" },
      { group: ["shop", "orders"], durability: "sync" },
    ],
  });
  const isSynced = async (...id: string[]): Promise<boolean> => {
    await (await node.open(["shop", ...id], gCounter)).mutate((counter) => counter.increment());
    return commit.mock.lastCall?.[1]?.sync === true;
  };
  expect([await isSynced("orders"), await isSynced("orders2")]).toEqual([true, false]);
  await isSynced("views");
  await isSynced("views", "today");
  await expect.poll(() => node.group(["shop", "views", "today"])?.snapshotBytes).toBeGreaterThan(0);
  expect(node.group(["shop", "views"])).toMatchObject({ snapshotBytes: 0, journalBytes: 0 });
  const today = await node.open(["shop", "views", "today"], gCounter);
  expect(() => today.mutate((counter) => counter.increment(), { ack: "log" })).toThrow("needs a journal");
});

test("a group with a sync interval of its own is repaired before the others", async () => {
  await using grove = new Grove();
  const rarely = { syncIntervalMs: 3_600_000, heartbeatMs: 3_600_000 };
  const a = await grove.start("a", [], rarely);
  const b = await grove.start("b", ["a"], { ...rarely, groupPolicies: [{ group: "quick", syncIntervalMs: 20 }] });
  const writers = [await a.open("quick", gCounter), await a.open("slow", gCounter)];
  for (const writer of writers) await writer.mutate((counter) => counter.increment(), { ack: { replicas: 1 } });
  // Voters that level would repair both groups.
  await writers[0]?.readBarrier({ from: "all" });
  grove.network.setFaults({ loss: 1 });
  for (const writer of writers) writer.mutate((counter) => counter.increment());
  await a.sync();
  await new Promise(setImmediate);
  grove.network.clearFaults();
  const [quick, slow] = [await b.open("quick", gCounter), await b.open("slow", gCounter)];
  await expect.poll(() => quick.value()).toBe(2);
  expect(slow.value()).toBe(1);
});

test.each([
  [{}, "must be a list"],
  [[{ durability: "sync" }], "groupPolicies[0] must name its group"],
  [[{ group: "a", durabilty: "sync" }], "has no option durabilty"],
  [[{ group: "a", syncIntervalMs: 0 }], "groupPolicies[0].syncIntervalMs must be"],
])("the group policies %j are refused", async (groupPolicies, message) => {
  await expect(createNode({ groupPolicies: groupPolicies as never })).rejects.toThrow(message);
});

test("the holders of a group are the members that have it", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  const id = ["here", 1] as const;
  const replica = await a.open(id, gCounter);
  expect(await a.holders(id)).toEqual(["a"]);
  await grove.start("b", ["a"]);
  await grove.start("c", ["a"], { domains: ["elsewhere"] });
  await expect.poll(() => a.randomPeers(5, id)).toEqual(["b"]);
  expect(await a.holders(id)).toEqual(["a"]);
  await replica.mutate((counter) => counter.increment(), { ack: { replicas: 1 } });
  expect(await a.holders(id)).toEqual(["a", "b"]);
  grove.network.setFaults({ loss: 1 });
  expect(await a.holders(id, { timeoutMs: 20 })).toEqual(["a"]);
  await expect(a.holders("unknown")).rejects.toMatchObject({ code: "UNKNOWN_GROUP" });
});
