/** @module-tag deep */
import { builtinTypes, gCounter, jsonMap, lwwMap, orMap, struct } from "@coppice/crdt";
import { createMemoryNetwork } from "@coppice/replication";
import { expect, onTestFinished, test, vi } from "vitest";
import { READ_TOKEN, type Served, TOKEN, serve } from "../http/gateway.test-support.ts";
import type { Operation } from "../http/groups/operations.ts";
import { type HttpClient, type LiveMap, createHttpClient } from "./index.ts";

function clientOf(nodes: readonly Served[], token = TOKEN): HttpClient {
  return createHttpClient({ urls: nodes.map(({ gateway }) => gateway.url), token });
}

async function open(client: HttpClient, group = "m"): Promise<LiveMap> {
  const map = client.liveMap(group);
  onTestFinished(() => map.close());
  await map.ready();
  return map;
}

const shows = (map: LiveMap, value: unknown) =>
  expect.poll(() => Object.fromEntries(map.snapshot()), { interval: 1 }).toEqual(value);

test("shows writes at once, in order, and continues on another member", async () => {
  const network = createMemoryNetwork();
  const [a, b] = [
    await serve({}, { transport: network.transport("a") }),
    await serve({}, { transport: network.transport("b") }),
  ];
  await b.node.connect("memory:/a");
  const client = clientOf([a, b]);
  const [map, second] = [await open(client), await open(client)];
  const seen = new Set<unknown>();
  const writes = [map.set("n", 1), map.set("n", 2), map.set("$at", new Date(5))];
  const stop = map.subscribe(() => seen.add(map.get("n")));
  await Promise.all(writes);
  await shows(second, { n: 2, $at: new Date(5) });
  expect([...seen]).toEqual([2]);
  expect(map.snapshot()).toBe(map.snapshot());
  stop();
  await a.gateway.close();
  await (await a.node.open("m", lwwMap())).mutate((entries) => entries.delete("n"));
  await shows(map, { $at: new Date(5) });
  await shows(await open(client), { $at: new Date(5) });
  await map.delete("$at");
  await shows(second, {});
  await map.set("n", 3);
  await b.node.delete("m");
  await shows(map, {});
});

test("a write that is retried, and replaced at once, counts once and gives way", async () => {
  const served = await serve();
  const replica = await served.node.open("m", lwwMap());
  const stop = replica.subscribe(() => {
    stop();
    void replica.mutate((entries) => entries.set("k", "theirs"));
  });
  const map = await open(clientOf([served]));
  const send = fetch;
  const spy = vi.spyOn(globalThis, "fetch").mockImplementationOnce(async (...request) => {
    await send(...request);
    throw new TypeError("fetch failed");
  });
  onTestFinished(() => spy.mockRestore());
  await map.set("k", "mine");
  await shows(map, { k: "theirs" });
  expect(replica.status.events).toBe(2);
});

test("refusals withdraw a write, or close the map", async () => {
  let read = ["m", "n"];
  const served = await serve(
    {},
    { access: { identify: (id) => (id === "ann" ? { id, rules: { read } } : undefined) } },
  );
  await (await open(clientOf([served]))).set("k", 1);
  const reader = await open(clientOf([served], READ_TOKEN));
  await expect(reader.set("k", 2)).rejects.toMatchObject({ code: "FORBIDDEN", applied: false });
  expect(reader.get("k")).toBe(1);
  await expect(open(clientOf([served], "bob"))).rejects.toMatchObject({ code: "UNAUTHORIZED" });
  const ann = clientOf([served], "ann");
  const [map, other] = [await open(ann), await open(ann, "n")];
  read = ["n"];
  served.node.recheckAccess();
  await shows(map, {});
  expect([map.status, map.error?.code, other.status]).toEqual(["closed", "FORBIDDEN", "live"]);
  await (await served.node.open("n", gCounter)).mutate((counter) => counter.increment());
  await expect.poll(() => other.error?.code).toBe("TYPE_CONFLICT");
});

const VIEWS = {
  "without a shape": builtinTypes,
  "as JSON": [jsonMap],
  "with declared fields": [orMap(struct({ a: gCounter, b: orMap(gCounter) }))],
};

test.each(Object.entries(VIEWS))(
  "changes and reads of paths agree with the whole of a nested map, %s",
  async (_, types) => {
    const network = createMemoryNetwork();
    const writer = await serve({}, { transport: network.transport("a") });
    const served = await serve({ types }, { transport: network.transport("b") });
    await served.node.connect("memory:/a");
    const [client, writing] = [clientOf([served]), clientOf([writer])];
    const map = await open(client);
    let seed = 1;
    const pick = <Item>(...items: Item[]): Item =>
      items[(seed = (seed * 48_271) % 2_147_483_647) % items.length] as Item;
    const key = (): string => pick("a", "b");
    const operation = (): Operation => {
      const path = pick([], [key()], [key(), key()]);
      const on = (type: string, op: string, ...args: unknown[]): Operation => ({
        path: [...path, { key: key(), type }],
        op,
        args,
      });
      const removal = { path, op: "delete", args: [key()] };
      return pick(
        on("gcounter", "increment"),
        on("lww", "set", { a: seed }),
        on("orset", pick("add", "delete"), 1),
        on("list", "push", 1),
        on("ormap", "clear"),
        removal,
        removal,
      );
    };
    await writing.write("m", {
      type: "ormap",
      operations: [{ path: [{ key: "c", type: "gcounter" }], op: "increment" }],
    });
    for (let round = 0; round < 100; round++) {
      const { sessionToken } = await writing.write("m", { operations: [operation(), operation()] });
      const { value } = await client.read("m", { sessionToken });
      await shows(map, value);
      const path = pick([key()], [key(), key()], [key(), key(), key()]);
      const part = path.reduce((above, step) => (above as Record<string, unknown> | undefined)?.[step], value);
      expect((await client.read("m", { key: path })).value).toEqual(part ?? null);
    }
  },
);
