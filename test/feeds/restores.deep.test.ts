// A sink that is ahead of a restored storage.
import { cp, rm } from "node:fs/promises";
import { StorageError } from "@coppice/storage";
import { type MemoryFleet, type SharedJournal, memoryFleet } from "@coppice/storage/fleet";
import { type NodeOptions, createDomains, createMemoryNetwork } from "coppice";
import { defineTable, openTable } from "coppice/collections";
import { changeFeed, feedStatus, removeFeed } from "coppice/feeds";
import { levelStorage } from "coppice/level";
import { lmdbStorage } from "coppice/lmdb";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { SHAPE, Sink, WAIT, card, cards, expectStatus, start } from "./sink.test-support.ts";

function domainAt(path: string): ReturnType<typeof createDomains> {
  const domains = createDomains();
  domains.configureDomain("cards", { adapter: levelStorage(path) });
  return domains;
}

test.each([
  ["LevelDB", "", levelStorage],
  ["the engine's files", "/db", levelStorage],
  ["a domain's directory", "", domainAt],
  ["LMDB", "", lmdbStorage],
])("a copy of %s takes the sink back, twice", async (_, part, storageAt) => {
  const [sink, work] = [new Sink(), await temporaryDirectory()];
  const [data, copy] = [`${work}/data${part}`, `${work}/copy`];
  const run = async (...boards: string[]): Promise<void> => {
    const node = await start({ storage: storageAt(`${work}/data`), feeds: [sink.feed()] });
    const table = await openTable(node, cards);
    await table.putAll(boards.map((board) => card(board, sink.changes.length)));
    await sink.expectRows(...table.rows());
    await expectStatus(node);
    await node.close();
  };
  await run("a", "same");
  await cp(data, copy, { recursive: true });
  for (const board of ["first", "second"]) {
    await run("a", board);
    await rm(data, { recursive: true });
    await cp(copy, data, { recursive: true });
    await run();
  }
});

test("a storage without records of the feed prunes only when every group has arrived, and repeats that until it succeeds", async () => {
  const [sink, path, pruned] = [new Sink(), await temporaryDirectory(), [] as number[]];
  const plain = await start({ storage: levelStorage(path) });
  await (await openTable(plain, cards)).put(card("a", 1));
  await plain.close();
  const prune = (position: number): void => {
    if (pruned.push(position) === 1) throw new Error("not now");
  };
  sink.before = () => Promise.reject(new Error("down"));
  const first = await start({ storage: levelStorage(path), feeds: [sink.feed({ prune })] });
  await expect.poll(() => feedStatus(first)[0]?.failures, WAIT).toBeGreaterThan(4);
  await first.close();
  expect(pruned).toEqual([]);
  sink.before = () => {};
  await start({ storage: levelStorage(path), feeds: [sink.feed({ prune })] });
  await expect.poll(() => pruned, WAIT).toHaveLength(2);
  expect(sink.changes[0]?.position).toBeGreaterThanOrEqual(pruned[1] ?? Infinity);
});

test("removeFeed removes from the sink what the node does not have", async () => {
  const sink = new Sink();
  const node = await start({ feeds: [sink.feed()] });
  await (await openTable(node, cards)).put(card("a", 1));
  await sink.expectRows(card("a", 1));
  // This stands for the writes that a snapshot of the disk has undone.
  const other = await start({ feeds: [sink.feed({ prune: () => {} })] });
  await (await openTable(other, cards)).putAll([card("a", 2), card("later", 1)]);
  await sink.expectRows(card("a", 2), card("later", 1));
  await removeFeed(node, "copy");
  await sink.expectRows(card("a", 1));
});

test.each(["node", "fleet"])("a %s that starts on an empty storage leaves the sink alone", async (kind) => {
  const [sink, work, fleets] = [new Sink(), await temporaryDirectory(), [memoryFleet(), memoryFleet()] as const];
  const place = (at: 0 | 1): NodeOptions =>
    kind === "node" ? { storage: levelStorage(`${work}/${at}`) } : { fleet: fleets[at].journal() };
  const rows = [];
  for (const at of [0, 1, 1] as const) {
    const node = await start({ ...place(at), feeds: [sink.feed()] });
    const row = card(`b${rows.length}`, 1);
    // The second run stays empty.
    if (rows.push(row) !== 2) await (await openTable(node, cards)).put(row);
    await expectStatus(node);
    await node.close();
  }
  await sink.expectRows(card("b0", 1), card("b2", 1));
  expect(sink.prunes).toEqual([]);
});

test("a feed of all groups notices the copy of one domain's directory", async () => {
  const [work, seen] = [await temporaryDirectory(), new Map<unknown, number>()];
  const feed = changeFeed({
    name: "all",
    prefix: [],
    reserve: new Sink().reserve,
    handle: (changes) => changes.forEach(({ group, position }) => seen.set(group[1], position)),
    prune: (below) => seen.forEach((position, board) => position < below && seen.delete(board)),
  });
  const run = async (...boards: string[]): Promise<void> => {
    const storage = createDomains({ adapter: levelStorage(`${work}/other`) });
    storage.configureDomain("cards", { adapter: levelStorage(`${work}/data`) });
    const node = await start({ storage, feeds: [feed] });
    await (await openTable(node, cards)).putAll(boards.map((board) => card(board, 1)));
    await expect.poll(() => [...seen.keys()], WAIT).toEqual(boards);
    await expectStatus(node);
    await node.close();
  };
  await run("a");
  await cp(`${work}/data`, `${work}/copy`, { recursive: true });
  await run("a", "later");
  await rm(`${work}/data`, { recursive: true });
  await cp(`${work}/copy`, `${work}/data`, { recursive: true });
  await run("a");
});

test("a feed that gets another table starts over once", async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  const other = defineTable({ ...SHAPE, name: "other" });
  for (const [table, board] of [
    [cards, "a"],
    [other, "b"],
    [other, "b"],
    [cards, "a"],
  ] as const) {
    const node = await start({ types: [table.type], fleet: fleet.journal(), feeds: [sink.feed({ table })] });
    await (await openTable(node, table)).put(card(board, 1));
    await sink.expectRows(card(board, 1));
    await expectStatus(node);
    await node.close();
  }
  expect(new Set(sink.prunes).size).toBe(2);
});

test.each(["deleted", "empty"])(
  "a member on a new disk delivers the deletion of a group that is now %s",
  async (now) => {
    const [sink, network] = [new Sink(), createMemoryNetwork()];
    const peer = await start({ transport: network.transport("peer") });
    await (await openTable(peer, cards)).putAll([card("a", 1), card("b", 1)]);
    const first = await start({ transport: network.transport("first"), feeds: [sink.feed()] });
    await first.connect("memory:/peer");
    await sink.expectRows(card("a", 1), card("b", 1));
    await first.close();
    await peer.delete(["cards", "b"]);
    if (now === "empty") await peer.open(["cards", "b"], cards.type, { recreate: true });
    const second = await start({ transport: network.transport("second"), feeds: [sink.feed()] });
    await expectStatus(second);
    await second.connect("memory:/peer");
    await sink.expectRows(card("a", 1));
  },
);

/** Starts a server that delivers one new row, and closes it. */
async function deliverOne(fleet: MemoryFleet, sink: Sink, board: string): Promise<void> {
  const node = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await (await openTable(node, cards)).put(card(board, 1));
  await expectStatus(node, { delivered: 1, pending: 0 });
  await node.close();
}

test("a second restore of a fleet does not cancel the prune of the first", async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  await deliverOne(fleet, sink, "a");
  const restore = fleet.backUp();
  await deliverOne(fleet, sink, "lost");
  restore();
  sink.before = () => Promise.reject(new Error("down"));
  await expectStatus(await start({ fleet: fleet.journal(), feeds: [sink.feed()] }), { failing: 1 });
  restore();
  sink.before = () => {};
  await sink.expectRows(card("a", 1));
});

test("a restore undoes what another server has sent while the first was cut off", async () => {
  let [aheadMs, isCut] = [0, false];
  const now = performance.now.bind(performance);
  const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + aheadMs);
  onTestFinished(() => clock.mockRestore());
  const [sink, fleet] = [new Sink(), memoryFleet(() => Date.now() + aheadMs)];
  const journal = fleet.journal();
  const claim: SharedJournal["claim"] = journal.claim.bind(journal);
  journal.claim = (wanted) => (isCut ? Promise.reject(new Error("cut off")) : claim(wanted));
  const first = await start({ fleet: journal, feeds: [sink.feed()] });
  await (await openTable(first, cards)).put(card("a", 1));
  await expectStatus(first, { delivered: 1, pending: 0 });
  await expect.poll(() => journal.listKept("feed", { prefix: "copy/d", limit: 9 }), WAIT).toHaveLength(1);
  const restore = fleet.backUp();
  [aheadMs, isCut] = [11_000, true];
  const second = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await (await openTable(second, cards)).putAll([card("a", 2), card("lost", 1)]);
  await sink.expectRows(card("a", 1), card("a", 2), card("lost", 1));
  await second.close();
  restore();
  isCut = false;
  await sink.expectRows(card("a", 1));
});

test("a server that began on an emptied database prunes when the backup is restored", async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  const empty = fleet.backUp();
  await deliverOne(fleet, sink, "a");
  const restore = fleet.backUp();
  await deliverOne(fleet, sink, "lost");
  empty();
  await expectStatus(await start({ fleet: fleet.journal(), feeds: [sink.feed()] }));
  restore();
  await sink.expectRows(card("a", 1));
});

test("a restore undoes what a server's predecessor has sent without storing the acknowledgement", async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  await deliverOne(fleet, sink, "a");
  const restore = fleet.backUp();
  await deliverOne(fleet, sink, "lost");
  // As after a crash, its acknowledgement is not stored.
  const journal = fleet.journal();
  await journal.open();
  const [, { name } = { name: "" }] = await journal.listKept("feed", { prefix: "copy/d", limit: 9 });
  expect(await journal.removeKept("feed", name)).toBe(true);
  // The restore comes before the next server has read the group.
  let isRestored = false;
  const read: SharedJournal["read"] = journal.read.bind(journal);
  journal.read = (reads) => {
    if (!isRestored && reads.length > 0) restore();
    isRestored ||= reads.length > 0;
    return read(reads);
  };
  await start({ fleet: journal, feeds: [sink.feed()] });
  await sink.expectRows(card("a", 1));
});

test("two restores while the delivering server is cut off take the sink back", async () => {
  let [aheadMs, isCut] = [0, false];
  const [sink, fleet] = [new Sink(), memoryFleet(() => Date.now() + aheadMs)];
  const journal = fleet.journal();
  for (const name of ["append", "claim", "release", "poll", "read", "list", "listKept"] as const) {
    const call = journal[name].bind(journal) as (...values: unknown[]) => Promise<never>;
    journal[name] = (...values: unknown[]) =>
      isCut ? Promise.reject<never>(new StorageError("IO", "cut off")) : call(...values);
  }
  const first = await start({ fleet: journal, feeds: [sink.feed()] });
  await (await openTable(first, cards)).put(card("a", 1));
  await expect.poll(() => journal.listKept("feed", { prefix: "copy/d", limit: 9 }), WAIT).toHaveLength(1);
  const restore = fleet.backUp();
  // The claim in the backup has expired, although the server has only just renewed its own.
  [aheadMs, isCut] = [11_000, true];
  restore();
  const second = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await (await openTable(second, cards)).putAll([card("a", 2), card("lost", 1)]);
  await sink.expectRows(card("a", 1), card("a", 2), card("lost", 1));
  await second.close();
  restore();
  isCut = false;
  await sink.expectRows(card("a", 1));
});

test("a server that notices a restore has the sink pruned, also if a new one delivers from an empty database", async () => {
  let isCut = false;
  const [sink, fleet] = [new Sink(), memoryFleet()];
  const [empty, journal] = [fleet.backUp(), fleet.journal()];
  const claim: SharedJournal["claim"] = journal.claim.bind(journal);
  journal.claim = (wanted) => (isCut ? Promise.resolve("busy") : claim(wanted));
  await (await openTable(await start({ fleet: journal, feeds: [sink.feed()] }), cards)).put(card("lost", 1));
  await sink.expectRows(card("lost", 1));
  isCut = true;
  empty();
  await (await openTable(await start({ fleet: fleet.journal(), feeds: [sink.feed()] }), cards)).put(card("a", 1));
  await sink.expectRows(card("a", 1));
});

test("a restore undoes half a change in a sink whose version has stayed the same", async () => {
  const [sink, work] = [new Sink(), await temporaryDirectory()];
  const feeds = [sink.feed({ prune: undefined as never, versions: () => sink.changes.slice(0, 1) })];
  const run = async (id: number): Promise<void> => {
    const node = await start({ storage: levelStorage(`${work}/data`), feeds });
    await (await openTable(node, cards)).put(card("a", id));
    await expectStatus(node, { delivered: 1, pending: 0 });
    await node.close();
  };
  await run(1);
  await cp(`${work}/data`, `${work}/copy`, { recursive: true });
  await run(2);
  await sink.expectRows(card("a", 1), card("a", 2));
  await start({ storage: levelStorage(`${work}/copy`), feeds });
  await sink.expectRows(card("a", 1));
});

test.each(["waits", "arrives again"])("a restored sink keeps its groups when a prune %s", async (when) => {
  const [sink, fleet, prunes] = [new Sink(), memoryFleet(), [] as number[]];
  const prune = (position: number): void => {
    if (prunes.push(position) === 1 && when === "waits") throw new Error("not now");
  };
  // The sink is restored to its first change, which has the current version.
  const feeds = [sink.feed({ prune, versions: () => sink.changes.slice(0, 1) })];
  const first = await start({ fleet: fleet.journal(), feeds });
  await expectStatus(first);
  await (await openTable(first, cards)).put(card("a", 1));
  await expectStatus(first, { delivered: 1, pending: 0 });
  await removeFeed(first, "copy");
  await expect.poll(() => prunes, WAIT).not.toEqual([]);
  await first.close();
  sink.changes.length = 1;
  await expectStatus(await start({ fleet: fleet.journal(), feeds }));
  expect(sink.changes.at(-1)?.position).toBeGreaterThanOrEqual(prunes[0] ?? Infinity);
});

test.each(["node", "fleet"])("positions rise across restores of a %s, whatever its clock says", async (kind) => {
  const [sink, fleet, work] = [new Sink(), memoryFleet(), await temporaryDirectory()];
  let runs = 0;
  const run = async (directory: string, errorHours: number): Promise<void> => {
    const place = kind === "node" ? { storage: levelStorage(`${work}/${directory}`) } : { fleet: fleet.journal() };
    const node = await start({ ...place, feeds: [sink.feed()], now: () => Date.now() + errorHours * 3_600_000 });
    const table = await openTable(node, cards);
    await table.put(card(`b${++runs}`, 1));
    await sink.expectRows(...table.rows());
    await node.close();
  };
  await run("data", 24);
  const restore = fleet.backUp();
  if (kind === "node")
    for (const copy of ["0", "-24"]) await cp(`${work}/data`, `${work}/${copy}`, { recursive: true });
  await run("data", 48);
  for (const errorHours of [0, -24]) {
    restore();
    await run(String(errorHours), errorHours);
  }
  const positions = sink.changes.map(({ position }) => position);
  expect(positions).toEqual([...new Set(positions)].toSorted((a, b) => a - b));
});

test("a prune after a restore exceeds a call that the sink has yet to see", async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  await deliverOne(fleet, sink, "a");
  const restore = fleet.backUp();
  const late = new Promise<number>((resolve) => {
    sink.before = ([change]) => new Promise(() => resolve(change?.position ?? Infinity));
  });
  const node = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await (await openTable(node, cards)).put(card("lost", 1));
  const position = await late;
  await node.close();
  sink.before = () => {};
  restore();
  await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await expect.poll(() => sink.prunes[0], WAIT).toBeGreaterThan(position);
});

test("positions rise after a restore of the sink", async () => {
  const [sink, restored, fleet] = [new Sink(), new Sink(), memoryFleet()];
  await deliverOne(fleet, sink, "a");
  await deliverOne(fleet, restored, "b");
  expect(restored.changes[0]?.position).toBeGreaterThan(sink.changes[0]?.position ?? Infinity);
});

test("a feed that gets reserve back sends again what the sink has ignored without it", async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  await deliverOne(fleet, sink, "a");
  const ignoring = changeFeed({ name: "copy", table: cards, handle() {}, allowStale: true });
  const node = await start({ fleet: fleet.journal(), feeds: [ignoring] });
  await (await openTable(node, cards)).put(card("b", 1));
  await expectStatus(node, { delivered: 1, pending: 0 });
  await node.close();
  await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
  await sink.expectRows(card("a", 1), card("b", 1));
});
