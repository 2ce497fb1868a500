// The rights of bounded and capped counters while members run, restart and leave.
import { type Actor, boundedCounter, cappedCounter } from "@coppice/crdt";
import { createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { Grove } from "../../node/nodes.test-support.ts";
import { NodeInternals } from "./node-internals.ts";
import type { Node } from "./node.ts";

const ID = ["stock", "tea"];
const ACK = { ack: { replicas: 1 } };
const stored = (rosters = {}) => ({
  types: [boundedCounter, cappedCounter],
  storage: createGroupStore(memoryStorage()),
  redialKnownPeers: false,
  rosters,
});
const stockAt = (node: Node) => node.open(ID, boundedCounter);
const reclaim = async (node: Node, actor: Actor) =>
  (await stockAt(node)).mutate((stock) => stock.reclaim(actor)).result;

async function holdersAt(node: Node) {
  const holders = (await stockAt(node)).read((stock) => [...stock.holders()]);
  return holders.map(([actor, amount]) => ({ actor, amount, ...node.ownerOf(actor) }));
}

test("a roster does not let a member reclaim from a running process, but from a replaced one", async () => {
  await using grove = new Grove();
  const rosters = { stock: ["a", "b"] };
  const [ofA, b] = [stored(rosters), await grove.start("b", [], stored(rosters))];
  const stock = await stockAt(await grove.start("a", ["b"], ofA));
  const { actor } = stock;
  await stock.mutate((counter) => counter.increment(10), ACK);
  expect(await holdersAt(b)).toEqual([{ actor, amount: 10, member: "a", state: "running" }]);
  await expect(reclaim(b, actor)).rejects.toThrow("belong to member a, which is running");
  await grove.stop("a");
  await expect.poll(() => b.ownerOf(actor)).toEqual({ member: "a", state: "unknown" });
  await expect(reclaim(b, actor)).rejects.toThrow("member a, which is not connected");
  await grove.start("a", ["b"], ofA);
  await expect.poll(() => b.ownerOf(actor).state).toBe("replaced");
  expect(await reclaim(b, actor)).toBe(10);
});

test.each([{}, { stock: ["a", "b", "c", "d"] }])(
  "leaving hands on all rights, with the rosters %j",
  async (rosters) => {
    await using grove = new Grove();
    const ofA = stored(rosters);
    const d = await grove.start("d", [], stored(rosters));
    const c = await grove.start("c", ["d"], stored(rosters));
    const b = await grove.start("b", ["c", "d"], stored(rosters));
    await (await stockAt(await grove.start("a", ["b", "c", "d"], ofA))).mutate((stock) => stock.increment(10), ACK);
    await grove.stop("a");
    const a = await grove.start("a", ["b", "c", "d"], ofA);
    await (await stockAt(a)).mutate((stock) => stock.increment(5));
    await (await a.open("seats", cappedCounter)).mutate((seats) => seats.raiseLimit(7));
    await a.leave();
    expect(await holdersAt(d)).toMatchObject([{ amount: 15, member: "b", state: "inherited" }]);
    await b.leave();
    const actor = (await holdersAt(d))[0]?.actor as Actor;
    await expect(reclaim(d, actor)).rejects.toThrow("belong to member c");
    await expect.poll(() => reclaim(c, actor)).toBe(15);
    await (await stockAt(c)).mutate((stock) => stock.decrement(15));
    expect((await d.open("seats", cappedCounter)).read((seats) => seats.holders())).toEqual(new Map([[actor, 7]]));
  },
);

test("a member stays while an absent one may know that its earlier process has spent rights", async () => {
  await using grove = new Grove();
  const [ofA, ofC] = [stored(), stored()];
  await grove.start("b", [], stored());
  await grove.start("c", ["b"], ofC);
  const before = await stockAt(await grove.start("a", ["b", "c"], ofA));
  await before.mutate((stock) => stock.increment(10), { ack: { replicas: 2 } });
  await grove.stop("c");
  await grove.stop("a");
  const a = await grove.start("a", ["b"], ofA);
  await expect(a.leave()).rejects.toThrow("start or remove c");
  const c = await grove.start("c", ["a", "b"], ofC);
  await a.leave();
  expect(await holdersAt(c)).toMatchObject([{ amount: 10, member: "b", state: "inherited" }]);
});

test.each([{}, { stock: ["a", "b"] }])(
  "the rights of a member that is cut off stay its own until it is forgotten, with the rosters %j",
  async (rosters) => {
    await using grove = new Grove();
    const b = await grove.start("b", [], stored(rosters));
    const stock = await stockAt(await grove.start("a", ["b"], stored(rosters)));
    const { actor } = stock;
    await stock.mutate((counter) => counter.increment(10), ACK);
    await b.disconnect("a");
    await expect.poll(() => b.peers()).toEqual([]);
    await expect(reclaim(b, actor)).rejects.toThrow(/member a, which is not connected.*start.*forgetMember/);
    await grove.stop("a");
    b.forgetMember("a");
    expect(await reclaim(b, actor)).toBe(10);
  },
);

test("a roster protects the rights of a member that this node has never linked with", async () => {
  await using grove = new Grove();
  const rosters = { stock: ["a", "b", "c"] };
  await grove.start("b", [], stored(rosters));
  const stock = await stockAt(await grove.start("a", ["b"], stored(rosters)));
  await stock.mutate((counter) => counter.increment(10), ACK);
  const c = await grove.start("c", ["b"], stored(rosters));
  await expect.poll(() => holdersAt(c)).toMatchObject([{ amount: 10, member: "a" }]);
  await expect(reclaim(c, stock.actor)).rejects.toThrow("member a, which is not connected");
});

test(
  "only the first voter reclaims from a forgotten member, and its successor knows of that",
  { tags: "deep" },
  async () => {
    await using grove = new Grove();
    const b = await grove.start("b", [], stored());
    const c = await grove.start("c", ["b"], stored());
    const d = await grove.start("d", ["b", "c"], stored());
    const stock = await stockAt(d);
    const { actor } = stock;
    await expect.poll(() => new NodeInternals(d).membership.votes?.list.voters).toEqual(["b", "c", "d"]);
    await stock.mutate((counter) => counter.increment(10), { ack: { replicas: "all" } });
    await grove.stop("d");
    await expect.poll(() => [b, c].map((node) => node.peers().length)).toEqual([1, 1]);
    c.forgetMember("d");
    await expect(reclaim(c, actor)).rejects.toThrow("call reclaim at member b");
    await expect.poll(() => reclaim(b, actor)).toBe(10);

    const a = await grove.start("a", ["b", "c"], stored());
    await expect.poll(() => reclaim(a, actor)).toBe(0);
    await expect(reclaim(b, actor)).rejects.toThrow("call reclaim at member a");
    await grove.stop("b");
    await expect.poll(() => a.peers().length).toBe(1);
    await expect(reclaim(a, actor)).rejects.toThrow("caught up with b");
  },
);
