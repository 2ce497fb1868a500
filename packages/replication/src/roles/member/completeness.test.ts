// A member without its data, as its program, its peers and its clients see it.
import { createServer } from "node:net";
import { gCounter } from "@coppice/crdt";
import { type StorageBackend, createGroupStore, importMarks, memoryStorage } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { createClient } from "../../create-client.ts";
import { Grove } from "../../node/nodes.test-support.ts";
import { libp2pTransport } from "../../transports/libp2p/libp2p-transport.ts";
import type { Node } from "./node.ts";

const NOT_READY = { code: "NOT_READY" };
const deep = { tags: "deep" } as const;

/** A member whose settings name peers. The test makes its links. */
function named(grove: Grove, name: string, namedPeers: string[], storage?: StorageBackend): Promise<Node> {
  const transport = Object.assign(
    grove.network.transport(name),
    namedPeers.length > 0 && { approach: "dials", namedPeers },
  );
  return grove.start(name, [], { transport, storage: storage ?? memoryStorage() });
}

async function add(node: Node, id: string): Promise<void> {
  using counter = await node.open(id, gCounter);
  await counter.mutate((it) => it.increment());
}

async function source(grove: Grove, storage: StorageBackend = new SimulatedDisk().backend()): Promise<Node> {
  const node = await grove.start("source", [], { storage });
  await add(node, "old");
  return node;
}

async function markUnfinished(backend: StorageBackend): Promise<void> {
  await using store = createGroupStore(backend);
  await store.open();
  await importMarks(store).put({ first: "a", prefix: "", wasEmpty: true, epoch: 1 });
}

async function expectNoAnswers(node: Node): Promise<void> {
  const calls = [node.find("absent"), node.listGroups(), node.delete("absent")];
  await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject(NOT_READY)));
  await expect(node.caughtUp({ timeoutMs: 300 })).rejects.toMatchObject({ code: "TIMEOUT" });
  expect(node.conditions()).toContainEqual(expect.objectContaining({ blocksReadiness: true }));
}

test(
  "a write and a restart do not make an empty member a single node, but settings without peers do",
  deep,
  async () => {
    await using grove = new Grove();
    const disk = new SimulatedDisk();
    await add(await named(grove, "new", ["source"], disk.backend()), "own");
    await grove.stop("new");
    const again = await named(grove, "new", ["source"], disk.backend());
    expect(again.conditions()[0]?.message).toContain("it waits for source");
    await expectNoAnswers(again);
    expect(await again.find("own")).toBe(true);
    await grove.stop("new");
    const alone = await named(grove, "new", [], disk.backend());
    expect([alone.phase, alone.conditions(), await alone.find("absent")]).toEqual(["new", [], false]);
  },
);

test.for([["source", "first"], ["first"]])("two empty replacements wait for a named peer: %s", deep, async (peers) => {
  await using grove = new Grove();
  await source(grove);
  const [first, second] = [await named(grove, "first", ["source", "second"]), await named(grove, "second", peers)];
  await second.connect("memory:/first");
  await Promise.all([first, second].map(expectNoAnswers));
  using counter = await second.open("old", gCounter);
  const synced = counter.synced().then(() => counter.value());
  await grove.repaired();
  expect(counter.status.isCompared).toBe(false);
  await first.connect("memory:/source");
  expect(await synced).toBe(1);
  await Promise.all([first.caughtUp(), second.caughtUp()]);
  expect(await second.listGroups()).toMatchObject([{ id: "old" }]);
});

test("a member that has joined suffices, although another named one is dead", async () => {
  await using grove = new Grove();
  await source(grove);
  const node = await named(grove, "new", ["source", "dead"]);
  await node.connect("memory:/source");
  expect([await node.find("old"), await node.find("absent")]).toEqual([true, false]);
  await node.caughtUp();
});

test("founders go on once the operator has declared a named peer lost", deep, async () => {
  await using grove = new Grove();
  const [a, b] = [await named(grove, "a", ["b", "dead"]), await named(grove, "b", ["a"])];
  await b.connect("memory:/a");
  await expect(b.caughtUp({ timeoutMs: 500 })).rejects.toMatchObject({ code: "TIMEOUT" });
  a.forgetMember("dead");
  await Promise.all([a.caughtUp(), b.caughtUp()]);
});

test("three members found a cluster from one list of addresses without ids, once all are there", deep, async () => {
  const servers = [0, 1, 2].map(() => createServer());
  await Promise.all(servers.map((server) => new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))));
  const ports = servers.map((server) => (server.address() as { port: number }).port);
  const peers = ports.map((port) => `/dns4/localhost/tcp/${port}`);
  await using grove = new Grove();
  const start = async (index: number): Promise<Node> => {
    await new Promise((resolve) => servers[index]?.close(resolve));
    const transport = libp2pTransport({ listen: [`/ip4/127.0.0.1/tcp/${ports[index]}`], peers, allow: "any" });
    return await grove.start(`${index}`, [], { transport, storage: memoryStorage() });
  };
  for (const server of servers) server.on("connection", (socket) => socket.destroy());
  const [a, b] = [await start(0), await start(1)];
  for (const node of [a, b])
    await expect.poll(() => node.conditions()[0]?.message, { timeout: 60_000 }).toContain(`waits for ${peers[2]}. `);
  const c = await start(2);
  await Promise.all([a, b, c].map((node) => node.caughtUp({ timeoutMs: 60_000 })));
});

test.for(["a new member", "an empty cluster"])("an unfinished restore leaves %s unfinished", deep, async (who) => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  await source(grove, disk.backend());
  await grove.stop("source");
  await markUnfinished(disk.backend());
  const restored = await grove.start("source", [], { storage: disk.backend() });
  const copy = await named(grove, "copy", who === "a new member" ? ["source"] : []);
  if (who === "an empty cluster") {
    await grove.start("other", ["copy"], { storage: memoryStorage() });
    await Promise.all(grove.nodes().flatMap((node) => (node === restored ? [] : [node.caughtUp()])));
  }
  await copy.connect("memory:/source");
  await grove.converged();
  await Promise.all(grove.nodes().map(expectNoAnswers));
  await expect(restored.leave()).rejects.toMatchObject(NOT_READY);
  await restored.acknowledgeLoss();
  await Promise.all(grove.nodes().map((node) => node.caughtUp()));
  expect(await copy.find("absent")).toBe(false);
});

test("a client of an empty member gets no answer, and keeps waiting across links", deep, async () => {
  await using grove = new Grove();
  await source(grove);
  const node = await grove.start("new", [], {
    storage: memoryStorage(),
    transport: Object.assign(grove.network.transport("new"), { approach: "dials", namedPeers: ["source"] }),
    clients: grove.network.transport("door"),
    access: { identify: (id) => ({ id, rules: { write: ["old"] } }) },
  });
  const transport = grove.network.transport("page");
  await using client = await createClient({ transport, storage: memoryStorage(), credential: "ann", onNotice() {} });
  let drops = 0;
  client.onPeer((event) => void (drops += Number(event === "leave")));
  await client.connect("memory:/door");
  using counter = await client.open("old", gCounter);
  const synced = counter.synced().then(() => counter.value());
  await expect.poll(() => drops, { timeout: 60_000 }).toBeGreaterThan(2);
  expect(counter.status.isCompared).toBe(false);
  await node.connect("memory:/source");
  expect(await synced).toBe(1);
});
