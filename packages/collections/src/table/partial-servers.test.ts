import { rowMap } from "@coppice/crdt";
import { createMemoryNetwork, createNode } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { defineTable, openTable, unchecked } from "../index.ts";

const tasks = defineTable({
  name: "tasks",
  key: ["list", "id"],
  partitionBy: "list",
  schema: unchecked<{ list: string; id: number }>(),
});
const LISTS = ["home", "secret", "work"];

/** A member with all rows, a server that selects some of its groups, and a client of that server. */
async function start(replicate: string[][]) {
  const network = createMemoryNetwork();
  const quick = { types: [rowMap()], heartbeatMs: 50, syncIntervalMs: 100 };
  const member = await createNode({ ...quick, transport: network.transport("member") });
  const rules = {
    write: [
      ["tasks", "home"],
      ["tasks", "work"],
    ],
  };
  const server = await createNode({
    storage: memoryStorage(),
    ...quick,
    replicate,
    transport: network.transport("server"),
    clients: network.transport("door"),
    access: { identify: (id) => ({ id, rules }) },
  });
  const client = await createNode({
    ...quick,
    transport: network.transport("client"),
    credential: "ann",
  });
  onTestFinished(async () => void (await Promise.all([client.close(), server.close(), member.close()])));
  const all = await openTable(member, tasks);
  for (const list of LISTS) await all.put({ list, id: 1 });
  await server.connect("memory:/member");
  const selected = replicate.some((id) => id.length === 1) ? LISTS.length : replicate.length;
  await expect
    .poll(() => [...server.groups()].filter(({ id, events }) => id.length === 2 && events > 0))
    .toHaveLength(selected);
  await client.connect("memory:/door");
  return { server, table: await openTable(client, tasks) };
}

test("a server that selects a table lists its permitted partitions for a client", async () => {
  const { table } = await start([["tasks"]]);
  await table.synced();
  expect(LISTS.filter((list) => table.has([list, 1]))).toEqual(["home", "work"]);
});

test("a server that selects too few partitions lists none until it has pinned the others", async () => {
  const { server, table } = await start([["tasks", "home"]]);
  await expect(table.synced({ signal: AbortSignal.timeout(300) })).rejects.toMatchObject({ name: "TimeoutError" });
  await server.pin(["tasks", "work"]);
  await expect.poll(() => LISTS.filter((list) => table.has([list, 1]))).toEqual(["home", "work"]);
});
