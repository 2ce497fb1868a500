// Collection of deleted counters where a member's storage has been copied.
import { orMap, pnCounter } from "@coppice/crdt";
import { type GroupStorage, createGroupStore, exportGroups, importGroups, memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { Application } from "../client/clients.test-support.ts";
import { type Node, servicesOf } from "./node.ts";

const ID = ["jobs", "tries"];
const TRIES = orMap(pnCounter);
// Without recent events, members exchange states.
const OPTIONS = { types: [TRIES], limits: { tailBytesMax: 1 }, redialKnownPeers: false };
const ACK = { ack: { replicas: 1 }, timeoutMs: 60_000 };
const SOON = { interval: 2 };
const keysOf = (name: string) => Array.from({ length: 1000 }, (_, n) => `${name}-${n}`);
const collected = (node: Node) => servicesOf(node).role.driver.core.counts.rowsCollected;
const newStorage = () => createGroupStore(memoryStorage());

/** What a copy of an open storage's directory holds. */
async function copyOf(storage: GroupStorage) {
  const copy = newStorage();
  await copy.open();
  await importGroups(copy, exportGroups(storage));
  const [record, lineage] = [await storage.readNode(), await storage.readSecret("lineage")];
  if (record === undefined || lineage === undefined) throw new Error("no node has run on this storage");
  await copy.writeNode(record);
  await copy.writeSecret("lineage", lineage);
  await copy.close();
  return copy;
}

async function count(node: Node, name: string, options: object = ACK) {
  using tries = await node.open(ID, TRIES);
  await tries.mutate((map) => keysOf(name).forEach((key) => map.at(key).increment(10)), options);
}

/** Deletes the counters of a name, and 1 000 of the node's own, whose collection shows that a round has ended. */
async function deleteWithOwn(node: Node, name: string) {
  await count(node, "own", {});
  using tries = await node.open(ID, TRIES);
  await tries.mutate((map) => [...keysOf(name), ...keysOf("own")].forEach((key) => map.delete(key)));
}

async function expectOnly(nodes: Node[], value: object) {
  const replicas = await Promise.all(nodes.map((node) => node.open(ID, TRIES)));
  await expect.poll(() => replicas.map((tries) => tries.value()), SOON).toEqual(nodes.map(() => value));
}

/** Starts the member "b" once, and returns its storage and a copy of that. */
async function twoCopies(app: Application) {
  const storage = newStorage();
  await app.start("b", [], { ...OPTIONS, storage });
  await app.stop("b");
  await storage.open();
  const copy = await copyOf(storage);
  await storage.close();
  return [storage, copy] as const;
}

test.each([
  ["automatic collection", {}],
  ["collection with a roster", { rosters: { jobs: ["a", "b"] } }],
])("%s keeps the rows that a copy may have continued", async (_, roster) => {
  await using app = new Application();
  const options = { ...OPTIONS, ...roster };
  const [original, copy] = await twoCopies(app);
  const a = await app.start("a", [], options);
  const b = await app.start("b", ["a"], { ...options, storage: copy });
  await count(b, "b");
  await b.disconnect("a");
  await (await b.open(ID, TRIES)).mutate((map) => map.at("b-1").increment(1));
  await app.stop("b");

  await app.start("b", ["a"], { ...options, storage: original });
  await deleteWithOwn(a, "b");
  await app.converged();
  await expect
    .poll(async () => ("rosters" in roster ? (await a.collect(ID)).collected : collected(a)), SOON)
    .toBe(1000);
  await app.stop("b");
  await expectOnly([a, await app.start("b", ["a"], { ...options, storage: copy })], { "b-1": 1 });
});

test("the rows of a process that closed cleanly are collected after further restarts", async () => {
  await using app = new Application();
  const options = { ...OPTIONS, storage: newStorage() };
  const a = await app.start("a", [], OPTIONS);
  await count(await app.start("b", ["a"], options), "b");
  for (let restarts = 0; restarts < 2; restarts++) {
    await app.stop("b");
    await app.start("b", ["a"], options);
  }
  await deleteWithOwn(a, "b");
  await expect.poll(() => collected(a), SOON).toBe(2000);
  expect(app.codes()).toEqual([]);
});

test("the rows of a process that may still run elsewhere are collected only with force", async () => {
  await using app = new Application();
  const storage = newStorage();
  const a = await app.start("a", [], OPTIONS);
  await count(await app.start("b", ["a"], { ...OPTIONS, storage }), "b");
  await expect.poll(() => storage.readSecret("lineage"), SOON).toBeDefined();
  const copy = await copyOf(storage);
  await app.stop("b");
  await expect(a.collect(ID, { force: true, timeoutMs: 1 })).rejects.toMatchObject({ code: "TIMEOUT" });

  await app.start("b", ["a"], { ...OPTIONS, storage: copy });
  await deleteWithOwn(a, "b");
  await expect.poll(() => collected(a), SOON).toBe(1000);
  await expect(a.collect(ID)).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
  expect(await a.collect(ID, { force: true, dryRun: true })).toMatchObject({
    collected: 0,
    after: { collectable: 1000 },
  });
  expect(await a.collect(ID, { force: true })).toMatchObject({ collected: 1000, after: { tombstones: 0 } });
});

test(
  "the rows of clients stay for a copy that served them, also if the client has removed them",
  { tags: "deep" },
  async () => {
    await using app = new Application();
    app.users.set("ann", { id: "ann", rules: { write: [[]] } });
    const [original, copy] = await twoCopies(app);
    const a = await app.start("a", [], OPTIONS);
    const b = await app.server({ ...OPTIONS, storage: copy }, "b", ["a"]);
    const ann = await app.client("ann", OPTIONS, ["b"]);
    await count(ann, "ann");
    await expect.poll(async () => (await a.open(ID, TRIES)).value()["ann-1"], SOON).toBe(10);
    await b.disconnect("a");
    await (await ann.open(ID, TRIES)).mutate((map) => map.at("ann-1").increment(1), ACK);
    await ann.disconnect("b-clients");
    await app.stop("b");

    await app.start("b", ["a"], { ...OPTIONS, storage: original });
    await deleteWithOwn(a, "ann");
    await expect.poll(() => collected(a), SOON).toBe(1000);
    await app.stop("b");
    await expectOnly([a, await app.server({ ...OPTIONS, storage: copy }, "b", ["a"])], { "ann-1": 1 });

    await a.collect(ID, { force: true });
    const before = collected(a);
    await ann.connect("memory:/b-clients");
    await count(ann, "again");
    await expect.poll(async () => (await a.open(ID, TRIES)).value()["again-1"], SOON).toBe(10);
    await (await ann.open(ID, TRIES)).mutate((map) => keysOf("again").forEach((key) => map.delete(key)), ACK);
    await expectOnly([a], { "ann-1": 1 });
    await deleteWithOwn(a, "again");
    await expect.poll(() => collected(a) - before, SOON).toBe(1000);
    expect(await a.collect(ID, { force: true })).toMatchObject({ collected: 1000 });
  },
);

test(
  "a cluster keeps the rows that a client may continue on a copy that no member knows",
  { tags: "deep" },
  async () => {
    await using app = new Application();
    app.users.set("ann", { id: "ann", rules: { write: [[]] } });
    const storage = newStorage();
    const a = await app.start("a", [], OPTIONS);
    const first = await app.server({ ...OPTIONS, storage }, "b", ["a"]);
    const ann = await app.client("ann", OPTIONS, ["b"]);
    const own = await ann.open(ID, TRIES);
    await count(ann, "ann");
    await app.converged();
    await ann.disconnect("b-clients");
    await first.snapshot();
    const copy = await copyOf(storage);
    await deleteWithOwn(a, "ann");
    await expect.poll(() => collected(a), SOON).toBe(1000);
    await app.stop("b");

    const b = await app.server({ ...OPTIONS, storage: copy }, "b");
    await ann.connect("memory:/b-clients");
    await own.mutate((map) => map.at("ann-1").increment(1), ACK);
    await b.connect("memory:/a");
    await expectOnly([a, b, ann], { "ann-1": 1 });
    expect(await a.collect(ID, { force: true })).toMatchObject({ collected: 999 });
  },
);

test(
  "a sole member keeps the rows of clients, since it may gain a peer and return to an older copy",
  { tags: "deep" },
  async () => {
    await using app = new Application();
    app.users.set("ann", { id: "ann", rules: { write: [[]] } });
    const storage = newStorage();
    const first = await app.server({ ...OPTIONS, storage }, "a");
    const ann = await app.client("ann", OPTIONS, ["a"]);
    const own = await ann.open(ID, TRIES);
    await count(ann, "ann");
    await ann.disconnect("a-clients");
    await first.snapshot();
    const copy = await copyOf(storage);
    await deleteWithOwn(first, "ann");
    await expect.poll(() => collected(first), SOON).toBeGreaterThan(0);
    const b = await app.start("b", ["a"], OPTIONS);
    await count(first, "own");
    await deleteWithOwn(b, "own");
    await b.disconnect("a");
    await app.stop("a");

    const a = await app.server({ ...OPTIONS, storage: copy }, "a");
    await ann.connect("memory:/a-clients");
    await own.mutate((map) => map.at("ann-1").increment(1), ACK);
    // The increment is no longer among the recent events.
    await deleteWithOwn(a, "own");
    await b.connect("memory:/a");
    await expectOnly([a, b, ann], { "ann-1": 1 });
  },
);
