import { setTimeout } from "node:timers/promises";
import { rowMap } from "@coppice/crdt";
import { type Level, createMemoryNetwork, createNode } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { defineTable, importRows, openTable, transact, unchecked } from "../index.ts";
import { whenPermitted } from "../react/when-permitted.ts";

const tasks = defineTable({ name: "tasks", key: "id", schema: unchecked<{ id: string }>() });

test("a client's table loses a refused row, and shows rows only while it may read them", async () => {
  let level: Level = "write";
  const network = createMemoryNetwork();
  await using server = await createNode({
    types: [rowMap()],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: { identify: (id) => ({ id }), decide: (_user, groups) => groups.map(() => level) },
  });
  await using client = await createNode({ transport: network.transport("client"), credential: "ann" });
  await client.connect("memory:/server");
  using table = await openTable(client, tasks);
  const grant = (next: Level): void => {
    level = next;
    server.recheckAccess();
  };
  const shown = (): string[] => ["kept", "refused"].filter((id) => table.get(id) !== undefined);
  await table.put({ id: "kept" });
  await expect.poll(() => server.clients()[0]?.events).toBe(1);
  grant("read");
  await table.put({ id: "refused" });
  await expect.poll(shown).toEqual(["kept"]);
  grant("none");
  await expect.poll(shown).toEqual([]);
  grant("read");
  await expect.poll(shown).toEqual(["kept"]);
});

test("a client divides bulk writes by size, and a transaction above the limit changes nothing", async () => {
  const define = (name: string) => defineTable({ name, key: "id", schema: unchecked<{ id: string; text: string }>() });
  const [notes, titles] = [define("notes"), define("titles")];
  const [network, limits] = [createMemoryNetwork(), { clientMessageBytesMax: 20_000 }];
  await using server = await createNode({
    types: [rowMap()],
    storage: memoryStorage(),
    limits,
    clients: network.transport("server"),
    access: { identify: (id) => ({ id }), decide: (_user, groups) => groups.map(() => "write") },
  });
  await using client = await createNode({ transport: network.transport("client"), credential: "ann", limits });
  await client.connect("memory:/server");
  const [here, other, there] = [
    await openTable(client, notes),
    await openTable(client, titles),
    await openTable(server, notes),
  ];
  const rows = (prefix: string) => Array.from({ length: 50 }, (_, n) => ({ id: prefix + n, text: "x".repeat(2000) }));
  const tooLarge = () =>
    transact(() => {
      other.put({ id: "first", text: "small" });
      for (const row of rows("t")) here.put(row);
    });
  expect(tooLarge).toThrow(/clientMessageBytesMax/);
  await expect(here.replaceAll(rows("r"))).rejects.toMatchObject({ code: "LIMIT_EXCEEDED" });
  expect([here.size, other.size]).toEqual([0, 0]);
  expect(await here.putAll(rows("p"))).toBe(50);
  const lines = rows("i").map((row) => JSON.stringify(row));
  await importRows(here, new Blob([lines.join("\n")]), { format: "jsonl" });
  await expect.poll(() => there.size).toBe(100);
});

test("a load into a table that was not downloaded deletes no unseen row, and isCompared shows that case", async () => {
  const network = createMemoryNetwork();
  const access = { identify: (id: string) => ({ id, rules: { write: [["tasks"]] } }) };
  await using server = await createNode({
    types: [tasks.type],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access,
  });
  await using client = await createNode({ transport: network.transport("client"), credential: "ann" });
  const [there, here] = [await openTable(server, tasks), await openTable(client, tasks)];
  await there.put({ id: "earlier" });
  await here.replaceAll([{ id: "sample" }]);
  expect(here.isCompared).toBe(false);
  await client.connect("memory:/server");
  await expect.poll(() => [here.isCompared, ...there.rows()]).toEqual([true, { id: "earlier" }, { id: "sample" }]);
});

test(
  "a table opens after a grant: by itself for a hook, and although the credential is slow",
  { tags: "deep" },
  async () => {
    let [level, delayMs]: [Level, number] = ["write", 0];
    const network = createMemoryNetwork();
    await using server = await createNode({
      types: [tasks.type],
      storage: memoryStorage(),
      clients: network.transport("server"),
      access: { identify: (id) => ({ id }), decide: (_user, groups) => groups.map(() => level) },
    });
    const grant = (next: Level): void => {
      level = next;
      server.recheckAccess();
    };
    await (await openTable(server, tasks)).put({ id: "a" });
    await using client = await createNode({
      transport: network.transport("client"),
      credential: () => setTimeout(delayMs, "ann"),
    });
    grant("none");
    const peer = await client.connect("memory:/server");
    const table = await whenPermitted(
      () => openTable(client, tasks),
      () => grant("read"),
      new AbortController().signal,
    );
    await expect.poll(() => table.has("a")).toBe(true);
    grant("none");
    await expect.poll(() => table.access).toBe("none");
    table.close();
    await client.disconnect(peer);
    grant("read");
    delayMs = 2500;
    client.renewCredential();
    await client.connect("memory:/server");
    expect((await openTable(client, tasks)).access).toBe("read");
  },
);
