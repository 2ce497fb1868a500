// Groups to which many page loads have written.
// @module-tag deep
import { type AnyCrdtType, type MutatorOf, VersionVector, gCounter } from "@coppice/crdt";
import { expect, test, vi } from "vitest";
import type { Node } from "../member/node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { altered, notes } from "../../node/nodes.test-support.ts";
import { stoppedClock } from "../../node/stopped-clock.test-support.ts";
import { agedCounter } from "./aged.test-support.ts";
import { Application } from "./clients.test-support.ts";

const ID = ["views", "home"];
const ANN = { id: "ann", rules: { write: [[]] } };
const SAVED = { ack: { replicas: 1 } } as const;

/** The bytes of both directions on a node's only link. */
function traffic(node: Node): number {
  return node.peers().reduce((sum, { bytesIn, bytesOut }) => sum + bytesIn + bytesOut, 0);
}

test("after 1 000 writers, opening carries the vector once, and a reconnect not at all", async () => {
  using clock = stoppedClock();
  await using app = new Application();
  app.users.set("ann", ANN);
  const server = await app.server({ storage: await agedCounter(ID, 1000) });
  const client = await app.client("ann");
  const [own, copy] = [await server.open(ID, gCounter), await client.open(ID, gCounter)];
  await clock.advance(40);
  expect(copy.value()).toBe(1000);
  // The state has 21 bytes for each writer, and the vector 17.
  expect(traffic(client)).toBeLessThan(41_000);

  // One differing entry is always recovered. With two, one sketch in 256 is repeated.
  await client.disconnect("server-clients");
  await own.mutate((counter) => counter.increment());
  await client.connect("memory:/server-clients");
  await clock.advance(40);
  expect([own.value(), copy.value()]).toEqual([1001, 1001]);
  expect(traffic(client)).toBeLessThan(1400);
});

/** Counts the entries of version vectors that are read, written, iterated or encoded. */
function countEntries(): Disposable & { count(): number } {
  const { prototype } = VersionVector;
  const single = [vi.spyOn(prototype, "get"), vi.spyOn(prototype, "set")];
  const whole = [vi.spyOn(prototype, Symbol.iterator), vi.spyOn(prototype, "sortedActors")];
  return {
    count: () =>
      single.reduce((sum, { mock }) => sum + mock.calls.length, 0) +
      whole.flatMap(({ mock }) => mock.contexts as VersionVector[]).reduce((sum, { size }) => sum + size, 0),
    [Symbol.dispose]() {
      for (const spy of [...single, ...whole]) spy.mockRestore();
    },
  };
}

test("writes, heartbeats, comparisons and reconnects do not walk a long vector", async () => {
  const writers = 5000;
  using clock = stoppedClock();
  await using app = new Application();
  app.users.set("ann", ANN).set("bob", { ...ANN, id: "bob" });
  const options = async (): Promise<NodeOptions> => {
    const store = await agedCounter(ID, writers, true, 1);
    // Only a durable storage has a journal, which makes the snapshots needless.
    const storage = altered(store, { durability: (id) => ({ ...store.durability(id), durable: true }) });
    return { storage, snapshotIntervalMs: 50 };
  };
  const server = await app.server(await options());
  const member = await app.start("member", ["server"], await options());
  const [ann, bob] = [await app.client("ann"), await app.client("bob")];
  const copies = await Promise.all([ann, bob, server, member].map((node) => node.open(ID, gCounter)));
  const round = async (): Promise<void> => {
    await bob.disconnect("server-clients");
    await member.disconnect("server");
    const saved = copies[0]?.mutate((counter) => counter.increment(), SAVED);
    // A heartbeat finds the write unacknowledged.
    vi.advanceTimersByTime(50);
    await saved;
    await Promise.all([bob.connect("memory:/server-clients"), member.connect("memory:/server")]);
    await clock.advance(100);
    await copies[0]?.mutate((counter) => counter.increment(), SAVED);
    await clock.advance(100);
  };
  await clock.advance(100);
  await round();
  using entries = countEntries();
  await round();
  expect(entries.count()).toBeLessThan(writers);
  expect(copies.map((copy) => copy.value())).toEqual([5, 5, 5, 5]);
});

test("members that differ in more writers than a sketch holds exchange a larger one", async () => {
  using clock = stoppedClock();
  await using app = new Application();
  await app.start("a", [], { storage: await agedCounter(ID, 1000) });
  // With one domain it has no vote. A new voter would also exchange whole vectors, once.
  const b = await app.start("b", ["a"], { storage: await agedCounter(ID, 950), domains: ["views"] });
  await clock.advance(40);
  expect((await b.open(ID, gCounter)).value()).toBe(1000);
  expect(b.peers()[0]?.bytesOut).toBeLessThan(10_000);
});

test("a group of more than 100 000 actors takes a new writer", { tags: "deep" }, async () => {
  await using app = new Application();
  app.users.set("ann", ANN);
  const server = await app.server({ storage: await agedCounter(ID, 200_000) });
  const copy = await (await app.client("ann", { heartbeatMs: 1000, syncIntervalMs: 5000 })).open(ID, gCounter);
  await copy.mutate((counter) => counter.increment(), { ...SAVED, timeoutMs: 100_000 });
  await expect.poll(() => copy.value(), { timeout: 100_000 }).toBe(200_001);
  expect((await server.open(ID, gCounter)).value()).toBe(200_001);
});

test("the pages of one user share a rate of new actors, and the writes above it wait", async () => {
  using clock = stoppedClock();
  await using app = new Application();
  app.users.set("ann", ANN).set("bob", { ...ANN, id: "bob" });
  const own = await (await app.server({ limits: { clientNewActorsPerMinuteMax: 1 } })).open(ID, gCounter);
  for (const [page, credential, amount] of [
    ["a", "ann", 1],
    ["b", "ann", 10],
    ["c", "bob", 100],
  ] as const) {
    const copy = await (await app.client(page, { credential })).open(ID, gCounter);
    void copy.mutate((counter) => counter.increment(amount));
    await clock.advance(20);
  }
  expect([own.value(), app.codes()]).toEqual([101, expect.arrayContaining(["LIMIT_EXCEEDED"])]);
  vi.advanceTimersByTime(61_000);
  await clock.advance(200);
  expect(own.value()).toBe(111);
});

test("a page above the rate of new actors is paused, and sends its write once", async () => {
  using clock = stoppedClock();
  await using app = new Application();
  app.users.set("ann", ANN);
  const own = await (await app.server({ limits: { clientNewActorsPerMinuteMax: 60 } })).open(ID, gCounter);
  const pages: Node[] = [];
  for (let n = 0; n < 61; n++)
    pages.push(await app.client(`page${n}`, { credential: "ann", heartbeatMs: 60_000, syncIntervalMs: 60_000 }));
  for (const copy of await Promise.all(pages.map((page) => page.open(ID, gCounter))))
    void copy.mutate((counter) => counter.increment(), { ack: "memory" });
  await clock.advance(100);
  expect(own.value()).toBe(60);
  await clock.advance(1200);
  expect(own.value()).toBe(61);
});

test.each([
  [gCounter, (counter: MutatorOf<typeof gCounter>) => counter.increment(), 20],
  [notes, (map: MutatorOf<typeof notes>) => map.set("seen", "yes"), { seen: "yes" }],
] as [AnyCrdtType, (mutator: unknown) => void, unknown][])(
  "visitors who write before their first sync do not lengthen the session token (%#)",
  async (type, write, value) => {
    await using app = new Application();
    app.users.set("ann", ANN);
    const own = await (await app.server()).open(ID, type);
    for (let n = 0; n < 20; n++) {
      const page = await app.client(`page${n}`, { credential: "ann" }, []);
      const saved = (await page.open(ID, type)).mutate(write, SAVED);
      await page.connect("memory:/server-clients");
      await saved;
      await app.stop(`page${n}`);
    }
    expect(own.value()).toEqual(value);
    expect(own.sessionToken().length).toBeLessThan(130);
  },
);

test("the token of a frontier that does not fit is short, and waits for all its events", async () => {
  await using app = new Application();
  const a = await app.start("a", [], { storage: await agedCounter(ID, 400, false) });
  const b = await app.start("b", [], { storage: await agedCounter(ID, 399, false) });
  const [token, copy] = [(await a.open(ID, gCounter)).sessionToken(), await b.open(ID, gCounter)];
  expect(token.length).toBeLessThan(500);
  await expect(copy.atLeast(token, { timeoutMs: 1 })).rejects.toMatchObject({ code: "TIMEOUT" });
  await b.connect("memory:/a");
  await copy.atLeast(token);
  expect(copy.value()).toBe(400);
});

test("deleted groups count against their own limit", async () => {
  await using app = new Application();
  const node = await app.start("a", [], { limits: { groupsMax: 1, deletedGroupsMax: 3 } });
  for (let n = 0; n < 3; n++) {
    await (await node.open(["carts", n], gCounter)).mutate((counter) => counter.increment());
    await expect(node.open("other", gCounter)).rejects.toThrow("(groupsMax)");
    await node.delete(["carts", n]);
  }
  await expect(node.open("other", gCounter)).rejects.toThrow("(deletedGroupsMax)");
});
