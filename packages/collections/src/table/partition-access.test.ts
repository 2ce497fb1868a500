// Clients whose permissions differ from partition to partition.
import { type Level, createMemoryNetwork, createNode, saveState } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { expect, it, onTestFinished, vi } from "vitest";
import { defineTable, openTable, transact, unchecked } from "../index.ts";

const schema = unchecked<{ board: string; id: number }>();
const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema });
const soon = { interval: 5, timeout: 30_000 };

async function start(levels: Record<string, Level>) {
  const network = createMemoryNetwork();
  const rules = () => {
    const at = (level: Level) =>
      Object.keys(levels).flatMap((board) => (levels[board] === level ? [["cards", board]] : []));
    return { read: at("read"), write: at("write") };
  };
  const server = await createNode({
    types: [cards.type],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: { identify: (id) => ({ id, rules: rules() }) },
  });
  const client = await createNode({ transport: network.transport("client"), credential: "ann", onNotice: () => {} });
  onTestFinished(async () => void (await Promise.all([client.close(), server.close()])));
  const all = await openTable(server, cards);
  await all.putAll(["home", "other", "work"].map((board) => ({ board, id: 1 })));
  await client.connect("memory:/server");
  const grant = (board: string, level: Level): void => {
    levels[board] = level;
    server.recheckAccess();
  };
  return { network, server, client, grant };
}

const boardsOf = (table: { rows(): Iterable<{ board: string }> }): string[] =>
  Array.from(table.rows(), ({ board }) => board);

it("a table opens and syncs with the partitions that its user may read", async () => {
  const { client, grant } = await start({ home: "write", work: "write" });
  const first = await openTable(client, cards);
  await first.synced();
  expect(boardsOf(first)).toEqual(["home", "work"]);
  grant("work", "none");
  await expect.poll(() => boardsOf(first), soon).toEqual(["home"]);
  await first.synced();
  first.close();

  const second = await openTable(client, cards);
  await second.synced();
  expect([boardsOf(second), second.get(["work", 1])]).toEqual([["home"], undefined]);
  expect(() => second.put({ board: "work", id: 2 })).toThrow(expect.objectContaining({ code: "FORBIDDEN" }));
  await expect(openTable(client, cards, { partition: "work" })).rejects.toMatchObject({ code: "FORBIDDEN" });
  grant("work", "read");
  await expect.poll(() => boardsOf(second), soon).toEqual(["home", "work"]);
});

it.for(["client", "member"])("synced waits for partitions that a %s gets only after their names", async (role) => {
  const network = createMemoryNetwork({ faults: { delayMs: [5, 5] } });
  await using server = await createNode({
    storage: memoryStorage(),
    transport: network.transport("member"),
    clients: network.transport("client"),
    access: { identify: (id) => ({ id, rules: { write: [["cards", "a"]], read: [["cards"]] } }) },
  });
  const rows = Array.from({ length: 900 }, (_, id) => ({ board: "abc"[id % 3] ?? "", id }));
  await (await openTable(server, cards)).putAll(rows);
  const notices: string[] = [];
  await using node = await createNode({
    transport: network.transport("own"),
    ...(role === "client" && { credential: "ann" }),
    onNotice: ({ code }) => void notices.push(code),
  });
  const table = await openTable(node, cards);
  await node.connect(`memory:/${role}`);
  await table.synced();
  expect([table.size, notices]).toEqual([900, []]);
});

it("a read-only partition refuses writes as soon as the table is synced", async () => {
  const { client, network } = await start({ home: "write", work: "read" });
  network.setFaults({ delayMs: [5, 5] });
  const table = await openTable(client, cards);
  await table.synced();
  expect(() => table.put({ board: "work", id: 2 })).toThrow(expect.objectContaining({ code: "FORBIDDEN" }));
});

it("a partition that only decide grants is opened by name, and then shows in the whole table too", async () => {
  const network = createMemoryNetwork();
  await using server = await createNode({
    types: [cards.type],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: { identify: (id) => ({ id }), decide: (_user, groups) => groups.map(() => "write") },
  });
  const all = await openTable(server, cards);
  await all.putAll(["home", "work"].map((board) => ({ board, id: 1 })));
  await using client = await createNode({ transport: network.transport("client"), credential: "ann" });
  await client.connect("memory:/server");
  const whole = await openTable(client, cards);
  await whole.synced();
  expect(whole.size).toBe(0);
  const home = await openTable(client, cards, { partition: "home" });
  await expect.poll(() => [boardsOf(home), boardsOf(whole)], soon).toEqual([["home"], ["home"]]);
  all.put({ board: "home", id: 2 });
  whole.put({ board: "home", id: 3 });
  await expect.poll(() => [home.size, whole.size, all.size], soon).toEqual([3, 3, 4]);
});

it("a table opens and syncs although a partition is deleted meanwhile", async () => {
  await using node = await createNode({});
  const first = await openTable(node, cards);
  await first.putAll(Array.from({ length: 12 }, (_, n) => ({ board: `b${n + 10}`, id: 1 })));
  first.close();
  const onProgress = vi.fn<() => void>().mockImplementationOnce(() => void node.delete(["cards", "b21"]));
  const second = await openTable(node, cards, { onProgress });
  await node.delete(["cards", "b10"]);
  await second.synced();
  expect(second.size).toBe(10);
});

it("one partition has an access level and presence", async () => {
  const { server, client, grant } = await start({ home: "write" });
  const [here, there] = [
    await openTable(client, cards, { partition: "home" }),
    await openTable(server, cards, { partition: "home" }),
  ];
  const closed = await openTable(server, cards, { partition: "home" });
  const told = vi.fn<() => void>();
  closed.presence.subscribe(told);
  closed.close();
  here.presence.set({ card: 1 });
  await expect.poll(() => [...there.presence.states().values()], soon).toEqual([{ card: 1 }]);
  expect([here.access, there.access, told.mock.calls]).toEqual(["write", "delete", []]);
  const changed = new Promise((resolve) => here.onAccess(resolve));
  grant("home", "read");
  expect([await changed, here.access]).toEqual(["read", "read"]);
  const whole = await openTable(server, cards);
  expect(() => whole.access).toThrow("option partition");
});

it("the save state of a table covers its partitions and nothing else", async () => {
  const { network, client } = await start({ home: "write", homework: "write" });
  const [whole, home] = [await openTable(client, cards), await openTable(client, cards, { partition: "home" })];
  await whole.synced();
  const states = [saveState(whole), saveState(home)];
  const unsent = (): boolean[] => states.map((state) => state.getSnapshot().hasUnsent);
  network.partition("client", "server");
  whole.put({ board: "homework", id: 1 });
  await expect.poll(unsent, soon).toEqual([true, false]);
  home.put({ board: "home", id: 2 });
  await expect.poll(unsent, soon).toEqual([true, true]);
});

/** A client with the recipe of docs/reference/tables.md, for a partition whose level it does not know. */
async function startMove(level: Level) {
  const { network, server, client } = await start({ home: "write", fresh: level });
  const [table, there] = [await openTable(client, cards), await openTable(server, cards)];
  await table.synced();
  const move = async (options: { timeoutMs?: number } = {}): Promise<void> => {
    const row = table.getOrThrow(["home", 1]);
    await transact(() => table.put({ ...row, board: "fresh" }), { ack: { replicas: 1 }, ...options });
    await table.delete(["home", 1]);
  };
  const saved = () =>
    expect.poll(() => saveState(table).getSnapshot(), soon).toMatchObject({ isOnline: true, hasUnsent: false });
  const places = (): string[][] => [table, there].map((each) => ["home", "fresh"].filter((at) => each.has([at, 1])));
  return { network, table, move, saved, places };
}

it("a row moves to another partition once the server has confirmed its copy", async () => {
  const { move, saved, places } = await startMove("write");
  await move();
  await saved();
  await expect.poll(places, soon).toEqual([["fresh"], ["fresh"]]);
});

it.for(["none", "read"] as const)("a row stays if its copy is refused at the level %s", async (level) => {
  const { move, saved, places } = await startMove(level);
  await expect(move()).rejects.toMatchObject({ code: "FORBIDDEN" });
  await saved();
  expect(places()).toEqual([["home"], ["home"]]);
});

it.for(["write", "read", "none"] as const)(
  "after a timeout, a saved table has the copy only if it was accepted: %s",
  { tags: "deep" },
  async (level) => {
    const { network, table, move, saved } = await startMove(level);
    network.partition("client", "server");
    await expect(move({ timeoutMs: 1 })).rejects.toMatchObject({ code: "TIMEOUT" });
    network.heal();
    await saved();
    expect([table.has(["home", 1]), table.has(["fresh", 1])]).toEqual([true, level === "write"]);
  },
);
