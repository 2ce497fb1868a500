// What becomes of the deletions that a node has made outside the membership.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gCounter } from "@coppice/crdt";
import { memoryStorage } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { expect, onTestFinished, test } from "vitest";
import { inspect } from "../../inspect.ts";
import { libp2pTransport } from "../../transports/libp2p/libp2p-transport.ts";
import { type Pairing, pairing } from "../../transports/libp2p/pairing/pairing.ts";
import { Grove, notes } from "../../node/nodes.test-support.ts";
import { openRole } from "../../node/base-node.ts";
import { saveFacts } from "../../node/unsent-groups.ts";
import type { Node } from "./node.ts";

const listen = ["/ip4/127.0.0.1/tcp/0"];

async function write(node: Node, key: string): Promise<void> {
  using list = await node.open("list", notes, { recreate: true });
  await list.mutate((map) => map.set(key, "1"));
}

async function deleteSample(node: Node): Promise<void> {
  await write(node, "sample");
  await node.delete("list");
}

async function expectEverywhere(grove: Grove, keys: readonly string[]): Promise<void> {
  await grove.converged();
  for (const node of grove.nodes()) {
    using list = await node.open("list", notes);
    expect(Object.keys(list.value()).toSorted()).toEqual(keys);
  }
}

async function folder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "coppice-joining-"));
  onTestFinished(() => rm(path, { recursive: true, force: true }));
  return path;
}

async function cluster(grove: Grove): Promise<Node> {
  const first = await grove.start("a");
  await grove.start("b", ["a"]);
  await write(first, "work");
  await grove.converged();
  return first;
}

async function device(grove: Grove, name: string, path?: string): Promise<{ node: Node; devices: Pairing }> {
  const devices = pairing();
  const transport = libp2pTransport({ listen, admission: devices });
  return { node: await grove.start(name, [], { transport, ...(path && { storage: levelStorage(path) }) }), devices };
}

test.for([
  { recreates: false, restarts: false },
  { recreates: false, restarts: true },
  { recreates: true, restarts: false },
  { recreates: true, restarts: true },
])("a server that joins withdraws its deletion: %o", async ({ recreates, restarts }) => {
  const path = await folder();
  await using grove = new Grove();
  const first = await cluster(grove);
  const restart = (): Promise<Node> =>
    grove.stop("c").then(() => grove.start("c", [], { storage: levelStorage(path) }));
  let joiner = await restart();
  await deleteSample(joiner);
  if (recreates) await write(joiner, "own");
  if (restarts) joiner = await restart();
  await joiner.connect("memory:/a");
  const keys = recreates ? ["own", "work"] : ["work"];
  await expectEverywhere(grove, keys);
  expect(grove.notices.map(({ code }) => code)).toEqual(["DELETION_WITHDRAWN"]);
  if (restarts) joiner = await restart();
  await expectEverywhere(grove, keys);

  await joiner.delete("list");
  await grove.converged();
  await expect(first.open("list", notes)).rejects.toMatchObject({ code: "GROUP_DELETED" });
  expect(await first.listSetAside()).toEqual([]);
});

test("a group that the joiner has created again with another type is set aside there", async () => {
  await using grove = new Grove();
  await cluster(grove);
  const joiner = await grove.start("c");
  await deleteSample(joiner);
  await (await joiner.open("list", gCounter, { recreate: true })).mutate((counter) => counter.increment(7));
  await joiner.connect("memory:/a");
  await expectEverywhere(grove, ["work"]);
  expect((await joiner.readSetAside("list", 3))?.value).toBe(7);
});

test("a deletion of a group that no member has stays", async () => {
  await using grove = new Grove();
  const first = await grove.start("a");
  await deleteSample(first);
  const second = await grove.start("b", ["a"]);
  await grove.converged();
  await expect(second.open("list", notes)).rejects.toMatchObject({ code: "GROUP_DELETED" });
});

test("of two single servers, the one that dials withdraws", async () => {
  await using grove = new Grove();
  const first = await grove.start("a", [], { transport: libp2pTransport({ listen, allow: "any" }) });
  const joiner = await grove.start("b", [], { transport: libp2pTransport() });
  await Promise.all([write(first, "work"), deleteSample(joiner)]);
  await joiner.connect(first.addresses()[0] ?? "");
  await expectEverywhere(grove, ["work"]);
  expect(await first.listSetAside()).toEqual([]);
});

test("when two clusters merge, a deletion in one leaves a copy in the other", async () => {
  await using grove = new Grove();
  const first = await cluster(grove);
  const [third, fourth] = [await grove.start("c"), await grove.start("d", ["c"])];
  await deleteSample(third);
  await expect.poll(() => [...fourth.groups({ deleted: true })][0]?.epoch).toBe(2);
  await third.connect("memory:/a");
  await grove.converged();
  const copies = (): Promise<unknown[]> =>
    Promise.all(grove.nodes().map(async (node) => (await node.readSetAside("list", 1))?.value));
  await expect.poll(copies).toContainEqual({ work: "1" });
  await expect(first.open("list", notes)).rejects.toMatchObject({ code: "GROUP_DELETED" });
});

test.for(["joins", "invites"])("a phone that %s gets the list of a single laptop in its open handle", async (role) => {
  await using grove = new Grove();
  const [laptop, phone] = [await device(grove, "laptop"), await device(grove, "phone")];
  const shown = await phone.node.open("list", notes);
  await Promise.all([write(laptop.node, "work"), deleteSample(phone.node)]);
  const [host, joiner] = role === "joins" ? [laptop, phone] : [phone, laptop];
  await joiner.devices.join(await host.devices.invite());
  await expectEverywhere(grove, ["work"]);
  expect(shown.value()).toEqual({ work: "1" });
});

test.for([false, true])("a phone pairs with a device that lacks the list (created again: %s)", async (recreates) => {
  const path = await folder();
  await using grove = new Grove();
  const [laptop, tablet] = [await device(grove, "laptop", path), await device(grove, "tablet")];
  await laptop.devices.join(await tablet.devices.invite());
  await expect.poll(() => laptop.node.peers()).toHaveLength(1);
  await grove.stop("laptop");
  await write(
    await grove.start("laptop", [], { storage: levelStorage(path), transport: libp2pTransport({ allow: [] }) }),
    "work",
  );
  await grove.stop("laptop");
  const phone = await device(grove, "phone");
  await deleteSample(phone.node);
  if (recreates) await write(phone.node, "own");
  expect(tablet.node.group("list")).toBeUndefined();
  await phone.devices.join(await tablet.devices.invite());
  await expect.poll(() => phone.node.peers()).toHaveLength(1);
  await grove.converged();
  await device(grove, "laptop", path);
  await expectEverywhere(grove, recreates ? ["own", "work"] : ["work"]);
});

test.for(["has left", "was removed"])("a device that %s and deletes its copy returns without harm", async (how) => {
  const path = await folder();
  await using grove = new Grove();
  const laptop = await device(grove, "laptop");
  let phone = await device(grove, "phone", path);
  await phone.devices.join(await laptop.devices.invite());
  await write(phone.node, "early");
  await grove.converged();
  await (how === "has left" ? phone.devices.leave() : laptop.devices.remove(phone.node.id));
  await Promise.all([write(laptop.node, "late"), phone.node.delete("list")]);
  await grove.stop("phone");
  phone = await device(grove, "phone", path);
  await phone.devices.join(await laptop.devices.invite());
  await expectEverywhere(grove, ["early", "late"]);
  expect(await laptop.node.listSetAside()).toEqual([]);
});

test("a deletion from outside spares the content of a member that hears of it later, through another", async () => {
  await using grove = new Grove();
  const storage = memoryStorage();
  const [first, second] = [await grove.start("a"), await grove.start("b", ["a"], { storage })];
  const third = await grove.start("c", ["a", "b"]);
  for (const node of [first, second, third]) await node.caughtUp();
  for (const other of ["a", "c"]) grove.network.partition("b", other);
  await grove.stop("b");
  await write(first, "work");
  await first.deliver();
  const outsider = await grove.start("d");
  for (const other of ["a", "c"]) grove.network.partition("d", other);
  await deleteSample(outsider);
  const relay = await grove.start("b", ["d"], { storage });
  await expect.poll(() => relay.group("list")?.epoch).toBe(2);
  await Promise.all([grove.stop("b"), grove.stop("d")]);
  grove.network.heal();
  await grove.start("b", ["a"], { storage });
  await expect.poll(async () => (await third.readSetAside("list", 1))?.value).toEqual({ work: "1" });
});

test("a device remembers when it last heard from another, and counts on it until its removal", async () => {
  const path = await folder();
  await using grove = new Grove();
  const [laptop, phone] = [await device(grove, "laptop"), await device(grove, "phone", path)];
  await phone.devices.join(await laptop.devices.invite());
  await expect.poll(() => phone.node.peers()).toHaveLength(1);
  const before = Date.now();
  await write(phone.node, "work");
  await phone.node.deliver();
  await grove.stop("laptop");
  await expect.poll(() => phone.node.peers()).toEqual([]);
  const after = Date.now();
  await grove.stop("phone");
  const { node, devices } = await device(grove, "phone", path);
  const [paired] = devices.list();
  expect(paired?.lastContactAt).toSatisfy((at: number) => before <= at && at <= after);
  expect(await inspect(node)).toMatchObject([{ unsent: 0 }]);
  await devices.remove(laptop.node.id);
  expect(saveFacts(openRole(node)).unsent).toHaveLength(1);
  expect(await inspect(node)).toMatchObject([{ unsent: 1 }]);
});
