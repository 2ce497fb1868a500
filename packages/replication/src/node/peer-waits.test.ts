import { gCounter } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import { describe, expect, it, vi } from "vitest";
import { Application } from "../roles/client/clients.test-support.ts";
import { internalsOf } from "../internal.ts";
import type { Node } from "../roles/member/node.ts";
import { roleOf } from "./base-node.ts";
import { Ghost, Grove, gate } from "./nodes.test-support.ts";
import { afterDelivery } from "./stopped-clock.test-support.ts";

/** Nothing is compared or repeated by itself within a test. */
const SLOW = { heartbeatMs: 3_600_000, syncIntervalMs: 3_600_000 };

async function fill(node: Node, domain: string, from: number, to: number): Promise<void> {
  for (let index = from; index < to; index++) {
    using counter = internalsOf(node).openUnknown([domain, index], gCounter);
    void counter?.mutate((own) => own.increment(1));
  }
  await node.sync();
}

function countBelow(node: Node, domain: string): number {
  return [...internalsOf(node).idsBelow([domain])].length;
}

describe("with the node's clock stopped", () => {
  it("synced ends when a peer arrives, and starts no timer", { tags: "deep" }, async () => {
    await using grove = new Grove();
    const a = await grove.start("a", [], SLOW);
    const b = await grove.start("b", [], SLOW);
    await (await a.open("views", gCounter)).mutate((counter) => counter.increment(3));
    const ghost = new Ghost(grove, "ghost");
    // A linked peer that never answers keeps the node from counting as alone.
    await ghost.haunt("b");
    await expect.poll(() => b.peers().length).toBe(1);
    const views = await b.open("views", gCounter);
    roleOf(b).driver.stopClock();
    const timers = vi.spyOn(roleOf(b).driver, "startTimer");
    const synced = views.synced();
    expect(timers).not.toHaveBeenCalled();
    await b.connect("memory:/a");
    await ghost.leave();
    await synced;
    // The one timer is that of the new link's comparison of erasures.
    expect([views.value(), timers.mock.calls.map(([delayMs]) => delayMs)]).toEqual([3, [10_000]]);
    expect(roleOf(b).driver.subscriptions.ticks.size).toBe(0);
  });

  it("synced rejects when the server's decision arrives", async () => {
    await using app = new Application();
    await app.server();
    const decision = gate();
    app.beforeDecision = () => decision.opened;
    const ann = await app.client("ann", SLOW);
    await expect.poll(() => ann.login).toBe("accepted");
    roleOf(ann).driver.stopClock();
    const synced = internalsOf(ann).openUnknown("secret", gCounter)?.synced();
    decision.open();
    await expect(synced).rejects.toMatchObject({ code: "FORBIDDEN" });
  });
});

it("synced repeats a request that was lost", async () => {
  await using grove = new Grove();
  const a = await grove.start("a", [], SLOW);
  await (await a.open("views", gCounter)).mutate((counter) => counter.increment(3));
  let aheadMs = 0;
  const options = { ...SLOW, heartbeatMs: 20, replicate: "opened", now: () => Date.now() + aheadMs } as const;
  const b = await grove.start("b", ["a"], options);
  await expect.poll(() => b.peers()[0]?.lastSyncAt).toBeDefined();
  grove.network.setFaults({ loss: 1 });
  const views = internalsOf(b).openUnknown("views", gCounter);
  const synced = views?.synced();
  await b.sync();
  await afterDelivery(50);
  grove.network.clearFaults();
  aheadMs = 60_000;
  await synced;
  expect(views?.value()).toBe(3);
});

it.for([
  ["has the group", 3],
  ["lacks it", 0],
  ["leaves", expect.any(Number)],
] as const)("synced passes over the empty copy of another phone while the desktop %s", async ([what, value]) => {
  await using grove = new Grove();
  const desktop = await grove.start("desktop", [], SLOW);
  if (what !== "lacks it") await (await desktop.open("views", gCounter)).mutate((counter) => counter.increment(3));
  const options = { ...SLOW, heartbeatMs: 100, replicate: "opened" } as const;
  grove.network.partition("desktop", "other");
  const other = await grove.start("other", [], options);
  const phone = await grove.start("phone", ["other"], options);
  await phone.connect("memory:/desktop");
  await expect.poll(() => [...roleOf(phone).driver.core.peers.values()].filter(({ hello }) => hello).length).toBe(2);
  grove.network.setFaults({ delayMs: [200, 200] }, "desktop", "phone");
  const views = await phone.open("views", gCounter);
  if (what === "leaves") grove.network.partition("desktop", "phone");
  const synced = views.synced();
  await other.open("views", gCounter);
  if (what === "leaves") {
    grove.crash("desktop");
    await desktop.close();
  }
  await synced;
  expect(views.value()).toEqual(value);
});

describe("the groups below an id are known", () => {
  it.for([
    { here: 0, there: 300 },
    { here: 300, there: 2 },
    { here: 300, there: 300 },
  ])("to a member with $here of its own, from a peer with $there", { tags: "deep" }, async ({ here, there }) => {
    await using grove = new Grove();
    const [a, b] = [await grove.start("a", [], SLOW), await grove.start("b", [], SLOW)];
    await fill(a, "rows", 0, here);
    await fill(b, "rows", here, here + there);
    await a.connect("memory:/b");
    await internalsOf(a).knowBelow(["rows"], undefined);
    expect(countBelow(a, "rows")).toBe(here + there);
  });

  it("to a member that selects them", async () => {
    await using grove = new Grove();
    await fill(await grove.start("a", [], SLOW), "rows", 0, 50);
    const b = await grove.start("b", ["a"], { ...SLOW, replicate: "opened" });
    await internalsOf(b).knowBelow(["rows"], undefined);
    expect(countBelow(b, "rows")).toBe(50);
  });

  it("to a client, as far as its rules allow", async () => {
    await using app = new Application();
    app.users.set("ann", { id: "ann", rules: { read: [["rows", 3]] } });
    await fill(await app.server(), "rows", 0, 5);
    const ann = await app.client("ann", SLOW);
    await internalsOf(ann).knowBelow(["rows"], undefined);
    expect([...internalsOf(ann).idsBelow(["rows"])]).toEqual([["rows", 3]]);
  });

  it("with a timeout that each fetched group starts again", { tags: "deep" }, async () => {
    await using grove = new Grove();
    await fill(await grove.start("a", [], SLOW), "rows", 0, 1000);
    const b = await grove.start("b", ["a"], { ...SLOW, replicate: "opened" });
    const timers = vi.spyOn(roleOf(b).driver, "startTimer");
    await internalsOf(b).knowBelow(["rows"], undefined, { replicas: 1, among: undefined, timeoutMs: 123_456 });
    expect(timers.mock.calls.filter(([ms]) => ms === 123_456).length).toBeGreaterThan(1);
  });

  it("except one that the peer cannot read, unless all are needed", { tags: "deep" }, async () => {
    await using grove = new Grove();
    const a = await grove.start("a", [], SLOW);
    await fill(a, "rows", 0, 2);
    roleOf(a)
      .driver.core.groups.get(encodeGroupId(["rows", 1]))
      ?.fail();
    const b = await grove.start("b", ["a"]);
    await Promise.all([
      expect(
        internalsOf(b).knowBelow(["rows"], undefined, { replicas: 1, among: undefined, timeoutMs: 120_000 }),
      ).rejects.toMatchObject({
        code: "NOT_REPLICATED",
      }),
      internalsOf(b).knowBelow(["rows"], undefined),
    ]);
    expect(countBelow(b, "rows")).toBe(1);
  });

  it("or the wait ends with the signal, the node, or a refused login", async () => {
    await using app = new Application();
    const a = await app.start("a", [], SLOW);
    await new Ghost(app, "ghost").haunt("a");
    await expect.poll(() => a.peers().length).toBe(1);
    const stop = new AbortController();
    const [aborted, closed] = [stop.signal, undefined].map((signal) => internalsOf(a).knowBelow(["rows"], signal));
    stop.abort();
    await expect(aborted).rejects.toMatchObject({ name: "AbortError" });
    await Promise.all([expect(closed).rejects.toMatchObject({ code: "CLOSED" }), a.close()]);
    app.users.set("bob", undefined);
    await app.server();
    const bob = await app.client("bob", SLOW);
    await expect(internalsOf(bob).knowBelow(["rows"], undefined)).rejects.toMatchObject({ code: "FORBIDDEN" });
  });
});
