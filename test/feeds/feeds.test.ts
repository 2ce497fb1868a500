import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { NodeInternals } from "@coppice/replication/internal";
import { memoryFleet } from "@coppice/storage/fleet";
import { type NodeOptions, StorageError, createMemoryNetwork, createNode, gCounter, lwwMap } from "coppice";
import { defineTable, keyOfText, openTable, transact } from "coppice/collections";
import { type FeedChange, changeFeed, feedStatus, removeFeed } from "coppice/feeds";
import { levelStorage } from "coppice/level";
import { postgresFleet } from "coppice/postgres";
import { createKey, sealed } from "coppice/sealed";
import { SimulatedDisk } from "coppice/testing";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { hasPostgres, postgresUrl } from "../support/postgres-server.ts";
import { ACK, SHAPE, Sink, WAIT, card, cards, database, expectStatus, serve, start } from "./sink.test-support.ts";

const DEEP = { tags: "deep" };
const down = (): never => {
  throw new Error("down");
};
const PLACES: Record<string, () => Promise<() => NodeOptions>> = {
  "a node": () => temporaryDirectory().then((path) => () => ({ storage: levelStorage(path) })),
  "a fleet": () => Promise.resolve(memoryFleet()).then((fleet) => () => ({ fleet: fleet.journal() })),
  ...(hasPostgres && {
    PostgreSQL: () =>
      database().then(({ port }) => () => ({ fleet: postgresFleet(postgresUrl(port)) })),
  }),
};

describe.each(Object.entries(PLACES))("a feed on %s", (name, create) => {
  const tags = name === "a node" ? {} : DEEP;

  test("gets earlier groups, keys, moves, deletions and re-creations", tags, async () => {
    const [place, sink] = [await create(), new Sink()];
    const plain = await start(place());
    await (await openTable(plain, cards)).putAll([card("a", 1), card("a", 2)]);
    await plain.close();
    const node = await start({ ...place(), feeds: [sink.feed()] });
    await sink.expectRows(card("a", 1), card("a", 2));
    const table = await openTable(node, cards);
    await transact(() => [table.delete(["a", 1]), table.put(card("b", 1))]);
    await sink.expectRows(card("b", 1), card("a", 2));
    expect(sink.changes.findLast(({ group }) => group[1] === "a")).toMatchObject({ keys: [["a", 1]], rows: [] });
    await node.delete(["cards", "b"]);
    await node.delete(["cards", "a"]);
    await (await openTable(node, cards, { partition: "a", recreate: true })).put(card("a", 3));
    await sink.expectRows(card("a", 3));
    await expectStatus(node);
    await node.close();
    const { length } = sink.changes;
    await expectStatus(await start({ ...place(), feeds: [sink.feed()] }));
    expect(sink.changes).toHaveLength(length);
  });

  test("names users across a restart, but not for refused writes", tags, async () => {
    const [place, sink] = [await create(), new Sink()];
    sink.before = down;
    const [node, connect] = await serve({ ...place(), feeds: [sink.feed()] });
    const eve = await connect("eve");
    const [ann, bob] = [await openTable(await connect("ann"), cards), await openTable(await connect("bob"), cards)];
    await transact(() => [ann.put(card("a", 1)), ann.put(card("b", 1))], ACK);
    // A partition that another user has just created cannot be written while it loads.
    await expect.poll(() => bob.size, WAIT).toBe(2);
    await transact(() => bob.put(card("a", 2)), ACK);
    await expect(transact(() => bob.put(card("a", 3, "bad")), ACK)).rejects.toMatchObject({ code: "WRITE_REFUSED" });
    await (await openTable(eve, cards)).synced();
    await eve.delete(["cards", "b"]);
    await expect.poll(() => node.find(["cards", "b"]), WAIT).toBe(false);
    await node.close();
    sink.before = () => {};
    await expectStatus(await start({ ...place(), feeds: [sink.feed()] }));
    await sink.expectRows(card("a", 1), card("a", 2));
    expect(sink.trail()).toEqual(["ann a1", "ann b1", "bob a2"]);
    expect(sink.changes.flatMap(({ users }) => users)).toContainEqual({ id: "eve", keys: [], isDeletion: true });
  });
});

test("a group that always fails does not hold back the others", async () => {
  const sink = new Sink();
  sink.before = (changes) => changes.some(({ group }) => group[1] === "a") && down();
  const [node, connect] = await serve({ feeds: [sink.feed()] });
  await (await openTable(await connect("ann"), cards)).putAll([card("a", 1), card("b", 1), card("c", 1)]);
  await sink.expectRows(card("b", 1), card("c", 1));
  await expectStatus(node, { pending: 1, failing: 1, error: "group cards/a: down" });
  sink.before = () => {};
  await expect.poll(() => sink.trail(), WAIT).toEqual(["ann a1", "ann b1", "ann c1"]);
});

test("a call that ends after its timeout is corrected, and removeFeed sends all again", DEEP, async () => {
  const sink = new Sink();
  let finish: (value?: unknown) => void = down;
  sink.before = () => ((sink.before = () => {}), new Promise((resolve) => (finish = resolve)));
  const node = await start({ feeds: [sink.feed({ timeoutMs: 50 })] });
  const table = await openTable(node, cards);
  for (const title of ["old", "new"]) {
    await table.put(card("a", 1, title));
    await sink.expectRows(card("a", 1, title));
  }
  finish();
  await expect.poll(() => sink.changes.map(({ rows }) => rows[0]?.title), WAIT).toEqual(["old", "new", "old", "new"]);
  await removeFeed(node, "copy");
  await expect.poll(() => sink.changes[4], WAIT).toMatchObject({ keys: undefined });
});

test("the status does not report an empty backlog before removeFeed has sent every group again", async () => {
  const sink = new Sink();
  const node = await start({ feeds: [sink.feed()] });
  await (await openTable(node, cards)).putAll([card("a", 1), card("b", 1)]);
  await sink.expectRows(card("a", 1), card("b", 1));
  await expectStatus(node);
  sink.changes.length = 0;
  await removeFeed(node, "copy");
  await expectStatus(node);
  expect(new Set(sink.changes.map(({ group }) => group[1]))).toEqual(new Set(["a", "b"]));
});

test("users keep their keys when they also write the version of the schema", async () => {
  const [sink, table] = [new Sink(), defineTable({ ...SHAPE, version: 2 })];
  const [, connect] = await serve({ types: [table.type], feeds: [sink.feed({ table })] });
  await (await openTable(await connect("ann"), table)).put(card("a", 1));
  await expect.poll(() => sink.trail(), WAIT).toEqual(["ann a1"]);
});

test("a member gets the keys of its peers' writes, and a cleared map whole", async () => {
  const [network, type, changes] = [createMemoryNetwork(), lwwMap<number>(), [] as FeedChange[]];
  const feeds = [
    changeFeed({ name: "all", prefix: ["in"], allowStale: true, handle: (batch) => changes.push(...batch) }),
  ];
  await start({ types: [type], transport: network.transport("a"), feeds });
  const peer = await start({ transport: network.transport("b") });
  await peer.connect("memory:/a");
  await (await peer.open(["inner"], gCounter)).mutate((counter) => counter.increment());
  const map = await peer.open(["in", 1], type);
  for (const [at, key] of ["first", "$schema", "", undefined].entries()) {
    await map.mutate((entries) => (key === undefined ? entries.clear() : entries.set(key, 1)));
    await expect.poll(() => changes, WAIT).toHaveLength(at + 1);
  }
  expect(changes.map(({ keys }) => keys)).toEqual([undefined, ["$schema"], [""], undefined]);
  expect(changes.map(({ position }) => position)).toEqual([0, 0, 0, 0]);
});

test.for(["after-commit", "at-once"] as const)(
  "a member names a user whose write has reached a peer before a power cut; publish %s",
  DEEP,
  async (publish) => {
    const [network, sink, disk] = [createMemoryNetwork(), new Sink(), new SimulatedDisk()];
    const peer = await start({ transport: network.transport("peer") });
    const table = await openTable(peer, cards);
    await table.put(card("a", 1));
    // Neither a delivery nor a reservation syncs the disk.
    const feeds = [sink.feed({ reserve: down })];
    const backend = disk.backend();
    const write = backend.write.bind(backend);
    backend.write = (...parameters) => delay(100).then(() => write(...parameters));
    const [member, connect] = await serve({ storage: backend, transport: network.transport("a"), publish, feeds });
    await member.connect("memory:/peer");
    const own = await openTable(await connect("ann"), cards);
    await expect.poll(() => own.get(["a", 1]), WAIT).toBeDefined();
    await member.sync();
    void own.put(card("a", 2));
    await expect.poll(() => table.get(["a", 2]), WAIT).toBeDefined();
    const storage = disk.afterPowerCut().backend();
    await member.close();

    const next = await start({ storage, transport: network.transport("b"), feeds: [sink.feed()] });
    await next.connect("memory:/peer");
    await sink.expectRows(card("a", 1), card("a", 2));
    expect(sink.trail()).toEqual(["ann a2"]);
  },
);

test.for(["before", "during", "after"])("a user is named if the first peer links %s the commit", DEEP, async (when) => {
  const [network, disk, id] = [createMemoryNetwork(), new SimulatedDisk(), ["notes", "a"]];
  const users: string[] = [];
  const feed = (reserve: (position: number) => number | Promise<number>) =>
    changeFeed({
      name: "trail",
      prefix: ["notes"],
      reserve,
      prune() {},
      handle: (changes) => void users.push(...changes.flatMap((change) => change.users.map((user) => user.id))),
    });
  const peer = await start({ transport: network.transport("peer") });
  const copy = await peer.open(id, gCounter);
  const backend = disk.backend();
  const write = backend.write.bind(backend);
  backend.write = (...parameters) => delay(200).then(() => write(...parameters));
  // A feed that waits for its reservation does not sync the disk.
  const feeds = [feed(() => new Promise(() => {}))];
  const transport = network.transport("a");
  const starts = vi.spyOn(transport, "start");
  const [member] = await serve({ storage: backend, transport, feeds, publish: "at-once" });
  const counter = await member.open(id, gCounter);
  await member.sync();
  const increment = (): unknown => counter.mutate((value) => value.increment(1));
  const edit = (): unknown =>
    new NodeInternals(member).userWrites.edit({ id: "ann", rules: {} }, counter, 0, increment);
  if (when === "after") await edit();
  else if (when === "during") edit();
  else {
    // The write and the peer's hello share a tick.
    const [[{ events }]] = starts.mock.calls as [Parameters<typeof transport.start>];
    const frame = events.frame.bind(events);
    vi.spyOn(events, "frame").mockImplementationOnce((link, bytes) => {
      edit();
      frame(link, bytes);
    });
  }
  await member.connect("memory:/peer");
  await expect.poll(() => copy.value(), WAIT).toBe(1);
  const storage = disk.afterPowerCut().backend();
  await member.close();

  await start({ storage, feeds: [feed((position) => position)] });
  await expect.poll(() => users, WAIT).toContain("ann");
});

test("a member with a failing storage relays, but holds back its user's write", DEEP, async () => {
  const [network, sink, backend] = [createMemoryNetwork(), new Sink(), new SimulatedDisk().backend()];
  const peer = await start({ transport: network.transport("peer") });
  const table = await openTable(peer, cards);
  await table.put(card("a", 1));
  const disk = { isFull: false, failures: 0 };
  const write = backend.write.bind(backend);
  backend.write = (ops, ...rest) => {
    const failsNow = disk.isFull && (disk.failures > 0 || ops.some(({ op }) => op === "append"));
    disk.failures += Number(failsNow);
    return failsNow ? Promise.reject(new Error("the disk is full")) : write(ops, ...rest);
  };
  const [member, connect] = await serve({ storage: backend, transport: network.transport("a"), feeds: [sink.feed()] });
  await member.connect("memory:/peer");
  const own = await openTable(await connect("ann"), cards);
  await expect.poll(() => own.get(["a", 1]), WAIT).toBeDefined();
  await sink.expectRows(card("a", 1));
  await member.sync();
  disk.isFull = true;
  void own.put(card("a", 2));
  await expect.poll(() => disk.failures, WAIT).toBeGreaterThan(2);
  await table.put(card("a", 3));
  await expect.poll(() => own.get(["a", 3]), WAIT).toBeDefined();
  expect(table.get(["a", 2])).toBeUndefined();

  disk.isFull = false;
  await expect.poll(() => table.get(["a", 2]), WAIT).toBeDefined();
  await sink.expectRows(card("a", 1), card("a", 2), card("a", 3));
  await expect.poll(() => sink.trail(), WAIT).toContain("ann a2");
});

test("a write that passes a larger one on a full disk reaches the feed with its user", DEEP, async () => {
  const [changes, backend] = [[] as FeedChange[], new SimulatedDisk().backend()];
  let isFull = false;
  const write = backend.write.bind(backend);
  backend.write = (ops, ...rest) =>
    isFull && ops.some((op) => "value" in op && op.value.length > 50_000)
      ? Promise.reject(new StorageError("FULL", "the disk is full"))
      : write(ops, ...rest);
  const handle = (batch: readonly FeedChange[]): void => void changes.push(...batch);
  const feed = changeFeed({ name: "likes", prefix: ["likes"], allowStale: true, handle });
  const [member] = await serve({ storage: backend, feeds: [feed] });
  const [large, counter] = await Promise.all([member.open("large", lwwMap()), member.open(["likes", "a"], gCounter)]);
  isFull = true;
  await expect(large.mutate((map) => map.set("k", randomBytes(200_000)))).rejects.toThrow("disk is full");
  const increment = (): unknown => counter.mutate((value) => value.increment(1));
  await new NodeInternals(member).userWrites.edit({ id: "ann", rules: {} }, counter, 0, increment);
  isFull = false;
  await expect.poll(() => changes.flatMap(({ users }) => users.map(({ id }) => id)), WAIT).toContain("ann");
});

test("a feed shows its backlog and delivers nothing until the sink has stored its reservation", DEEP, async () => {
  const [sink, fleet] = [new Sink(), memoryFleet()];
  await (await openTable(await start({ fleet: fleet.journal() }), cards)).put(card("a", 1));
  let reserve: (position: number) => unknown = down;
  const node = await start({ fleet: fleet.journal(), feeds: [sink.feed({ reserve: (at) => reserve(at) as number })] });
  await expectStatus(node, { isActive: true, pending: 1, error: "down" });
  for (const [answer, error] of [
    ["7", "type string"],
    [7, "not 7"],
  ] as const) {
    reserve = () => answer;
    await expectStatus(node, { error: expect.stringContaining(error) });
  }
  expect(sink.changes).toEqual([]);
  reserve = sink.reserve;
  await sink.expectRows(card("a", 1));
});

test("an encrypted table is delivered only while the feed has every key", async () => {
  const [sink, fleet, first, second] = [new Sink(), memoryFleet(), createKey(), createKey()];
  const withKeys = (...keys: Uint8Array[]): typeof cards =>
    defineTable({ ...SHAPE, wrap: (type) => sealed(type, keys) });
  const put = async (id: number, ...keys: Uint8Array[]): Promise<unknown> =>
    (await openTable(await start({ fleet: fleet.journal() }), withKeys(...keys))).put(card("a", id));
  const node = await start({ fleet: fleet.journal(), feeds: [sink.feed({ table: withKeys(first) })] });
  await put(1, first);
  await sink.expectRows(card("a", 1));
  await put(2, second, first);
  await expectStatus(node, { failing: 1 });
  await node.close();
  await start({ fleet: fleet.journal(), feeds: [sink.feed({ table: withKeys(second, first) })] });
  await sink.expectRows(card("a", 1), card("a", 2));
});

describe("in a fleet", DEEP, () => {
  test.each(["running", "stopped"])("a restore under %s servers takes the sink back", async (state) => {
    let aheadMs = 0;
    const [sink, fleet] = [new Sink(), memoryFleet(() => Date.now() + aheadMs)];
    const node = await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
    const table = await openTable(node, cards);
    await table.putAll([card("a", 1), card("same", 1)]);
    await expectStatus(node, { delivered: 2 });
    const journal = fleet.journal();
    await journal.open();
    await expect.poll(() => journal.listKept("feed", { prefix: "copy/d", limit: 9 }), WAIT).toHaveLength(2);
    const restore = fleet.backUp();
    const lost = [card("a", 2), card("new", 1)];
    await table.putAll(lost);
    await sink.expectRows(card("a", 1), card("same", 1), ...lost);
    await expectStatus(node);
    if (state === "stopped") await node.close();
    restore();
    // The restored claim has expired.
    aheadMs = 60_000;
    // The journal of the group reaches the same position with another event.
    await (await openTable(await start({ fleet: fleet.journal() }), cards)).put(card("a", 3));
    if (state === "stopped") await start({ fleet: fleet.journal(), feeds: [sink.feed()] });
    await sink.expectRows(card("a", 1), card("same", 1), card("a", 3));
    const positions = (board: string): number[] =>
      sink.changes.filter(({ group }) => group[1] === board).map(({ position }) => position);
    expect(positions("a")).toEqual(positions("a").toSorted((a, b) => a - b));
    await expect.poll(() => positions("same"), WAIT).toHaveLength(2);
  });

  test("one server delivers, notes are folded while it hangs, and the next takes over", async () => {
    const [sink, fleet] = [new Sink(), memoryFleet()];
    const hanging = new Promise((resolve) => (sink.before = () => new Promise(() => resolve(undefined))));
    const first = await start({ fleet: fleet.journal(), feeds: [sink.feed({ timeoutMs: 600_000 })] });
    await expectStatus(first);
    const [second, connect] = await serve({ fleet: fleet.journal(), feeds: [sink.feed()] });
    await (await openTable(first, cards)).put(card("a", 9));
    await hanging;
    const ann = await openTable(await connect("ann"), cards);
    for (let step = 0; step < 150; step++) await transact(() => ann.put(card("a", step % 2, `t${step}`)), ACK);
    const journal = fleet.journal();
    await journal.open();
    const stored = async (prefix: string): Promise<number> =>
      (await journal.listKept("feed", { prefix, limit: 1000 })).length;
    await expect.poll(() => stored("copy/u"), WAIT).toBe(1);
    expect(feedStatus(second)[0]?.isActive).toBe(false);
    sink.before = () => {};
    await first.close();
    await sink.expectRows(card("a", 9), card("a", 0, "t148"), card("a", 1, "t149"));
    expect(sink.trail()).toEqual(["ann a0", "ann a1"]);
    await expect.poll(() => stored("copy/u"), WAIT).toBe(0);
    await second.close();
    await removeFeed(await start({ fleet: fleet.journal() }), "copy");
    expect(await stored("")).toBe(0);
  });

  test("the notes that a hanging call has taken are folded, and its end removes only those", DEEP, async () => {
    const [sink, fleet] = [new Sink(), memoryFleet()];
    const ends: (() => void)[] = [];
    sink.before = () => new Promise<void>((resolve) => ends.push(resolve));
    // While nobody delivers, the notes pile up unfolded.
    const journal = fleet.journal();
    await journal.open();
    const claim = { kind: "consumer", name: "copy", owner: "test" };
    await journal.claim({ ...claim, lifetimeMs: 600_000 });
    const [server, connect] = await serve({ fleet: fleet.journal(), feeds: [sink.feed({ timeoutMs: 600_000 })] });
    const write = async (user: string): Promise<void> => {
      const table = await openTable(await connect(user), cards);
      for (let step = 0; step < 10; step++) await transact(() => table.put(card("a", 1, `${user}${step}`)), ACK);
    };
    const stored = async (): Promise<number> =>
      (await journal.listKept("feed", { prefix: "copy/u", limit: 1000 })).length;
    await write("ann");
    expect(await stored()).toBe(10);
    await journal.release(claim);
    await expect.poll(() => ends.length, WAIT).toBe(1);
    await write("bob");
    await expect.poll(stored, WAIT).toBe(2);
    sink.before = () => {};
    ends[0]?.();
    await expectStatus(server);
    expect(sink.changes.map(({ users }) => users.map(({ id }) => id))).toEqual([["ann"], ["bob"]]);
    await expect.poll(stored, WAIT).toBe(0);
  });
});

test("onWrite is repeated, and keyOfText decodes its keys", DEEP, async () => {
  const calls: unknown[] = [];
  const [, connect] = await serve({
    access: {
      identify: (id) => ({ id, rules: { write: [["cards"]] } }),
      onWrite: ({ keys }) => calls.push(keyOfText(cards, keys[0] ?? "")) === 1 && down(),
    },
  });
  await (await openTable(await connect("ann"), cards)).put(card("a", 7));
  await expect.poll(() => calls[1], WAIT).toEqual(["a", 7]);
});

test("bad options are refused with their cause", async () => {
  const feed = new Sink().feed();
  for (const [options, message] of [
    [{ feeds: [feed, feed] }, "two feeds"],
    [{ feeds: [{}] }, "results of changeFeed"],
    [{ feeds: [feed], durability: "snapshot" }, "durability"],
    [{ feeds: [feed], policies: { cards: { durability: "snapshot" } } }, "durability"],
  ] as const)
    await expect(createNode(options as NodeOptions)).rejects.toThrow(message);
  await start({ feeds: [feed], policies: { other: { durability: "snapshot" } } });
  for (const [options, message] of [
    [{ name: "a/b" }, "name of a feed"],
    [{}, "either a function handle"],
    [{ table: cards }, "either table or prefix"],
    [{ handle: down, batchSize: 0 }, "batchSize"],
    [{ url: "http://127.0.0.1/", prune: down }, "prune must"],
    [{ handle: down, prune: down }, "prune needs reserve"],
    [{ handle: down, sweep: true }, "sweep needs reserve"],
    [{ handle: down, reserve: true }, "reserve must"],
    [{ handle: down }, "give reserve, and prune or versions"],
    [{ handle: down, reserve: down }, "give reserve, and prune or versions"],
    [{ handle: down, versions: down }, "give reserve, and prune or versions"],
    [{ handle: down, allowStale: "false" as never }, "allowStale must"],
    [{ url: "http://127.0.0.1/", secret: `whsec_${"A".repeat(32)}` }, "give reserve: true"],
    [{ url: "nowhere" }, "url must"],
    [{ url: "http://127.0.0.1/", secret: "short" }, "secret must"],
  ] as const)
    expect(() => changeFeed({ name: "a", prefix: [], ...options })).toThrow(message);
});

test("prints a handler's failure by default, but not that it has opened a group that was just deleted", async () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const deleted: unknown[] = [];
  const feed = changeFeed({
    name: "counters",
    prefix: ["counters"],
    allowStale: true,
    async handle(changes, node) {
      for (const { group, isDeletion } of changes) {
        if (group[1] === "broken") down();
        if (isDeletion) deleted.push(group);
        else await node.delete(group).then(() => node.open(group, gCounter));
      }
    },
  });
  await using node = await createNode({ feeds: [feed] });
  await (await node.open(["counters", "a"], gCounter)).mutate((counter) => counter.increment(1));
  await expect.poll(() => deleted, WAIT).toEqual([["counters", "a"]]);
  const printed = (): string[] => warn.mock.calls.map(String).filter((line) => line.includes("FEED_FAILED"));
  expect(printed()).toEqual([]);
  await (await node.open(["counters", "broken"], gCounter)).mutate((counter) => counter.increment(1));
  await expect
    .poll(printed, WAIT)
    .toContain("coppice: FEED_FAILED: the feed counters will try again: group counters/broken: down");
});
