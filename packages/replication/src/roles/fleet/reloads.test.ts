// A server continues after the database has lost commits, or another server has taken over its claims.
import { yjsDoc } from "@coppice/crdt/yjs";
import { encodeGroupId } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { afterEach, expect, test, vi } from "vitest";
import { NodeInternals } from "../member/node-internals.ts";
import type { Node } from "../member/node.ts";
import { gate } from "../../node/nodes.test-support.ts";
import { SOON, STOCK, StallLab, add, openStock, outcomeOf, stock } from "./fences.test-support.ts";
import { fleetOf } from "./fleet.test-support.ts";

afterEach(() => void vi.restoreAllMocks());

type Stock = Awaited<ReturnType<typeof openStock>>;
const put = (replica: Stock, key: string): Promise<string> =>
  outcomeOf(replica.mutate((each) => each.at(key).increment(1)));

async function putOnce(node: Node, replica: Stock): Promise<string> {
  const { receipts } = new NodeInternals(node);
  if ((await receipts.find(STOCK, "once")) !== undefined) return "repeated";
  const write = put(replica, "keyed");
  receipts.keep(STOCK, "once", "done");
  return await write;
}

test.each(["before", "after"] as const)("writes under way in a crash count once: stalled %s", async (when) => {
  await using lab = new StallLab();
  const { a, b } = await lab.servers();
  const [ofA, ofB, ofAnn] = [
    await openStock(a),
    await openStock(b),
    await openStock(await lab.client("ann", {}, ["a"])),
  ];
  await add(ofAnn, "lamp", 1);
  const [crash, stalled] = [lab.database.backUp(), lab.stall(when)];
  const writes = [putOnce(a, ofA)];
  await stalled;
  writes.push(add(ofAnn, "lamp", 10));
  await expect.poll(() => ofA.value()["lamp"], SOON).toBe(11);
  writes.push(put(ofA, "sofa"));
  crash();
  lab.resume();
  expect([await Promise.all(writes), await putOnce(b, ofB)]).toEqual([["counts", "counts", "counts"], "repeated"]);
  await lab.expectAll([ofA, ofB, ofAnn], { lamp: 11, keyed: 1, sofa: 1 });
});

test.each([1, 2])("an own write that follows a client's counts after a switchover in append %i", async (nth) => {
  await using lab = new StallLab();
  lab.users.set("ann", { id: "ann", rules: { write: [[]] } });
  const held = gate();
  let appends: number | undefined;
  const a = await lab.fleetServer("a", { types: [stock] }, (journal) => ({
    async append(append) {
      if (appends === undefined || append.parts?.[0]?.key === undefined) return await journal.append(append);
      if (append.parts[0].key !== encodeGroupId(STOCK)) await held.opened;
      else if (++appends === nth) lab.database.backUp()();
      return await journal.append(append);
    },
  }));
  const [ofA, other] = [await openStock(a), await openStock(a, ["other"])];
  const ofAnn = await openStock(await lab.client("ann", {}, ["a"]));
  await add(ofAnn, "lamp", 1);
  appends = 0;
  // Both writes wait for this commit, and so get into the same one.
  const writes = [put(other, "first"), add(ofAnn, "lamp", 10)];
  await expect.poll(() => ofA.value()["lamp"], SOON).toBe(11);
  writes.push(put(ofA, "sofa"));
  held.open();
  expect(await Promise.all(writes)).toEqual(["counts", "counts", "counts"]);
  await lab.expectAll([ofA, ofAnn, await openStock(await lab.fleetServer("b"))], { lamp: 11, sofa: 1 });
  expect([fleetOf(a).stats().reloads, await a.listSetAside()]).toEqual([1, []]);
});

test("a restore takes back writes, creations and deletions, also where the journal has grown again", async () => {
  await using lab = new StallLab();
  const a = await lab.sleepyServer("a");
  const [busy, deleted, created] = [await openStock(a), await openStock(a, ["deleted"]), await openStock(a, ["new"])];
  await Promise.all([put(busy, "old"), put(deleted, "old")]);
  const restore = lab.database.backUp();
  await Promise.all([put(busy, "lost"), put(created, "lost"), a.delete(["deleted"])]);
  const { actor } = busy;
  restore();
  const b = await lab.fleetServer("b");
  const ofB = await openStock(b);
  await put(ofB, "other").then(() => put(ofB, "other"));
  await a.find(STOCK);
  await Promise.all([busy, deleted, created].map((each) => put(each, "new")));
  await lab.expectAll([busy, ofB], { old: 1, other: 2, new: 1 });
  await lab.expectAll([deleted, await openStock(b, ["deleted"])], { old: 1, new: 1 });
  await lab.expectAll([created, await openStock(b, ["new"])], { new: 1 });
  expect([busy.actor, created.actor]).not.toContain(actor);
  expect(await b.listSetAside()).toHaveLength(2);
});

test("a share link that another server has revoked stays revoked after a restore", async () => {
  await using lab = new StallLab();
  const [a, b] = [await lab.fleetServer("a"), await lab.fleetServer("b")];
  const [revoked, kept] = [await a.share(STOCK, "read"), await a.share(STOCK, "read")];
  await fleetOf(b).round();
  const restore = lab.database.backUp();
  await a.unshare(revoked.id);
  await Promise.all([a.close(), fleetOf(b).round()]);
  restore();
  await fleetOf(b).round();
  for (const node of [b, await lab.fleetServer("c")]) expect(node.shares().map(({ id }) => id)).toEqual([kept.id]);
});

test("a client sends what a restore has lost, also of a group that it has closed", async () => {
  await using lab = new StallLab();
  const { b } = await lab.servers();
  const ann = await lab.client("ann", { heartbeatMs: 20 }, ["a"]);
  const restore = lab.database.backUp();
  const [open, closed] = [await openStock(ann), await openStock(ann, ["closed"])];
  await Promise.all([add(open, "lamp", 1), add(closed, "lamp", 1)]);
  closed.close();
  restore();
  await lab.expectAll([open, await openStock(b)], { lamp: 1 });
  await lab.expectAll([await openStock(b, ["closed"])], { lamp: 1 });
});

test("a refused write does not count, although a crash has lost the claim of the server that refused it", async () => {
  await using lab = new StallLab();
  const { a, b } = await lab.servers();
  const ann = await lab.client("ann", {}, ["a"]);
  const [ofA, ofAnn] = [await openStock(a), await openStock(ann)];
  await add(ofAnn, "lamp", 1);
  const [crash, stalled] = [lab.database.backUp(), lab.stall()];
  const refused = add(ofAnn, "banned", 1);
  await stalled;
  await lab.move(ann);
  expect(await refused).toBe("banned");
  await ann.close();
  crash();
  lab.resume();
  await a.sync();
  await lab.expectAll([ofA, await openStock(b)], { lamp: 1 });
});

test("a live document continues, and its lost edits are stored again", async () => {
  await using lab = new StallLab();
  const type = yjsDoc({ text: "text" });
  const { a, b } = await lab.servers({ types: [stock, type] });
  const [ofA, restore] = [await a.open(["text"], type), lab.database.backUp()];
  const text = await ofA.mutate(({ doc }) => (doc.getText("text").insert(0, "lost"), doc.getText("text")));
  restore();
  await a.find(["text"]);
  text.insert(4, " and found");
  await lab.expectAll([ofA, await b.open(["text"], type)], { text: "lost and found" });
});

test.each(["entry", "snapshot"])("watchers of a stalled server never see a keyed write twice: %s", async (from) => {
  await using lab = new StallLab();
  const { a, b } = await lab.servers({ fleetPollMs: 5000 });
  const [ofA, ofB, seen] = [await openStock(a), await openStock(b), new Set<unknown>()];
  ofA.subscribe(() => seen.add(ofA.value()["keyed"]));
  const stalled = lab.stall();
  const write = putOnce(a, ofA);
  await stalled;
  const synced = outcomeOf(a.sync());
  const now = performance.now.bind(performance);
  lab.aheadMs = 31_000;
  expect(await new NodeInternals(b).receipts.find(STOCK, "once")).toBeUndefined();
  vi.spyOn(performance, "now").mockImplementation(() => now() + lab.aheadMs);
  const repeat = put(ofB, "keyed");
  new NodeInternals(b).receipts.keep(STOCK, "once", "done");
  await repeat;
  if (from === "snapshot") await b.snapshot();
  await put(ofB, "lamp");
  if (from === "snapshot") await b.snapshot();
  await a.find("other");
  lab.resume();
  expect([await write, await synced]).toEqual(Array(2).fill(expect.stringContaining("does not count")));
  await lab.expectAll([ofA, ofB], { keyed: 1, lamp: 1 });
  expect([[...seen], await putOnce(a, ofA)]).toEqual([[1], "repeated"]);
});

test("a keyed write that a restore has lost is not repeated on top of itself", async () => {
  await using lab = new StallLab();
  const a = await lab.fleetServer("a", { fleetPollMs: 5000 }, (journal) => ({
    read: (reads) => nextTurn().then(() => journal.read(reads)),
  }));
  const [ofA, restore] = [await openStock(a), lab.database.backUp()];
  await putOnce(a, ofA);
  restore();
  expect([await new NodeInternals(a).receipts.find(STOCK, "once"), ofA.value()]).toEqual([undefined, {}]);
});

test("a deletion whose lock was taken over is rolled back", async () => {
  await using lab = new StallLab();
  const { a, b } = await lab.servers();
  const ofA = await openStock(a);
  await put(ofA, "lamp");
  await fleetOf(a).lock(encodeGroupId(STOCK));
  const [stalled, deletion] = [lab.stall(), outcomeOf(a.delete(STOCK))];
  await stalled;
  lab.aheadMs = 31_000;
  await fleetOf(b).lock(encodeGroupId(STOCK));
  lab.resume();
  expect(await deletion).toContain("rolled back");
  await lab.expectAll([ofA, await openStock(b)], { lamp: 1 });
});

test("what a server has only read reaches no client, and counts for no write, until it is confirmed", async () => {
  await using lab = new StallLab();
  let confirmed = Promise.resolve();
  const a = await lab.fleetServer("a");
  const b = await lab.fleetServer("b", {}, () => ({ confirm: async () => await confirmed }));
  lab.users.set("ann", { id: "ann", rules: { read: [[]] } });
  const [ofA, ofB, ofAnn] = [
    await openStock(a),
    await openStock(b),
    await openStock(await lab.client("ann", {}, ["b"])),
  ];
  await ofAnn.synced();
  const [standby, failover] = [gate(), lab.database.backUp()];
  confirmed = standby.opened;
  await put(ofA, "lamp");
  await b.find(STOCK);
  const unchanged = outcomeOf(ofB.mutate(() => {}));
  failover();
  await expect.poll(() => fleetOf(b).stats().reloads, SOON).toBe(1);
  standby.open();
  expect(await unchanged).toContain("does not count");
  await lab.expectAll([ofA, ofB, ofAnn], {});
});

test.each(["read", "own"])("a client that opens a group gets no unconfirmed write: %s", async (kind) => {
  await using lab = new StallLab();
  let confirmed = Promise.resolve();
  const a = await lab.fleetServer("a");
  const b = await lab.fleetServer("b", {}, (journal) => ({
    confirm: async () => await confirmed,
    append: (append) => journal.append(append).then((heads) => confirmed.then(() => heads)),
  }));
  lab.users.set("ann", { id: "ann", rules: { read: [[]] } });
  const [ofA, ofB, ann] = [await openStock(a), await openStock(b), await lab.client("ann", {}, ["b"])];
  await put(ofB, "old");
  const standby = gate();
  confirmed = standby.opened;
  void put(kind === "own" ? ofB : ofA, "lamp");
  await expect.poll(() => ofB.value()["lamp"], SOON).toBe(1);
  const opening = openStock(ann);
  const { polls } = fleetOf(b).stats();
  await expect.poll(() => fleetOf(b).stats().polls, SOON).toBeGreaterThan(polls + 50);
  const events = ann.group(STOCK)?.events ?? 0;
  standby.open();
  expect(events).toBeLessThan(2);
  await lab.expectAll([await opening], { old: 1, lamp: 1 });
});

test.each(["made offline on a single server", "made offline", "lost in a restore"])(
  "a deletion that was %s also removes the writes that precede its arrival",
  async (kind) => {
    await using lab = new StallLab();
    for (const id of ["ann", "bob"]) lab.users.set(id, { id, rules: { delete: [[]] } });
    const options = { types: [stock] };
    const a = await (kind.endsWith("single server") ? lab.server(options, "a") : lab.fleetServer("a", options));
    const ann = await lab.client("ann", {}, ["a"]);
    await add(await openStock(ann), "lamp", 1);
    const restore = lab.database.backUp();
    if (kind.startsWith("made offline")) await ann.disconnect("a-clients");
    await ann.delete(STOCK);
    await expect.poll(() => a.group(STOCK)?.phase === "deleted", SOON).toBe(kind === "lost in a restore");
    if (kind === "lost in a restore") {
      await a.sync().then(() => ann.disconnect("a-clients"));
      restore();
    }
    // The reload ends all links, also one that is being made.
    await expect.poll(() => kind !== "lost in a restore" || fleetOf(a).stats().reloads === 1, SOON).toBe(true);
    await expect.poll(() => a.group(STOCK)?.phase, SOON).not.toBe("deleted");
    const bob = await lab.client("bob", {}, ["a"]);
    const [ofBob, deleted] = [await openStock(bob), gate()];
    await ofBob.synced();
    expect(await add(ofBob, "sofa", 1)).toBe("counts");
    ofBob.onDelete(deleted.open);
    await ann.connect("memory:/a-clients");
    await deleted.opened;
    expect([a.group(STOCK)?.phase, await a.listSetAside(), await bob.listSetAside()]).toEqual(["deleted", [], []]);
  },
);
