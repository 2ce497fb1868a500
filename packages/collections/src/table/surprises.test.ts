// Orders of calls, and values, that programs come to by accident.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "@coppice/replication";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { defineTable, model, openMap, openTable, sum, transact, unchecked } from "../index.ts";

const rows = defineTable({
  name: "rows",
  key: "id",
  schema: unchecked<{ id: string; n?: number | bigint }>(),
  indexes: { n: "n" },
  unique: ["n"],
});
const chats = defineTable({
  name: "chats",
  key: ["chat", "seq"],
  partitionBy: "chat",
  schema: unchecked<{ chat: string; seq: number }>(),
});
const coded = (code: string): Error => expect.objectContaining({ code }) as Error;

async function start(options: Parameters<typeof createNode>[0] = {}) {
  const node = await createNode({ onNotice: () => {}, ...options });
  onTestFinished(() => node.close());
  return node;
}

async function loaded() {
  const table = await openTable(await start(), rows);
  await expect.poll(() => table.query().isLoading).toBe(false);
  return table;
}

describe("subscribers", () => {
  it("are told of a change that somebody has read before", async () => {
    const table = await loaded();
    const [query, told] = [table.query(), vi.fn<() => void>()];
    query.subscribe(told);
    transact(() => {
      table.put({ id: "a" });
      query.getSnapshot();
    });
    expect(told).toHaveBeenCalledOnce();
  });

  it("hear nothing of rows that were read and taken back", async () => {
    const table = await loaded();
    const [query, told] = [table.query(), vi.fn<() => void>()];
    query.subscribe(() => {});
    table.subscribe(told);
    const attempt = (): void => {
      table.put({ id: "a" });
      if (query.getSnapshot().length > 0) throw new Error("too many");
    };
    expect(() => transact(attempt)).toThrow("too many");
    expect([told.mock.calls, query.getSnapshot()]).toEqual([[], []]);
  });

  it("are told though another one throws", async () => {
    const table = await loaded();
    const [query, told] = [table.query(), vi.fn<() => void>()];
    query.subscribe(() => JSON.parse("{"));
    query.subscribe(told);
    table.put({ id: "a" });
    expect(told).toHaveBeenCalledOnce();
  });

  it("see a sum recover from a row without a number", async () => {
    const table = await loaded();
    const total = table.query(
      {},
      sum(({ n }) => Number(n)),
    );
    total.subscribe(() => {});
    table.put({ id: "a", n: 1 });
    table.put({ id: "b" });
    table.update("b", { n: 2 });
    expect(total.getSnapshot()).toBe(3);
  });
});

describe("tables", () => {
  it("index 64-bit integers exactly", async () => {
    const table = await loaded();
    const steps = [-1025n, -10n, -9n, -1n, 0n, 1n, 9n, 10n, 1025n];
    const values = [-(2n ** 63n), 0n, 2n ** 53n, 2n ** 63n].flatMap((base) => steps.map((step) => base + step));
    for (const n of values) table.put({ id: String(-n), n });
    expect(Array.from(table.rows({ by: "n" }), ({ n }) => n)).toEqual(values);
    for (const n of values) expect([...table.rows({ by: "n", eq: n })]).toEqual([{ id: String(-n), n }]);
  });

  it("do not transform in an update what it leaves alone, and give a default for what it takes out", async () => {
    const schema = z
      .object({ id: z.string(), price: z.number().transform((euros) => euros * 100), name: z.string().default("new") })
      .transform((row) => ({ ...row, label: row.name.toUpperCase() }));
    const table = await openTable(await start(), defineTable({ name: "goods", key: "id", schema }));
    table.put({ id: "a", price: 2, name: "nut" });
    expect(await table.update("a", { name: undefined })).toEqual({ id: "a", price: 200, name: "new", label: "NEW" });
  });

  it("are not emptied by a filter without a value, or an empty list", async () => {
    const table = await loaded();
    table.put({ id: "a" });
    for (const range of [{ filter: undefined }, []])
      expect(() => table.deleteAll(range as object)).toThrow(coded("INVALID_RANGE"));
  });

  it("refuse a range of a partition that is not open", async () => {
    const table = await openTable(await start(), chats, { partition: "a" });
    expect(() => table.rows({ eq: "b" })).toThrow(coded("NOT_LOADED"));
    expect(() => table.deleteAll({ eq: ["b", 1] })).toThrow(coded("NOT_LOADED"));
  });

  it("begin dropped partitions anew", async () => {
    const node = await start();
    const first = await openTable(node, chats);
    await first.put({ chat: "a", seq: 1 });
    await first.drop();
    first.close();
    const second = await openTable(node, chats);
    expect(() => second.put({ chat: "a", seq: 2 })).toThrow(coded("GROUP_DELETED"));
    (await openTable(node, chats, { recreate: true })).put({ chat: "a", seq: 3 });
    expect([...second.rows()]).toEqual([{ chat: "a", seq: 3 }]);
  });

  it("acknowledge a repeated write only once the first is stored", async () => {
    const disk = new SimulatedDisk();
    const table = await openTable(await start({ storage: disk.backend() }), rows);
    const has = async (copy: SimulatedDisk) =>
      (await openTable(await start({ storage: copy.backend() }), rows)).has("a");
    table.put({ id: "a" });
    await table.put({ id: "a" });
    expect(await has(disk.clone())).toBe(true);
    table.delete("a");
    await table.delete("a");
    expect(await has(disk.clone())).toBe(false);
    await table.put({ id: "a" });
    await transact(() => table.put({ id: "a" }), { ack: "sync" });
    expect(await has(disk.afterPowerCut())).toBe(true);
  });
});

describe("maps", () => {
  it("finish before they close what was asked, as guest and as owner", async () => {
    const data = await mkdtemp(join(tmpdir(), "coppice-map-"));
    onTestFinished(() => rm(data, { recursive: true }));
    const [owner, guest] = [await openMap(data), await openMap(data)];
    await Promise.all([guest.set("a", 1), guest.close()]);
    await Promise.all([owner.set("b", 1), owner.close()]);
    await using again = await openMap(data);
    expect(await again.size()).toBe(2);
  });

  it("carry out calls on a key in their order, while they are loading", { tags: "deep" }, async () => {
    await using map = await openMap(await start());
    const calls: Promise<unknown>[] = [];
    const seen: Promise<unknown>[] = [];
    for (let step = 0; step < 3000; step++) {
      calls.push(map.set("a", step));
      seen.push(map.get("a"));
      if (step === 5) calls.push(map.size());
      await (step % 100 === 99 ? new Promise(setImmediate) : undefined);
    }
    await Promise.all(calls);
    expect(await Promise.all(seen)).toEqual(seen.map((_, step) => step));
  });

  it("store what an update changes in place, and nothing that a reader does", async () => {
    await using map = await openMap(await start());
    await map.set("bytes", Uint8Array.of(1));
    ((await map.get("bytes")) as Uint8Array).fill(9);
    await map.set("list", [1]);
    await map.update("list", (list) => (list as number[]).fill(2));
    expect([await map.get("bytes"), await map.get("list")]).toEqual([Uint8Array.of(1), [2]]);
  });
});

describe("models", () => {
  const schema = z.object({ id: z.string(), tags: z.array(z.string()) });
  class Note extends model(defineTable({ name: "notes", key: "id", schema, indexes: { tag: ({ tags }) => tags } })) {}

  it("save changes in place, also those made while saving, and keep fields of newer programs", async () => {
    const node = await start();
    const newer = await openTable(node, defineTable({ name: "notes", key: "id", schema: schema.loose() }));
    newer.put({ id: "a", tags: [], colour: "red" });
    await using _ = await Note.open(node);
    const note = await Note.load("a");
    note?.tags.push("x");
    const saving = note?.save();
    note?.tags.push("y");
    await saving;
    await note?.save();
    expect(newer.get("a")).toEqual({ id: "a", tags: ["x", "y"], colour: "red" });
    await expect(Note.update("a", () => ({ id: "b" }))).rejects.toThrow(coded("INVALID_KEY"));
  });

  it("scan each object once, over several pages of an index with several values", async () => {
    await using _ = await Note.open(await start());
    await Promise.all(Array.from({ length: 300 }, (_item, id) => new Note({ id: `n${id}`, tags: ["x", "y"] }).save()));
    const found = [];
    for await (const { id } of Note.scan({ by: "tag" })) found.push(id);
    expect(found).toHaveLength(300);
  });
});
