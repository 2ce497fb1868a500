// A migration that must erase a field.
import { createNode } from "@coppice/replication";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type Table, defineTable, importRows, model, openTable, unchecked } from "../index.ts";
import { Pair } from "../nodes.test-support.ts";

type Row = { readonly id: string; readonly [field: string]: unknown };
type Rows = Table<Row, Row, string>;

const schema = z.object({ id: z.string(), name: z.string(), pay: z.object({ bank: z.string() }) });
const clean = { id: "a", name: "Ann", pay: { bank: "B" } };
const old = { ...clean, card: "1", pay: { bank: "B", pin: "2" } };
const locked = { version: 2, writableFrom: 2 };

function drop({ card: _card, pay, ...rest }: Row): Row {
  const { pin: _pin, ...others } = pay as Row;
  return { ...rest, pay: others };
}
const pick = (row: Row): Row => schema.parse(row);

/** The row as it is stored after a write. */
async function after(row: Row, options: object, write: (table: Rows) => unknown, writer = 1): Promise<unknown> {
  const node = await createNode({});
  onTestFinished(() => node.close());
  const base = { name: "rows", key: "id", schema: unchecked<Row>() } as const;
  const raw = await openTable(node, defineTable({ ...base, version: writer }));
  raw.put(row);
  await write(await openTable(node, defineTable({ ...base, ...({ schema, ...options } as object) })));
  return raw.get("a");
}

const putAll = (table: Rows): unknown => table.putAll(table.rows());
const put = (table: Rows): unknown => table.put(clean);

describe.for<[string, (table: Rows) => unknown]>([
  ["putAll", putAll],
  ["put", put],
  ["replaceAll", (table) => table.replaceAll(table.rows())],
  ["update", (table) => table.update("a", {})],
])("%s", ([, write]) => {
  it("erases what read drops by name once older versions are locked out, but no unknown field", async () => {
    expect(await after(old, { ...locked, read: drop }, write)).toEqual(clean);
    expect(await after({ ...old, phone: 1 }, { ...locked, read: drop }, write)).toEqual({ ...clean, phone: 1 });
  });

  it("erases nothing once a newer version has written, which may use the names again", async () => {
    expect(await after(old, { ...locked, read: drop }, write, 3)).toEqual(old);
  });

  it("keeps it while older versions may write, unless keepUnknownFields is false", async () => {
    expect(await after(old, { version: 2, read: drop }, write)).toEqual(old);
    expect(await after(old, { keepUnknownFields: false, read: drop }, write)).toEqual(clean);
  });
});

it("only putAll erases what read does not pick, and only if no newer version has written", async () => {
  expect(await after(old, { ...locked, read: pick }, putAll)).toEqual(clean);
  expect(await after(old, { ...locked, read: pick }, putAll, 3)).toEqual(old);
  expect(await after(old, { ...locked, read: pick }, put)).toEqual(old);
});

const rename = ({ title, ...rest }: Row): Row => ({ ...rest, name: rest["name"] ?? title });

it("putAll erases a renamed field, and stores its new name", async () => {
  const { name, ...rest } = clean;
  expect(await after({ ...rest, title: name }, { ...locked, read: rename }, putAll)).toEqual(clean);
});

describe.for<[string, (table: Rows) => unknown]>([
  ["update", (table) => table.update("a", { n: 2 })],
  ["put", (table) => table.put({ id: "a", ...table.get("a"), n: 2 })],
  ["replaceAll", (table) => table.replaceAll(table.rows())],
])("%s shows the concurrent edit of a version that is locked out", ([, write]) => {
  it.for<[string, (row: Row) => Row]>([
    ["renames the field", rename],
    ["copies it, and drops another", ({ card: _card, ...rest }) => ({ name: rest["title"], ...rest })],
  ])("if read %s", async ([, read]) => {
    await using pair = await Pair.start();
    const base = { name: "rows", key: "id", schema: unchecked<Row>() } as const;
    const first = await openTable(pair.a, defineTable({ ...base, version: 1 }));
    const second = await openTable(pair.b, defineTable({ ...base, ...locked, read: (row) => read(row as Row) }));
    first.put({ id: "a", title: "Ann", card: "1" });
    await pair.converged();
    pair.cut();
    first.update("a", { title: "Bea" });
    await write(second);
    await pair.heal();
    expect(second.get("a")?.["name"]).toBe("Bea");
  });
});

it.for([put, putAll])("a field stays if read needs it even after its result is stored: %#", async (write) => {
  const { name, ...rest } = clean;
  const read = ({ title, ...others }: Row): Row => ({ ...others, name: title });
  expect(await after({ ...rest, title: name }, { ...locked, read }, write)).toMatchObject({ title: name });
});

it("the elements of an array that read reorders stay as they are", async () => {
  const row = { id: "a", parts: [{ x: 1 }, { y: 2 }] };
  const read = (stored: typeof row): Row => ({ ...stored, parts: stored.parts.toReversed() });
  expect(await after(row, { ...locked, schema: unchecked(), read }, putAll)).toEqual(row);
});

it("a model erases nothing, because it cannot tell whether a newer version has written", async () => {
  await using node = await createNode({});
  const base = { name: "rows", key: "id", schema: unchecked<Row>() } as const;
  const newer = await openTable(node, defineTable({ ...base, version: 3 }));
  await newer.put(old);
  const Person = model(defineTable({ ...base, ...({ ...locked, schema, read: drop } as object) }));
  await using _store = await Person.open(node);
  await new Person(clean).save();
  await Person.update("a", () => ({ name: "Bea" }));
  expect(newer.get("a")).toEqual({ ...old, name: "Bea" });
});

describe("fields that read hides in some rows", () => {
  const text = z.string().optional();
  const declaring = schema.extend({ card: text, pay: z.object({ bank: text, pin: text }) });
  const read = (row: Row): Row => (row["name"] === "Ann" ? drop(row) : row);

  describe.for([declaring, declaring.loose(), unchecked()])("under schema %#", (each) => {
    const options = { ...locked, schema: each, read };

    it("stay while they are hidden", async () => {
      expect(await after(old, options, put)).toEqual(old);
      expect(await after(old, options, putAll)).toEqual(old);
      expect(await after(old, options, (table) => table.update("a", {}))).toEqual(old);
      expect(await after(old, options, (table) => table.replaceAll(table.rows()))).toEqual(old);
    });

    it.for<(table: Rows) => unknown>([
      (table) => table.update("a", { name: "Bea" }),
      (table) => importRows(table, new Blob(["id,name\na,Bea\n"]), { format: "csv" }),
      (table) => table.update("a", { name: "Bea", pay: clean.pay }),
      (table) => table.update("a", { name: "Bea", card: undefined }),
      (table) => table.put({ ...clean, name: "Bea" }),
    ])("are not revealed by a write that ends the condition: %#", async (write) => {
      expect(await after(old, options, write)).toEqual({ ...clean, name: "Bea" });
    });
  });
});

it("keepUnknownFields: false erases what read drops under a schema that accepts all fields", async () => {
  expect(await after(old, { keepUnknownFields: false, schema: unchecked(), read: drop }, putAll)).toEqual(clean);
});

it("keepUnknownFields: false erases unknown fields that a copy of the row still has", async () => {
  const load = (text: string, format: "csv" | "jsonl") => (table: Rows) =>
    importRows(table, new Blob([text]), { format, replace: true });
  const erasing = { keepUnknownFields: false };
  expect(await after(old, erasing, (table) => table.replaceAll([...table.rows()]))).toEqual(clean);
  expect(await after(old, erasing, putAll)).toEqual({ ...clean, card: "1" });
  expect(await after(old, erasing, load(JSON.stringify(old), "jsonl"))).toEqual(clean);
  expect(await after(old, erasing, load("id,name\na,Ann\n", "csv"))).toEqual(old);
});

it("an update of a renamed field does not reveal its former name", async () => {
  const options = { schema: unchecked(), read: (row: Row): Row => ("name" in row ? row : rename(row)) };
  const stored = await after({ id: "a", title: "Ann" }, options, (table) => table.update("a", { name: "Bea" }));
  expect(stored).toEqual({ id: "a", name: "Bea" });
});
