// Members that come and go: leaving, ephemeral members, and what collection and bounded counters do afterwards.
import { boundedCounter, gCounter, orMap } from "@coppice/crdt";
import { createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { Grove } from "../../node/nodes.test-support.ts";
import { stoppedClock } from "../../node/stopped-clock.test-support.ts";
import type { MutateOptions } from "../../node/replica/write.ts";
import { NodeInternals } from "./node-internals.ts";
import { type Node, servicesOf } from "./node.ts";

const ID = ["jobs", "tries"];
const TRIES = orMap(gCounter);
const OPTIONS = { types: [TRIES, boundedCounter] };
const JOB = { ...OPTIONS, ephemeral: true };
const stored = () => ({ ...OPTIONS, storage: createGroupStore(memoryStorage()), redialKnownPeers: false });
const known = (node: Node) => new NodeInternals(node).knownMembers().toSorted();
const valueAt = async (node: Node) => (await node.open(ID, TRIES)).value();
const clear = async (node: Node) => await (await node.open(ID, TRIES)).mutate((map) => map.clear());
const add = async (node: Node, options?: MutateOptions) =>
  await (await node.open(ID, TRIES)).mutate((map) => map.at("n").increment(), options);

test("a member that was down learns that another has left, which may return", async () => {
  await using grove = new Grove();
  const [ofB, ofC] = [stored(), stored()];
  const a = await grove.start("a", [], OPTIONS);
  const b = await grove.start("b", ["a"], ofB);
  await add(await grove.start("c", ["a", "b"], ofC), { ack: { replicas: 2 } });
  await grove.stop("c");
  await add(b);
  expect(await b.leave()).toEqual({ peers: 1, outdated: [] });
  expect(await valueAt(a)).toEqual({ n: 2 });
  await expect(add(b)).rejects.toMatchObject({ code: "CLOSED" });
  const c = await grove.start("c", ["a"], ofC);
  await expect.poll(() => [known(a), known(c)]).toEqual([["c"], ["a"]]);
  await add(await grove.start("b", ["a"], ofB), { ack: { replicas: 1 } });
  await grove.stop("b");
  await expect.poll(() => a.peers().length).toBe(1);
  expect(known(a)).toEqual(["b", "c"]);
});

test("every write that succeeds during a leave is delivered", async () => {
  await using grove = new Grove();
  const [a, b] = [await grove.start("a", [], OPTIONS), await grove.start("b", ["a"], OPTIONS)];
  let n = 0;
  const write = async () => {
    for (; ; n++) await Promise.all([add(b), new Promise(setImmediate)]);
  };
  await valueAt(b);
  await add(a, { ack: { replicas: 1 } });
  await Promise.all([expect(write()).rejects.toMatchObject({ code: "CLOSED" }), b.leave()]);
  expect(await valueAt(a)).toEqual({ n: n + 1 });
});

test("two members that leave together do not rely on each other, and both stay", async () => {
  await using grove = new Grove();
  const [a, b] = [await grove.start("a", [], OPTIONS), await grove.start("b", ["a"], OPTIONS)];
  await add(a, { ack: { replicas: 1 } });
  const results = await Promise.allSettled([a.leave(), b.leave()]);
  expect(results).toMatchObject(Array.from(results, () => ({ reason: { code: "NO_MEMBERSHIP" } })));
  await add(a, { ack: { replicas: 1 } });
  await grove.stop("b");
  await expect(a.leave({ timeoutMs: 50 })).rejects.toMatchObject({ code: "TIMEOUT" });
  await add(a);
});

test.each([{}, { replicate: "opened" }] as const)(
  "jobs with %j deliver, and their rows are collected",
  async (more) => {
    await using grove = new Grove();
    const a = await grove.start("a", [], OPTIONS);
    for (const name of ["x", "y"]) {
      const job = await grove.start(name, ["a"], { ...JOB, ...more });
      (await job.open(ID, TRIES)).mutate((map) => {
        for (let key = 0; key < 1000; key++) map.at(`key-${key}`).increment();
      });
      await job.close();
    }
    expect(await valueAt(a)).toMatchObject({ "key-999": 2 });
    await expect.poll(() => known(a)).toEqual([]);
    await clear(a);
    await (
      await a.open(ID, TRIES)
    ).mutate((map) => {
      for (let key = 0; key < 3000; key++) map.at(`later-${key}`).increment();
    });
    await expect.poll(() => servicesOf(a).role.driver.core.counts.rowsCollected).toBe(2000);
  },
);

test("without a peer, a job that wrote fails to close, and one that only read does not", { tags: "deep" }, async () => {
  await using grove = new Grove();
  const [a, reader] = [await grove.start("a", [], OPTIONS), await grove.start("reader", ["a"], JOB)];
  await add(a);
  await grove.converged();
  await grove.stop("a");
  await reader.close();
  const writer = await grove.start("writer", [], JOB);
  await add(writer);
  const { driver } = servicesOf(writer).role;
  const startTimer = driver.startTimer.bind(driver);
  // It would wait 30 seconds for a peer.
  driver.startTimer = (delayMs, run) => startTimer(Math.min(delayMs, 100), run);
  await expect(grove.stop("writer")).rejects.toThrow("has not left");
});

test("an ephemeral member counts for no write, read or drain, nor in a roster's total", async () => {
  await using grove = new Grove();
  const rosters = { jobs: ["a", "job"] };
  const a = await grove.start("a", [], { ...OPTIONS, rosters });
  await add(await grove.start("job", ["a"], { ...JOB, rosters }), { ack: { replicas: "majority" } });
  expect(await valueAt(a)).toEqual({ n: 1 });
  await expect(add(a, { ack: { replicas: 1 }, timeoutMs: 50 })).rejects.toMatchObject({ code: "TIMEOUT" });
  await expect((await a.open(ID, TRIES)).readBarrier({ from: 1, timeoutMs: 50 })).rejects.toThrow("was not done");
  await expect(a.leave()).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
  await grove.repaired();
  await grove.stop("job");
  await add(a, { ack: { replicas: "all" } });
  await clear(a);
  await expect.poll(() => known(a)).toEqual([]);
  expect(await a.collect(ID)).toMatchObject({ collected: 2 });
});

test("a crashed ephemeral member is forgotten, and force collects its rows", async () => {
  using clock = stoppedClock();
  await using grove = new Grove();
  const a = await grove.start("a", [], OPTIONS);
  await add(await grove.start("job", ["a"], JOB), { ack: { replicas: 1 } });
  grove.crash("job");
  await clock.advance(3000);
  expect(known(a)).toEqual(["job"]);
  await clock.advance(4000);
  expect(known(a)).toEqual([]);
  await clear(a);
  expect(await a.collect(ID, { force: true })).toMatchObject({ collected: 1 });
});

test.each([{}, { jobs: ["a"] }])(
  "the rows of a forgotten member are collected, with the rosters %j",
  async (rosters) => {
    await using grove = new Grove();
    const options = stored();
    const first = await grove.start("a", [], options);
    await add(await grove.start("b", ["a"], OPTIONS), { ack: { replicas: 1 } });
    await grove.stop("b");
    await expect.poll(() => first.forgetMember("b")).toBe(true);
    await grove.stop("a");
    const a = await grove.start("a", [], { ...options, rosters });
    await clear(a);
    expect(await a.collect(ID, { force: true })).toMatchObject({ collected: 1 });
  },
);

test("a member reclaims its former rights only once it has caught up, and no other member can", async () => {
  await using grove = new Grove();
  const [ofA, ofB] = [stored(), stored()];
  const b = await grove.start("b", [], ofB);
  const before = await (await grove.start("a", ["b"], ofA)).open(ID, boundedCounter);
  const { actor } = before;
  await before.mutate((stock) => stock.increment(10), { ack: { replicas: 1 } });
  await grove.stop("a");
  await expect.poll(() => b.peers()).toEqual([]);
  const a = await grove.start("a", [], ofA);
  const reclaim = async (node: Node) =>
    (await node.open(ID, boundedCounter)).mutate((stock) => stock.reclaim(actor)).result;
  await expect(reclaim(a)).rejects.toThrow("b may hold later writes");
  await expect(reclaim(b)).rejects.toThrow("member a, which is not connected");
  await a.connect("memory:/b");
  await expect.poll(() => reclaim(a)).toBe(10);
});

test("an ephemeral member that closes before its first link waits for one", async () => {
  await using grove = new Grove();
  const job = await grove.start("job", [], JOB);
  await add(job);
  const closing = job.close();
  await new Promise((resolve) => setTimeout(resolve, 100));
  const a = await grove.start("a", ["job"], OPTIONS);
  await closing;
  expect(await valueAt(a)).toEqual({ n: 1 });
});

test.each([undefined, ["jobs"]])(
  "two members link again although jobs fill their links, with the domains %j",
  { tags: "deep" },
  async (domains) => {
    await using grove = new Grove({ peerExchange: true });
    const options = { ...OPTIONS, ...(domains && { domains }) };
    const [a, b] = [await grove.start("a", [], options), await grove.start("b", ["a"], options)];
    await add(a, { ack: { replicas: 1 } });
    for (let n = 0; n < 9; n++) await grove.start(`job-${n}`, ["a", "b"], { ...options, ephemeral: true });
    await expect
      .poll(() => [a, b].map((node) => node.peers().filter((peer) => peer.isEphemeral).length))
      .toEqual([9, 9]);
    // As after a long outage, neither dials the other any more.
    await Promise.all([a.disconnect("b"), b.disconnect("a")]);
    await expect.poll(() => a.peers().map(({ id }) => id)).toContain("b");
    await add(a, { ack: { replicas: 1 } });
    await Promise.all(Array.from({ length: 9 }, (_, n) => grove.stop(`job-${n}`)));
  },
);
