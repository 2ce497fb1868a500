// Wrapped arrays, files without a header, oversized rows, and cells that resemble each other.
import { gCounter } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

const schema = z.object({ id: z.string(), v: z.coerce.number(), w: z.number().optional() });
type Options = ImportOptions<Record<string, unknown>>;

async function read(
  name: string,
  text: string | ReadableStream<Uint8Array>,
  options: Options = {},
): Promise<unknown[]> {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  await importRows(table, typeof text === "string" ? new File([text], name) : text, { name, ...options });
  return [...table.rows()];
}

const ROWS = [
  { id: "a", v: 1.5 },
  { id: "b", v: 2.5 },
];
const ITEMS = JSON.stringify(ROWS);

describe("an array within an object", () => {
  it.each<[string, Options?]>([
    [`{"data": ${ITEMS}}`],
    [`{"note": "\\"[{", "links": [{}], "data": ${ITEMS}, "next": {"data": [1]}}`],
    [`{"tags": ["x"], "result": {"items": ${ITEMS}}}`],
    [`{"id": "x", "data": [{}], "r": {"\\u00e4": ${ITEMS}}}`, { arrayAt: "r.ä" }],
    [`{"data": ${ITEMS}}`, { row: ({ id, v = 0 }) => ({ id: String(id), v }) }],
    [`{"data": ${ITEMS}}`, { row: ({ id, v }) => ({ id: (id as string).trim(), v }) }],
    [`{"data": ${ITEMS}}`, { row: ({ id, v = 0 }) => ({ id: [id].join("-") || "-", v }) }],
    [`{"items": ${ITEMS}, "total": 2}`, { row: (line) => (Number(line["v"]) > 1 ? line : undefined) }],
  ])("is read: %s", async (text, options) => {
    expect(await read("a.json", text, options)).toEqual(ROWS);
  });

  it("may be longer than a row", { tags: "deep" }, async () => {
    const data = ROWS.map((row) => ({ ...row, dropped: "x".repeat(3e6) }));
    expect(await read("a.json", JSON.stringify({ data }))).toEqual(ROWS);
  });

  it("is part of an object that makes a row", async () => {
    let calls = 0;
    const row: Options["row"] = ({ data }) => ({ id: "x", v: ++calls * Number(Array.isArray(data)) });
    expect(await read("a.json", `{"data": ${ITEMS}, "id": "x", "v": 1}`)).toEqual([{ id: "x", v: 1 }]);
    expect(await read("a.json", `{"data": ${ITEMS}}`, { row })).toEqual([{ id: "x", v: 1 }]);
    const order = `{"isCancelled": true, "lines": ${ITEMS}}`;
    expect(await read("a.json", order, { row: (line) => (line["isCancelled"] ? undefined : line) })).toEqual([]);
    const draft = `{"isDraft": true, "data": ${ITEMS}}`;
    expect(await read("a.json", draft, { row: (line) => (line["isDraft"] ? undefined : line) })).toEqual([]);
    const kept = { row: (raw: unknown) => ({ id: "x", v: 1, raw }) };
    expect(await read("a.json", `{"data": ${ITEMS}}`, kept)).toEqual([{ id: "x", v: 1 }]);
  });

  it.each([`{"status": "ok", "items": ${ITEMS}}`, `{"data": null, "errors": ${ITEMS}}`])(
    "does not empty a table if row skips its object: %s",
    async (text) => {
      await using node = await createNode({});
      const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
      await table.putAll(ROWS);
      const options: Options = { replace: true, row: (line) => (line["status"] === "active" ? line : undefined) };
      await expect(importRows(table, new File([text], "a.json"), options)).rejects.toThrow(/empty the table.*arrayAt/);
      expect(await importRows(table, new File([text], "a.json"), { ...options, onBad() {} })).toMatchObject({ bad: 1 });
      expect([...table.rows()]).toEqual(ROWS);
    },
  );

  it.each<[string, RegExp, Options?]>([
    [`{"a": ${ITEMS}, "b": ${ITEMS}}`, /arrayAt to "a" or "b"/],
    [`{"a": ${ITEMS}}`, /no array at "b".*"a"/, { arrayAt: "b" }],
    [`{"data": ${ITEMS}`, /truncated/],
    [`{"data": ${ITEMS}} {}`, /more text/, { arrayAt: "data" }],
    [ITEMS, /omit the option/, { arrayAt: "data" }],
    [`{"errors": ${ITEMS}}`, /arrayAt/, { replace: true }],
    [`{"data": null, "problems": ${ITEMS}}`, /arrayAt/, { replace: true }],
    ['{"errors": []}', /\.id/, { replace: true }],
    ['{\n"data": [\n{"id": "a", "v": "x"}]}', /3.*item 1/],
  ])("is refused: %s", async (text, reason, options) => {
    await expect(read("a.json", text, options)).rejects.toThrow(reason);
  });
});

describe("the options columns and fromLine", () => {
  const columns = ["id", "v"];
  it.each<[string, Options]>([
    ["a,1.5\nb,2.5", { columns }],
    ["a;1,5\r\nb;2,5\r\n", { columns }],
    ["1, a, x, 1.5, y\n2, b,x, 2.5, y\n", { columns: ["", "id", "", "v", ""] }],
    ["a\t1.5\nb\t2.5\n", { columns: ["key", "v"], row: ({ key, v }) => ({ id: key, v }) }],
    ["Key,Amount\na,1.5\nb,2.5\n", { columns, fromLine: 2 }],
    ["Account,1,2\nid;v\na;1,5\nb;2,5\n", { fromLine: 2, row: (line) => line }],
  ])("read %j", async (text, options) => {
    expect(await read("a.csv", text, options)).toEqual(ROWS);
  });

  it.each<[string, Options, string]>([
    ["a,1,2\n", { columns }, "in the option columns"],
    ["ID,v\na,1\n", { columns }, "is a header"],
    ["", { columns, replace: true }, "is empty"],
    ["a,1\n", {}, "needs the option columns"],
    ["a,1\n", { columns: ["key", "v"] }, "lacks the key field id"],
    ["a,1\n", { columns: ["id", "id"] }, "different names"],
    ["a,1\n", { columns, fromLine: 0 }, "positive integer"],
    ["[]", { columns, format: "json" }, 'of the format "csv"'],
  ])("refuse %j with %j", async (text, options, reason) => {
    await expect(read("a.csv", text, options)).rejects.toThrow(reason);
  });
});

describe("an oversized row", { tags: "deep" }, () => {
  it.each([
    ["a.json", '[{"id": "'],
    ["a.jsonl", '{"id": "'],
    ["a.csv", "id,v\n"],
  ])("of %s is not read to its end", async (name, start) => {
    let parts = 0;
    const stream = new ReadableStream<Uint8Array>({
      pull: (out) => (parts > 40 ? out.close() : out.enqueue(Buffer.from(parts++ === 0 ? start : "x".repeat(1e6)))),
    });
    await expect(read(name, stream)).rejects.toThrow("is longer than");
    expect(parts).toBeLessThan(10);
  });

  it("is one bad line, and is not parsed", async () => {
    const bad: string[] = [];
    const text = `[{"x": [${"{},".repeat(6e5)}broken]}, {"x": "${"x".repeat(5e6)}"}, ${ITEMS.slice(1)}`;
    expect(await read("a.json", text, { onBad: ({ reason }) => bad.push(reason) })).toEqual(ROWS);
    expect(bad).toEqual([expect.stringMatching(/too many.*item 1/), expect.stringMatching(/longer.*item 2/)]);
  });
});

describe("a decimal point that row has written", () => {
  const pointed = (cell: unknown): string => String(cell).replace(",", ".");
  it.each(["15.01.2026", "11.2021", "1.202", "No. 1.202"])("stays one beside %s", async (other) => {
    const row: Options["row"] = ({ id, x }) => ({ id, v: pointed(x) });
    expect(await read("a.csv", `id;x;y\na;1,202;${other}\n`, { row, decimal: "," })).toEqual([{ id: "a", v: 1.202 }]);
  });

  it("decides nothing for other columns", async () => {
    const row: Options["row"] = ({ id, x, y }) => ({ id, v: pointed(x), w: y });
    expect(await read("a.csv", "id;x;y\na;2,5;3.000\nb;1,202;1.202\n", { row })).toEqual([
      { id: "a", v: 2.5, w: 3000 },
      { id: "b", v: 1.202, w: 1202 },
    ]);
  });
});

it.each([
  ["1.200,50", ",", 1200],
  ["1.200.300,5 EUR", ",", 1_200_300],
  ["1,200.50", ".", 1200],
] as const)("%s keeps the format of its file when row cuts the decimals off", async (cell, decimal, w) => {
  const row: Options["row"] = ({ id, x }) => ({ id, v: 0, w: String(x).split(decimal)[0] });
  expect(await read("a.csv", `id;x\na;${cell}\n`, { row, decimal })).toEqual([{ id: "a", v: 0, w }]);
});

it("a column of text is no counter whose name has another letter case", async () => {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema, fields: { votes: gCounter } }));
  const load = (text: string) => importRows(table, new File([text], "a.csv"), { onBad() {} });
  expect(await load("id,v,Votes\na,1,many\n")).toMatchObject({ rows: 1, ignoredColumns: ["Votes"] });
  expect(await load("id,v,Votes\nb,1,3\nc,1,many\n")).toMatchObject({ rows: 1, bad: 1 });
  expect(table.get("b")?.votes).toBe(3);
});
