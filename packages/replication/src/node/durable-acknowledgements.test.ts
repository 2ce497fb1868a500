// What is acknowledged as durable survives a power cut, also if it was first stored without a sync.
import { createActor, gCounter } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test, vi } from "vitest";
import { Application } from "../roles/client/clients.test-support.ts";
import { NO_POINT } from "../core/sync/consistency/member-reads.ts";
import { encodeMessage } from "../core/wire/message-codec.ts";
import { unchangedWrite } from "./replica/open-write.ts";
import { openRole } from "./base-node.ts";
import { Ghost, Grove, gossip, increments } from "./nodes.test-support.ts";

const ID = ["counters", "c"];
const KEY = encodeGroupId(ID);

function failSyncs(disk: SimulatedDisk): Disposable {
  disk.faults.fail = (operation) => (operation === "sync" ? new Error("the sync failed") : undefined);
  return { [Symbol.dispose]: () => void (disk.faults.fail = undefined) };
}

async function countAfterPowerCut(disk: SimulatedDisk): Promise<number> {
  await using grove = new Grove();
  const node = await grove.start("restarted", [], { storage: disk.afterPowerCut().backend() });
  return (await node.open(ID, gCounter)).value();
}

test("a member that is asked again after a failed sync acknowledges only once a sync has succeeded", async () => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const node = await grove.start("a", [], { storage: disk.backend(), durability: "log" });
  const { driver } = openRole(node);
  const counter = await node.open(ID, gCounter);
  const ghost = new Ghost(grove, "ghost");
  await ghost.haunt("a");
  const actor = createActor(new Uint8Array(8).fill(1), new Uint8Array(8).fill(2));
  const reminder = { kind: "remind", key: KEY, epoch: 1, actor, seq: 1, durable: true } as const;
  const answers = (): boolean[] => ghost.heard("ack").map(({ durable }) => durable);
  {
    using _ = failSyncs(disk);
    ghost.say(gossip(ID, increments(actor, 1, 1)));
    await expect.poll(() => counter.value()).toBe(1);
    await driver.settled();
    ghost.say(reminder);
    await expect.poll(() => driver.core.pipeline.failure).toBeDefined();
    // The answer to the second reminder shows that the first was handled.
    ghost.say(reminder, { ...reminder, durable: false });
    await expect.poll(answers).toContain(false);
    expect(await countAfterPowerCut(disk)).toBe(0);
    expect(answers()).toEqual([false]);
  }
  await expect.poll(() => driver.core.pipeline.failure).toBeUndefined();
  ghost.say(reminder);
  await expect.poll(answers).toContain(true);
  expect(await countAfterPowerCut(disk)).toBe(1);
  await ghost.leave();
});

test("a write that changes nothing does not take a failed sync for a successful one", async () => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const node = await grove.start("a", [], { storage: disk.backend(), durability: "log" });
  const [counter, other] = [await node.open(ID, gCounter), await node.open("other", gCounter)];
  await other.mutate((c) => c.increment(1), { ack: "sync" });
  await counter.mutate((c) => c.increment(1));
  const synced = unchangedWrite(counter, { ack: "sync" });
  {
    using _ = failSyncs(disk);
    for (let tries = 0; tries < 3; tries++)
      await expect(synced()).rejects.toMatchObject({ code: "APPLIED_NOT_DURABLE" });
    // What was synced before the failure stays so.
    await unchangedWrite(other, { ack: "sync" })();
    expect(await countAfterPowerCut(disk)).toBe(0);
  }
  await expect.poll(() => openRole(node).driver.core.pipeline.failure).toBeUndefined();
  await synced();
  expect(await countAfterPowerCut(disk)).toBe(1);
});

test("a write that is awaited late is rejected, however many retries have failed since", { tags: "deep" }, async () => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const node = await grove.start("a", [], { storage: disk.backend() });
  const counter = await node.open(ID, gCounter);
  using _ = failSyncs(disk);
  const write = counter.mutate((c) => c.increment(1), { ack: "sync" });
  // More than the pipeline remembers.
  for (let tries = 0; tries < 1100; tries++) await openRole(node).driver.committed();
  expect(await countAfterPowerCut(disk)).toBe(0);
  await expect(write).rejects.toMatchObject({ code: "APPLIED_NOT_DURABLE" });
});

test("a server syncs an unloaded group before it confirms a write to a client without access", async () => {
  await using app = new Application();
  const disk = new SimulatedDisk();
  const server = await app.server({ storage: disk.backend(), idleGraceMs: 20 });
  app.grant("ann", ID, "write");
  const ann = await app.client("ann");
  const counter = await ann.open(ID, gCounter);
  await counter.mutate((c) => c.increment(1), { ack: { replicas: 1 } });
  app.grant("ann", ID, "none", server);
  await expect.poll(() => counter.access).toBe("none");
  await expect.poll(() => server.group(ID)?.phase).toBe("stored");

  // The question of a client that has missed the acknowledgement.
  const { core, serverLink } = openRole(ann).driver;
  const vector = core.groups.get(KEY)?.vector;
  if (serverLink === undefined || vector === undefined) throw new TypeError("the client lacks its link or its group");
  const { calls } = vi.spyOn(serverLink, "take").mock;
  for (const peer of core.peers.values()) peer.post(encodeMessage({ ...NO_POINT, key: KEY, epoch: 1, vector }));
  await expect.poll(() => calls.some(([, message]) => message.kind === "ack" && message.durable)).toBe(true);
  expect(await countAfterPowerCut(disk)).toBe(1);
});

async function startWriter(grove: Grove, disk: SimulatedDisk, roster: string[], options = {}) {
  const rosters = { counters: roster };
  if (roster.includes("b")) await grove.start("b", [], { storage: new SimulatedDisk().backend(), rosters });
  const node = await grove.start("a", roster.slice(1, 2), { storage: disk.backend(), rosters, ...options });
  await node.caughtUp();
  const counter = await node.open(ID, gCounter);
  await node.sync();
  return counter;
}

test.for([
  { replicas: 1, roster: ["a", "b"], publish: "after-commit" },
  { replicas: 1, roster: ["a", "b"], publish: "at-once" },
  { replicas: "majority", roster: ["a", "b", "c"], publish: "after-commit" },
  { replicas: "all", roster: ["a"], publish: "after-commit" },
] as const)(
  "replicas: $replicas is not reached if the writer's own commit fails, publishing $publish",
  async ({ replicas, roster, publish }) => {
    await using grove = new Grove();
    const disk = new SimulatedDisk();
    const counter = await startWriter(grove, disk, [...roster], { publish });
    disk.faults.fail = () => new Error("the disk is full");
    const write = counter.mutate((c) => c.increment(1), { ack: { replicas, durable: true } });
    const outcome = await write.then(
      () => "acknowledged",
      (error) => (error as { code: string }).code,
    );
    disk.faults.fail = undefined;
    expect(outcome).toBe("APPLIED_NOT_DURABLE");
  },
);

test.for([
  { replicas: "majority", roster: ["a", "b", "c"] },
  { replicas: "all", roster: ["a", "b"] },
  { replicas: "majority", roster: ["a"] },
] as const)("a durable $replicas of $roster includes the writer's stable storage", async ({ replicas, roster }) => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const counter = await startWriter(grove, disk, [...roster]);
  await counter.mutate((c) => c.increment(1), { ack: { replicas, durable: true } });
  expect(await countAfterPowerCut(disk)).toBe(1);
});
