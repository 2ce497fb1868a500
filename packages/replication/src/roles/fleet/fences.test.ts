// @module-tag deep
// A server appends nothing that it took from a client before another server accepted that client.
import { yjsDoc } from "@coppice/crdt/yjs";
import { encodeGroupId } from "@coppice/storage";
import { afterEach, expect, test, vi } from "vitest";
import { NodeInternals } from "../member/node-internals.ts";
import { roleOf } from "../../node/base-node.ts";
import { gate, notes } from "../../node/nodes.test-support.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import { CONFIRMED, SOON, STOCK, StallLab, add, openStock, outcomeOf, stock } from "./fences.test-support.ts";
import { fleetOf, wrapped } from "./fleet.test-support.ts";

afterEach(() => void vi.restoreAllMocks());

async function start(lab: StallLab, ...how: Parameters<StallLab["servers"]>) {
  const { a, b } = await lab.servers(...how);
  const ann = await lab.client("ann", {}, ["a"]);
  const [ofA, ofB, ofAnn] = [await openStock(a), await openStock(b), await openStock(ann)];
  expect(await add(ofAnn, "lamp", 1)).toBe("counts");
  return { a, b, ann, ofA, ofB, ofAnn };
}

test.each(["journal", "snapshot"])(
  "a refused write does not count later, and a rebased one counts once: %s",
  async (from) => {
    await using lab = new StallLab();
    const { a, b, ann, ofA, ofB, ofAnn } = await start(lab);
    if (from === "snapshot") await a.snapshot();
    const seen: unknown[] = [];
    ofA.subscribe(() => seen.push(ofA.value()));
    const stalled = lab.stall();
    const writes = [add(ofAnn, "banned", 1), add(ofAnn, "lamp", 10)];
    await stalled;
    await lab.move(ann);
    expect(await Promise.all(writes)).toEqual(["banned", "counts"]);
    lab.resume();
    await a.sync();
    await lab.expectAll([ofA, ofB, ofAnn], { lamp: 11 });
    expect(seen.at(-1)).toEqual({ lamp: 11 });
    expect(lab.reported).toEqual(["a ann lamp", "b ann lamp"]);
    await a.snapshot();
    expect((await openStock(await lab.fleetServer("c"))).value()).toEqual({ lamp: 11 });
    expect(await b.listSetAside()).toEqual([]);
  },
);

test("a client gets what its server has first read for the rollback", async () => {
  await using lab = new StallLab();
  const { ann, ofA, ofB, ofAnn } = await start(lab, { fleetPollMs: 5000 });
  const ofBob = await openStock(await lab.client("bob", {}, ["a"]));
  await ofBob.synced();
  const stalled = lab.stall();
  const writes = [add(ofAnn, "banned", 1), add(ofAnn, "lamp", 10)];
  await stalled;
  await lab.move(ann);
  await Promise.all(writes);
  lab.resume();
  await lab.expectAll([ofA, ofB, ofAnn, ofBob], { lamp: 11 });
});

test("a live document continues, and has the edit of a client that has moved once", async () => {
  await using lab = new StallLab();
  const type = yjsDoc({ text: "text" });
  const { a, b, ann } = await start(lab, { types: [stock, type] });
  const [ofA, ofAnn] = [await a.open(["text"], type), await ann.open(["text"], type)];
  const doc = await ofA.mutate((editor) => editor.doc);
  const stalled = lab.stall();
  const write = ofAnn.mutate((editor) => editor.doc.getText("text").insert(0, "ann"), CONFIRMED);
  await stalled;
  doc.getText("text").insert(3, " and");
  await lab.move(ann);
  await write;
  lab.resume();
  await a.sync();
  doc.getText("text").insert(7, " server");
  await lab.expectAll([ofA, ofAnn, await b.open(["text"], type)], { text: "ann and server" });
});

test("an edit that the next server has refused does not count, and the edits of others do", async () => {
  await using lab = new StallLab();
  const type = yjsDoc({ text: "text" });
  const { a, b, ann } = await start(lab, { types: [stock, type] });
  const bob = await lab.client("bob", {}, ["a"]);
  const [ofAnn, ofBob] = [await ann.open(["text"], type), await bob.open(["text"], type)];
  const insert = (replica: typeof ofAnn, text: string) =>
    replica.mutate((editor) => editor.doc.getText("text").insert(0, text), CONFIRMED);
  await insert(ofBob, "old");
  await lab.expectAll([ofAnn], { text: "old" });
  const stalled = lab.stall();
  const refused = insert(ofAnn, "ann ");
  await stalled;
  const other = insert(ofBob, "bob ");
  lab.users.set("ann", { id: "ann", rules: { read: [[]] } });
  await lab.move(ann);
  await expect(refused).rejects.toMatchObject({ code: "FORBIDDEN" });
  lab.resume();
  await other;
  await lab.expectAll([ofBob, await a.open(["text"], type), await b.open(["text"], type)], { text: "bob old" });
});

test.each([false, true])(
  "a deletion that the next server has refused does not count; recreated: %s",
  { tags: "deep" },
  async (again) => {
    await using lab = new StallLab();
    const { a, b, ann, ofB } = await start(lab);
    const stalled = lab.stall();
    await ann.delete(STOCK);
    if (again) void add(await ann.open(STOCK, stock, { recreate: true }), "sofa", 1);
    await stalled;
    lab.users.set("ann", { id: "ann", rules: { write: [[]] } });
    await lab.move(ann);
    await expect.poll(() => ann.group(STOCK)?.epoch, SOON).toBe(1);
    const ofAnn = await openStock(ann);
    expect(await add(ofAnn, "lamp", 10)).toBe("counts");
    lab.resume();
    await a.sync();
    await b.sync();
    await lab.expectAll([ofAnn, ofB, await openStock(a), await openStock(await lab.fleetServer("c"))], { lamp: 11 });
  },
);

test("the writes that a refused deletion has erased are rejected, or sent again", async () => {
  await using lab = new StallLab();
  const { a, b, ann, ofA, ofB } = await start(lab);
  const ofBob = await openStock(await lab.client("bob", {}, ["a"]));
  const [first, other] = [await openStock(a, ["stock", "first"]), await openStock(a, ["stock", "other"])];
  await ofBob.synced();
  const { receipts } = new NodeInternals(a);
  await receipts.find(STOCK, "once");
  const stalled = lab.stall();
  void first.mutate((each) => each.at("desk").increment(1));
  await stalled;
  const own = outcomeOf(
    ofA.mutate((each) => {
      each.at("lamp").increment(10);
      void outcomeOf(other.mutate((part) => part.at("lamp").increment(-10)));
    }),
  );
  receipts.keep(STOCK, "once", "done");
  const ofOther = add(ofBob, "lamp", 100);
  await expect.poll(() => ofA.value(), SOON).toEqual({ lamp: 111 });
  await ann.delete(STOCK);
  await expect.poll(() => a.group(STOCK)?.phase, SOON).toBe("deleted");
  lab.users.set("ann", { id: "ann", rules: { write: [[]] } });
  await lab.move(ann);
  lab.resume();
  expect([await own, await ofOther]).toEqual([expect.stringContaining("does not count"), "counts"]);
  expect(await new NodeInternals(b).receipts.find(STOCK, "once")).toBeUndefined();
  await lab.expectAll([ofB, ofBob, await openStock(a)], { lamp: 101 });
  await lab.expectAll([other, await openStock(b, ["stock", "other"])], {});
});

test("a transaction fails in all its groups if both servers have deleted one of them", async () => {
  await using lab = new StallLab();
  const { a, b, ofA } = await start(lab);
  const other = await openStock(a, ["stock", "other"]);
  const stalled = lab.stall();
  const own = outcomeOf(
    ofA.mutate((each) => {
      each.at("lamp").increment(10);
      void outcomeOf(other.mutate((part) => part.at("lamp").increment(-10)));
    }),
  );
  await stalled;
  const deletion = a.delete(STOCK);
  await expect.poll(() => a.group(STOCK)?.phase, SOON).toBe("deleted");
  await b.delete(STOCK);
  lab.resume();
  await deletion;
  expect(await own).toContain("does not count");
  await lab.expectAll([other, await openStock(b, ["stock", "other"])], {});
});

test("an unstored deletion does not deny a stored write to a user who has lost all access", async () => {
  await using lab = new StallLab();
  const { a, ann, ofB, ofAnn } = await start(lab);
  const stalled = lab.stall("after");
  const write = add(ofAnn, "lamp", 10);
  await stalled;
  await ann.delete(STOCK);
  await expect.poll(() => a.group(STOCK)?.phase, SOON).toBe("deleted");
  const admitted = vi.spyOn(roleOf(a).driver.core.pipeline, "whenSettled");
  lab.users.set("ann", { id: "ann", rules: {} });
  a.recheckAccess();
  await expect.poll(() => admitted.mock.calls.length, SOON).toBeGreaterThan(0);
  await lab.move(ann);
  expect(await write).toBe("counts");
  lab.resume();
  await lab.expectAll([ofB], { lamp: 11 });
});

test("a deletion counts if its client repeats it at the next server", async () => {
  await using lab = new StallLab();
  const { a, b, ann } = await start(lab);
  const stalled = lab.stall();
  const deletion = ann.delete(STOCK);
  await stalled;
  await lab.move(ann);
  await deletion;
  await expect.poll(() => b.group(STOCK)?.phase, SOON).toBe("deleted");
  lab.resume();
  await a.sync();
  expect(await a.listGroups({ deleted: true })).toMatchObject([{ epoch: 2 }]);
});

test("a write that was set aside for lack of a permission does not create its group later", async () => {
  await using lab = new StallLab();
  const { a, b, ann } = await start(lab);
  const counter = await openStock(ann, ["new"]);
  const stalled = lab.stall();
  const write = counter.mutate((each) => each.at("lamp").increment(1), CONFIRMED);
  await stalled;
  lab.users.set("ann", { id: "ann", rules: { read: [[]] } });
  await lab.move(ann);
  await expect(write).rejects.toMatchObject({ code: "FORBIDDEN" });
  lab.resume();
  await a.sync();
  expect([await b.find(["new"]), (await openStock(a, ["new"])).value()]).toEqual([false, {}]);
});

test.each(["before", "after"] as const)("a reconnect without a rebase reloads nothing: stalled %s", async (when) => {
  await using lab = new StallLab();
  const { a, ann, ofA, ofB, ofAnn } = await start(lab);
  const engine = () => roleOf(a).driver.core.groups.get(encodeGroupId(STOCK))?.engine;
  const former = engine();
  const stalled = lab.stall(when);
  const write = add(ofAnn, "lamp", 10);
  await stalled;
  const own = ofA.mutate((each) => each.at("sofa").increment(1));
  await lab.move(ann);
  expect(await write).toBe("counts");
  lab.resume();
  await own;
  await lab.expectAll([ofA, ofB, ofAnn], { lamp: 11, sofa: 1 });
  expect(former !== undefined && engine() === former).toBe(true);
});

test("a client that returns to the stalled server finds its write there", async () => {
  await using lab = new StallLab();
  const { ann, ofA, ofB, ofAnn } = await start(lab);
  const stalled = lab.stall();
  const writes = [add(ofAnn, "lamp", 10)];
  await stalled;
  await ann.disconnect("a-clients");
  await ann.connect("memory:/a-clients");
  writes.push(add(ofAnn, "lamp", 100));
  lab.resume();
  expect(await Promise.all(writes)).toEqual(["counts", "counts"]);
  await lab.expectAll([ofA, ofB, ofAnn], { lamp: 111 });
});

test.each(["the same", "the next"])("the writes of others count once, in %s commit", async (commit) => {
  await using lab = new StallLab();
  const { a, ann, ofA, ofB, ofAnn } = await start(lab);
  const bob = await lab.client("bob", {}, ["a"]);
  const [ofBob, other] = [await openStock(bob), await openStock(a, ["stock", "other"])];
  await ofBob.synced();
  const stalled = lab.stall();
  if (commit === "the same") await Promise.race([stalled, other.mutate((each) => each.at("first").increment(1))]);
  const refused = add(ofAnn, "banned", 1);
  await expect.poll(() => ofA.value(), SOON).toHaveProperty("banned");
  await stalled;
  const own = [
    ofA.mutate((each) => each.at("lamp").increment(10)),
    ofA.mutate((each) => each.at("banned").increment(5)),
    ofA.mutate((each) => each.delete("banned")),
    other.mutate((each) => each.at("desk").increment(1)),
  ];
  const ofOther = add(ofBob, "lamp", 100);
  await expect.poll(() => ofA.value(), SOON).toEqual({ lamp: 111 });
  await lab.move(ann);
  expect(await refused).toBe("banned");
  lab.resume();
  await Promise.all(own);
  const journal = await openStock(await lab.fleetServer("c"));
  expect(journal.value()["lamp"]).toBeGreaterThanOrEqual(11);
  expect(await ofOther).toBe("counts");
  for (const write of own.slice(0, 3)) await ofB.atLeast(write.sessionToken);
  await ofA.mutate((each) => each.at("lamp").increment(1000));
  await lab.expectAll([ofA, ofB, ofAnn, ofBob, journal], { lamp: 1111 });
  expect(other.value()["desk"]).toBe(1);
  expect(lab.reported.filter((line) => !line.endsWith("ann lamp"))).toEqual(["a bob lamp"]);
  expect(await a.listSetAside()).toEqual([]);
});

test("an own write that cannot be rewritten is rejected and kept, and leaves no receipt", async () => {
  await using lab = new StallLab();
  const custom = { ...notes, name: "custom" };
  const { a, b, ann, ofA: first } = await start(lab, { types: [stock, custom] });
  const [ofA, ofAnn] = [await a.open(["doc"], custom), await ann.open(["doc"], custom)];
  await ofAnn.synced();
  const { receipts } = new NodeInternals(a);
  await Promise.all(["before", "after"].map((name) => receipts.find(["doc"], name)));
  const write = (name: string): Promise<string> => {
    const written = ofA.mutate((map) => map.set(name, "server"));
    receipts.keep(["doc"], name, name);
    return outcomeOf(written);
  };
  const stalled = lab.stall();
  void first.mutate((each) => each.at("lamp").increment(1));
  await stalled;
  const writes = [write("before")];
  const refused = ofAnn.mutate((map) => map.set("ann", "late"), CONFIRMED);
  await expect.poll(() => ofA.value(), SOON).toHaveProperty("ann");
  writes.push(write("after"));
  lab.users.set("ann", { id: "ann", rules: { read: [[]] } });
  await lab.move(ann);
  await expect(refused).rejects.toMatchObject({ code: "FORBIDDEN" });
  lab.resume();
  expect(await Promise.all(writes)).toEqual(["counts", expect.stringContaining("does not count")]);
  const [kept] = await b.listSetAside();
  expect((await b.readSetAside(["doc"], 1, kept?.serial))?.value).toMatchObject({ after: "server" });
  const found = await Promise.all(["before", "after"].map((name) => new NodeInternals(b).receipts.find(["doc"], name)));
  expect(found.map((receipt) => receipt?.answer)).toEqual(["before", undefined]);
  await ofA.mutate((map) => map.set("later", "server"));
  await lab.expectAll([ofA, ofAnn, await b.open(["doc"], custom)], { before: "server", later: "server" });
});

test("a receipt survives the lost reply of an append whose client has moved", async () => {
  await using lab = new StallLab();
  const { a, b, ann, ofA, ofB, ofAnn } = await start(lab);
  const { receipts } = new NodeInternals(a);
  await receipts.find(STOCK, "once");
  const first = lab.stall();
  void ofA.mutate((each) => each.at("lamp").increment(10));
  await first;
  const write = add(ofAnn, "lamp", 100);
  await expect.poll(() => ofA.value(), SOON).toEqual({ lamp: 111 });
  const own = ofA.mutate((each) => each.at("lamp").increment(1000));
  receipts.keep(STOCK, "once", "done");
  lab.resume();
  await lab.stall("after");
  await lab.move(ann);
  lab.resume();
  expect([await write, await outcomeOf(own)]).toEqual(["counts", "counts"]);
  expect((await new NodeInternals(b).receipts.find(STOCK, "once"))?.answer).toBe("done");
  await lab.expectAll([ofA, ofB, ofAnn], { lamp: 1111 });
});

test.each(["a", "b"] as const)("a deletion through server %s during the stall stays", async (name) => {
  await using lab = new StallLab();
  const { ann, ofA, ofAnn, ...servers } = await start(lab);
  const stalled = lab.stall();
  const refused = add(ofAnn, "banned", 1);
  await stalled;
  await lab.move(ann);
  expect(await refused).toBe("banned");
  const deletion = servers[name].delete(STOCK);
  await expect.poll(() => servers.a.group(STOCK)?.phase, SOON).toBe("deleted");
  lab.resume();
  await deletion;
  await servers.a.sync();
  expect(await servers.b.listGroups({ deleted: true })).toMatchObject([{ epoch: 2 }]);
  expect(() => ofA.value()).toThrow(/deleted/);
});

test("a login that an abandoned link finishes late costs the client only a reconnect", async () => {
  await using lab = new StallLab();
  const [reached, over, done] = [gate(), gate(), gate()];
  let journals = 0;
  const { a, b } = await lab.servers({}, () => {
    const journal = lab.database.journal();
    const claim: typeof journal.claim = async (wanted) => {
      reached.open();
      await over.opened;
      return await journal.claim(wanted).finally(done.open);
    };
    return journals++ === 0 ? wrapped(journal, { claim }) : journal;
  });
  const ann = await lab.client("ann", {}, ["a"]);
  await reached.opened;
  await lab.move(ann);
  over.open();
  await done.opened;
  const ofAnn = await openStock(ann);
  expect(await add(ofAnn, "lamp", 1)).toBe("counts");
  await lab.expectAll([ofAnn, await openStock(a), await openStock(b)], { lamp: 1 });
});

test("the claims of idle clients are renewed, and a link whose claim is gone ends", async () => {
  await using lab = new StallLab();
  const renewed: string[] = [];
  const a = await lab.fleetServer("a", {}, (journal) => ({
    append: (append) =>
      journal.append(append).then((heads) => (renewed.push(...(append.claims ?? []).map(({ name }) => name)), heads)),
  }));
  const clients = [await lab.client("ann", {}, ["a"]), await lab.client("bob", {}, ["a"])];
  await expect.poll(() => clients.map(({ login }) => login), SOON).toEqual(["accepted", "accepted"]);
  const linked = () => clientsOf(roleOf(a).driver.core)?.linked;
  const [ann, bob] = [linked()?.get("ann"), linked()?.get("bob")];
  await (await lab.journal()).claim({ kind: "client", name: bob?.node ?? "", owner: "other", lifetimeMs: 0 });
  const now = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => now() + 11 * 60_000);
  await fleetOf(a).round();
  await expect.poll(() => [renewed, linked()?.get("bob") === bob], SOON).toEqual([[ann?.node], false]);
  expect(linked()?.get("ann") === ann).toBe(true);
});

test("a client does not rebase an increment that it has sent to a server that is not sole", async () => {
  await using lab = new StallLab();
  const { b } = await lab.servers();
  const ann = await lab.client("ann", {}, ["a"]);
  const ofAnn = await openStock(ann);
  expect(await add(ofAnn, "lamp", 1)).toBe("counts");
  for (const server of roleOf(ann).driver.core.peers.values()) server.isSole = false;
  const stalled = lab.stall();
  const writes = [add(ofAnn, "banned", 1), add(ofAnn, "lamp", 10)];
  await stalled;
  await lab.move(ann);
  expect((await Promise.all(writes)).includes("counts")).toBe(false);
  expect((await openStock(b)).value()).toEqual({ lamp: 1 });
});
