// Where rows expire, the write of an equal row changes their age and nothing else.
import {
  type NodeOptions,
  builtinTypes,
  createMemoryNetwork,
  createNode,
  createUndoManager,
  memoryStorage,
  pnCounter,
} from "coppice";
import { checkRows, defineTable, openTable, unchecked } from "coppice/collections";
import { type FeedChange, changeFeed, feedStatus } from "coppice/feeds";
import { startGateway } from "coppice/http";
import { SimulatedDisk } from "coppice/testing";
import { describe, expect, onTestFinished, test } from "vitest";

type Service = { id: string; port: number };

const HOUR = 3_600_000;
const TOKEN = "a-token-with-enough-characters-for-this-test";
const services = defineTable({
  name: "services",
  key: "id",
  schema: unchecked<Service>(),
  fields: { calls: pnCounter },
});
const policies = { services: { expireAfterMs: HOUR } };
const until = <Value>(read: () => Value) => expect.poll(read, { interval: 50, timeout: 60_000 });

async function start(options: NodeOptions = {}) {
  const node = await createNode({
    types: [services.type, ...builtinTypes],
    storage: memoryStorage(),
    policies,
    onNotice() {},
    ...options,
  });
  onTestFinished(() => node.close());
  const table = await openTable(node, services);
  const delivered = () => until(() => feedStatus(node)).toMatchObject([{ isActive: true, pending: 0 }]);
  return { node, table, delivered };
}

describe.for([
  ["an operator", TOKEN],
  ["a user", "ann"],
])("over HTTP, by %s", ([, token]) => {
  test("it refreshes the rows that the checks accept, and reaches no feed and no onWrite", async () => {
    let aheadMs = 0;
    const [changes, written] = [[] as FeedChange<string>[], [] as unknown[]];
    const { node, table, delivered } = await start({
      now: () => Date.now() + aheadMs,
      feeds: [
        changeFeed({ name: "all", table: services, allowStale: true, handle: (some) => void changes.push(...some) }),
      ],
      access: {
        identify: (id) => ({ id, rules: { write: [["services"]] } }),
        checks: [checkRows(services, ({ before }) => (before?.id === "fixed" ? "it is fixed" : undefined))],
        onWrite: (write) => void written.push(write),
      },
    });
    const gateway = await startGateway({ node, types: [services.type], tokens: new Map([[TOKEN, "admin"]]) });
    onTestFinished(() => gateway.close());
    const put = async (id: string) => {
      const body = JSON.stringify({ type: "rowmap", operations: [{ op: "set", args: [id, { id, port: 1 }] }] });
      const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
      const response = await fetch(`${gateway.url}/v1/groups/services%2F/operations`, {
        method: "POST",
        headers,
        body,
      });
      expect([response.status, await response.json()]).toMatchObject([200, { results: [false] }]);
    };
    await table.putAll(["live", "fixed", "idle"].map((id) => ({ id, port: 1 })));
    await delivered();
    changes.length = 0;
    await until(async () => {
      await put("live");
      if (token === TOKEN || aheadMs < HOUR / 2) await put("fixed");
      aheadMs += HOUR / 32;
      return table.get("idle");
    }).toBeUndefined();
    await delivered();
    const expired = token === TOKEN ? ["idle"] : ["fixed", "idle"];
    expect(changes.flatMap(({ keys = ["all"] }) => keys).toSorted()).toEqual(expired);
    expect([table.has("live"), table.has("fixed"), written]).toEqual([true, token === TOKEN, []]);
  });
});

test("it does not revive a row that another member deletes meanwhile", async () => {
  const network = createMemoryNetwork({ redialMs: [10, 20] });
  const [a, b] = [
    await start({ transport: network.transport("a") }),
    await start({ transport: network.transport("b") }),
  ];
  await a.node.connect("memory:/b");
  await a.table.putAll(["deleted", "changed"].map((id) => ({ id, port: 1 })));
  await until(() => b.table.size).toBe(2);
  network.partition("a", "b");
  await Promise.all([a.table.delete("deleted"), a.table.update("changed", { port: 2 })]);
  await b.table.putAll(["deleted", "changed", "last"].map((id) => ({ id, port: 1 })));
  network.heal();
  for (const { table } of [a, b])
    await until(() => Array.from(table.rows(), ({ id, port }) => id + port)).toEqual(["changed2", "last1"]);
  await b.table.put({ id: "deleted", port: 3 });
  await until(() => a.table.get("deleted")).toEqual({ id: "deleted", port: 3, calls: 0 });
});

test("it is no step of an undo history, and hinders none", async () => {
  const { table } = await start();
  const history = createUndoManager(table);
  const ports = [];
  for (const write of [
    () => table.put({ id: "a", port: 1 }),
    () => table.put({ id: "a", port: 1 }),
    () => table.delete("a"),
  ]) {
    history.startStep();
    await write();
  }
  for (const step of ["undo", "undo", "redo"] as const) {
    await history[step]();
    ports.push(table.get("a")?.port);
  }
  expect(ports).toEqual([1, undefined, 1]);
});

// The refreshes of the larger table exceed the recent events that a group keeps.
test.for([3, 12_000])("a sink that writes back %i rows falls silent, also after a restart", async (count) => {
  const [disk, versions] = [new SimulatedDisk(), new Map<string, FeedChange<string>>()];
  let received = 0;
  const open = async () => {
    let resolve = (): void => {};
    const opened = new Promise<void>((done) => (resolve = done));
    const feed = changeFeed({
      name: "ports",
      table: services,
      allowStale: true,
      versions: () => versions.values(),
      async handle(changes) {
        await opened;
        for (const change of changes) {
          versions.set(String(change.group), change);
          received += change.rows.length;
          await server.table.putAll(change.rows.map(({ id }) => ({ id, port: 80 })));
        }
      },
    });
    const server = await start({ storage: disk.backend(), feeds: [feed] });
    resolve();
    return server;
  };
  const first = await open();
  await first.table.putAll(Array.from({ length: count }, (_, index) => ({ id: `${index}`.padEnd(40, "x"), port: 0 })));
  await until(() => received).toBeGreaterThanOrEqual(2 * count);
  await first.delivered();
  await first.node.close();
  const before = received;
  await (await open()).delivered();
  expect(before).toBeLessThanOrEqual(4 * count);
  expect(received).toBe(before);
});
