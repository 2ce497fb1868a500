// A group that the database cannot read or write does not affect the others, and a stalled server lets its users go.
import { gCounter } from "@coppice/crdt";
import { StorageError, encodeGroupId } from "@coppice/storage";
import { StatementFailed } from "@coppice/storage/fleet";
import { afterEach, expect, test, vi } from "vitest";
import { NodeInternals } from "../member/node-internals.ts";
import type { Node } from "../member/node.ts";
import { gate, notes } from "../../node/nodes.test-support.ts";
import { CONFIRMED, SOON, StallLab, add, openStock, outcomeOf } from "./fences.test-support.ts";
import type { FleetServer } from "./fleet-server.ts";
import { FleetLab, fleetOf } from "./fleet.test-support.ts";

afterEach(() => void vi.restoreAllMocks());

type Rule = (keys: readonly string[]) => boolean;
const hasBad: Rule = (keys) => keys.includes(encodeGroupId(["bad"]));
const NAMES = ["one", "bad", "two", "three"];
const UNAVAILABLE: unknown = expect.stringContaining("is unavailable");

/** A server whose statements fail by rules that the test may change. */
function serverWith(lab: FleetLab, fails: { read?: Rule; append?: Rule }): Promise<Node> {
  const check = (rule: Rule | undefined, items: readonly { key: string }[] = []): void => {
    if (rule?.(items.map(({ key }) => key)) === true) throw new StatementFailed("invalid page");
  };
  lab.users.set("ann", { id: "ann", rules: { write: [[]] } });
  return lab.fleetServer("a", {}, (journal) => ({
    read: async (reads) => (check(fails.read, reads), await journal.read(reads)),
    append: async (append) => (check(fails.append, append.parts), await journal.append(append)),
  }));
}

const openAll = (node: Node) => Promise.all(NAMES.map((name) => node.open([name], gCounter)));
const incrementAll = (counters: Awaited<ReturnType<typeof openAll>>): Promise<string[]> =>
  Promise.all(counters.map((counter) => outcomeOf(counter.mutate((count) => count.increment(1)))));
const values = async (node: Node): Promise<number[]> => (await openAll(node)).map((counter) => counter.value());

async function recovery(node: Node): Promise<void> {
  const now = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => now() + 60_000);
  await expect.poll(() => fleetOf(node).stats().unavailable, SOON).toBe(0);
}

test("an unreadable group fails alone, for programs and clients, and returns after its repair", async () => {
  await using lab = new FleetLab();
  await incrementAll(await openAll(await lab.fleetServer("b")));
  const fails = { read: hasBad };
  const a = await serverWith(lab, fails);
  expect(await Promise.all(NAMES.map((name) => outcomeOf(a.find([name]))))).toEqual([
    "counts",
    UNAVAILABLE,
    "counts",
    "counts",
  ]);
  const ann = await lab.client("ann", {}, ["a"]);
  const [bad, good] = [await ann.open(["bad"], gCounter), await ann.open(["one"], gCounter)];
  void bad.mutate((count) => count.increment(10));
  await good.mutate((count) => count.increment(10), CONFIRMED);
  await new NodeInternals(a).health.checkStorage();
  fails.read = () => false;
  await recovery(a);
  await expect.poll(async () => [bad.value(), ...(await values(a))], SOON).toEqual([11, 11, 11, 1, 1]);
});

test.each(["append", "read"] as const)("only the writes of a group whose %s fails are rejected", async (kind) => {
  await using lab = new FleetLab();
  const fails: Parameters<typeof serverWith>[1] = {};
  const a = await serverWith(lab, fails);
  const counters = await openAll(a);
  await incrementAll(counters);
  fails[kind] = hasBad;
  if (kind === "read") lab.database.crash();
  expect(await incrementAll(counters)).toEqual(["counts", UNAVAILABLE, "counts", "counts"]);
  fails[kind] = () => false;
  await recovery(a);
  await incrementAll(counters);
  expect([counters[1]?.value(), await values(await lab.fleetServer("b"))]).toEqual([2, [3, 2, 3, 3]]);
});

test("a write whose reply was lost is acknowledged, although its group is locked afterwards", async () => {
  await using lab = new FleetLab();
  let isStored = false;
  const a = await lab.fleetServer("a", {}, (journal) => ({
    async append(append) {
      if (append.parts === undefined) return await journal.append(append);
      if (isStored) throw new StatementFailed("lock timeout");
      await journal.append(append);
      isStored = true;
      throw new StorageError("IO", "the reply was lost");
    },
  }));
  expect(await incrementAll([await a.open(["bad"], gCounter)])).toEqual(["counts"]);
  expect(await values(await lab.fleetServer("b"))).toEqual([0, 1, 0, 0]);
});

test.each([
  ["before", "created", 0],
  ["before", "stored", 0],
  ["after", "created", 1],
  ["after", "stored", 1],
] as const)(
  "a transaction that is stalled %s its append counts as reported when a %s group of it is deleted",
  async (when, state, count) => {
    await using lab = new StallLab();
    const { a, b } = await lab.servers();
    const [gone, kept] = [await a.open(["gone"], gCounter), await a.open(["kept"], gCounter)];
    await incrementAll([state === "stored" ? gone : await b.open(["gone"], gCounter)]);
    const stalled = lab.stall(when);
    const writes: Promise<string[]>[] = [];
    writes.push(
      outcomeOf(gone.mutate((each) => (each.increment(1), void writes.push(incrementAll([kept]))))).then((one) => [
        one,
      ]),
    );
    await stalled;
    await b.delete(["gone"]);
    lab.resume();
    const outcomes = (await Promise.all(writes)).flat();
    expect(outcomes.filter((outcome) => outcome === "counts")).toHaveLength(2 * count);
    await lab.expectAll([kept, await b.open(["kept"], gCounter)], count);
  },
);

test.each([1, 2, 8])("%i locked groups share one wait, in which no other group is locked", async (count) => {
  await using lab = new FleetLab();
  const ids = Array.from({ length: 16 }, (_, index) => [index % 2 === 0 && index < 2 * count ? "bad" : "good", index]);
  const locked = new Set(ids.filter(([name]) => name === "bad").map((id) => encodeGroupId(id)));
  const waits: { readonly groups: number; readonly lockMs: number }[] = [];
  const a = await lab.fleetServer("a", {}, (journal) => ({
    async append(append) {
      const { parts = [], lockMs = Number.POSITIVE_INFINITY } = append;
      if (!parts.some(({ key }) => locked.has(key))) return await journal.append(append);
      waits.push({ groups: parts.length, lockMs });
      throw new StatementFailed("lock timeout");
    },
  }));
  const outcomes = await incrementAll(await Promise.all(ids.map((id) => a.open(id, gCounter))));
  expect(outcomes).toEqual(ids.map(([name]) => (name === "bad" ? UNAVAILABLE : "counts")));
  expect(waits.filter(({ groups, lockMs }) => groups > 1 && lockMs > 250)).toEqual([]);
  expect(waits.reduce((sum, { lockMs }) => sum + lockMs, 0)).toBeLessThan(2000);
});

test("a group that other servers keep writing gets a long wait for its lock", async () => {
  await using lab = new FleetLab();
  const ofB = await (await lab.fleetServer("b")).open(["bad"], gCounter);
  const a = await lab.fleetServer("a", {}, (journal) => ({
    async append(append) {
      if ((append.lockMs ?? 2000) >= 2000) return await journal.append(append);
      await incrementAll([ofB]);
      await a.find(["bad"]);
      throw new StatementFailed("lock timeout");
    },
  }));
  expect(await incrementAll([await a.open(["bad"], gCounter)])).toEqual(["counts"]);
});

test("a lock is released after an outage", { tags: "deep" }, async () => {
  await using lab = new FleetLab();
  let outage = 6;
  const a = await lab.fleetServer("a", {}, (journal) => ({
    release: (claim) => (outage-- > 0 ? Promise.reject(new Error("no connection")) : journal.release(claim)),
  }));
  const release = await fleetOf(a).lock("name");
  await release();
  expect(outage).toBe(-1);
});

test("a transaction is not divided", async () => {
  await using lab = new FleetLab();
  const counters = await openAll(await serverWith(lab, { append: hasBad }));
  void counters[0]?.mutate((count) => (count.increment(1), void incrementAll(counters.slice(1, 2))));
  await incrementAll(counters.slice(2));
  expect(await values(await lab.fleetServer("b"))).toEqual([0, 0, 1, 1]);
});

test("statements that are too large are divided, and a failure of all statements blames no group", async () => {
  await using lab = new FleetLab();
  let outage = 6;
  const a = await serverWith(lab, {
    read: ({ length }) => length > 1,
    append: ({ length }) => outage-- > 0 || length > 1,
  });
  expect(await incrementAll(await openAll(a))).toEqual(NAMES.map(() => "counts"));
});

test("appends and reads are bounded by bytes", { tags: "deep" }, async () => {
  await using lab = new FleetLab();
  const sizes: number[] = [];
  const a = await serverWith(lab, { append: ({ length }) => (sizes.push(length), false) });
  const maps = await Promise.all(NAMES.map((name) => a.open([name], notes)));
  await Promise.all(maps.map((map) => map.mutate((each) => each.set("text", "x".repeat(750_000)))));
  const b = await lab.fleetServer("b", {}, (journal) => ({
    read: async (reads) =>
      (await journal.read(reads)).map((row, at) =>
        at === 0 ? row : { ...row, snapshot: undefined, entries: [], isDeferred: true },
      ),
  }));
  const digests = await Promise.all(NAMES.map(async (name) => (await b.open([name], notes)).digest()));
  expect([sizes, digests]).toEqual([[3, 1], maps.map((map) => map.digest())]);
});

test("a server whose commit hangs is not ready, and lets its clients go", { tags: "deep" }, async () => {
  await using lab = new StallLab();
  const { a, b } = await lab.servers();
  const ann = await lab.client("ann", {}, ["a"]);
  const [ofA, ofAnn] = [await openStock(a), await openStock(ann)];
  const interrupted = new Promise<void>((resolve) => fleetOf(a).onInterrupted(resolve));
  void lab.stall();
  const write = add(ofAnn, "lamp", 1);
  await interrupted;
  await expect(new NodeInternals(a).health.checkStorage()).rejects.toThrow("no commit has succeeded");
  expect(() => ofA.mutate((each) => each.at("lamp").increment(1))).toThrow("no commit has succeeded");
  await expect.poll(() => ann.login, SOON).not.toBe("accepted");
  lab.resume();
  expect(await write).toBe("counts");
  await new NodeInternals(a).health.checkStorage();
  await lab.expectAll([ofA, ofAnn, await openStock(b)], { lamp: 1 });
});

test.each(["group", "prefix"])("a slow poll skips no write to a %s that it has begun without", async (kind) => {
  await using lab = new FleetLab();
  const [listing, listed, polling, polled] = [gate(), gate(), gate(), gate()];
  let isSlow = false;
  const a = await lab.fleetServer("a");
  const b = await lab.fleetServer("b", {}, (journal) => ({
    list: async (range) => (listing.open(), await listed.opened, await journal.list(range)),
    // As in PostgreSQL, a poll reports only what was followed when it was called.
    poll: async (cursor, interest) => {
      const selections = [...(interest?.selections ?? [])].map((each) => each.trim());
      if (isSlow) await (polling.open(), polled.opened);
      const changes = await journal.poll(cursor);
      return { ...changes, keys: changes.keys.filter((key) => selections.some((each) => key.startsWith(each))) };
    },
  }));
  const [id, ofA] = [["team", "a"], await a.open(["team", "a"], gCounter)];
  const pinned = b.pin(["empty"]);
  await listing.opened;
  isSlow = true;
  const applied = fleetOf(b).applyRevocations();
  await polling.opened;
  if (kind === "group") (fleetOf(b) as FleetServer).follower.use(encodeGroupId(id), false);
  else void b.pin(["team"]);
  listed.open();
  await pinned;
  await ofA.mutate((count) => count.increment(1));
  polled.open();
  await applied;
  await b.sync();
  expect(b.group(id)?.events).toBe(1);
});
