import { boundedCounter, cappedCounter, gCounter } from "@coppice/crdt";
import { StorageError, encodeGroupId, memoryStorage } from "@coppice/storage";
import { memoryFleet } from "@coppice/storage/fleet";
import { afterEach, describe, expect, it, vi } from "vitest";
import { createNode } from "../../create-node.ts";
import { NodeInternals } from "../member/node-internals.ts";
import type { Node } from "../member/node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { gate, notes } from "../../node/nodes.test-support.ts";
import { FleetLab, fleetOf } from "./fleet.test-support.ts";

const SOON = { interval: 2 };
const ID = ["counts", "a"];
const KEY = encodeGroupId(ID);

async function add(node: Node, amount = 1, id = ID): Promise<void> {
  using counter = await node.open(id, gCounter, { recreate: true });
  await counter.mutate((count) => count.increment(amount));
}

async function total(node: Node, id = ID): Promise<number> {
  using counter = await node.open(id, gCounter);
  return counter.value();
}

/** Lets the monotonic clock jump ahead of the time for which a look-up keeps a group. */
function skipAhead(): void {
  const start = performance.now() + 6000;
  vi.spyOn(performance, "now").mockReturnValue(start);
}

afterEach(() => void vi.restoreAllMocks());

describe("servers of a fleet", () => {
  it("read at once what another server has acknowledged, and follow open groups", async () => {
    await using lab = new FleetLab();
    const [a, b, c] = [await lab.sleepyServer("a"), await lab.sleepyServer("b"), await lab.fleetServer("c")];
    expect(await b.find(ID)).toBe(false);
    const followed = await c.open(ID, gCounter);
    for (let round = 1; round <= 4; round++) {
      await add(round % 2 === 0 ? a : b);
      expect(await total(round % 2 === 0 ? b : a)).toBe(round);
    }
    await expect.poll(() => followed.value(), SOON).toBe(4);
    expect(fleetOf(c).stats().appends).toBe(0);
    const held = await b.open(ID, gCounter);
    await add(a);
    await held.readBarrier({ from: "all" });
    expect([held.value(), lab.codes()]).toEqual([5, []]);
  });

  it("start without reading or polling, and list the database", async () => {
    await using lab = new FleetLab();
    const a = await lab.fleetServer("a");
    for (const name of ["c", "a", "b"]) await add(a, 1, ["counts", name]);
    await a.delete(["counts", "b"]);
    const b = await lab.fleetServer("b");
    expect(await b.listGroups({ prefix: ["counts"], limit: 1 })).toEqual([{ id: ID, type: gCounter.name, epoch: 1 }]);
    expect((await b.listGroups({ after: ID, deleted: true })).map(({ epoch }) => epoch)).toEqual([2, 1]);
    expect([[...b.groups()], fleetOf(b).stats().polls]).toEqual([[], 0]);
    const alone = await lab.start("alone");
    for (const name of ["c", "a", "b"]) await add(alone, 1, ["counts", name]);
    expect((await alone.listGroups({ after: ID, limit: 1 })).map(({ id }) => id)).toEqual([["counts", "b"]]);
    expect([await alone.find(ID), await alone.find("other")]).toEqual([true, false]);
  });

  it("catch up through a snapshot when the journal was cut, and compact only what they have read", async () => {
    await using lab = new FleetLab();
    const [a, b] = [await lab.sleepyServer("a"), await lab.sleepyServer("b")];
    const [ofA, ofB] = [await a.open(ID, gCounter), await b.open(ID, gCounter)];
    for (let round = 0; round < 3; round++) {
      await ofA.mutate((count) => count.increment(1));
      await a.snapshot();
    }
    await ofB.mutate((count) => count.increment(10));
    await b.snapshot();
    expect(await (await lab.journal()).list({ limit: 1 })).toMatchObject([{ head: 4, base: 3, cut: 2 }]);
    expect([await total(b), await total(await lab.fleetServer("c"))]).toEqual([13, 13]);
  });

  it("evict unused groups, stop polling, and resume their actor", async () => {
    await using lab = new FleetLab();
    const a = await lab.fleetServer("a", { idleGraceMs: 10, heartbeatMs: 10 });
    await add(a);
    await expect.poll(() => a.group(ID)?.phase, SOON).toBe("stored");
    skipAhead();
    await expect.poll(() => fleetOf(a).stats().followed, SOON).toBe(0);
    expect(a.group(ID)).toBeUndefined();
    await add(a);
    expect([await total(a), Object.keys(a.group(ID)?.vector ?? {}).length]).toEqual([2, 1]);
  });

  it("follow a deletion, and move aside a write that came too late for its epoch", async () => {
    await using lab = new FleetLab();
    const [a, b] = [await lab.sleepyServer("a"), await lab.sleepyServer("b")];
    await add(a);
    const late = await b.open(ID, gCounter);
    await a.delete(ID);
    await add(a, 100);
    await expect(late.mutate((count) => count.increment(10))).rejects.toMatchObject({ code: "GROUP_DELETED" });
    expect((await a.readSetAside(ID, 1))?.value).toBe(11);
    expect([late.value(), await total(a)]).toEqual([100, 100]);
    await b.delete(ID);
    await expect(total(a)).rejects.toMatchObject({ code: "GROUP_DELETED" });
    expect(await b.listSetAside()).toHaveLength(1);
    expect([await b.removeSetAside(ID, 1), await a.listSetAside()]).toEqual([true, []]);
  });

  it("keep the first of two types, and move the other aside", async () => {
    await using lab = new FleetLab();
    const [a, b] = [await lab.sleepyServer("a"), await lab.sleepyServer("b")];
    const loser = await b.open(ID, notes);
    await add(a);
    const { receipts } = new NodeInternals(b);
    await receipts.find(ID, "key");
    const write = loser.mutate((map) => map.set("k", "v"));
    receipts.keep(ID, "key", "done");
    const repeated = receipts.find(ID, "key");
    await expect(write).rejects.toMatchObject({ code: "TYPE_CONFLICT" });
    expect(await repeated).toBeUndefined();
    expect(() => loser.value()).toThrow("open it again");
    await add(b);
    expect([await total(a), (await a.readSetAside(ID, 1))?.value]).toEqual([2, { k: "v" }]);
  });

  it("acknowledge nothing while the database is away, and count a repeated append once", async () => {
    await using lab = new FleetLab();
    let isAway = false;
    const away = new StorageError("IO", "connection refused");
    const a = await lab.fleetServer("a", {}, (journal) => ({
      append: (append) => journal.append(append).then((heads) => (isAway ? Promise.reject(away) : heads)),
      poll: (cursor) => (isAway ? Promise.reject(away) : journal.poll(cursor)),
    }));
    const counter = await a.open(ID, gCounter);
    isAway = true;
    let isAcknowledged = false;
    const write = counter.mutate((count) => count.increment(1)).then(() => (isAcknowledged = true));
    await expect.poll(() => lab.codes(), SOON).toContain("STORAGE_FAILED");
    await expect(a.find("other")).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    await expect(new NodeInternals(a).health.checkStorage()).rejects.toThrow("connection refused");
    expect(() => counter.mutate((count) => count.increment(1))).toThrow("connection refused");
    expect(isAcknowledged).toBe(false);
    isAway = false;
    await write;
    expect([await total(a), await total(await lab.fleetServer("b"))]).toEqual([1, 1]);
  });

  it("stop without acknowledging when their journal is closed", async () => {
    await using lab = new FleetLab();
    const fleet = lab.database.journal();
    const a = await lab.sleepyServer("a", { fleet });
    const [counter, { lost }] = [await a.open(ID, gCounter), fleetOf(a)];
    await fleet.close();
    await expect(counter.mutate((count) => count.increment(1))).rejects.toMatchObject({ cause: { code: "NOT_OPEN" } });
    expect([lost.reason, lab.codes()[0]]).toMatchObject([{ code: "NOT_OPEN" }, "FLEET_LOST"]);
    await expect(a.find(ID)).rejects.toMatchObject({ code: "CLOSED" });
    await a.close();
  });

  it("use the older snapshot after damage, and refuse a group with a damaged entry", async () => {
    await using lab = new FleetLab();
    const a = await lab.fleetServer("a");
    for (let round = 0; round < 2; round++) await add(a).then(() => a.snapshot());
    await add(a);
    const journal = await lab.journal();
    await journal.compact({
      key: KEY,
      epoch: 1,
      position: 3,
      snapshot: { meta: new Uint8Array(9), body: new Uint8Array(9) },
    });
    expect([await total(await lab.fleetServer("b")), lab.codes()]).toEqual([3, ["STORAGE_DAMAGED"]]);
    await journal.append({ parts: [{ key: KEY, type: gCounter.name, epoch: 1, entry: new Uint8Array(9) }] });
    await expect(total(await lab.fleetServer("c"))).rejects.toMatchObject({ code: "GROUP_DEGRADED" });
    await add(a).then(() => a.snapshot());
    expect(await journal.list({ limit: 1 })).toMatchObject([{ head: 5, base: 3 }]);
  });

  it("hold pinned groups, those without a journal tail unloaded, and those that others create later", async () => {
    await using lab = new FleetLab();
    const [a, b] = [await lab.fleetServer("a"), await lab.fleetServer("b")];
    await add(a).then(() => a.snapshot());
    await add(a, 1, ["counts", "b"]);
    await add(a, 1, ["other", "b"]);
    await b.pin(["counts"]);
    expect([...b.groups({ sorted: true })].map(({ phase }) => phase)).toEqual(["stored", "active"]);
    expect(b.group(ID)?.digest).toBe(a.group(ID)?.digest);
    await add(a, 1, ["counts", "c"]);
    await add(a);
    await expect.poll(() => [...b.groups({ sorted: true })].map(({ events }) => events), SOON).toEqual([2, 1, 1]);
  });
});

describe("claims in a fleet", () => {
  it("give an idempotency key to one server, and its receipt to the other", async () => {
    await using lab = new FleetLab();
    const [a, b] = [await lab.fleetServer("a"), await lab.fleetServer("b")];
    const [ofA, ofB] = [new NodeInternals(a).receipts, new NodeInternals(b).receipts];
    const counter = await a.open(ID, gCounter);
    expect(await ofB.find(ID, "key")).toBeUndefined();
    ofB.release(ID, "key");
    expect(await ofA.find(ID, "key")).toBeUndefined();
    const second = ofB.find(ID, "key");
    void counter.mutate((count) => count.increment(1));
    ofA.keep(ID, "key", "done");
    ofA.release(ID, "key");
    expect([(await second)?.answer, await total(b)]).toEqual(["done", 1]);
    await ofA.find(ID, "idle").then(() => ofA.keepUnchanged(ID, "idle", "nothing"));
    expect(await ofB.find(ID, "idle")).toEqual({ answer: "nothing", storedBytes: 7 });
  });

  it("let conditional writes take turns", async () => {
    await using lab = new FleetLab();
    const servers = [await lab.sleepyServer("a"), await lab.sleepyServer("b")];
    const attempts = [...servers, ...servers].map(async (node) => {
      const release = await fleetOf(node).lock(KEY);
      using counter = await node.open(ID, gCounter);
      if (counter.value() === 0) void counter.mutate((count) => count.increment(1));
      await release();
    });
    await Promise.all(attempts);
    expect(await Promise.all(servers.map((node) => total(node)))).toEqual([1, 1]);
  });

  it("roll back a write whose lock was taken over before it is stored", async () => {
    await using lab = new FleetLab();
    const thaw = gate();
    const a = await lab.fleetServer("a", {}, (journal) => ({
      append: (append) => thaw.opened.then(() => journal.append(append)),
    }));
    const [b, counter] = [await lab.fleetServer("b"), await a.open(ID, gCounter)];
    const release = await fleetOf(a).lock(KEY);
    const write = counter.mutate((count) => count.increment(1));
    lab.aheadMs = 31_000;
    await fleetOf(b).lock(KEY);
    thaw.open();
    await expect(write).rejects.toThrow("does not count");
    expect([await b.find(ID), counter.value()]).toEqual([false, 0]);
    await expect(add(a)).rejects.toThrow("has taken over");
    await release();
    await add(a, 10);
    expect(await total(b)).toBe(10);
  });
});

describe("what a fleet refuses", () => {
  it.each<[NodeOptions, string]>([
    [{ storage: memoryStorage() }, "storage: all groups"],
    [{ rosters: { a: ["x"] } }, "rosters: servers come and go"],
    [{ replicate: "opened" }, "node.pin"],
    [{ credential: "x" }, "not a client"],
    [{ durability: "snapshot" }, "only from the journal"],
    [{ policies: { a: { publish: "at-once" } } }, '"at-once"'],
    [{ groupPolicies: [{ group: "a", durability: "snapshot" }] }, '"snapshot"'],
    [{ fleetPollMs: 0 }, "from 1 to 5000"],
    [{ fleet: "postgres://db" as never }, "postgresFleet(url)"],
  ])("%j", async (options, reason) => {
    await expect(createNode({ fleet: memoryFleet().journal(), ...options })).rejects.toThrow(reason);
  });

  it("writes that need peers or a lasting actor, and collection", async () => {
    await using lab = new FleetLab();
    const a = await lab.fleetServer("a");
    const [counter, stock] = [await a.open(ID, gCounter), await a.open("stock", boundedCounter)];
    expect(() => counter.mutate((count) => count.increment(1), { ack: { replicas: 1 } })).toThrow("no peers");
    expect(() => stock.mutate((count) => count.increment(1))).toThrow("bounded counter");
    const seats = await a.open("seats", cappedCounter);
    expect(() => seats.mutate((count) => count.raiseLimit(1))).toThrow("capped or bounded counter");
    await expect(a.collect(ID)).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
  });
});
