import {
  type Actor,
  type BoundedCounterMutator,
  type BoundedCounterView,
  VersionVector,
  boundedCounter,
  gCounter,
  orMap,
  parseActor,
} from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import { describe, expect, it } from "vitest";
import { Ghost, Grove } from "./nodes.test-support.ts";
import type { Replica } from "./replica/replica.ts";

const counts = orMap(gCounter);
const options = { types: [counts], rosters: { shop: ["a", "b", "c"] } };

describe("a roster", () => {
  it("is needed for collect", async () => {
    await using grove = new Grove();
    const node = await grove.start("a", [], { types: [counts] });
    const group = await node.open(["shop", 1], counts);
    await expect(node.collect(["shop", 1])).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
    expect(group.value()).toEqual({});
  });

  it("is needed to reclaim the rights of an actor that is gone", async () => {
    await using grove = new Grove();
    const node = await grove.start("a", [], { types: [boundedCounter], rosters: { shop: ["a"] } });
    const gone = parseActor("ab".repeat(16));
    const strand = async (domain: string): Promise<Replica<number, BoundedCounterMutator, BoundedCounterView>> => {
      const stock = await node.open([domain, 1], boundedCounter);
      stock.mutate((s) => s.increment(5));
      stock.mutate((s) => s.transfer(gone, 5));
      return stock;
    };
    const [closed, open] = [await strand("shop"), await strand("street")];
    expect(closed.mutate((s) => s.reclaim(gone)).result).toBe(5);
    expect(closed.read((s) => s.rights(gone))).toBe(0);
    expect(() => open.mutate((s) => s.reclaim(gone))).toThrow(expect.objectContaining({ code: "NO_MEMBERSHIP" }));
    expect(open.read((s) => s.rights(gone))).toBe(5);
  });

  it("closes the set of writers: a node that it does not name reads only", async () => {
    await using grove = new Grove();
    const a = await grove.start("a", [], options);
    const stranger = await grove.start("stranger", ["a"], options);
    (await a.open(["shop", 1], counts)).mutate((g) => g.at("x").increment(1));
    const group = await stranger.open(["shop", 1], counts);
    await expect.poll(() => group.value()).toEqual({ x: 1 });
    const write = (): unknown => group.mutate((g) => g.at("x").increment(1));
    expect(write).toThrow(expect.objectContaining({ code: "NO_MEMBERSHIP" }));
    (await stranger.open(["street", 1], counts)).mutate((g) => g.at("x").increment(1));
  });

  it("is held to by members: what others write, create and delete is refused at their own link", async () => {
    await using grove = new Grove();
    const rosters = { shop: ["a", "b"] };
    const [a, b] = [
      await grove.start("a", [], { ...options, rosters }),
      await grove.start("b", ["a"], { ...options, rosters }),
    ];
    // It was not given the roster.
    const outsider = await grove.start("outsider", ["a"], { types: [counts], peerExchange: false });
    const onA = await a.open(["shop", 1], counts);
    const theirs = await outsider.open(["shop", 1], counts);
    onA.mutate((g) => g.at("x").increment(1));
    theirs.mutate((g) => g.at("x").increment(10));
    (await outsider.open(["shop", "new"], counts)).mutate((g) => g.at("x").increment(1));
    (await outsider.open(["street", 1], counts)).mutate((g) => g.at("x").increment(1));
    await expect.poll(() => theirs.value()).toEqual({ x: 11 });
    await expect.poll(() => b.group(["street", 1])?.events).toBe(1);
    await outsider.delete(["shop", 1]);
    (await outsider.open(["shop", 1], counts, { recreate: true })).mutate((g) => g.at("x").increment(100));
    await grove.repaired();
    for (const node of [a, b]) {
      expect((await node.open(["shop", 1], counts)).value()).toEqual({ x: 1 });
      expect(node.group(["shop", "new"])?.events ?? 0).toBe(0);
    }
    const refusals = grove.notices.filter(({ code }) => code === "NO_MEMBERSHIP");
    expect(refusals).toMatchObject([{ peer: "outsider", message: expect.stringContaining('domain "shop"') as string }]);
    expect((await a.collect(["shop", 1])).collected).toBe(0);
    onA.mutate((g) => g.at("x").increment(1));
    await expect.poll(() => b.group(["shop", 1])?.events).toBe(2);
  });

  it("lets members pass on what they took, also of others, and then nothing is collected", async () => {
    await using grove = new Grove();
    const rosters = { shop: ["a", "b"] };
    const a = await grove.start("a", [], { ...options, rosters });
    // It has no roster yet.
    const b = await grove.start("b", ["a"], { types: [counts], peerExchange: false });
    const outsider = await grove.start("outsider", ["b"], { types: [counts], peerExchange: false });
    (await outsider.open(["shop", 1], counts)).mutate((g) => g.at("x").increment(10));
    await expect.poll(() => a.group(["shop", 1])?.events).toBe(1);
    await expect(a.collect(["shop", 1])).rejects.toMatchObject({
      code: "NO_MEMBERSHIP",
      message: expect.stringContaining("name every node that has ever written there") as string,
    });
    expect((await b.verify(["shop", 1])).divergent).toEqual([]);
  });

  it("takes what members wrote from a node that only reads", async () => {
    await using grove = new Grove({ redialMs: [20, 200] });
    const rosters = { shop: ["a", "b"] };
    const a = await grove.start("a", [], { ...options, rosters, peerExchange: false });
    await grove.start("reader", ["a"], { ...options, rosters, peerExchange: false });
    (await a.open(["shop", 1], counts)).mutate((g) => g.at("x").increment(1));
    const b = await grove.start("b", ["reader"], { ...options, rosters, peerExchange: false });
    await expect.poll(() => b.group(["shop", 1])?.events).toBe(1);
    (await a.open(["shop", 1], counts)).mutate((g) => g.at("x").increment(1));
    await expect.poll(() => b.group(["shop", 1])?.events).toBe(2);
    const reader = grove.nodes().find(({ id }) => id === "reader");
    await expect(reader?.delete(["shop", 1])).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
  });

  it("gives writes of a majority and of all, this node counted in", async () => {
    await using grove = new Grove();
    const a = await grove.start("a", [], options);
    const b = await grove.start("b", ["a"], options);
    await grove.start("stranger", ["a"], options);
    const group = await a.open(["shop", 1], counts);
    await group.mutate((g) => g.at("x").increment(1), { ack: { replicas: "majority" } });
    expect(b.group(["shop", 1])?.events).toBe(1);
    const all = group.mutate((g) => g.at("x").increment(1), { ack: { replicas: "all" }, timeoutMs: 200 });
    await expect(all).rejects.toMatchObject({ code: "TIMEOUT", message: expect.stringContaining("1 answered: b") });
    await grove.start("c", ["a", "b"], options);
    await group.mutate((g) => g.at("x").increment(1), { ack: { replicas: "all" } });
    expect(group.value()).toEqual({ x: 3 });
  });

  it("takes a member's word only once it was asked: one sent before may say less than is known there", async () => {
    await using grove = new Grove();
    const a = await grove.start("a", [], { types: [counts], rosters: { shop: ["a", "ghost"] } });
    const onA = await a.open(["shop", 1], counts);
    onA.mutate((g) => g.at("k").increment(1));
    onA.mutate((g) => g.clear());
    const ghost = new Ghost(grove, "ghost");
    await ghost.haunt("a");
    await expect.poll(() => a.peers().length).toBe(1);
    const group = { key: encodeGroupId(["shop", 1]), type: counts.name, epoch: 1 };
    const collected = a.collect(["shop", 1], { timeoutMs: 5000 });
    ghost.say({ kind: "vector", group, intent: "tell", vector: new VersionVector() });
    const all = new VersionVector(Object.entries(onA.status.vector) as [Actor, number][]);
    ghost.say({ kind: "vector", group, intent: "answer", vector: all });
    ghost.say({ kind: "known", isReply: true, members: ["a"], processes: [] });
    expect(await collected).toMatchObject({ collected: 1 });
  });

  it("lets every member forget what all of them know to be cancelled, and nothing before", async () => {
    await using grove = new Grove();
    const a = await grove.start("a", [], options);
    const b = await grove.start("b", ["a"], options);
    const onA = await a.open(["shop", 1], counts);
    for (let i = 0; i < 20; i++) onA.mutate((g) => g.at(`k${i}`).increment(1));
    onA.mutate((g) => g.clear());
    onA.mutate((g) => g.at("kept").increment(5));
    await grove.converged();
    await expect(a.collect(["shop", 1], { timeoutMs: 100 })).rejects.toMatchObject({
      code: "TIMEOUT",
      message: expect.stringContaining("c did not send"),
    });
    const c = await grove.start("c", ["a", "b"], options);
    await grove.converged();
    const [all, none] = [{ collectable: 20 }, { collectable: 0 }];
    expect(await a.collect(["shop", 1], { dryRun: true })).toMatchObject({ collected: 0, before: all, after: all });
    expect(await a.collect(["shop", 1])).toMatchObject({ collected: 20, before: all, after: none });
    expect(await a.collect(["shop", 1])).toMatchObject({ collected: 0, before: none });
    const onC = await c.open(["shop", 1], counts);
    onC.mutate((g) => g.at("k1").increment(2));
    await grove.converged();
    for (const node of [a, b, c]) {
      expect((await node.open(["shop", 1], counts)).value()).toEqual({ k1: 2, kept: 5 });
    }
    expect(await b.collect(["shop", 1])).toMatchObject({ collected: expect.any(Number) });
    expect((await b.verify(["shop", 1])).divergent).toEqual([]);
  });
});
