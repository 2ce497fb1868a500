// Every public call that takes a signal treats it alike, whether or not it has something to wait for.
import { getEventListeners } from "node:events";
import * as coppice from "coppice";
import * as collections from "coppice/collections";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";

const { gCounter, memoryStorage } = coppice;
const network = coppice.createMemoryNetwork();
const types = [gCounter];
const schema = collections.unchecked<{ id: number }>();
const server = await coppice.createNode({
  types,
  storage: memoryStorage(),
  transport: network.transport("server"),
  clients: network.transport("clients"),
  access: { identify: (id) => ({ id, rules: { delete: ["views", ["client"], "unknown"] } }) },
});
const [memberAddress = "", clientAddress] = [server.addresses()[0], "memory:/clients"];
const nodes = {
  alone: [await coppice.createNode({ types }), undefined],
  member: [await coppice.createNode({ types, transport: network.transport("member") }), memberAddress],
  client: [
    await coppice.createClient({ types, storage: memoryStorage(), transport: network.transport("a"), credential: "a" }),
    clientAddress,
  ],
} as const;

afterAll(() => Promise.all([server, ...Object.values(nodes).map(([node]) => node)].map((node) => node.close())));

describe.each(Object.entries(nodes))("%s", async (name, [node, address]) => {
  const definition = collections.defineTable({ name: name, key: "id", schema });
  if (address !== undefined) await node.connect(address);
  const views = await node.open("views", gCounter);
  await views.mutate((group) => group.increment());
  await views.synced();
  const table = await collections.openTable(node, definition);
  await table.synced();
  const calls: Record<string, (options: { signal: AbortSignal }) => unknown> = {
    open: (options) => node.open("views", gCounter, options),
    ...("find" in node && { find: (options) => node.find("views", options) }),
    delete: (options) => node.delete("unknown", options),
    snapshot: (options) => node.snapshot("views", options),
    sync: (options) => node.sync(options),
    ...(address !== undefined && { connect: (options) => node.connect(address, options) }),
    synced: (options) => views.synced(options),
    atLeast: (options) => views.atLeast(views.sessionToken(), options),
    openTable: (options) => collections.openTable(node, definition, options),
    "table.synced": (options) => table.synced(options),
    putAll: (options) => table.putAll([{ id: 1 }], options),
    replaceAll: (options) => table.replaceAll([{ id: 1 }], options),
    drop: (options) => table.drop(options),
  };

  test.each(Object.entries(calls))("%s rejects with the reason of an aborted signal", async (_call, call) => {
    const reason = new Error("no longer needed");
    await expect(call({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  });

  test.each(Object.entries(calls))("%s accepts a polyfill without throwIfAborted, and false", async (_call, call) => {
    const polyfill = Object.assign(new EventTarget(), { aborted: false });
    for (const signal of [polyfill, false]) await expect(call({ signal } as never)).resolves.not.toBeInstanceOf(Error);
  });
});

test("a controller or a bare signal is refused", async () => {
  const [[node], controller] = [nodes.alone, new AbortController()];
  const refusal = (call: string): string => `${call} takes a signal as { signal: controller.signal }`;
  await expect(node.open("views", gCounter, { signal: controller as never })).rejects.toThrow(refusal("open"));
  const views = await node.open("views", gCounter);
  await expect(views.synced(controller.signal as never)).rejects.toThrow(refusal("synced"));
});

test("a client that asks for a majority is not advised to set an option that it lacks", async () => {
  const views = await nodes.client[0].open("views", gCounter);
  await expect(views.readBarrier({ from: "majority" })).rejects.toThrow("use the number 1");
  await views.readBarrier({ from: 1, timeoutMs: 120_000 });
});

test("any number of waits add one listener to their signal, and remove it", async () => {
  const [a, b] = await Promise.all(
    ["b", "c"].map((name) => coppice.createNode({ types, transport: network.transport(name) })),
  );
  if (a === undefined || b === undefined) throw new Error("no nodes");
  onTestFinished(async () => void (await Promise.all([a.close(), b.close()])));
  await a.connect("memory:/c");
  const views = await a.open("views", gCounter);
  network.partition("b", "c");
  const controller = new AbortController();
  const { signal } = controller;
  const waits = Array.from({ length: 20 }, (_, index) => [
    a.open(["new", index], gCounter, { signal }),
    a.connect("memory:/c", { signal }),
    a.sync({ signal }),
    views.mutate((group) => group.increment(), { ack: { replicas: 1 }, signal }),
    views.readBarrier({ from: 1, signal }),
    views.changes({ signal }).next(),
  ]).flat();
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  controller.abort();
  await Promise.allSettled(waits);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
