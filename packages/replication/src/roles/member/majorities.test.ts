// Majorities without a roster, one rule at a time. `npm run sim -- --majorities` combines them with faults.
import { gCounter, lwwMap } from "@coppice/crdt";
import { createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { AFTER_0_6, featureBits } from "../../core/wire/features.ts";
import { Ghost, Grove } from "../../node/nodes.test-support.ts";
import { NodeInternals } from "./node-internals.ts";
import type { Node } from "./node.ts";

const ID = ["orders", "count"];
const DEEP = { tags: "deep" };
const votersAt = (node: Node) => new NodeInternals(node).membership.votes?.list.voters.join();

async function add(node: Node, replicas: "majority" | "all" = "majority", timeoutMs = 60_000): Promise<void> {
  using counter = await node.open(ID, gCounter);
  await counter.mutate((it) => it.increment(), { ack: { replicas }, timeoutMs });
}

async function read(node: Node, timeoutMs = 60_000): Promise<number> {
  using counter = await node.open(ID, gCounter);
  await counter.readBarrier({ from: "majority", timeoutMs });
  return counter.value();
}

/** Level voters with the value 1. */
async function cluster(grove: Grove, ...names: string[]): Promise<Node[]> {
  const nodes: Node[] = [];
  for (const [index, name] of names.entries()) nodes.push(await grove.start(name, names.slice(0, index)));
  await read(nodes[0] as Node);
  await expect.poll(() => nodes.map(votersAt)).toEqual(names.map(() => names.join()));
  await add(nodes[0] as Node, "all");
  return nodes;
}

async function stop(grove: Grove, name: string, ...others: Node[]): Promise<void> {
  await grove.stop(name);
  await expect.poll(() => others.flatMap((node) => node.peers()).some(({ id }) => id === name)).toBe(false);
}

test("a node that has never had peers is its own majority, also after a restart", async () => {
  await using grove = new Grove();
  const storage = createGroupStore(memoryStorage());
  await add(await grove.start("a", [], { storage }), "all");
  await grove.stop("a");
  expect(await read(await grove.start("a", [], { storage }))).toBe(1);
});

test("a node that dials founds no cluster alone", async () => {
  await using grove = new Grove();
  const transport = Object.assign(grove.network.transport("a"), { approach: "dials" as const, namedPeers: ["b"] });
  await expect(read(await grove.start("a", [], { transport }), 20)).rejects.toThrow("the peers that this node dials");
});

test("members without voters found no separate clusters when the member between them is gone", DEEP, async () => {
  await using grove = new Grove();
  const options = { peerExchange: false };
  const hub = await grove.start("hub", [], options);
  // It says nothing of voters, so the hub founds none.
  await new Ghost(grove, "mute").haunt("hub");
  const [a, b] = [await grove.start("a", ["hub"], options), await grove.start("b", ["hub"], options)];
  await expect.poll(() => read(a, 20).catch(String)).toMatch(/awaits .*\bb\b/);
  await stop(grove, "hub", a, b);
  for (const id of [hub.id, "mute"]) a.forgetMember(id);
  await expect(read(a, 300)).rejects.toThrow("no voters yet, and awaits b;");
  // It has never met the hub.
  const c = await grove.start("c", ["a"], options);
  await expect.poll(() => read(c, 20).catch(String)).toMatch("no voters yet, and awaits b;");
  for (const name of ["a", "c"]) await b.connect(`memory:/${name}`);
  await expect.poll(() => votersAt(a)).toBe("a,b,c");
  await add(a, "all");
});

test("a timeout names the missing voter, and forgetting it on one member frees the others", DEEP, async () => {
  await using grove = new Grove();
  const [a, b] = (await cluster(grove, "a", "b", "c")) as [Node, Node];
  await stop(grove, "c", a, b);
  await add(a);
  await expect(add(a, "all", 50)).rejects.toThrow(/awaits .*c \(not connected\)/);
  expect(b.forgetMember("c")).toBe(true);
  await add(a, "all");
  expect(new NodeInternals(a).knownMembers()).toEqual(["b"]);
});

test("one of two voters goes on alone only by force, or after the other has left", DEEP, async () => {
  await using grove = new Grove();
  const [a] = (await cluster(grove, "a", "b")) as [Node];
  await stop(grove, "b", a);
  await expect(read(a, 50)).rejects.toThrow(/awaits b \(not connected\).*members remove PEERID --force/);
  expect([a.forgetMember("b"), a.forgetMember("b")]).toEqual([true, false]);
  await expect(read(a, 300)).rejects.toThrow(/too few of the former voters remain; add b again/);
  expect([a.forgetMember("b", { force: true }), a.forgetMember("b", { force: true })]).toEqual([true, false]);
  expect(await read(a)).toBe(1);
  const c = await grove.start("c", ["a"]);
  await expect.poll(() => votersAt(a)).toBe("a,c");
  await a.leave();
  expect([await read(c), votersAt(c)]).toEqual([1, "c"]);
});

test("members without a vote make calls, and count for none", DEEP, async () => {
  await using grove = new Grove();
  const [a] = (await cluster(grove, "a")) as [Node];
  await add(await grove.start("job", ["a"], { ephemeral: true }));
  const part = await grove.start("part", ["a"], { domains: ["orders"] });
  expect([await read(part), votersAt(a)]).toEqual([2, "a"]);
  await grove.stop("job");
  await stop(grove, "a", part);
  await expect(read(part, 50)).rejects.toThrow("a (not connected)");
});

test("a group with two types is reported, and does not keep voters from levelling", DEEP, async () => {
  await using grove = new Grove();
  const [a, b] = [await grove.start("a"), await grove.start("b")];
  await (await a.open("twice", gCounter)).mutate((it) => it.increment());
  await (await b.open("twice", lwwMap<string>())).mutate((it) => it.set("key", "value"));
  await b.connect("memory:/a");
  await expect.poll(() => votersAt(a)).toBe("a,b");
  await add(a, "all");
  const messages = () => [a, b].flatMap((node) => node.conditions().map(({ message }) => message));
  await expect.poll(messages).toEqual([a, b].map(() => expect.stringContaining("twice has another type")));
  await a.delete("twice");
  await expect.poll(messages).toEqual([]);
});

test("calls are refused while a member runs 0.6.0", async () => {
  await using grove = new Grove();
  const [a] = (await cluster(grove, "a")) as [Node];
  const ghost = new Ghost(grove, "old");
  await ghost.haunt("a");
  ghost.say({ kind: "features", bits: featureBits() & ~AFTER_0_6 });
  await expect.poll(() => read(a).catch(String)).toContain("release 0.6.0 runs on old");
  await expect(add(a)).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
  await ghost.leave();
  await expect.poll(() => read(a)).toBe(1);
});
