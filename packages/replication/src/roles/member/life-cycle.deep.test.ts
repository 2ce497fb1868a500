// A member's first copy, calls on groups that have not arrived, and who counts while members come and go.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test, vi } from "vitest";
import { createClient } from "../../create-client.ts";
import { createNode } from "../../create-node.ts";
import { createMemoryNetwork } from "../../transports/memory/memory-transport.ts";
import { openRole } from "../../node/base-node.ts";
import { Grove, notes } from "../../node/nodes.test-support.ts";
import { saveState } from "../../node/save-state.ts";
import { stoppedClock } from "../../node/stopped-clock.test-support.ts";
import { NodeInternals } from "./node-internals.ts";
import type { Node } from "./node.ts";
import { isStoredCopying } from "./stored-members.ts";

const on = (disk = new SimulatedDisk()) => ({ storage: createGroupStore(disk.backend()), redialKnownPeers: false });
const dialling = (grove: Grove, name: string) => Object.assign(grove.network.transport(name), { approach: "dials" });
const filled = (node: Node) => [...node.groups()].filter(({ events }) => events > 0).length;
const TIMEOUT = { code: "TIMEOUT" };

async function put(node: Node, id: string, value = "1", replicas = 0): Promise<void> {
  using map = await node.open(id, notes, { recreate: true });
  await map.mutate((it) => it.set("k", value), replicas > 0 ? { ack: { replicas } } : {});
}

function drain(node: Node, signal = new AbortController().signal) {
  const internals = new NodeInternals(node);
  const missing = () => internals.membership.absent();
  return internals.drain({ signal, missing, writesEnded: () => node.sync(), onProgress() {} });
}

/** `b` has begun to copy the three groups of `a`, which has stopped. */
async function interruptedCopy(grove: Grove) {
  const disks = { a: new SimulatedDisk(), b: new SimulatedDisk() };
  const a = await grove.start("a", [], on(disks.a));
  for (const id of ["x", "y", "z"]) await put(a, id, randomBytes(300_000).toString("hex"));
  grove.network.setFaults({ bytesPerSecond: 2000 }, "a", "b");
  const options = on(disks.b);
  const b = await grove.start("b", ["a"], options);
  await expect.poll(() => [a.phase, b.phase]).toEqual(["member", "copying"]);
  grove.network.reset("a", "b");
  await grove.stop("a");
  await expect.poll(() => b.peers()).toEqual([]);
  grove.network.clearFaults();
  return { disks, b, storage: options.storage };
}

test.for(["this version", "0.4.0"])("a first copy that %s has recorded goes on after a restart", async (version) => {
  await using grove = new Grove();
  const { disks } = await interruptedCopy(grove);
  await grove.stop("b");
  if (version === "0.4.0") disks.b.secrets.set("first-copy", Buffer.from('{"groups":3}'));
  const options = on(disks.b);
  const b = await grove.start("b", [], options);
  expect(await isStoredCopying(options.storage)).toBe(true);
  await expect(b.caughtUp({ timeoutMs: 200 })).rejects.toThrow("it waits for a");
  const progress: unknown[] = [];
  await Promise.all([b.caughtUp({ onProgress: (each) => progress.push(each) }), grove.start("a", ["b"], on(disks.a))]);
  expect([b.phase, filled(b), await isStoredCopying(options.storage)]).toEqual(["member", 3, false]);
  expect(progress[0]).toEqual({ done: 0, total: 3 });
  expect(progress.at(-1)).toSatisfy(({ done, total }) => done === total);
});

test.for(["returns", "is forgotten"])("a chain of copying members waits until its source %s", async (what) => {
  await using grove = new Grove();
  const { disks, b } = await interruptedCopy(grove);
  const c = await grove.start("c", ["b"]);
  await expect.poll(() => c.phase).toBe("copying");
  const d = await grove.start("d", ["c"]);
  await expect(d.caughtUp({ timeoutMs: 1000 })).rejects.toMatchObject(TIMEOUT);
  if (what === "returns") await grove.start("a", ["b"], on(disks.a));
  else b.forgetMember("a");
  await d.caughtUp();
  expect(filled(d)).toBe(what === "returns" ? 3 : 0);
});

/** Each commit takes much longer than a round trip. */
function slowDown(storage: ReturnType<typeof createGroupStore>): void {
  const commit = storage.commit.bind(storage);
  storage.commit = async (...what) => (await sleep(300), await commit(...what));
}

test("a chain of copying members waits for the groups that its head has fetched and not stored yet", async () => {
  await using grove = new Grove();
  const { disks, storage } = await interruptedCopy(grove);
  const c = await grove.start("c", ["b"]);
  await expect.poll(() => c.phase).toBe("copying");
  await expect(c.caughtUp({ timeoutMs: 200 })).rejects.toMatchObject(TIMEOUT);
  slowDown(storage);
  // Statuses pass the large groups on this line.
  grove.network.setFaults({ bytesPerSecond: 2_000_000 }, "b", "c");
  await grove.start("a", ["b"], on(disks.a));
  await expect.poll(() => c.phase, { interval: 1 }).toBe("member");
  expect(filled(c)).toBe(3);
});

test("own groups do not complete a first copy whose source has left without having all", async () => {
  await using grove = new Grove();
  const { disks, b } = await interruptedCopy(grove);
  const c = await grove.start("c", ["b"], on());
  await expect.poll(() => c.phase).toBe("copying");
  for (const id of ["p", "q", "r"]) await put(c, id);
  await b.leave();
  await expect.poll(() => c.peers()).toEqual([]);
  await expect(c.caughtUp({ timeoutMs: 200 })).rejects.toThrow("it waits for a");
  await Promise.all([c.caughtUp(), grove.start("a", ["c"], on(disks.a))]);
  expect(filled(c)).toBe(6);
});

test("members that start a cluster together catch up with each other", async () => {
  await using grove = new Grove();
  const nodes = await Promise.all(["a", "b", "c"].map((name) => grove.start(name)));
  for (const node of nodes) await put(node, node.id);
  await Promise.all(nodes.map((node, at) => node.connect(`memory:/${"bca"[at]}`)));
  await Promise.all(nodes.map((node) => node.caughtUp()));
  expect(nodes.map((node) => [node.phase, filled(node)])).toEqual(nodes.map(() => ["member", 3]));
});

test("a founder's groups are on stable storage before its phase, also if its peer was empty at first", async () => {
  await using grove = new Grove();
  const options = on();
  const a = await grove.start("a", [], options);
  await put(a, "x");
  vi.spyOn(options.storage, "sync").mockRejectedValue(new Error("the sync failed"));
  await grove.start("b", ["a"]);
  await expect.poll(() => a.phase).toBe("member");
  const storedPhase = async () => {
    await a.caughtUp();
    return JSON.parse(new TextDecoder().decode(await options.storage.readSecret("first-copy"))).phase;
  };
  const unsynced = await storedPhase();
  vi.restoreAllMocks();
  expect([unsynced, await storedPhase()]).toEqual(["new", "member"]);
});

test("a member that selects catches up with its selection", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  for (const domain of ["mine", "other"]) await (await a.open([domain, 1], notes)).mutate((map) => map.set("k", "1"));
  const nodes = [
    await grove.start("b", ["a"], { replicate: [["mine"]] }),
    await grove.start("c", ["a"], { replicate: "opened" }),
  ];
  await Promise.all([a, ...nodes].map((node) => node.caughtUp()));
  expect(nodes.map(filled)).toEqual([1, 0]);
});

test("a member without peers waits only if it dials some", async () => {
  await using alone = await createNode({ types: [] });
  await alone.caughtUp();
  await using grove = new Grove();
  const node = await grove.start("a", [], { transport: dialling(grove, "a") });
  await expect(node.caughtUp({ timeoutMs: 2200 })).rejects.toThrow("no member is connected");
  await expect(node.caughtUp({ signal: AbortSignal.abort("stop") })).rejects.toBe("stop");
  await node.delete("x");
  expect(grove.notices).toMatchObject([{ code: "NOT_REPLICATED", group: "x" }]);
});

test("delete and find ask about a group that has not arrived, or was created again", async () => {
  await using grove = new Grove({ faults: { delayMs: [30, 30] } });
  const [a, b] = [await grove.start("a"), await grove.start("b", ["a"])];
  await put(a, "again", "1", 1);
  await a.delete("again");
  await grove.converged();
  await b.disconnect("a");
  for (const id of ["again", "doomed", "kept"]) await put(a, id);
  await b.connect("memory:/a");
  const [kept, absent] = await Promise.all([b.find("kept"), b.find("absent"), b.delete("doomed"), b.delete("again")]);
  await grove.converged();
  expect([kept, absent, [...a.groups()].map(({ id }) => id)]).toEqual([true, false, ["kept"]]);
});

test("a job deletes and re-creates groups while its first dial is under way", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  for (const id of ["old", "deleted"]) await put(a, id);
  await a.delete("deleted");
  const job = await grove.start("job", [], { ephemeral: true, transport: dialling(grove, "job") });
  await Promise.all([job.delete("old"), put(job, "deleted", "2"), sleep(20).then(() => job.connect("memory:/a"))]);
  await job.close();
  expect([await a.find("old"), (await a.open("deleted", notes)).value()]).toEqual([false, { k: "2" }]);
});

test("a job that could not ask learns that its work had no effect", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  await put(a, "x");
  await a.delete("x");
  const job = await grove.start("job", [], { ephemeral: true });
  await expect(job.delete("y")).rejects.toMatchObject({ code: "UNKNOWN_GROUP" });
  await put(job, "x");
  await job.connect("memory:/a");
  await expect(grove.stop("job")).rejects.toMatchObject({ code: "GROUP_DELETED" });
});

test("a member that cannot store holds up no first copy, drain or leave, and is no heir", async () => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const a = await grove.start("a");
  await grove.start("full", ["a"], on(disk));
  await put(a, "x", "1", 1);
  disk.faults.bytesMax = 0;
  await put(a, "x", "2");
  await expect(a.leave({ timeoutMs: 500 })).rejects.toMatchObject(TIMEOUT);
  const b = await grove.start("b", ["full", "a"]);
  await b.caughtUp();
  expect((await b.open("x", notes)).value()).toEqual({ k: "2" });
  expect(await drain(b)).toEqual({ peers: 1, unreplicated: [] });
  expect(await a.leave()).toEqual({ peers: 1, outdated: [] });
  disk.faults.bytesMax = Infinity;
});

test("a stopped member counts for a drain until something changes, and never for a leave", async () => {
  await using grove = new Grove();
  const rarely = { syncIntervalMs: 3_600_000 };
  const [a, b] = [await grove.start("a", [], rarely), await grove.start("b", ["a"], rarely)];
  await b.caughtUp();
  await put(a, "x");
  await drain(a);
  await grove.stop("a");
  await expect.poll(() => b.peers()).toEqual([]);
  expect(await drain(b)).toEqual({ peers: 1, unreplicated: [] });
  await expect(b.leave({ timeoutMs: 100 })).rejects.toMatchObject(TIMEOUT);
  await put(b, "x", "2");
  await expect(drain(b, AbortSignal.timeout(200))).rejects.toMatchObject({ name: "TimeoutError" });
});

test("a barrier may count an ephemeral peer, but never in place of a lasting one", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  for (const name of ["b", "c", "job"]) await grove.start(name, ["a"], { ephemeral: name === "job" });
  await expect.poll(() => a.peers().map(({ isEphemeral }) => isEphemeral)).toEqual([undefined, undefined, true]);
  const map = await a.open("x", notes);
  await map.readBarrier({ from: a.peers().length });
  await grove.stop("c");
  const message = expect.stringMatching(/2 answered: .*ephemeral/) as string;
  await expect(map.readBarrier({ from: 2, timeoutMs: 1000 })).rejects.toMatchObject({ ...TIMEOUT, message });
  const fresh = await grove.start("fresh", ["a", "job"]);
  await fresh.caughtUp();
  await expect((await fresh.open("x", notes)).readBarrier({ from: 2, timeoutMs: 200 })).rejects.toMatchObject(TIMEOUT);
  await grove.stop("job");
});

test("ephemeral servers confirm a client's write only once a lasting member has it", async () => {
  using clock = stoppedClock();
  await using grove = new Grove();
  const front = createMemoryNetwork();
  const access = { identify: (id: string) => ({ id, rules: { write: [["orders"]] } }) };
  const serving = (name: string) => ({ ephemeral: true, access, clients: front.transport(name), ...on() });
  const lasting = await grove.start("a", [], on());
  const one = await grove.start("one", ["a"], serving("one"));
  await grove.start("two", ["one"], serving("two"));
  const start = (name: string) =>
    createClient({
      types: [notes],
      transport: front.transport(name),
      user: name,
      credential: name,
      storage: on().storage,
    });
  await using ann = await start("ann");
  await using bob = await start("bob");
  for (const client of [ann, bob]) await client.connect("memory:/one");
  const [written, read] = [await ann.open(["orders", 1], notes), await bob.open(["orders", 1], notes)];
  const state = saveState(ann);
  await written.mutate((map) => map.set("tea", "1"), { ack: { replicas: 1 } });
  await one.disconnect("a");
  await written.mutate((map) => map.set("tea", "2"));
  await clock.advance(3000);
  expect([read.value(), state.getSnapshot().hasUnsent]).toEqual([{ tea: "2" }, true]);
  await ann.disconnect("one");
  await ann.connect("memory:/two");
  await clock.advance(3000);
  expect(state.getSnapshot().hasUnsent).toBe(true);
  for (const name of ["one", "two"]) await lasting.connect(`memory:/${name}`);
  await clock.advance(3000);
  expect([(await lasting.open(["orders", 1], notes)).value(), state.getSnapshot().hasUnsent]).toEqual([
    { tea: "2" },
    false,
  ]);
  await Promise.all([grove.stop("one"), grove.stop("two"), clock.advance(1000)]);
});

test("a job delivers again to a member that loses its power before it has synced", async () => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  const first = await grove.start("a", [], { ...on(disk), durability: "log" });
  const job = await grove.start("job", ["a"], { ephemeral: true });
  await job.caughtUp();
  const before = disk.afterPowerCut();
  disk.faults.fail = (operation) => (operation === "sync" ? new Error("no power") : undefined);
  await put(job, "x");
  const closing = grove.stop("job");
  // The job has asked for the sync that fails.
  await expect.poll(() => openRole(first).driver.core.pipeline.failure).toBeDefined();
  expect(job.phase).toBe("leaving");
  grove.network.reset("a", "job");
  await grove.stop("a").catch(() => {});
  // The retirement passes at once, while a group would still be on its way.
  grove.network.setFaults({ delayMs: [100, 100] });
  const a = await grove.start("a", ["job"], on(before));
  await closing;
  expect(filled(a)).toBe(1);
});

test("a job that reuses its storage still asks before it acts", async () => {
  await using grove = new Grove();
  const [a, disk] = [await grove.start("a", [], on()), new SimulatedDisk()];
  const start = (peers: string[]) =>
    grove.start("job", peers, { ...on(disk), ephemeral: true, transport: dialling(grove, "job") });
  await put(a, "deleted");
  await (await start(["a"])).caughtUp();
  await grove.stop("job");
  await Promise.all([a.delete("deleted"), put(a, "old")]);
  const job = await start([]);
  await Promise.all([job.delete("old"), put(job, "deleted", "2"), sleep(20).then(() => job.connect("memory:/a"))]);
  await job.close();
  expect([await a.find("old"), (await a.open("deleted", notes)).value()]).toEqual([false, { k: "2" }]);
});

test("two new members that have met each other first still copy their cluster", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  for (const id of ["x", "y", "z"]) await put(a, id, randomBytes(300_000).toString("hex"));
  const b = await grove.start("b", [], { transport: dialling(grove, "b") });
  const c = await grove.start("c", ["b"], { transport: dialling(grove, "c") });
  await Promise.all([b.caughtUp(), c.caughtUp()]);
  await put(b, "own", "1", 1);
  grove.network.setFaults({ bytesPerSecond: 2000 }, "a", "b");
  await b.connect("memory:/a");
  await expect.poll(() => [b.phase, c.phase]).toEqual(["copying", "copying"]);
  grove.network.clearFaults();
  grove.network.reset("a", "b");
  await c.caughtUp();
  expect(filled(c)).toBe(4);
});

test("a single server does not take a job with more groups for its cluster", async () => {
  await using grove = new Grove();
  const [a, job] = [await grove.start("a"), await grove.start("job", [], { ephemeral: true })];
  await put(job, "x", randomBytes(300_000).toString("hex"));
  grove.network.setFaults({ bytesPerSecond: 2000 }, "job", "a");
  await job.connect("memory:/a");
  await expect.poll(() => new NodeInternals(a).backlog().groups).toBe(1);
  expect(a.phase).not.toBe("copying");
  grove.network.clearFaults();
  grove.network.reset("a", "job");
  await grove.stop("job");
});
