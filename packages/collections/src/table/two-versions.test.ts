// Two versions of a program write to one table.
import type { StandardSchema } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { defineTable, model, openTable, unchecked } from "../index.ts";
import { Pair } from "../nodes.test-support.ts";

interface Row {
  readonly id: string;
  readonly [field: string]: unknown;
}

const define = (schema: StandardSchema, read?: (stored: Row) => Row) =>
  defineTable({
    name: "rows",
    key: "id",
    schema: schema as StandardSchema<Row>,
    ...(read && { read: (stored) => read(stored as Row) }),
  });
const anything = define(unchecked());

describe("random edits of two versions", () => {
  const shape = { id: z.string(), name: z.string().trim() };
  const older = define(
    z.object({ ...shape, state: z.enum(["open", "done"]), address: z.object({ city: z.string() }) }),
  );
  const newer = define(
    z.object({
      ...shape,
      state: z.enum(["open", "done", "blocked"]),
      address: z.object({ city: z.string(), zip: z.string().optional() }),
      plan: z.string().default("free"),
      title: z.string(),
    }),
    (stored) => ({ ...stored, title: stored["title"] ?? `about ${String(stored["name"])}` }),
  );
  const FIELDS = ["name", "state", "address", "plan", "title"] as const;
  const IDS = ["a", "b", "c"];
  const edit = fc.record({
    id: fc.constantFrom(...IDS),
    field: fc.constantFrom(...FIELDS),
    prefersOlder: fc.boolean(),
    way: fc.constantFrom("update", "put", "save", "model update"),
  });
  /** While the nodes are apart, each field is edited on one of them, so that the result does not depend on clocks. */
  const round = fc.record({
    onFirst: fc.subarray([...FIELDS]),
    edits: fc.array(edit, { minLength: 8, maxLength: 16 }),
  });

  /** A new value of a field. Each version sets only the parts that it knows. */
  function changed(field: string, isOlder: boolean, row: Row, serial: number): unknown {
    if (field === "state") return isOlder ? (row["state"] === "open" ? "done" : "open") : "blocked";
    if (field !== "address") return `${field} ${serial}`;
    return { ...(row["address"] as object), [isOlder ? "city" : "zip"]: `${serial}` };
  }

  async function openBoth(node: Pair["a"]) {
    const open = async (definition: typeof older) => {
      const Model = model(definition);
      await Model.open(node);
      return { Model, table: await openTable(node, definition) };
    };
    return { older: await open(older), newer: await open(newer) };
  }

  async function play(
    rounds: readonly (typeof round extends fc.Arbitrary<infer Round> ? Round : never)[],
  ): Promise<void> {
    await using pair = await Pair.start();
    const sides = [await openBoth(pair.a), await openBoth(pair.b)] as const;
    const wanted = new Map<string, Row>(IDS.map((id) => [id, { id, name: id, state: "open", address: { city: id } }]));
    await sides[0].older.table.putAll(wanted.values());
    await pair.converged();
    let serial = 0;
    for (const { onFirst, edits } of rounds) {
      pair.cut();
      for (const { id, field, prefersOlder, way } of edits) {
        const isOlder = prefersOlder && field !== "plan" && field !== "title";
        const { table, Model } = sides[onFirst.includes(field) ? 0 : 1][isOlder ? "older" : "newer"];
        const row = table.getOrThrow(id);
        const changes = { [field]: changed(field, isOlder, row, ++serial) };
        // A put that changes nothing would store the migration.
        if (changes[field] === row[field]) continue;
        if (way === "update") table.update(id, changes);
        else if (way === "put") table.put({ ...row, ...changes });
        else if (way === "save")
          await Object.assign((await Model.load(id)) as { save(): Promise<void> }, changes).save();
        else await Model.update(id, () => changes);
        wanted.set(id, { ...(wanted.get(id) as Row), ...changes });
      }
      await pair.heal();
      for (const [id, row] of wanted) {
        const expected = { plan: "free", title: `about ${String(row["name"])}`, ...row };
        for (const side of sides) expect({ plan: "free", ...side.newer.table.get(id) }).toEqual(expected);
      }
    }
  }

  const property = fc.property(fc.array(round, { minLength: 2, maxLength: 3 }), play);
  it("all stay", () => fc.assert(property, { numRuns: 2 }));
  it("all stay, in many runs", { tags: "deep" }, () => fc.assert(property, { numRuns: 80 }));
});

/** A table of one version, and the same rows as they are stored. */
async function beside(row: object, schema: StandardSchema, read?: (stored: Row) => Row) {
  const node = await createNode({});
  onTestFinished(() => node.close());
  const [table, raw] = [await openTable(node, define(schema, read)), await openTable(node, anything)];
  raw.put({ id: "a", ...row });
  return { table, stored: () => ({ ...raw.get("a"), id: undefined }) };
}

describe("values of a newer version", () => {
  const id = z.string();
  const state = z.enum(["open", "done"]);

  it("stay under a strict schema, which still refuses a new stray field", async () => {
    const schema = z.strictObject({ id, name: z.string().trim(), address: z.strictObject({ city: z.string() }) });
    const { table, stored } = await beside({ name: "x", phone: 1, address: { city: "Rom", zip: 2 } }, schema);
    table.update("a", { name: " y " });
    table.put({ id: "a", name: "y", address: { city: "Rome" } });
    expect(stored()).toEqual({ name: "y", phone: 1, address: { city: "Rome", zip: 2 } });
    expect(() => table.update("a", { nmae: "z" })).toThrow("nmae");
  });

  it("do not let other invalid values or a broken refinement through", async () => {
    const schema = z
      .object({ id, state, from: z.number(), to: z.number() })
      .refine(({ from, to }) => from < to, "order");
    const { table, stored } = await beside({ state: "blocked", from: 1, to: 2 }, schema);
    expect(() => table.update("a", { state: "odd" })).toThrow("state");
    expect(() => table.update("a", { from: "1" })).toThrow("from");
    expect(() => table.update("a", { from: 3 })).toThrow("order");
    expect(() => table.put({ id: "b", state: "blocked", from: 1, to: 2 })).toThrow("state");
    table.update("a", { to: 3 });
    expect(stored()).toEqual({ state: "blocked", from: 1, to: 3 });
  });

  it("stay where the schema would replace them with a fallback", async () => {
    const schema = z.object({
      id,
      n: z.number(),
      state: state.catch("open"),
      inner: z.object({ n: z.number(), state: state.catch("open") }),
    });
    const { table, stored } = await beside({ n: 1, state: "blocked", inner: { n: 1, state: "blocked" } }, schema);
    table.put({ ...table.getOrThrow("a"), n: 2, inner: { n: 2, state: "blocked" } });
    expect(stored()).toEqual({ n: 2, state: "blocked", inner: { n: 2, state: "blocked" } });
  });

  it("stay with their element when an array is edited", async () => {
    const items = [1, 2, 3].map((n) => ({ n, state: n === 3 ? "blocked" : "open", note: `of ${n}` }));
    const { table, stored } = await beside(
      { items },
      z.object({ id, items: z.array(z.object({ n: z.number(), state })) }),
    );
    const [, second, third] = items;
    table.update("a", {
      items: [
        { ...third, n: 30 },
        { n: 4, state: "open" },
        { n: 2, state: "open" },
        { n: 5, state: "open" },
      ],
    });
    expect(stored()).toEqual({
      items: [{ ...third, n: 30 }, { n: 4, state: "open" }, second, { n: 5, state: "open" }],
    });
  });

  it("cannot be set through a schema that strips them, but can be removed by name", async () => {
    const { table, stored } = await beside({ role: "user", old: 1 }, z.object({ id }));
    table.put({ id: "a", role: "admin" });
    table.update("a", { role: "admin", old: undefined });
    expect(stored()).toEqual({ role: "user" });
  });

  it("may lack a field that this version requires", async () => {
    const schema = z.object({ id, gone: z.number(), email: z.string().toLowerCase() });
    const { table, stored } = await beside({ email: "a", phone: 1 }, schema);
    table.update("a", { email: "B", stray: 1 });
    expect(stored()).toEqual({ email: "b", phone: 1 });
  });

  it("are not converted again when a row is put back, at any depth", async () => {
    const cents = z.number().transform((n) => n * 100);
    const items = z.array(z.object({ price: cents, name: z.string() }));
    const first = { price: 200, name: "a" };
    const { table, stored } = await beside({ price: 200, items: [first] }, z.object({ id, price: cents, items }));
    await table.putAll(table.rows());
    await table.replaceAll(table.rows());
    expect(stored()).toEqual({ price: 200, items: [first] });
    table.put({ ...table.getOrThrow("a"), items: [{ ...first, name: "b" }] });
    expect(stored()).toEqual({ price: 200, items: [{ price: 200, name: "b" }] });
    table.put({ id: "a", price: 3, items: [{ price: 4, name: "b" }] });
    expect(stored()).toEqual({ price: 300, items: [{ price: 400, name: "b" }] });
    expect(table.update("a", { price: 300 }).result).toMatchObject({ price: 30_000 });
  });
});

describe("read", () => {
  const rename = ({ name, ...rest }: Row): Row => ({
    ...rest,
    ...(name !== undefined && { fullName: rest["fullName"] ?? name }),
  });

  it("is stored by putting the rows back, and by no other write", async () => {
    const { table, stored } = await beside({ name: "Ann", n: 1 }, unchecked(), rename);
    table.update("a", { n: 2 });
    table.put({ ...table.getOrThrow("a"), n: 3 });
    expect(stored()).toEqual({ name: "Ann", n: 3 });
    await table.putAll(table.rows());
    expect(stored()).toEqual({ name: "Ann", fullName: "Ann", n: 3 });
  });

  it("does not bring back a renamed field that was removed", async () => {
    const { table, stored } = await beside({ name: "Ann", n: 1 }, unchecked(), rename);
    table.update("a", { fullName: undefined });
    expect(stored()).toEqual({ n: 1 });
  });

  it("does not convert a value that was written in the new unit", async () => {
    const toEuros = (row: Row): Row =>
      row["unit"] === "euro"
        ? row
        : { ...row, unit: "euro", price: Number(row["price"]) / 100, cost: Number(row["cost"]) / 100 };
    const { table } = await beside({ price: 500, cost: 300 }, unchecked(), toEuros);
    expect(table.update("a", { price: 7 }).result).toEqual({ id: "a", unit: "euro", price: 7, cost: 3 });
  });

  it("goes on converting a row in which a new field is set, if it takes that field for a marker", async () => {
    const migrate = (row: Row): Row =>
      "title" in row ? row : { ...row, title: "", price: Number(row["price"]) / 100 };
    const { table } = await beside({ price: 500 }, unchecked(), migrate);
    expect(table.update("a", { title: "Nut" }).result).toEqual({ id: "a", title: "Nut", price: 5 });
  });

  it("that throws leaves the row as it is stored, in tables and models, and the notice names its key", async () => {
    const notices: string[] = [];
    await using node = await createNode({ onNotice: ({ message }) => void notices.push(message) });
    const schema = z.object({ id: z.string(), name: z.string(), plan: z.enum(["free"]) });
    const people = defineTable({ name: "rows", key: "id", schema, read: (stored) => schema.parse(stored) });
    const [table, raw] = [await openTable(node, people), await openTable(node, anything)];
    const ann = { id: "ann", name: "Ann", plan: "team", seats: 5 };
    raw.put(ann);
    expect([table.has("ann"), [...table.rows()]]).toEqual([true, [ann]]);
    expect(notices[0]).toContain('read threw for the row "ann"');
    table.update("ann", { name: "A" });
    expect(raw.get("ann")).toEqual({ ...ann, name: "A" });

    const Person = model(people);
    await using _store = await Person.open(node);
    expect(await Person.exists("ann")).toBe(true);
    await Person.update("ann", () => ({ name: "B" }));
    expect(raw.get("ann")).toEqual({ ...ann, name: "B" });
  });

  it("keeps the nested fields that it hides", async () => {
    const schema = z.object({ id: z.string(), address: z.object({ city: z.string() }) });
    const { table, stored } = await beside({ phone: 1, address: { city: "Rom", zip: 2 } }, schema, (row) =>
      schema.parse(row),
    );
    table.update("a", { address: { city: "Rome" } });
    expect(stored()).toEqual({ phone: 1, address: { city: "Rome", zip: 2 } });
  });
});
