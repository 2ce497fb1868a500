// Models of two versions on one directory: the first to open it serves the other through the socket.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { defineTable, model } from "../index.ts";

const base = { name: "people", key: "id", indexes: { price: "price" } } as const;
const shape = { id: z.string(), price: z.number() };
const older = defineTable({ ...base, schema: z.object({ ...shape, state: z.enum(["open"]).optional() }) });
const schema = z.object({
  ...shape,
  state: z.string().optional(),
  phone: z.string().optional(),
  label: z.string().optional(),
});
const newer = defineTable({
  ...base,
  schema,
  read: (stored) => schema.parse({ label: `costs ${Number(stored["price"])}`, ...stored }),
});

/** The definition that was declared last serves the rows, as it does in the process that has the data open. */
async function start(owner: "older" | "newer") {
  const data = await mkdtemp(join(tmpdir(), "coppice-model-"));
  const [Old, New] = [model(older), model(newer)];
  const [First, Second] = owner === "older" ? [Old, New] : [New, Old];
  const stores = [await First.open(data)];
  await First.exists("any");
  stores.push(await Second.open(data));
  onTestFinished(async () => {
    for (const store of stores.toReversed()) await store.close();
    await rm(data, { recursive: true });
  });
  return { Old, New, stores, data };
}

it.for(["older", "newer"] as const)(
  "each version keeps what the other wrote while the %s one serves",
  async (owner) => {
    const { Old, New } = await start(owner);
    await new New({ id: "a", price: 1, phone: "1", state: "blocked" }).save();
    const old = await Old.load("a");
    await New.update("a", () => ({ phone: "2" }));
    await Object.assign(old as NonNullable<typeof old>, { price: 2 }).save();
    await Old.update("a", ({ price }) => ({ price: price + 1 }));
    expect(await Old.load("a")).toEqual({ id: "a", price: 3, phone: "2", state: "blocked" });
    await new Old({ id: "a", price: 4 }).save();
    for await (const found of New.scan()) expect(found).toEqual({ id: "a", price: 4, phone: "2", label: "costs 4" });
  },
);

it("calls on one key take effect in their order, also when a save needs a second attempt", async () => {
  const { Old, New, stores } = await start("older");
  await new Old({ id: "a", price: 1 }).save();
  const calls = [new New({ id: "a", price: 2 }).save(), New.load("a"), New.delete("a"), New.exists("a")];
  expect(await Promise.all(calls)).toMatchObject([undefined, { price: 2 }, true, false]);
  const object = new New({ id: "b", price: 1 });
  await object.save();
  const saves = [5, 1].map((price) => Object.assign(object, { price }).save());
  await Promise.all([...saves, stores[1]?.close()]);
  expect((await Old.load("b"))?.price).toBe(1);
});

it("the version of the writer decides whether it may write, not that of the process that serves", async () => {
  const { Old, data } = await start("older");
  const Closing = model(defineTable({ ...base, schema, version: 2, writableFrom: 2 }));
  await using _store = await Closing.open(data);
  await new Closing({ id: "a", price: 1 }).save();
  await expect(new Old({ id: "b", price: 1 }).save()).rejects.toMatchObject({ code: "UNSUPPORTED_VERSION" });
  expect(await Closing.delete("a")).toBe(true);
});

it("a scan returns each object once while the loop moves and adds objects", async () => {
  const Item = model(older);
  await using _store = await Item.open("memory:");
  await Promise.all(Array.from({ length: 300 }, (_, n) => new Item({ id: `i${n}`, price: n }).save()));
  const seen: string[] = [];
  for await (const item of Item.scan({ by: "price" })) {
    if (seen.push(item.id) > 300) break;
    if (seen.length > 1) continue;
    await Object.assign(item, { price: 1000 }).save();
    await Item.update("i299", () => ({ price: -1 }));
    await new Item({ id: "new", price: 2000 }).save();
  }
  expect(seen).toEqual(Array.from({ length: 300 }, (_, n) => `i${n}`));
});
