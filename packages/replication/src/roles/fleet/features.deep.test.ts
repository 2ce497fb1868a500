// What a single server does for its clients also works when they use different servers of a fleet.
import { createHash } from "node:crypto";
import { gCounter, orMap, parseActor, pnCounter } from "@coppice/crdt";
import { encodeGroupId } from "@coppice/storage";
import { encodeSharedSnapshot } from "@coppice/storage/fleet";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { checkValue } from "../../clients/access/checks.ts";
import { agedCounter } from "../client/aged.test-support.ts";
import { RunBuilder } from "../../core/events/run-builder.ts";
import { GroupTransaction } from "../../core/events/group-transaction.ts";
import { roleOf } from "../../node/base-node.ts";
import { ID, KINDS, UNTIMED, edit, fill, keysOf } from "../../node/large-group.test-support.ts";
import { gate } from "../../node/nodes.test-support.ts";
import { FleetLab } from "./fleet.test-support.ts";

const SOON = { interval: 5 };
const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 120_000 } as const;

function openLab(): FleetLab {
  const lab = new FleetLab();
  for (const id of ["ann", "bob"]) lab.users.set(id, { id, rules: { delete: [[]] } });
  return lab;
}

test("a check judges a write once, on what other servers have stored", async () => {
  await using lab = openLab();
  const judged: unknown[] = [];
  const check = checkValue(["notes"], pnCounter, ({ user, before, after = 0 }) => {
    judged.push([user.id, before, after]);
    return after > 5 ? "too much" : undefined;
  });
  const options = { types: [pnCounter], access: { ...lab.access, checks: [check] } };
  const [a] = [await lab.fleetServer("a", options), await lab.fleetServer("b", options)];
  const ofAnn = await (await lab.client("ann", {}, ["a"])).open(ID, pnCounter);
  await ofAnn.mutate((count) => count.increment(4), CONFIRMED);
  const ofBob = await (await lab.client("bob", {}, ["b"])).open(ID, pnCounter);
  await ofBob.synced();
  const writes = await Promise.allSettled(
    [2, 1].map((amount) => ofBob.mutate((count) => count.increment(amount), CONFIRMED)),
  );
  expect(writes.map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
  await expect.poll(() => [ofAnn.value(), ofBob.value()], SOON).toEqual([5, 5]);
  expect((await a.open(ID, pnCounter)).value()).toBe(5);
  expect(judged.filter((entry) => (entry as string[])[0] === "ann")).toEqual([["ann", undefined, 4]]);
});

test.each([
  ["map", {}],
  ["yjs", { limits: { tailBytesMax: 1 } }],
  ["automerge", { limits: { tailBytesMax: 1 } }],
] as const)(
  "a client gets only the missed edits of a %s from another server, after a compaction",
  async (name, limits) => {
    await using lab = openLab();
    const [kind, disk] = [KINDS[name], new SimulatedDisk()];
    const options = { types: [kind.type], ...UNTIMED };
    const a = await lab.fleetServer("a", options);
    await fill(a, kind);
    await edit(a, kind, "first", 1);
    await a.snapshot();
    const first = await (await lab.client("ann", { ...options, storage: disk.backend() }, ["a"])).open(ID, kind.type);
    await expect.poll(() => kind.keys(first.value()), SOON).toContain("first0");
    await lab.stop("ann");
    await edit(a, kind, "missed", 5);
    await a.snapshot();
    await lab.fleetServer("b", { ...options, ...limits });
    const ann = await lab.client("ann", { ...options, storage: disk.backend() }, []);
    const second = await ann.open(ID, kind.type);
    await edit(ann, kind, "offline", 1);
    await ann.connect("memory:/b-clients");
    await expect.poll(() => kind.keys(second.value()), SOON).toContain("missed4");
    expect(ann.peers()[0]?.bytesIn).toBeLessThan(3500);
    await expect.poll(() => keysOf(a, kind), SOON).toContain("offline0");
    expect(lab.codes()).toEqual([]);
  },
);

test("a client moves to another server without sending or receiving a vector of 1 000 writers", async () => {
  // Two random actors share all four cells of a sketch once in 256 times, and then a larger sketch follows.
  let draws = 0;
  const seeded = vi.spyOn(crypto, "getRandomValues").mockImplementation((bytes) => {
    const hash = createHash("shake128", { outputLength: (bytes as Uint8Array).length });
    (bytes as Uint8Array).set(hash.update(String(draws++)).digest());
    return bytes;
  });
  onTestFinished(() => seeded.mockRestore());
  await using lab = openLab();
  const [key, store] = [encodeGroupId(ID), await agedCounter(ID, 1000)];
  await store.open();
  const aged = (await store.load(ID))?.snapshot;
  const snapshot = aged && (await encodeSharedSnapshot(key, aged));
  await (await lab.journal()).append({ parts: [{ key, type: gCounter.name, epoch: 1, snapshot }] });
  const [a] = [await lab.fleetServer("a", UNTIMED), await lab.fleetServer("b", UNTIMED)];
  const ann = await lab.client("ann", UNTIMED, ["a"]);
  const copy = await ann.open(ID, gCounter);
  await expect.poll(() => copy.value(), SOON).toBe(1000);
  await ann.disconnect("a-clients");
  await (await a.open(ID, gCounter)).mutate((count) => count.increment());
  const offline = copy.mutate((count) => count.increment(), CONFIRMED);
  await ann.connect("memory:/b-clients");
  await offline;
  await expect.poll(() => copy.value(), SOON).toBe(1002);
  expect(ann.peers().map(({ bytesIn, bytesOut }) => bytesIn + bytesOut)[0]).toBeLessThan(4000);
});

test("a server collects no deleted counters, whereas a single node does", async () => {
  await using lab = openLab();
  const [tries, collected] = [orMap(pnCounter), [] as number[]];
  const options = { types: [tries], limits: { tailBytesMax: 1 } };
  const keys = Array.from({ length: 1000 }, (_, n) => `job-${n}`);
  for (const node of [await lab.server(options), await lab.fleetServer("a", options)]) {
    const counters = await node.open(ID, tries);
    await counters.mutate((map) => keys.forEach((key) => map.at(key).increment()));
    await counters.mutate((map) => keys.forEach((key) => map.delete(key)));
    await node.snapshot();
    collected.push(roleOf(node).driver.core.counts.rowsCollected);
  }
  expect(collected).toEqual([1000, 0]);
});

test("the events before a malformed one reach other servers", async () => {
  await using lab = openLab();
  const [a, b] = [await lab.fleetServer("a"), await lab.fleetServer("b")];
  const counter = await a.open(ID, gCounter);
  const [builder, state, actor] = [new RunBuilder(), gCounter.create(), parseActor("1".repeat(32))];
  const transaction = new GroupTransaction(builder);
  transaction.start(actor, 1, undefined);
  gCounter.mutator(state, transaction).increment(3);
  transaction.commit();
  builder.add({ actor, seq: 1, time: 1 }, []);
  builder.deltas.raw(Uint8Array.of(255, 255));
  builder.add({ actor, seq: 2, time: 2 }, []);
  const engine = roleOf(a).driver.core.groups.get(encodeGroupId(ID))?.engine;
  expect(() => engine?.receive(builder.take(), "client", false)).toThrow(
    expect.objectContaining({ code: "MALFORMED" }),
  );
  await a.sync();
  expect([counter.value(), (await b.open(ID, gCounter)).value()]).toEqual([3, 3]);
});

test("a snapshot does not cover entries that were read while its commit was in progress", async () => {
  await using lab = openLab();
  const type = KINDS.map.type;
  const [entered, thaw] = [gate(), gate()];
  let isSlow = false;
  const options = { types: [type], limits: { stepBytesMax: 1024 } };
  const a = await lab.fleetServer("a", options, (journal) => ({
    append: (append) =>
      isSlow ? (entered.open(), thaw.opened.then(() => journal.append(append))) : journal.append(append),
  }));
  const b = await lab.fleetServer("b", options);
  const held = await a.open(ID, type);
  await fill(a, KINDS.map);
  isSlow = true;
  void held.mutate((mutator) => KINDS.map.set(mutator, [["own", Uint8Array.of(1)]]));
  const snapshot = a.snapshot();
  await entered.opened;
  await edit(b, KINDS.map, "other", 1);
  await a.find(ID);
  thaw.open();
  await snapshot;
  expect(await (await lab.journal()).list({ limit: 1 })).toMatchObject([{ head: 3, base: 1 }]);
  expect(await keysOf(await lab.fleetServer("c", options), KINDS.map)).toHaveLength(802);
});
