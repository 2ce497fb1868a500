import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "@coppice/replication";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { defineTable, model, openMap, openTable } from "../index.ts";
import { Guest } from "./guest.ts";
import { Owner } from "./owner.ts";
import { socketPath } from "./socket-path.ts";

async function folder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "coppice-order-"));
  onTestFinished(() => rm(path, { recursive: true }));
  return path;
}

async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

/** A function for `update` that returns once `until` has settled. */
function after<Result>(until: () => Promise<unknown>, result: Result): () => Promise<Result> {
  return () => until().then(() => result);
}

describe.for(["owner", "guest"])("calls on a map that are not awaited, as the %s,", (role) => {
  async function start() {
    const path = await folder();
    const [owner, guest] = [await openMap(path), await openMap(path)];
    onTestFinished(() => guest.close().then(() => owner.close()));
    return role === "owner" ? { map: owner, other: guest } : { map: guest, other: owner };
  }

  it("see earlier writes, and do not undo later ones", async () => {
    const { map } = await start();
    expect(await Promise.all([map.set("a", 1), collect(map.keys()), map.size()])).toEqual([undefined, ["a"], 1]);
    await Promise.all([map.set("b", 1), map.clear(), map.set("a", 2)]);
    expect(await collect(map)).toEqual([["a", 2]]);
    const add = (): Promise<number> => map.update("a", (value) => Number(value ?? 0) + 1);
    const calls = [add(), map.get("a"), map.set("a", 10), add(), map.delete("a"), add(), map.clear(), map.has("a")];
    expect(await Promise.all(calls)).toEqual([3, 3, undefined, 11, true, 1, undefined, false]);
    expect(await Promise.all([map.update("a", async () => 5), add(), map.get("a")])).toEqual([5, 6, 6]);
  });

  it("have the results of the same calls in sequence", { tags: "deep" }, async () => {
    const { map } = await start();
    const plain = new Map<string, number>();
    const add = (value: unknown): number => Number(value ?? 0) + 1;
    const added = (key: string): unknown => plain.set(key, add(plain.get(key))).get(key);
    const calls: ((key: string, value: number) => readonly [Promise<unknown>, unknown])[] = [
      (key) => [map.get(key), plain.get(key)],
      (key, value) => [map.set(key, value), void plain.set(key, value)],
      (key) => [map.delete(key), plain.delete(key)],
      (key) => [map.update(key, add), added(key)],
      (key) => [map.update(key, async (value) => add(value)), added(key)],
      (key) => [map.clear({ prefix: key }), void plain.delete(key)],
      () => [map.clear(), plain.clear()],
    ];
    const anyStep = fc.tuple(fc.constantFrom(...calls), fc.constantFrom("a", "b", "c"), fc.nat(99), fc.nat(5));
    const property = fc.property(fc.array(anyStep, { maxLength: 30, size: "max" }), async (steps) => {
      const made = [];
      for (const [call, key, value, pause] of steps) {
        made.push(call(key, value));
        if (pause === 0) await new Promise(setImmediate);
      }
      expect(await Promise.all(made.map(([result]) => result))).toEqual(made.map(([, expected]) => expected));
      expect(new Map(await collect(map))).toEqual(plain);
    });
    await fc.assert(property, { numRuns: 30, endOnFailure: true });
  });

  it("pass an update whose function waits, which then sees their result", async () => {
    const { map } = await start();
    await Promise.all(["set", "deleted", "in/range", "untouched"].map((key) => map.set(key, 10)));
    const add = (key: string): Promise<number> => map.update(key, (value) => later.then(() => Number(value ?? 0) + 1));
    const updates = ["set", "deleted", "in/range", "untouched"].map(add);
    const later: Promise<unknown> = Promise.all([
      map.set("set", 2),
      map.delete("deleted"),
      map.clear({ prefix: "in/" }),
    ]);
    expect(await Promise.all(updates)).toEqual([3, 1, 1, 11]);
    expect(Object.fromEntries(await collect(map))).toEqual({ set: 3, deleted: 1, "in/range": 1, untouched: 11 });
  });

  it("proceed after an update that fails", async () => {
    const { map } = await start();
    const fail = (): never => {
      throw new Error("failed");
    };
    const updates = [fail, async () => fail(), () => map.size().then(fail)].map((fn) => map.update("a", fn));
    const results = await Promise.allSettled([...updates, map.set("a", 1), map.get("a")]);
    expect(results.map((result) => (result.status === "fulfilled" ? result.value : "failed"))).toEqual([
      "failed",
      "failed",
      "failed",
      undefined,
      1,
    ]);
  });

  it("may come from the function of an update and from a loop", async () => {
    const { map } = await start();
    const add = (): Promise<number> =>
      map.update("n", async (value) => {
        await Promise.all([map.get("n"), map.set("x", 1), collect(map), map.clear({ prefix: "x" }), map.sync()]);
        return Number(value ?? 0) + 1;
      });
    await Promise.all([add(), add(), add()]);
    for await (const [key, value] of map) await map.set(key, Number(value) * 2);
    expect(await collect(map)).toEqual([["n", 6]]);
    await map.update(
      "n",
      after(() => map.set("n", 7), 8),
    );
    expect(await map.get("n")).toBe(8);
    await expect(
      map.update(
        "n",
        after(() => map.close(), 9),
      ),
    ).rejects.toMatchObject({ code: "CLOSED" });
  });

  it("end before close does", async () => {
    const { map, other } = await start();
    await map.set("old", 1);
    const calls = [map.clear(), map.update("a", () => 1), map.update("b", async () => 2), map.size()];
    const closing = map.close();
    await expect(map.get("a")).rejects.toMatchObject({ code: "CLOSED" });
    await Promise.all([...calls, closing]);
    expect(Object.fromEntries(await collect(other))).toEqual({ a: 1, b: 2 });
  });
});

it("sync covers the earlier calls", async () => {
  await using node = await createNode({});
  await using map = await openMap(node);
  const ended: string[] = [];
  vi.spyOn(node, "sync").mockImplementation(async () => void ended.push("sync"));
  const calls = [map.clear(), map.set("a", 1), map.update("b", async () => 2)];
  await Promise.all([...calls.map((call) => call.then(() => ended.push("write"))), map.sync()]);
  expect(ended).toEqual(["write", "write", "write", "sync"]);
});

it("calls that a closing owner refuses fail together, so that no new call passes them", async () => {
  const path = socketPath(await folder()) as string;
  let answer = (_values: []): void => {};
  const held = new Promise<[]>((resolve) => (answer = resolve));
  const service = { call: vi.fn<() => Promise<[]>>(() => held), close: async () => {} };
  const owner = await Owner.listen(path, service);
  const guest = (await Guest.connect(path)) as Guest;
  const taken = guest.call("map:map", "size", []);
  await vi.waitUntil(() => service.call.mock.calls.length > 0, { timeout: 30_000 });
  const closing = owner.close();
  const failures: unknown[] = [];
  const refused = guest.call("map:map", "size", []).catch((error: unknown) => failures.push(error));
  // Each turn of the event loop carries the request or its refusal one step further.
  for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate);
  answer([]);
  await Promise.all([taken, closing]);
  expect(failures).toEqual([]);
  owner.end();
  await refused;
  expect(failures).toMatchObject([{ name: "LinkLost", mayBeDone: false }]);
});

describe("calls on a model that are not awaited", () => {
  const schema = z.object({ id: z.string(), a: z.number().default(0), b: z.number().default(0) });
  const items = defineTable({ name: "ordered", key: "id", schema });
  const Item = model(items);

  it("take effect in their order", async () => {
    await using _store = await Item.open("memory:");
    const item = new Item({ id: "k" });
    await item.save();
    const update = (): Promise<unknown> => Item.update("k", () => ({ a: 1 }));
    const calls = [update(), Item.load("k"), Object.assign(item, { a: 2 }).save(), Item.load("k")];
    const results = await Promise.all([...calls, update(), Item.delete("k"), Item.exists("k")]);
    expect(results).toMatchObject([{ a: 1 }, { a: 1 }, undefined, { a: 2 }, { a: 1 }, true, false]);
  });

  it("end before close does", async () => {
    await using node = await createNode({});
    const store = await Item.open(node);
    const calls = [new Item({ id: "k" }).save(), Item.update("k", async () => ({ a: 1 }))];
    await Promise.all([...calls, store.close()]);
    using table = await openTable(node, items);
    expect(table.get("k")?.a).toBe(1);
  });
});
